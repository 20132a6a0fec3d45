// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/run_arguments.h"

namespace o2lab {

WorkerPool::Limits pool_limits_for(const RunArguments& options) {
  return {.workers = parallel_worker_count(options.jobs, options.run.accel),
          .trial_timeout = kDefaultTrialTimeout + options.suite_timeout.value_or(Duration::zero()),
          .budget_end = options.budget_end};
}

}  // namespace o2lab
