// SPDX-License-Identifier: GPL-2.0-or-later
// Guards: lseek for data or a hole on a withdrawn GFS2 returns an error
// Fs: gfs2
// Ready: booted
// Images: damaged
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

int main(void) {
  if (system("mkdir mnt && truncate -s 64M image && losetup /dev/loop0 image &&"
             "mkfs.gfs2 -q -O -p lock_nolock -o format=1801 -J 8 /dev/loop0 &&"
             "mount -t gfs2 /dev/loop0 mnt && echo data >mnt/file && sync") != 0)
    errx(1, "cannot create the file system");
  const int file = open("mnt/file", O_RDONLY);
  if (file < 0) err(1, "open");
  if (system("echo 1 >/sys/fs/gfs2/loop0/withdraw") != 0) errx(1, "cannot withdraw the file system");
  if (lseek(file, 0, SEEK_DATA) >= 0 || lseek(file, 0, SEEK_HOLE) >= 0)
    errx(1, "lseek succeeded after the withdraw");
  return 0;
}
