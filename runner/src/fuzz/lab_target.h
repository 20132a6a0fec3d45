// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the fuzzer's programs on the nodes of a lab.
#pragma once

#include "fuzz/disk_snapshot.h"
#include "fuzz/executors.h"
#include "fuzz/lab_failover.h"
#include "fuzz/target.h"

namespace o2lab {

/// Declares the cluster that LabFuzzTarget needs: two shared disks, and a stack that has mounted neither.
inline CaseOption ForFuzzing(int nodes = 2) {
  return [nodes](CaseSpec& spec) {
    spec.nodes = nodes;
    spec.volumes = kFuzzDisk + 1;
    spec.ready = Ready::configured;
    spec.storage = "plain";  // the host formats and checks the file of the disk
  };
}

class LabFuzzTarget : public FuzzTarget {
 public:
  /// Throws ErrorKind::input unless the case has the cluster of ForFuzzing().
  explicit LabFuzzTarget(Lab& lab);

  std::vector<FuzzFinding> start_volume(const FuzzVolume& volume) override;
  std::vector<FuzzFinding> run(std::span<const FuzzCall> calls,
                               std::vector<FuzzCallResult>& results) override;
  std::vector<FuzzFinding> finish_volume(bool check) override;
  bool is_usable() const override { return is_usable_; }

  /// Boots all nodes again, which makes the target usable. The deaths of nodes so far do not fail the case.
  void restart_nodes();
  /// Fails the case for each kernel report that has arrived since the last call on the nodes.
  void fail_case_for_late_reports();
  /// Puts an empty volume on the disk, so that the audits after the case do not report damage a second time.
  void leave_clean_volume();
  /// Makes the checks of a volume omit the problem lines of fsck that `is_excused` accepts.
  void excuse_fsck_lines(std::function<bool(const std::string&)> is_excused) {
    is_excused_fsck_line_ = std::move(is_excused);
  }
  /// Calls `observe` for each node that a program kills, right after its death.
  void observe_deaths(std::function<void(int node)> observe) { on_death_ = std::move(observe); }

 private:
  /// Runs `work`, and returns its findings and the failures of the nodes in that time.
  std::vector<FuzzFinding> watch(const std::function<void(std::vector<FuzzFinding>&)>& work);
  std::vector<CaseKernelReport> kernel_reports() const;
  FuzzFinding describe_hang();
  const fs::path& disk() const { return lab_.cluster().disk(kFuzzDisk).path(); }
  /// Returns the error message of mkfs, or an empty string.
  std::string format_error(const FuzzVolume& volume);
  /// Runs one call, and adds a finding if it fails.
  FuzzCallResult call(const FuzzOperation& operation, std::vector<FuzzFinding>& findings);
  /// Returns false if a node has failed to unmount.
  bool unmount_all(std::vector<FuzzFinding>& findings);
  void cut_power(int64_t lose_percent, std::vector<FuzzFinding>& findings);
  /// The fault lasts until the node has unmounted the volume.
  void fail_reads(int node);
  /// Carries out a kill, or another step of a failover.
  void take_failover_step(const FuzzOperation& step);
  void check_with_fsck(std::vector<FuzzFinding>& findings);
  void check_quotas(std::vector<FuzzFinding>& findings);
  /// Waits until all earlier kernel messages of the volume's nodes have arrived.
  void drain_consoles();

  Lab& lab_;
  std::function<bool(const std::string&)> is_excused_fsck_line_;
  std::function<void(int)> on_death_;
  FuzzExecutors executors_;
  LabFailover failover_;
  FuzzVolume volume_;
  std::string formatted_by_;  ///< the mkfs command that made `empty_volume_`
  DiskSnapshot empty_volume_;
  std::set<int> mounted_nodes_;
  bool has_crashed_ = false;  ///< a program has crashed a node or the power on this volume
  std::optional<size_t> reports_before_failed_reads_;  ///< empty until reads fail on this volume
  std::map<int, Undo> read_faults_;                    ///< by node
  size_t seen_reports_ = 0;
  int64_t mark_count_ = 0;
  bool is_usable_ = true;
};

}  // namespace o2lab
