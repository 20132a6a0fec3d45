// SPDX-License-Identifier: GPL-2.0-or-later
/* Streams the kernel's trace events to the host over a virtio-serial port, and handles the requests that the
 * host sends over the same port. */
#pragma once

#include <sys/types.h>

/* Sets the trace clock to monotonic and starts a child that copies trace_pipe to the port org.o2lab.trace.
 * Returns the child's pid, or 0 if the node has no such port or the kernel has no tracing. */
pid_t start_trace_stream(void);
