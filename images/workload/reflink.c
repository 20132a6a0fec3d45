// SPDX-License-Identifier: GPL-2.0-or-later
#include "reflink.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <unistd.h>

/* Copied from fs/ocfs2/ocfs2_ioctl.h, because no package installs that header. */
struct reflink_arguments {
  uint64_t old_path;
  uint64_t new_path;
  uint64_t preserve;
};
#define OCFS2_IOC_REFLINK _IOW('o', 4, struct reflink_arguments)

int reflink_file(const char* old_path, const char* new_path) {
  const struct reflink_arguments arguments = {(uintptr_t)old_path, (uintptr_t)new_path, 1};
  const int fd = open(old_path, O_RDONLY | O_CLOEXEC);
  const int error = fd < 0 || ioctl(fd, OCFS2_IOC_REFLINK, &arguments) != 0 ? errno : 0;
  close(fd);
  return error;
}
