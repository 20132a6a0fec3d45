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
class BenchBootRounds {
 public:
  BenchBootRounds(ManualLab& lab, BareSpec bare, const StopFd& stop)
      : lab_(lab), bare_(std::move(bare)), stop_(stop) {}

  /// Warms the caches of the host and libvirt, and reads the kernel command line of a node. Must be called
  /// once, before the first round.
  void warm_up();
  /// Takes one measurement of each metric. Returns a progress line with the measured times.
  std::string run_round();

  std::vector<BenchMetric> metrics() const { return {boot_, together_, panic_, exit_}; }
  /// Returns a table with the median time of each boot stage, from requesting a node to its first SSH
  /// command.
  std::string stages() const;

 private:
  struct Stage {
    const char* name;
    std::vector<double> at = {};  ///< seconds after the node was requested, one per round
  };

  /// Boots nodes and runs a first SSH command on each. Sets `seconds` to the time that this took.
  Cluster& boot_nodes(int nodes, double& seconds);
  /// Kills the node's QEMU with SIGKILL. Returns the seconds until the lab notices and aborts a pending wait.
  double time_kill(Node& node);
  /// Boots a kernel that panics. Returns the seconds from its panic message until the lab aborts the boot.
  double time_panic();
  void record_stages(Node& node, size_t since, TimePoint answered);

  ManualLab& lab_;
  BareSpec bare_;
  const StopFd& stop_;
  size_t round_ = 0;
  BenchMetric boot_{.name = "node_ssh / bare_boot", .goal = 2.0};
  BenchMetric together_{.name = "three_nodes_up / one_node_up", .goal = 2.2};
  BenchMetric panic_{.name = "panic_verdict_s", .goal = 2.0, .bound = true};
  BenchMetric exit_{.name = "qemu_exit_verdict_s", .goal = 0.5, .bound = true};
  Stage bare_boot_{"bare QEMU, first userspace line"};
  Stage started_{"libvirt has started QEMU"};
  Stage kernel_{"the kernel's clock starts"};
  Stage init_{"the kernel starts init"};
  Stage ready_{"sshd listens (ready line)"};
  Stage connected_{"SSH logged in"};
  Stage answered_{"first command answered"};
};

}  // namespace o2lab
