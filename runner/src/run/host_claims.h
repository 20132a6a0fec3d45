// SPDX-License-Identifier: GPL-2.0-or-later
// Divides the labs, memory and CPUs of one host among the commands of a nightly run.
#pragma once

#include <nlohmann/json.hpp>
#include <vector>

#include "run/admission.h"

namespace o2lab {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(HostResources, memory, vcpus)

enum class LabUse {
  none,
  one,        ///< keeps one lab until it ends, also while it builds; further labs only if they are free
  many,       ///< is expected to fill the host, until it reports that it has no further trial
  unmanaged,  ///< does not request its trials, and is charged a fixed amount
};

/// The trials that a command is running.
struct RunningTrials {
  int labs = 0;
  HostResources resources = {};
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(RunningTrials, labs, resources)

/// Each command has a claim. A claim gets no further lab while a claim of a lower rank, or an older one of
/// the same rank, wants one. A later configuration therefore gets only what the earlier ones cannot use.
class HostClaims {
 public:
  HostClaims() = default;
  HostClaims(int labs, HostResources capacity) : labs_(labs), capacity_(capacity) {}

  /// Adds the claim of a command that waits to start, and returns its ID.
  int add(int rank, LabUse use);
  void remove(int id);
  /// Returns true if the command may start now, and reserves its first lab.
  bool admit_command(int id);

  struct TrialRequest {
    RunningTrials running;
    HostResources next;
    int max_labs = 0;  ///< the --jobs of the command, which a row may set above that of the night
    bool is_host_busy = false;
  };
  /// Returns true if the trial may start, and counts it as running. Otherwise the claim waits for it.
  bool admit_trial(int id, const TrialRequest& request);
  /// Records that the command has no trial to start.
  void set_running(int id, const RunningTrials& running);

  const HostResources& capacity() const { return capacity_; }

  NLOHMANN_DEFINE_TYPE_INTRUSIVE(HostClaims, labs_, capacity_, last_id_, claims_)

 private:
  struct Claim {
    int id = 0, rank = 0;
    LabUse use = LabUse::one;
    int reserved_labs = 0;
    RunningTrials running = {};
    bool wants_lab = true;
    HostResources wanted = {};
    NLOHMANN_DEFINE_TYPE_INTRUSIVE(Claim, id, rank, use, reserved_labs, running, wants_lab, wanted)
  };
  bool has_labs_for(const Claim& claim, int count, int max_labs) const;
  bool has_resources_for(const Claim& claim, bool is_host_busy) const;

  int labs_ = 1;
  HostResources capacity_;
  int last_id_ = 0;
  std::vector<Claim> claims_;  ///< in the order of precedence
};

}  // namespace o2lab
