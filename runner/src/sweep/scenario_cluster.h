// SPDX-License-Identifier: GPL-2.0-or-later
// The steps and checks that the built-in scenarios share. Any node may die during a step.
#pragma once

#include "caseapi/triggers.h"

namespace o2lab {

class ScenarioCluster {
 public:
  /// Runs `scenario`, and then checks the survivors. A hang or a broken lock fails the case with a first line
  /// that names only the cause, so that equal failures can be merged.
  static void run(Lab& lab, const std::function<void(ScenarioCluster&)>& scenario);

  /// Runs a command on those of the nodes that are alive. $me is the number of the node.
  void on(const NodeSet& nodes, const std::string& step, const std::string& command);
  /// Each holder takes an exclusive flock that `master` masters, and the next holder waits for it. All these
  /// nodes also share the lock of /mnt/log.
  void hold_locks(int master, const NodeSet& holders);
  void mount(int node);
  void unmount(const NodeSet& nodes);
  void kill(int node);
  /// Resets a node and runs `steps`. The recovery of the node's locks stalls until the node asks to join.
  void reboot_and_delay_recovery(int node, const std::function<void()>& steps);
  /// Marks the section of the sweep. By default, only the points whose names match a pattern in `focus` run,
  /// because other scenarios cover the rest.
  void section(const std::vector<std::string>& focus, const std::function<void()>& steps);
  /// Writes on every node, and waits until the dead nodes have left the lock domain.
  void wait_for_recovery();
  /// Returns the living nodes that have the volume mounted.
  NodeSet members();

 private:
  explicit ScenarioCluster(Lab& lab);
  void check_lock_state();
  void check_exclusion();
  void check_log();
  [[noreturn]] void end_with_hang(const std::string& detail);
  [[noreturn]] void end_with(const std::string& cause, const std::string& detail);

  Lab& lab_;
  const Duration step_limit_;
  NodeSet mounted_;
  bool has_unmounted_ = false;
  std::map<int, int> waiters_;  ///< by holder
  int log_rounds_ = 0;
  std::set<std::string> log_lines_;  ///< "ROUND.NODE", as acknowledged by fsync
};

}  // namespace o2lab
