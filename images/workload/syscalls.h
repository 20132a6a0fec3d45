// SPDX-License-Identifier: GPL-2.0-or-later
/* `o2work syscalls` makes one system call for each line of its input and prints the result. It judges nothing:
 * the expected results are in the call scripts on the host (cases/fs/calls/README.md). */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define SYSCALL_BUFFER_BYTES (16 << 20)

/* The words after the name of a call. */
struct arguments {
  int count;
  char** words;
};

/* One call of the language. It has either a function, or the number of a system call and a signature. */
struct syscall_row {
  const char* name;
  long (*run)(const struct arguments* in); /* returns a negative number and sets errno if it fails */
  long number;
  /* One letter for each argument: d is AT_FDCWD and takes no word; s is a text, n a number; r and w are a file
   * that is opened for reading or for writing. */
  const char* signature;
};

/* Each table ends with a row without a name. */
extern const struct syscall_row data_syscalls[];
extern const struct syscall_row inode_syscalls[];
extern const struct syscall_row ioctl_syscalls[];
extern const struct syscall_row lock_syscalls[];
extern const struct syscall_row volume_syscalls[];

/* Page-aligned, and below 4 GiB in a static program, so that 32-bit calls can use it. */
extern unsigned char syscall_buffer[SYSCALL_BUFFER_BYTES];
/* The running call has the prefix "compat". */
extern int use_compat_ioctl;

/* "fd3" becomes the path of that descriptor, and the name in "dir/name{40}" is padded with _ to 40 characters. */
const char* text_argument(const struct arguments* in, int index);
/* A sum such as 4g+1, 0755 or O_RDWR+O_DIRECT. A missing argument is `fallback`. */
long number_or(const struct arguments* in, int index, long fallback);
long number_argument(const struct arguments* in, int index);
/* Returns the descriptor "fd0" to "fd7", or opens a path until the call ends. If that fails, the call reports
 * the error of open(). */
int file_argument(const struct arguments* in, int index, int flags);
/* Makes `fd` the descriptor that the argument names, and returns 0, or -1 if `fd` is negative. */
long keep_descriptor(const struct arguments* in, int index, int fd);
void close_kept_descriptors(void);
/* Closes the files that file_argument() has opened. Returns the errno of the first open() that failed, or 0. */
int release_arguments(void);

/* Appends to the result of the running call. Keeps errno. */
void report(const char* format, ...) __attribute__((format(printf, 1, 2)));
/* Reports "bytes=5 data=2*61,3*00" unless `length` is negative, and returns `length`. */
long report_data(const unsigned char* data, long length);
/* Sorts the names and reports "count=2 names=a,b". Only the count is reported for many or long names. */
void report_names(char** names, size_t count);
