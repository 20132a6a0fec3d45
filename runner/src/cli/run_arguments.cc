// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/run_arguments.h"

#include "worker/kvm_choice.h"

namespace o2lab {

WorkerPool::Limits pool_limits_for(const RunArguments& options) {
  Duration longest{};
  for (const RegisteredCase* one : cases_selected_by(options))
    longest = std::max(longest, one->spec.time_limit.value_or(Duration::zero()));
  return {.workers = parallel_worker_count(options.jobs, accel_for_admission(options.run)),
          .trial_timeout = kDefaultTrialTimeout + longest,
          .budget_end = options.budget_end};
}

}  // namespace o2lab
