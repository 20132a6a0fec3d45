// SPDX-License-Identifier: GPL-2.0-or-later
/* Starts child processes of init. */
#pragma once

#include <sys/types.h>

/* Starts a program in a new session, with default signal handling and /dev/null as its input. The output
 * is appended to the file `log`, or stays on the console if `log` is NULL. Returns the pid, or -1 with
 * errno set. */
pid_t spawn_program(const char* path, const char* const argv[], const char* log);
