// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/manual_lab.h"

namespace o2lab {

namespace {

/// Makes real time the default, because this lab is used interactively or for measurements in host time.
RunOptions with_real_time_default(RunOptions options) {
  if (!options.clock) options.clock = ClockSpeed();
  return options;
}

}  // namespace

ManualLab::ManualLab(const RunOptions& options, const StopFd& stop)
    : context_(with_real_time_default(options), stop),
      live_cluster_(context_, evidence_),
      cluster_source_(context_, live_cluster_, evidence_) {}

void ManualLab::power_off() {
  control_.reset();
  lab_.reset();
  live_cluster_.destroy_cluster();
}

void ManualLab::accept_requests(const CaseSpec& spec) {
  spec_ = spec;
  lab_ = std::make_unique<Lab>(spec_, live_cluster_.cluster(), live_cluster_.o2cb(), context_.hub(),
                               context_.events(), evidence_.oracle, evidence_.record);
  // Clear the recorded node deaths and kernel reports before each request, so that an earlier death does not
  // abort the next fault.
  control_ = std::make_unique<LabControl>(
      context_.runtime_dir(), *lab_, [this] { evidence_.reset(); }, true);
}

fs::path ManualLab::reset_for_next_cluster() {
  power_off();
  from_checkpoint_ = false;
  evidence_.reset();
  fs::path dir = context_.run_dir() / "by-hand";
  fs::create_directories(dir);
  return dir;
}

Cluster& ManualLab::boot(const CaseSpec& spec, bool record) {
  live_cluster_.create_cluster(context_.cluster_plan_for(spec, reset_for_next_cluster(), record));
  live_cluster_.boot_to_ready_state(spec);
  return live_cluster_.cluster();
}

Cluster& ManualLab::restore(const CaseSpec& spec) {
  power_off();
  cluster_source_.prepare_for_case(spec);
  const fs::path dir = reset_for_next_cluster();
  from_checkpoint_ = !cluster_source_.bring_up_without_delays(spec, dir).empty();
  return live_cluster_.cluster();
}

}  // namespace o2lab
