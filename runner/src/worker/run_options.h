// SPDX-License-Identifier: GPL-2.0-or-later
// The options that a run passes to each of its workers.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "base/fd.h"
#include "base/time/lab_clock.h"
#include "bugs/known_bug_policy.h"
#include "fault/schedule.h"
#include "judge/result.h"
#include "vm/hypervisor.h"

namespace o2lab {

/// The value of --topology that selects each case's own topology, which has short timeouts.
inline constexpr const char* kShortTimeoutsTopology = "short";

/// Options of a run, as chosen by the user.
struct RunOptions {
  fs::path repository;
  std::string flavour = "lab";
  std::string topology;  ///< name or path of a topology; empty: each case's own
  Accel accel = Accel::automatic;
  std::optional<ResolvedAccel> probed_accel;  ///< the result of resolve(accel); empty: the lab probes itself
  /// If set, only these cases and those that run in real time use KVM. The others use TCG to skip idle time.
  std::optional<std::set<std::string>> kvm_cases;
  std::optional<bool> kvm_may_skip_time;  ///< empty: if the host is approved; see worker/kvm_choice.h
  std::optional<ClockSpeed>
      clock;                ///< speed of the lab's clock relative to the host's; empty: default_clock_speed()
  std::string libvirt_uri;  ///< libvirt URI; empty: use libvirt's embedded QEMU driver
  fs::path results_dir;     ///< the parent directory of run directories
  std::string command;      ///< command line that repeats this run
  std::vector<std::string> command_args;  ///< the words of `command` after the program; may be empty
  std::vector<std::string> warnings;      ///< about the user's input; the summary repeats them
  uint64_t seed = 0;
  std::optional<Schedule> schedule;  ///< faults to inject; empty: each case derives them from the seed
  int max_shrink_tries = 8;          ///< maximum tries to find a smaller failing schedule; 0: none
  bool keep_failed_nodes = false;    ///< stop at the first failure and keep its nodes up
  bool naive_disk = false;           ///< QEMU opens the shared disk images itself, without nbdkit
  bool without_checkpoints = false;  ///< boot nodes for every case; neither use nor make a checkpoint
  bool no_faults = false;            ///< inject no faults, to verify that the cases then fail
  std::string run_id;                ///< ID of the run that this worker joins; empty: start a new run
  int lab_number_in_run = 0;         ///< number of this lab in the run, from 1
  int max_bundles = 3;               ///< maximum number of failures in the run that get a bundle
  KnownBugPolicy known_bugs = {};
  /// Returns true if this failure is expected, in which case no bundle is written. May be empty.
  std::function<bool(const CaseResult&, const fs::path& run_dir)> is_expected_failure;
  /// Returns the ID of the known race that has ended an attempt, or an empty string. May be empty.
  std::function<std::string(const CaseResult&, const fs::path& run_dir)> find_known_race;
  std::function<void()> on_keep;  ///< called when --keep holds a failed case for inspection
};

}  // namespace o2lab
