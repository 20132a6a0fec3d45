// SPDX-License-Identifier: GPL-2.0-or-later
/* Compares the file system with the model of `o2work turns`. Scripts match the "differs:" lines. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "common.h"
#include "turns.h"

struct saved_file_handle {
  struct file_handle header;
  unsigned char bytes[MAX_HANDLE_SZ];
};

enum read_method { READ_BUFFERED, READ_DIRECT, READ_MAPPED, READ_METHOD_COUNT };

static int open_file(struct lockstep_state* state, int number) {
  struct model_file* file = &state->file[number];
  int name = 0;
  while (state->name[name] != number) {
    name++;
  }
  file->fd = openat(state->dir_fd, file_name_of_index(name), O_RDWR | O_CLOEXEC);
  file->direct_fd = openat(state->dir_fd, file_name_of_index(name), O_RDWR | O_DIRECT | O_CLOEXEC);
  file->map = mmap(NULL, (size_t)state->max_file_size, PROT_READ | PROT_WRITE, MAP_SHARED, file->fd, 0);
  if (file->fd < 0 || file->direct_fd < 0 || file->map == MAP_FAILED) {
    print_line("differs: %s, file %d: cannot be opened: %s", file_name_of_index(name), number,
               strerror(errno));
    return 1;
  }
  file->handle = calloc(1, sizeof(*file->handle));
  file->handle->header.handle_bytes = MAX_HANDLE_SZ;
  int mount;
  if (name_to_handle_at(state->dir_fd, file_name_of_index(name), &file->handle->header, &mount, 0) != 0) {
    die_errno("name_to_handle_at");
  }
  return 0;
}

/* Closes an unlinked file if this is the step in which this node must close it; the nodes close it one per
 * step. Once all nodes have closed the file, frees its slot in the model and keeps its file handle for
 * check_stale_handles(). */
static void close_unlinked_file(struct lockstep_state* state, int64_t step, struct model_file* file) {
  if (step == file->unlink_step + TURNS_UNLINKED_OPEN_STEPS + state->node) {
    munmap(file->map, (size_t)state->max_file_size);
    close(file->direct_fd);
    close(file->fd);
    file->fd = -1;
  }
  if (step == file->unlink_step + TURNS_UNLINKED_OPEN_STEPS + state->node_count + 1) {
    struct saved_file_handle** stale_handles = &state->stale_handles[step % TURNS_STALE_HANDLES];
    free(*stale_handles);
    *stale_handles = file->handle;
    free(file->data);
    *file = (struct model_file){.fd = -1};
  }
}

static int check_content(struct lockstep_state* state, int number, int method) {
  const struct model_file* file = &state->file[number];
  static const char* const method_names[] = {"read", "a direct read", "a mapped read"};
  static unsigned char* buffer;
  buffer = buffer == NULL ? aligned_alloc(4096, (size_t)state->max_file_size) : buffer;
  struct stat actual;
  if (fstat(file->fd, &actual) != 0 || actual.st_size != file->size ||
      actual.st_nlink != (nlink_t)file->links) {
    print_line("differs: file %d has %" PRId64 " bytes and %d links, not %" PRId64 " and %d", number,
               (int64_t)actual.st_size, (int)actual.st_nlink, file->size, file->links);
    return 1;
  }
  const unsigned char* data = buffer;
  ssize_t bytes_read = file->size;
  if (method == READ_MAPPED) {
    data = file->map;
  } else {
    bytes_read =
        pread(method == READ_DIRECT ? file->direct_fd : file->fd, buffer, (size_t)state->max_file_size, 0);
  }
  if (bytes_read != file->size) {
    print_line("differs: file %d: %s of all %" PRId64 " bytes gives %zd: %s", number, method_names[method],
               file->size, bytes_read, bytes_read < 0 ? strerror(errno) : "short");
    return 1;
  }
  if (memcmp(data, file->data, (size_t)file->size) == 0) {
    return 0;
  }
  int64_t first_mismatch = -1;
  int64_t count = 0;
  for (int64_t i = 0; i < file->size; i++) {
    if (data[i] != file->data[i]) {
      first_mismatch = first_mismatch < 0 ? i : first_mismatch;
      count++;
    }
  }
  const int64_t line_start = first_mismatch / 16 * 16;
  const int width = (int)(file->size - line_start < 15 ? file->size - line_start : 15);
  print_line("differs: file %d of %" PRId64 " bytes, by %s: %" PRId64 " bytes from %" PRId64
             " on are wrong: \"%.*s\" instead of \"%.*s\"",
             number, file->size, method_names[method], count, first_mismatch, width, data + line_start, width,
             file->data + line_start);
  return 1;
}

