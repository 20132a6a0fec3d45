// SPDX-License-Identifier: GPL-2.0-or-later
// Wakes QEMU main loops that would oversleep after a change of the lab clock (base/time/clock_page.h). Each
// main loop polls a named pipe, CLOCK_FILE.NODE_NUMBER, together with its own file descriptors.
#pragma once

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/time/clock_page.h"

/// The file descriptors of the wakeup pipes that this process has opened, indexed by participant number; 0
/// means not opened yet. An open pipe stays usable when the process at its other end dies.
struct o2lab_clock_pipes {
  char clock_file[4096];
  int pipes[O2LAB_CLOCK_MAX_PARTICIPANTS];
};

/// Returns the file descriptor of the named pipe that wakes a node's QEMU, or -1 if the pipe does not exist.
/// If `create` is nonzero, the pipe is created; the QEMU that reads the pipe does that.
static inline int o2lab_clock_open_pipe(struct o2lab_clock_pipes* pipes, int participant, int create) {
  if (pipes->pipes[participant] > 0) return pipes->pipes[participant];
  char path[sizeof pipes->clock_file + 8];
  snprintf(path, sizeof path, "%s.%d", pipes->clock_file, participant);
  if (create) mkfifo(path, 0600);  // the pipe already exists after a reboot of the node
  // With O_RDWR, open() does not depend on a process at the other end.
  const int pipe = open(path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
  if (pipe > 0) pipes->pipes[participant] = pipe;
  return pipe;
}

/// Wakes the main loops that would sleep past their deadlines. A failed write to a full pipe is harmless,
/// because the reader already has a wakeup pending.
static inline void o2lab_clock_wake_oversleepers(struct o2lab_clock_pipes* pipes, struct o2lab_clock* clock,
                                                 o2lab_host_ns host_ns) {
  const uint64_t oversleepers = o2lab_clock_claim_oversleepers(clock, host_ns);
  for (int participant = 0; participant < O2LAB_CLOCK_MAX_PARTICIPANTS && oversleepers >> participant != 0;
       ++participant) {
    if ((oversleepers >> participant & 1) == 0) continue;
    const int pipe = o2lab_clock_open_pipe(pipes, participant, 0);
    if (pipe >= 0 && write(pipe, "", 1) < 0) continue;
  }
}
