// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the CPU time that a process has used.
#pragma once

#include <sys/types.h>

#include <optional>

#include "base/clock.h"

namespace o2lab {

/// CPU time used so far by all threads of `pid`; empty when there is no such process.
std::optional<Duration> cpu_time_of(pid_t pid);
/// CPU time used so far by this process.
Duration own_cpu_time();

}  // namespace o2lab
