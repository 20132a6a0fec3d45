// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/manual_lab.h"

namespace o2lab {

namespace {

/// Makes real time the default, because this lab is used interactively or for measurements in host time.
RunOptions in_real_time(RunOptions options) {
  if (!options.clock) options.clock = Pace();
  return options;
}

}  // namespace

ManualLab::ManualLab(const RunOptions& options, const StopFd& stop)
    : context_(in_real_time(options), stop),
      live_(context_, evidence_),
      source_(context_, live_, evidence_) {}

void ManualLab::power_off() {
  control_.reset();
  lab_.reset();
  live_.drop();
}

void ManualLab::open_to_requests(const CaseSpec& spec) {
  spec_ = spec;
  lab_ = std::make_unique<Lab>(spec_, live_.cluster(), live_.o2cb(), context_.hub(), context_.events(),
                               evidence_.oracle, evidence_.record);
  // Clear the recorded node deaths and kernel reports before each request, so that an earlier death does not
  // abort the next fault.
  control_ = std::make_unique<LabControl>(
      context_.runtime_dir(), *lab_, [this] { evidence_.reset(); }, true);
}

fs::path ManualLab::clear() {
  power_off();
  from_checkpoint_ = false;
  evidence_.reset();
  fs::path dir = context_.run_dir() / "by-hand";
  fs::create_directories(dir);
  return dir;
}

Cluster& ManualLab::boot(const CaseSpec& spec, bool record) {
  live_.make(context_.plan_of(spec, clear(), record));
  live_.prepare(spec);
  return live_.cluster();
}

Cluster& ManualLab::restore(const CaseSpec& spec) {
  power_off();
  source_.get_ready(spec);
  const fs::path dir = clear();
  from_checkpoint_ = !source_.bring_up_as_saved(spec, dir).empty();
  return live_.cluster();
}

}  // namespace o2lab
