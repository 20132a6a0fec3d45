// SPDX-License-Identifier: GPL-2.0-or-later
/* The calls of `o2work calls` that create, remove and list names. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "calls.h"
#include "reflink.h"

#define ENTRY_PATH_BYTES 300
#define SYMLINK_NAME "symlink"

static const char* const dir_names[CALL_DIR_COUNT] = {"x", "y", "x/x", "y/x", "x/x/x", "s/x"};
int call_listing_fd = -1;

static const char* dir_name(int64_t index) {
  return dir_names[(uint64_t)index % CALL_DIR_COUNT];
}

static int64_t link_file(const struct call* call) {
  return link(call_file_names[call->source], call_file_names[call->file]);
}

static int64_t rename_file(const struct call* call) {
  return rename(call_file_names[call->source], call_file_names[call->file]);
}

static int64_t unlink_file(const struct call* call) {
  return unlink(call_file_names[call->file]);
}

static int64_t reflink(const struct call* call) {
  errno = reflink_file(call_file_names[call->source], call_file_names[call->file]);
  return errno == 0 ? 0 : -1;
}

static int64_t link_tmpfile(const struct call* call) {
  const char* name = call_file_names[call->file];
  const int fd = open(strchr(name, '/') == NULL ? "." : "s", O_TMPFILE | O_RDWR, 0644);
  char path[32];
  snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
  return fd < 0 ? -1 : close_and_return(fd, linkat(AT_FDCWD, path, AT_FDCWD, name, AT_SYMLINK_FOLLOW));
}

/* Replaces the symlink. */
static int64_t make_symlink(const struct call* call) {
  if (unlink(SYMLINK_NAME) != 0 && errno != ENOENT) {
    return -1;
  }
  const size_t length = (size_t)call->length % CALL_BUFFER_BYTES;
  memset(call_buffer, (int)call->byte, length);
  call_buffer[length] = '\0';
  return symlink((const char*)call_buffer, SYMLINK_NAME);
}

static int64_t read_symlink(const struct call* call) {
  (void)call;
  const ssize_t length = readlink(SYMLINK_NAME, (char*)call_buffer, 8192);
  begin_runs();
  add_runs(call_buffer, length < 0 ? 0 : length);
  return length;
}

static int64_t make_dir(const struct call* call) {
  return mkdir(dir_name(call->offset), 0755);
}

static int64_t remove_dir(const struct call* call) {
  return rmdir(dir_name(call->offset));
}

static int64_t rename_dir(const struct call* call) {
  return rename(dir_name(call->argument), dir_name(call->offset));
}

/* Reports the link count of each directory, or 0 if it does not exist. */
static int64_t check_dirs(const struct call* call) {
  (void)call;
  for (int i = 0; i < CALL_DIR_COUNT; i++) {
    struct stat status;
    add_value(stat(dir_names[i], &status) == 0 ? (int64_t)status.st_nlink : 0);
  }
  return 0;
}

/* Each thousand of indexes has its own name length, so that a few long names fill a block. */
static const char* entry_path(int64_t index, char path[ENTRY_PATH_BYTES]) {
  static const int paddings[] = {0, 20, 120, 235};
  const int start = sprintf(path, "e/%lld", (long long)index);
  const int padding = paddings[index / 1000 % 4] + (int)(index % 5);
  memset(path + start, '_', (size_t)padding);
  path[start + padding] = '\0';
  return path;
}

/* A hard link is much cheaper than a new inode, which needs its own cluster locks. */
static int64_t add_entry(const struct call* call) {
  char path[ENTRY_PATH_BYTES];
  entry_path(call->offset, path);
  return call->argument != 0 ? mknod(path, S_IFREG | 0644, 0) : link("anchor", path);
}

static int64_t remove_entry(const struct call* call) {
  char path[ENTRY_PATH_BYTES];
  return unlink(entry_path(call->offset, path));
}

void close_listing(void) {
  if (call_listing_fd >= 0) {
    close_and_return(call_listing_fd, 0);
  }
  call_listing_fd = -1;
}

/* Continues the listing with one getdents64() of `length` bytes. With `argument` 1 it reads to the end, and
 * with 2 it also looks up each name. Reports each index, -2 for a bad name, and -1 at the end. */
static int64_t list_entries(const struct call* call) {
  if (call_listing_fd < 0 && (call_listing_fd = open("e", O_RDONLY | O_DIRECTORY)) < 0) {
    return -1;
  }
  do {
    const ssize_t size = getdents64(call_listing_fd, call_buffer, (size_t)call->length);
    if (size <= 0) {
      close_listing();
      add_value(-1);
      return size;
    }
    for (ssize_t at = 0; at < size;) {
      const struct dirent64* entry = (const struct dirent64*)(call_buffer + at);
      at += entry->d_reclen;
      if (entry->d_name[0] == '.') {
        continue;
      }
      char path[ENTRY_PATH_BYTES];
      struct stat status;
      const int64_t index = atoll(entry->d_name);
      const int valid = index >= 0 && strcmp(entry_path(index, path) + 2, entry->d_name) == 0 &&
                        (call->argument < 2 || stat(path, &status) == 0);
      add_value(valid ? index : -2);
    }
  } while (call->argument != 0 && value_count() < CALL_MAX_VALUES / 2);
  return 0;
}

/* Adds 1 to the count of each file that a listing of `dir` has. `dir` is empty or ends with a slash. */
static int64_t count_listed_files(const char* dir, int64_t counts[CALL_FILE_COUNT]) {
  const size_t prefix = strlen(dir);
  const int fd = open(prefix == 0 ? "." : dir, O_RDONLY | O_DIRECTORY);
  if (fd < 0) {
    return errno == ENOENT ? 0 : -1;
  }
  ssize_t size;
  while ((size = getdents64(fd, call_buffer, 4096)) > 0) {
    for (ssize_t at = 0; at < size;) {
      const struct dirent64* entry = (const struct dirent64*)(call_buffer + at);
      at += entry->d_reclen;
      for (int file = 0; file < CALL_FILE_COUNT; file++) {
        const char* path = call_file_names[file];
        counts[file] += strncmp(path, dir, prefix) == 0 && strcmp(path + prefix, entry->d_name) == 0;
      }
    }
  }
  return close_and_return(fd, size);
}

/* Reports how often the name of each file is listed in its directory. */
static int64_t list_files(const struct call* call) {
  (void)call;
  int64_t counts[CALL_FILE_COUNT] = {0};
  if (count_listed_files("", counts) < 0 || count_listed_files("s/", counts) < 0) {
    return -1;
  }
  for (int file = 0; file < CALL_FILE_COUNT; file++) {
    add_value(counts[file]);
  }
  return 0;
}

const struct call_row name_calls[] = {{"link", link_file},
                                      {"rename", rename_file},
                                      {"unlink", unlink_file},
                                      {"reflink", reflink},
                                      {"tmpfile", link_tmpfile},
                                      {"symlink", make_symlink},
                                      {"readlink", read_symlink},
                                      {"mkdir", make_dir},
                                      {"rmdir", remove_dir},
                                      {"rename-dir", rename_dir},
                                      {"check-dirs", check_dirs},
                                      {"add-entry", add_entry},
                                      {"remove-entry", remove_entry},
                                      {"list", list_entries},
                                      {"list-files", list_files},
                                      {NULL, NULL}};
