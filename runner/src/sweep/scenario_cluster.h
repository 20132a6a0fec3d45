// SPDX-License-Identifier: GPL-2.0-or-later
// The steps and checks that the built-in scenarios share. During a step, any node may die, and any message or
// task may wait.
#pragma once

#include "sweep/section_rivals.h"

namespace o2lab {

class ScenarioCluster {
 public:
  using Steps = std::function<void(ScenarioCluster&)>;
  /// Runs `scenario`, and then checks the survivors. A hang or a broken lock fails the case with a first line
  /// that names only the cause, so that equal failures can be merged.
  static void run(Lab& lab, const Steps& scenario);
  /// Lets a scenario start again on the same nodes: restores the mounts, and moves its files aside for the
  /// audits. Returns false if that fails, or if a node has died.
  static bool prepare_repetition(Lab& lab);

  /// Runs a command on those of the nodes that are alive. $me is the number of the node.
  void on(const NodeSet& nodes, const std::string& step, const std::string& command);
  /// Like on(), but the scenario goes on if a hold or a park blocks the command. `name` names its task.
  void start(int node, const std::string& name, const std::string& command,
             NodeJobs::Order order = NodeJobs::Order::at_once);
  /// Like start(), for a command that waits until a later step. Returns the index of its job.
  size_t start_waiter(int node, const std::string& name, const std::string& command,
                      NodeJobs::Order order = NodeJobs::Order::at_once);
  /// Waits for the commands of start() on one node or, with 0, on all.
  void wait_for_jobs(int node = 0);
  /// Fails the case if the job has got a lock that `holder` still holds.
  void check_still_waits(size_t job, int waiter, int holder);
  void let_pass(const std::string& step, Duration time);

  /// Each holder takes an exclusive flock that `master` masters, and the next holder waits for it. All these
  /// nodes also share the lock of /mnt/log.
  void hold_locks(int master, const NodeSet& holders);
  void mount(int node);
  void unmount(const NodeSet& nodes);
  /// These two queue the command behind the node's other commands that run in turn.
  void start_mount(int node);
  void start_unmount(int node, bool waits_for_later_step = false);
  /// Kills a node, and lets the survivors recover it.
  void kill(int node);
  /// Only cuts the power. In user mode, nothing happens until announce_death().
  void cut_power(int node);
  void announce_death(int node);
  /// Resets a node and runs `steps`. The recovery of the node's locks stalls until the node asks to join.
  void reboot_and_delay_recovery(int node, const std::function<void()>& steps);
  /// Marks the section of the sweep. By default, only the messages and writes whose names match a pattern in
  /// `focus` get kill and hold points, because other scenarios cover the rest.
  void section(const std::vector<std::string>& focus, const std::function<void()>& steps);
  /// Marks a section in which the work of the nodes 1 and 2 meets an event of `event_node`.
  void busy_section(int event_node, const std::vector<std::string>& focus,
                    const std::function<void()>& steps);
  /// Gives the remaining steps of a busy section the rivals of an ordinary one.
  void end_own_work() { rivals_->use_shared_lock(); }
  /// Writes on every node, and waits until the dead nodes have left the lock domain.
  void wait_for_recovery();
  /// Returns the living nodes that have the volume mounted.
  NodeSet members();
  /// Whether the scenario itself must set the membership links.
  bool is_user_mode() const { return lab_.topology().stack == o2cb_user_stack().name; }

 private:
  explicit ScenarioCluster(Lab& lab);
  Duration step_limit() const;
  std::string mount_command();
  void begin_step(const std::string& step);
  /// Waits until `is_done` holds. Ends the scenario if a job fails or hangs.
  void wait_for_progress(const std::function<bool()>& is_done);
  void check_survivors();
  void check_lock_state();
  void check_exclusion();
  void check_log();
  /// Under o2member, waits until the cluster manager has dealt with the deaths, and requires that it has done
  /// so without a failure on a survivor.
  void check_manager();
  void check_dead_nodes_are_unlinked();
  void check_pacemaker_is_idle();
  void leave_volume_to_lab();
  [[noreturn]] void end_with_hang(const std::string& detail);
  [[noreturn]] void end_with(const std::string& cause, const std::string& detail);

  Lab& lab_;
  const Duration undisturbed_step_limit_;
  NodeSet mounted_;
  bool has_unmounted_ = false, has_rebooted_ = false, is_busy_ = false;
  std::map<int, int> waiters_;  ///< by holder
  int log_rounds_ = 0;
  std::set<std::string> log_lines_;  ///< "ROUND.NODE", as acknowledged by fsync
  NodeJobs jobs_;
  std::optional<SectionRivals> rivals_;  ///< during the section
};

/// Thrown once a failure is recorded, and caught by ScenarioCluster::run().
struct ScenarioEnded {};
inline constexpr const char* kLostSyncedWrite = "a synced write was lost";
inline constexpr const char* kFailForTwoHolders =
    "{ echo an exclusive flock was granted twice >&2; exit 1; }";

}  // namespace o2lab
