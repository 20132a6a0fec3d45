// SPDX-License-Identifier: GPL-2.0-or-later
// The supervisor: a parent process that kills all processes of a run and removes its files, however the run
// ends.
#pragma once

#include <sys/types.h>

#include <functional>

#include "base/fd.h"

namespace o2lab {

/// Runs `body` in a child process and supervises it. Returns the exit code for the program: what `body`
/// returned, 3 when it threw, 128 + N when signal N killed it.
///
/// The calling process becomes the child subreaper (prctl(2)) of all descendants, so daemons that detach
/// (libvirt's QEMUs) become its children and are reaped at once. SIGINT, SIGTERM and SIGHUP are forwarded to
/// the child. However the child ends, SIGKILL included, all remaining descendants are killed and the paths
/// named by remove_at_exit() are removed. When the supervisor itself dies, the child gets SIGTERM.
///
/// Call it before any thread exists; it also reaps children that the caller already had. A child may start
/// nested supervisors (in a forked process): if such a supervisor and its child both die, the outer one
/// removes the paths that they named.
int run_under_supervisor(const std::function<int()>& body);

/// In the child: registers a directory and a file that the supervisor removes when the child has exited. Each
/// call replaces the previous paths; an empty path means none. Has no effect without a supervisor. Paths
/// longer than 1,023 bytes are ignored.
void remove_at_exit(const fs::path& folder, const fs::path& file);
/// Registers the file through which other processes find the lab (lab_discovery_file()), so that the
/// supervisor removes it when the child has exited.
void remove_published_at_exit(const fs::path& file);

/// Returns the pid of this process's supervisor, or 0 if it has none.
pid_t supervisor_pid();

}  // namespace o2lab
