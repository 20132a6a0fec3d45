// SPDX-License-Identifier: GPL-2.0-or-later
// Guards: the handle of an uncached directory directly below the root can be opened
// Ready: mounted
// Directory: /mnt
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

int main(void) {
  static union {
    struct file_handle header;
    char bytes[sizeof(struct file_handle) + MAX_HANDLE_SZ];
  } handle = {.header.handle_bytes = MAX_HANDLE_SZ};
  int mount_id;
  if (mkdir("/mnt/top", 0755) != 0) err(1, "mkdir");
  if (name_to_handle_at(AT_FDCWD, "/mnt/top", &handle.header, &mount_id, 0) != 0) err(1, "name_to_handle_at");
  // Without the dentry, the kernel must look up the parent, as on a server that has just taken over.
  sync();
  if (write(open("/proc/sys/vm/drop_caches", O_WRONLY), "2", 1) != 1) err(1, "drop_caches");
  if (open_by_handle_at(open("/mnt", O_RDONLY), &handle.header, O_RDONLY) < 0) err(1, "open_by_handle_at");
  if (mkdir("/mnt/after", 0755) != 0) err(1, "mkdir");
  return 0;
}
