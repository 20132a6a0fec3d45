// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "run/strategy.h"
#include "run/worker_pool.h"
#include "worker/run_options.h"

namespace o2lab {

/// Return value of a command that the user interrupted. The program then exits with 128 + the signal.
inline constexpr int kInterrupted = 130;

/// Has a question answered: makes the run directory, starts the labs, gives them its trials, writes the
/// reports, prints the answer. Returns the exit code: kInterrupted, 3 if the host could not carry the run,
/// else that of the answer. Throws what is wrong with `options` before any node starts.
int run_trials(Strategy& strategy, RunOptions options, WorkerPool::Limits limits, const StopFd& stop);

/// Writes the reports of a run that has ended before, prints its summary, and returns its exit code.
int report_finished_run(const fs::path& run_dir);

}  // namespace o2lab
