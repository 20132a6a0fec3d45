// SPDX-License-Identifier: GPL-2.0-or-later
// `handle save FILE` writes the handle of FILE to the standard output.
// `handle open DIRECTORY` opens the handle from the standard input on that volume, and prints the result.
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

int main(int argc, char** argv) {
  static union {
    struct file_handle header;
    char bytes[sizeof(struct file_handle) + MAX_HANDLE_SZ];
  } handle = {.header.handle_bytes = MAX_HANDLE_SZ};
  if (argc != 3) errx(2, "usage: handle save FILE | handle open DIRECTORY");
  if (strcmp(argv[1], "save") == 0) {
    int mount_id;
    if (name_to_handle_at(AT_FDCWD, argv[2], &handle.header, &mount_id, 0) != 0) err(1, "%s", argv[2]);
    return fwrite(&handle, sizeof(handle), 1, stdout) != 1;
  }
  if (fread(&handle, sizeof(handle), 1, stdin) != 1) errx(1, "no handle on the standard input");
  const int volume = open(argv[2], O_RDONLY);
  if (volume < 0) err(1, "%s", argv[2]);
  puts(open_by_handle_at(volume, &handle.header, O_RDONLY) < 0 ? strerror(errno) : "opened");
  return 0;
}
