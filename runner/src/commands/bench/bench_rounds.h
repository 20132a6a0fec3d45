// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

#include "commands/bench/bench_table.h"
#include "commands/bench/plain_qemu.h"
#include "worker/manual_lab.h"

namespace o2lab {

/// Measures boots and deaths of nodes in rounds, so that both values of each ratio come from the same
/// conditions.
class BenchRounds {
 public:
  BenchRounds(ManualLab& lab, BareSpec bare, const StopFd& stop)
      : lab_(lab), bare_(std::move(bare)), stop_(stop) {}

  /// Fills the caches of the host and libvirt and reads the command line of a node, without measuring. Call
  /// it once, first.
  void warm_up();
  /// Runs one round. Returns the results as text: "bare 0.81 s, node 1.50 s (1.85), …".
  std::string round();

  std::vector<BenchFigure> figures() const { return {boot_, together_, panic_, exit_}; }
  /// Median time of each stage from requesting a node to its first answer, as text.
  std::string stages() const;

 private:
  struct Stage {
    const char* name;
    std::vector<double> at = {};  ///< seconds after the node was requested, one per round
  };

  /// Boots nodes and waits until each has answered a command.
  Cluster& up(int nodes, double& seconds);
  /// Seconds from killing the node's QEMU (SIGKILL) until a wait for something else is aborted.
  double time_kill(Node& node);
  /// Seconds from the panic line of a kernel that panics at boot until the boot is aborted.
  double time_panic();
  void note_stages(Node& node, size_t since, TimePoint answered);

  ManualLab& lab_;
  BareSpec bare_;
  const StopFd& stop_;
  size_t round_ = 0;
  BenchFigure boot_{.name = "node_ssh / bare_boot", .goal = 2.0};
  BenchFigure together_{.name = "three_nodes_up / one_node_up", .goal = 2.2};
  BenchFigure panic_{.name = "panic_verdict_s", .goal = 2.0, .bound = true};
  BenchFigure exit_{.name = "qemu_exit_verdict_s", .goal = 0.5, .bound = true};
  Stage bare_boot_{"bare QEMU, first userspace line"};
  Stage started_{"libvirt has started it"};
  Stage kernel_{"the kernel's clock starts"};
  Stage init_{"the kernel starts init"};
  Stage ready_{"sshd listens (ready line)"};
  Stage connected_{"SSH logged in"};
  Stage answered_{"first command answered"};
};

}  // namespace o2lab
