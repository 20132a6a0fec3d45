// SPDX-License-Identifier: GPL-2.0-or-later
/* `o2work calls` executes the file system calls of `o2lab fuzz` and reports their results. It judges nothing:
 * the model is on the host (runner/src/fuzz/). */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#define CALL_FILE_COUNT 4
#define CALL_DIR_COUNT 6
#define CALL_BUFFER_BYTES (4 << 20)
#define CALL_MAP_BYTES (32 << 20)
/* Reads and listings report at most this many numbers. */
#define CALL_MAX_VALUES 16000
#define CALL_MAX_DIRECTORIES 256
#define CALL_MAX_TICKETS 1024
#define CALL_PATH_BYTES 4096

/* One line of input. runner/src/fuzz/operation.cc names the four numbers for each call. */
struct call {
  int file;
  int source;
  int64_t offset;
  int64_t length;
  int64_t argument;
  int64_t byte;
  const char* text;
};

/* Descriptors and mappings stay open between calls, because open() would refresh the cached inode. */
struct open_file {
  int fd;
  int flags; /* the current O_DIRECT and O_APPEND */
  unsigned char* map;
};

/* A call returns a negative number and sets errno if it fails. */
struct call_row {
  const char* name;
  int64_t (*run)(const struct call* call);
};

/* Each table ends with a row without a name. */
extern const struct call_row data_calls[];
extern const struct call_row inode_calls[];
extern const struct call_row name_calls[];
extern const struct call_row volume_calls[];

extern const char* const call_file_names[CALL_FILE_COUNT];
extern struct open_file call_files[CALL_FILE_COUNT];
extern int call_listing_fd;
extern const char* call_mount_point;
/* CALL_BUFFER_BYTES, aligned for direct I/O. */
extern unsigned char* call_buffer;

/* Appends a number to the result of the running call, and returns its position. */
size_t add_value(int64_t value);
void set_value(size_t position, int64_t value);
size_t value_count(void);
/* Appends size, link count, mode, UID, GID, mtime, ctime and inode number. */
void add_stat_values(const struct stat* status);
/* begin_runs() appends a count of bytes. add_runs() adds to that count and appends pairs of length and byte.
 */
void begin_runs(void);
void add_runs(const unsigned char* data, int64_t length);

/* Returns the descriptor of an open file, after setting its O_DIRECT and O_APPEND as in `flags`. */
int descriptor_with_flags(int file, int flags);
void close_call_file(int file);
/* Closes `fd` without changing errno, and returns `result`. */
int64_t close_and_return(int fd, int64_t result);
void close_listing(void);
void forget_handles(void);
/* Sets or clears one flag of FS_IOC_SETFLAGS. */
int set_inode_flag(int fd, int flag, int on);
/* Runs one IORING_OP_READ or IORING_OP_WRITE with call_buffer and waits for it. */
int64_t run_uring_request(int opcode, int fd, int64_t offset, int64_t length);

/* calls_directories.c. Directory 0 is call_program_dir, and the others are its subdirectories. */
extern int call_directory;
extern char call_program_dir[CALL_PATH_BYTES];
/* Makes call_files and call_listing_fd those of the directory. This makes no system call. */
void select_directory(int number);
/* Changes the working directory, for which the kernel takes the directory's cluster lock. */
int enter_selected_directory(void);
int open_selected_directory(int creates);
/* Closes everything on the volume. */
int leave_all_directories(void);
/* Opens the file whose fsync() commits the journal of this node. */
int open_commit_file(int64_t node);
/* Writes the dirty pages of a file, and none of its metadata. */
int write_back_pages(int fd);
int64_t commit_journal(const struct call* call);

/* calls_waiters.c. fork_waiter() returns -1 in the parent, and the descriptor for the result in the child. */
int fork_waiter(int ticket);
int is_waiting_call(void);
int has_waiter_returned(int ticket);
/* Waits for the child, and returns the number of bytes that it has written. */
size_t join_waiter(int ticket, void* result, size_t capacity);
/* Reports the number of calls that are still waiting. */
int64_t count_waiters(const struct call* call);
