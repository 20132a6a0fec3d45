// SPDX-License-Identifier: GPL-2.0-or-later
// move FILE BLOCK: moves the first MiB of FILE to BLOCK of its volume.
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>

// No package installs fs/ocfs2/ocfs2_ioctl.h.
struct move_extents {
  uint64_t start, length, goal, threshold, flags, moved, offset, reserved;
};
#define OCFS2_IOC_MOVE_EXT _IOW('o', 6, struct move_extents)

int main(int argc, char* argv[]) {
  if (argc != 3) return 2;
  struct move_extents move = {.length = 1 << 20, .goal = strtoull(argv[2], NULL, 10)};
  int fd = open(argv[1], O_RDWR);
  if (fd < 0 || ioctl(fd, OCFS2_IOC_MOVE_EXT, &move) < 0) {
    perror("move");
    return 1;
  }
  return 0;
}
