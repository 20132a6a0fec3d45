// SPDX-License-Identifier: GPL-2.0-or-later
/* Exit statuses, output and timing helpers that all o2work subcommands share. */
#pragma once

#include <stdint.h>
#include <stdnoreturn.h>

enum {
  EXIT_CHECK_FAILED = 1, /* a check failed */
  EXIT_USAGE = 2,        /* the command line is invalid */
  EXIT_SYSTEM = 3,       /* a system call failed */
};

/* Returns CLOCK_MONOTONIC in nanoseconds. The kernel's trace clock "mono" is the same clock. */
int64_t now_ns(void);

/* Prints one line on standard output with a single unbuffered write(), so that the runner receives it over
 * SSH immediately. Exits with EXIT_SYSTEM if the write fails. */
void print_line(const char* format, ...) __attribute__((format(printf, 1, 2)));

/* Prints "o2work: <what>: <strerror(errno)>" on standard error and exits with EXIT_SYSTEM. */
noreturn void die_errno(const char* what);

/* Prints "o2work: <text>" on standard error and exits with EXIT_USAGE. */
noreturn void die_usage(const char* format, ...) __attribute__((format(printf, 1, 2)));

/* Sleeps until CLOCK_MONOTONIC reaches `at_ns`. Use this only to limit the rate of a workload, never to
 * wait for another node. */
void sleep_until(int64_t at_ns);

/* Blocks until standard input reaches EOF. */
void wait_for_stdin_eof(void);