static int check_xattrs(const struct lockstep_state* state, int number) {
  const struct model_file* file = &state->file[number];
  static unsigned char expected[65536];
  static unsigned char actual[65536];
  for (int i = 0; i < TURNS_MAX_XATTRS; i++) {
    char name[256];
    xattr_name_of_index(i, name);
    const int64_t length = file->xattrs[i].step == 0 ? -1 : file->xattrs[i].length;
    const ssize_t bytes_read = fgetxattr(file->fd, name, actual, sizeof(actual));
    fill_write_pattern(expected, 0, length, file->xattrs[i].step, 0);
    if (bytes_read != length || (bytes_read < 0 && errno != ENODATA) ||
        memcmp(expected, actual, (size_t)(length < 0 ? 0 : length)) != 0) {
      print_line("differs: attribute %d of file %d has %zd bytes \"%.15s\"%s, not %" PRId64
                 " of step %" PRId64,
                 i, number, bytes_read, bytes_read > 0 ? (char*)actual : "",
                 bytes_read < 0 ? strerror(errno) : "", length, file->xattrs[i].step);
      return 1;
    }
  }
  return 0;
}

/* Looks up every name, including those that should not exist, and then checks the directory listing. */
static int check_names(const struct lockstep_state* state) {
  int mismatches = 0;
  int listed[TURNS_NAME_COUNT] = {0};
  for (int i = 0; i < TURNS_NAME_COUNT; i++) {
    struct stat actual;
    struct stat expected = {0};
    const int is_missing = fstatat(state->dir_fd, file_name_of_index(i), &actual, 0) != 0;
    if (state->name[i] >= 0) {
      fstat(state->file[state->name[i]].fd, &expected);
    }
    if (is_missing != (state->name[i] < 0) || (!is_missing && actual.st_ino != expected.st_ino)) {
      print_line("differs: name %s is %s, not %s", file_name_of_index(i),
                 is_missing ? strerror(errno) : "there",
                 state->name[i] < 0 ? "gone" : "that of the file it should be");
      mismatches++;
    }
  }
  DIR* dir_fd = opendir(state->path);
  const struct dirent* entry;
  while (dir_fd != NULL && (entry = readdir(dir_fd)) != NULL) {
    int name = 0;
    while (name < TURNS_NAME_COUNT && strcmp(entry->d_name, file_name_of_index(name)) != 0) {
      name++;
    }
    if (name < TURNS_NAME_COUNT) {
      listed[name]++;
    }
  }
  if (dir_fd != NULL) {
    closedir(dir_fd);
  }
  for (int i = 0; i < TURNS_NAME_COUNT; i++) {
    if (listed[i] != (state->name[i] >= 0)) {
      print_line("differs: %s is listed %d times", file_name_of_index(i), listed[i]);
      mismatches++;
    }
  }
  return mismatches;
}

/* An NFS server may hold the file handle of a deleted file. The handle must fail with ESTALE, and must not
 * open another file that reuses the inode. */
static int check_stale_handles(const struct lockstep_state* state) {
  for (int i = 0; i < TURNS_STALE_HANDLES; i++) {
    const int fd =
        state->stale_handles[i] == NULL
            ? -1
            : open_by_handle_at(state->dir_fd, &state->stale_handles[i]->header, O_RDONLY | O_CLOEXEC);
    if (state->stale_handles[i] != NULL && (fd >= 0 || errno != ESTALE)) {
      print_line("differs: the handle of a deleted file: %s", fd >= 0 ? "opens" : strerror(errno));
      return 1;
    }
  }
  return 0;
}

int verify_files_against_model(struct lockstep_state* state, int64_t step, int all) {
  uint64_t salt = 1000 * (uint64_t)state->node;
  int mismatches = 0;
  for (int i = 0; i < TURNS_MAX_FILES && mismatches == 0; i++) {
    struct model_file* file = &state->file[i];
    if (file->data != NULL && file->fd < 0 && file->links > 0) {
      mismatches += open_file(state, i);
    }
    if (file->data != NULL && file->links == 0) {
      close_unlinked_file(state, step, file);
    }
    const int method =
        (int)lockstep_random_below(state, step, &salt, all ? READ_METHOD_COUNT : 2 * READ_METHOD_COUNT);
    if (file->data != NULL && file->fd >= 0 && mismatches == 0 && method < READ_METHOD_COUNT) {
      mismatches += check_content(state, i, method);
    }
    if (file->data != NULL && file->fd >= 0 && mismatches == 0 &&
        lockstep_random_below(state, step, &salt, all ? 1 : 4) == 0) {
      mismatches += check_xattrs(state, i);
    }
  }
  if (mismatches == 0 && lockstep_random_below(state, step, &salt, all ? 1 : 2) == 0) {
    mismatches += check_names(state) + check_stale_handles(state);
  }
  return mismatches;
}
