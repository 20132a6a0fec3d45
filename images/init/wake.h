// SPDX-License-Identifier: GPL-2.0-or-later
/* Prepares a node for a new run after the runner has restored it from a checkpoint. */
#pragma once

#include <time.h>

/* Parses the wake request, "wake=NANOSECONDS\n", which the runner writes to the trace port after a
 * restore. NANOSECONDS is the Unix time. Returns 1 and sets *now, or returns 0 if the text is not a wake
 * request. */
int parse_resume_request(const char* text, struct timespec* now);

/* Makes the first resume_after_restore() in a process that is forked later report to the caller instead of
 * printing the ready line. Returns the descriptor for wait_for_first_restore(), or -1 with errno set. */
int intercept_first_restore(void);

/* Blocks until resume_after_restore() has run, and closes `intercepted`. */
void wait_for_first_restore(int intercepted);

/* Prints the ready line of a restored node. `start_time` is the uptime at which the node was resumed. */
void log_ready_after_restore(double start_time);

/* Sets the clock, installs the SSH keys of the current run, reseeds the random number generator and prints
 * the ready line on the console. One checkpoint may be restored any number of times. */
void resume_after_restore(const struct timespec* now);
