// SPDX-License-Identifier: GPL-2.0-or-later
// Waits for a line of input, and then changes the attributes of five files in the current directory. The
// usual tools call stat() or open() first, which refreshes the inode. With a file as its argument, it only
// gives that file to root.
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

static void report(const char* file, int result) {
  printf("%s=%s\n", file, result == 0 ? "allowed" : errno == EPERM ? "denied" : strerror(errno));
}

int main(int argc, char** argv) {
  if (argc == 2) return chown(argv[1], 0, 0) != 0;

  int fd = open("flags", O_RDONLY);
  puts("ready");
  fflush(stdout);
  getchar();
  int flags = FS_NOATIME_FL;
  report("mode", chmod("mode", 0666));
  report("acl", removexattr("acl", "system.posix_acl_access"));
  report("flags", ioctl(fd, FS_IOC_SETFLAGS, &flags));
  report("immutable", chmod("immutable", 0666));
  report("received", chmod("received", 0666));
  return 0;
}
