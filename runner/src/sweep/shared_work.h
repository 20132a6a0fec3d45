// SPDX-License-Identifier: GPL-2.0-or-later
// The work on shared locks that meets an event in the busy scenarios.
#pragma once

#include "sweep/scenario_cluster.h"

namespace o2lab {

/// The nodes 1 and 2 work. Their locks are in each state that a race may need: new, cached, just dropped,
/// converting, held and waited for.
class ScenarioWork {
 public:
  /// Creates the files, whose locks `master` masters.
  ScenarioWork(Lab& lab, ScenarioCluster& cluster, int master);

  /// Starts a waiter whose lock the second round releases.
  void start_waiter();
  /// A stall in this round lasts through the event.
  void start_before_event();
  /// This round runs during a stall in the event. It need not be able to end before a later step.
  void start_after_event(bool has_two_writers);
  /// Checks that every member sees each completed change, and that a lock which node 1 has held throughout
  /// passes to its waiter only now. An unmounted node must have no thread of OCFS2 or GFS2. Call it after the
  /// section.
  void check();

 private:
  void append(int node);
  void use_files(int round);
  void check_kept_lock();
  void check_threads_of_unmounted_nodes();

  Lab& lab_;
  ScenarioCluster& cluster_;
  const int master_;
  std::optional<size_t> waiter_job_;
  std::vector<std::pair<int, std::string>> appended_lines_;  ///< with their nodes
};

/// Returns a command that takes a lock and leaves it with a process, until release_lock_command(name).
std::string hold_lock_command(const std::string& name, const std::string& options = "");
std::string release_lock_command(const std::string& name);

}  // namespace o2lab
