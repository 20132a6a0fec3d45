// SPDX-License-Identifier: GPL-2.0-or-later
#include "history_property.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../check.h"

static _Alignas(HISTORY_BLOCK_SIZE) char block[HISTORY_BLOCK_SIZE];

/* Only root may change some properties, and some file systems do not support all of them. */
static int is_unsupported(int error) {
  return error == EPERM || error == EACCES || error == EOPNOTSUPP;
}

static int64_t visible_version(int dir_fd, enum file_property property, int64_t min_version) {
  int64_t version = -2;
  CHECK(read_property(dir_fd, property, min_version, IO_BUFFERED, block, &version) == 0);
  return version;
}

static void reads_back_each_version(int dir_fd, enum file_property property) {
  CHECK(visible_version(dir_fd, property, 0) == 0);
  const int64_t last_version = max_property_version(property) < 300 ? max_property_version(property) : 300;
  for (int64_t version = 1; version <= last_version; version++) {
    const int error = write_property(dir_fd, property, version, block);
    /* The files of inode properties are created with mode 0, so only root can read them back. */
    int64_t ignored;
    if (is_unsupported(error) ||
        (geteuid() != 0 && read_property(dir_fd, property, 0, IO_BUFFERED, block, &ignored) == EACCES)) {
      return;
    }
    CHECK(error == 0);
    CHECK(visible_version(dir_fd, property, version) == version);
    CHECK(visible_version(dir_fd, property, version - 1) == version);
  }
}

static void detects_missing_updates(int dir_fd) {
  for (int64_t version = 1; version <= 20; version++) {
    CHECK(write_property(dir_fd, PROPERTY_DATA, version, block) == 0);
  }
  CHECK(visible_version(dir_fd, PROPERTY_DATA, 21) == 20);
  const int fd = openat(dir_fd, "data", O_WRONLY);
  CHECK(pwrite(fd, "x", 1, 3 * HISTORY_BLOCK_SIZE + 100) == 1);
  CHECK(visible_version(dir_fd, PROPERTY_DATA, 20) == -1);
  CHECK(ftruncate(fd, 3 * HISTORY_BLOCK_SIZE) == 0 && ftruncate(fd, 8 * HISTORY_BLOCK_SIZE) == 0);
  close(fd);
  /* The truncation dropped blocks 3 to 7, which held the versions 19, 20 and 13 to 15. */
  CHECK(visible_version(dir_fd, PROPERTY_DATA, 20) == 12);

  CHECK(write_property(dir_fd, PROPERTY_DIRENT, 1, block) == 0);
  CHECK(write_property(dir_fd, PROPERTY_DIRENT, 2, block) == 0);
  CHECK(symlinkat("x", dir_fd, "name.4") == 0); /* as if the rename to name.5 had left it behind */
  CHECK(visible_version(dir_fd, PROPERTY_DIRENT, 5) == 4);
}

int main(void) {
  char path[] = "/var/tmp/o2lab-facts-XXXXXX"; /* tmpfs may not support user xattrs */
  CHECK(mkdtemp(path) != NULL);
  const int dir = open(path, O_RDONLY | O_DIRECTORY);
  for (int property = 0; property <= PROPERTY_COUNT; property++) {
    char name[16];
    snprintf(name, sizeof(name), "%d", property);
    CHECK(mkdirat(dir, name, 0755) == 0);
    const int dir_fd = openat(dir, name, O_RDONLY | O_DIRECTORY);
    if (geteuid() != 0) {
      CHECK(mknodat(dir_fd, "data", S_IFREG | 0600, 0) == 0);
    }
    if (property < PROPERTY_COUNT) {
      reads_back_each_version(dir_fd, (enum file_property)property);
    } else {
      detects_missing_updates(dir_fd);
    }
    close(dir_fd);
  }
  close(dir);
  char command[64];
  snprintf(command, sizeof(command), "rm -rf %s", path);
  CHECK(system(command) == 0);
  return RESULT();
}
