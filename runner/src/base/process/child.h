// SPDX-License-Identifier: GPL-2.0-or-later
// Runs a function in a forked child process.
#pragma once

#include <sys/types.h>

#include <functional>

namespace o2lab {

/// Runs `body` in a forked child, which exits with the value that `body` returns; returns the child's pid.
/// The child gets SIGTERM when this process dies. It runs no static destructors. Throws ErrorKind::infra when
/// fork(2) fails.
pid_t fork_child(const std::function<int()>& body);

}  // namespace o2lab
