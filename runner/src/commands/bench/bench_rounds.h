// SPDX-License-Identifier: GPL-2.0-or-later
// The `boot` benchmark of `o2lab bench`.
#pragma once

#include <string>
#include <vector>

#include "commands/bench/bench_table.h"
#include "commands/bench/plain_qemu.h"
#include "worker/manual_lab.h"

namespace o2lab {

/// Measures how fast nodes boot, and how fast o2lab detects a kernel panic or a killed QEMU. Numerator and
/// denominator of each ratio are measured in the same round, so that both see the same host load.
class BootBenchmark {
 public:
  BootBenchmark(ManualLab& lab, BaselineBootSpec bare, const StopFd& stop)
      : lab_(lab), baseline_spec_(std::move(bare)), stop_(stop) {}

  /// Warms the caches of the host and libvirt, and reads the kernel command line of a node. Must be called
  /// once, before the first round.
  void warm_up();
  /// Takes one measurement of each metric. Returns a progress line with the measured times.
  std::string run_round();

  std::vector<BenchMetric> metrics() const {
    return {node_to_baseline_ratio_, three_nodes_to_one_ratio_, panic_detection_time_,
            qemu_exit_detection_time_};
  }
  /// Returns a table with the median time of each boot stage, from requesting a node to its first SSH
  /// command.
  std::string format_boot_stage_times() const;

 private:
  struct BootStage {
    const char* name;
    std::vector<double> seconds_since_request = {};  ///< seconds after the node was requested, one per round
  };

  /// Boots nodes and runs a first SSH command on each. Sets `seconds` to the time that this took.
  Cluster& boot_nodes(int nodes, double& seconds);
  /// Kills the node's QEMU with SIGKILL. Returns the seconds until the lab notices and aborts a pending wait.
  double time_kill_detection(Node& node);
  /// Boots a kernel that panics. Returns the seconds from its panic message until the lab aborts the boot.
  double time_panic_detection();
  void record_boot_stages(Node& node, size_t since, TimePoint answered);

  ManualLab& lab_;
  BaselineBootSpec baseline_spec_;
  const StopFd& stop_;
  size_t round_index_ = 0;
  BenchMetric node_to_baseline_ratio_{.name = "node_ssh / bare_boot", .max_acceptable_value = 2.0};
  BenchMetric three_nodes_to_one_ratio_{.name = "three_nodes_up / one_node_up", .max_acceptable_value = 2.2};
  BenchMetric panic_detection_time_{
      .name = "panic_verdict_s", .max_acceptable_value = 2.0, .limit_applies_to_every_round = true};
  BenchMetric qemu_exit_detection_time_{
      .name = "qemu_exit_verdict_s", .max_acceptable_value = 0.5, .limit_applies_to_every_round = true};
  BootStage baseline_booted_{"bare QEMU, first userspace line"};
  BootStage qemu_started_{"libvirt has started QEMU"};
  BootStage kernel_started_{"the kernel's clock starts"};
  BootStage init_started_{"the kernel starts init"};
  BootStage sshd_listening_{"sshd listens (ready line)"};
  BootStage ssh_connected_{"SSH logged in"};
  BootStage first_command_done_{"first command answered"};
};

}  // namespace o2lab
