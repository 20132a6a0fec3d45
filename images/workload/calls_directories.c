// SPDX-License-Identifier: GPL-2.0-or-later
/* The numbered directories of a failover program. Each has its own descriptors and its own listing. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "calls.h"

struct directory {
  int is_used;
  int fd; /* -1 for directory 0, which is entered by its path */
  int listing_fd;
  struct open_file files[CALL_FILE_COUNT];
};

int call_directory;
char call_program_dir[CALL_PATH_BYTES];

/* The state of the selected directory is in call_files and call_listing_fd instead. */
static struct directory directories[CALL_MAX_DIRECTORIES];
static int working_directory;
static int commit_fd = -1;

static struct directory* state_of(int number) {
  struct directory* state = &directories[number];
  if (!state->is_used) {
    *state = (struct directory){1, -1, -1, {{.fd = -1}, {.fd = -1}, {.fd = -1}, {.fd = -1}}};
  }
  return state;
}

void select_directory(int number) {
  if (number == call_directory) {
    return;
  }
  struct directory* from = state_of(call_directory);
  const struct directory* to = state_of(call_directory = number);
  memcpy(from->files, call_files, sizeof(call_files));
  from->listing_fd = call_listing_fd;
  memcpy(call_files, to->files, sizeof(call_files));
  call_listing_fd = to->listing_fd;
}

int enter_selected_directory(void) {
  if (call_directory == working_directory) {
    return 0;
  }
  if ((call_directory == 0 ? chdir(call_program_dir) : fchdir(state_of(call_directory)->fd)) != 0) {
    return -1;
  }
  working_directory = call_directory;
  return 0;
}

int open_selected_directory(int creates) {
  char path[CALL_PATH_BYTES + 16];
  snprintf(path, sizeof(path), call_directory == 0 ? "%s" : "%s/%d", call_program_dir, call_directory);
  if ((creates && mkdir(path, 0755) != 0) || chdir(path) != 0) {
    return -1;
  }
  working_directory = call_directory;
  if (call_directory == 0) {
    return 0;
  }
  struct rlimit limit;
  if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
  }
  return state_of(call_directory)->fd = open(".", O_PATH);
}

int leave_all_directories(void) {
  for (int number = CALL_MAX_DIRECTORIES - 1; number >= 0; number--) {
    if (number != 0 && !directories[number].is_used) {
      continue;
    }
    select_directory(number);
    for (int file = 0; file < CALL_FILE_COUNT; file++) {
      close_call_file(file);
    }
    close_listing();
    if (state_of(number)->fd >= 0) {
      close(directories[number].fd);
    }
    directories[number].fd = -1;
  }
  if (commit_fd >= 0) {
    close(commit_fd);
  }
  commit_fd = -1;
  working_directory = 0;
  return chdir("/");
}

int open_commit_file(int64_t node) {
  char name[32];
  snprintf(name, sizeof(name), "commit%lld", (long long)node);
  return commit_fd = open(name, O_RDWR | O_CREAT, 0644);
}

int write_back_pages(int fd) {
  return sync_file_range(fd, 0, 0,
                         SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
}

/* A sync of the files themselves, or of the volume, would also write their metadata in place, and leave
 * nothing for a replay to do. */
int64_t commit_journal(const struct call* call) {
  (void)call;
  for (int number = 0; number < CALL_MAX_DIRECTORIES; number++) {
    const struct open_file* files = number == call_directory ? call_files : directories[number].files;
    for (int file = 0; file < CALL_FILE_COUNT && (number == call_directory || directories[number].is_used);
         file++) {
      if (files[file].fd >= 0 && write_back_pages(files[file].fd) != 0) {
        return -1;
      }
    }
  }
  return futimens(commit_fd, NULL) != 0 ? -1 : fsync(commit_fd);
}
