// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"
#include "base/shell_words.h"
#include "base/wait.h"
#include "caseapi/case_spec.h"
#include "cluster/cluster.h"
#include "cluster/heartbeat_block.h"
#include "fault/disk_fault.h"
#include "fault/link_faults.h"
#include "judge/case_record.h"
#include "judge/fence_oracle.h"
#include "judge/heartbeat_record.h"
#include "stack/config_calls.h"
#include "stack/o2cb.h"
#include "stack/probe.h"
#include "stack/stack.h"
#include "stack/user_region.h"
#include "workload/workload.h"

namespace o2lab {

class History;
struct HistoryPlan;
class Lab;

/// A node death that the case expects; see Lab::expect_fence().
class ExpectedFence {
 public:
  ExpectedFence(Lab* lab, size_t index, std::string interval)
      : lab_(lab), index_(index), interval_(std::move(interval)) {}
  /// Accepts `cause` as well, where either of two causes may come first.
  ExpectedFence or_by(Cause cause) &&;
  /// Waits for the death, checks it against its window and records the latency. Throws check when the node
  /// died by another cause, timeout when it still runs 15 s after the window.
  Death wait();

 private:
  Lab* lab_;
  size_t index_;
  std::string interval_;
};

/// Guard of a fault: ends it when destroyed, or earlier by now().
class Undo {
 public:
  /// `failed` gets the error when ending the fault fails in the destructor.
  explicit Undo(std::function<void()> undo, std::function<void(const std::exception&)> failed = nullptr)
      : undo_(std::move(undo)), failed_(std::move(failed)) {}
  Undo(Undo&& other) noexcept
      : undo_(std::exchange(other.undo_, nullptr)), failed_(std::exchange(other.failed_, nullptr)) {}
  Undo& operator=(Undo&&) = delete;
  ~Undo();
  void now();

 private:
  std::function<void()> undo_;
  std::function<void(const std::exception&)> failed_;
};

/// What the body of a case works with. Node numbers start at 1.
class Lab {
 public:
  Lab(const CaseSpec& spec, Cluster& cluster, O2cb& o2cb, WaitHub& hub, EventLog& events, FenceOracle& oracle,
      CaseRecord& record, bool no_faults = false, uint64_t seed = 0, const Schedule* replayed = nullptr);

  const CaseSpec& spec() const { return spec_; }
  const Topology& topology() const { return cluster_.topology(); }
  Cluster& cluster() { return cluster_; }
  /// Mounts, members and time bounds, on any cluster stack.
  ClusterStack& stack() const { return *stack_; }
  /// For cases about o2cb itself. Throws input on a stack without it.
  O2cb& o2cb();
  bool has_o2cb() const { return stack_of(topology()).o2cb.has_value(); }
  bool has_disk_heartbeat() const { return stack_of(topology()).o2cb == HeartbeatMode::disk; }
  WaitHub& hub() { return hub_; }
  EventLog& events() { return events_; }
  /// Seed of the run (`--seed`), for everything that a case does at random.
  uint64_t seed() const { return seed_; }
  /// A random schedule of faults made from the seed, or the one that `--schedule` repeats.
  Schedule make_schedule(int rounds);
  FenceOracle& oracle() { return oracle_; }
  CaseRecord& record() { return record_; }

  Node& node(int number) { return cluster_.node(number); }
  std::vector<Node*> nodes() { return cluster_.nodes(); }
  std::vector<Node*> nodes(const NodeSet& numbers);
  /// Nodes that still run.
  std::vector<Node*> survivors() { return cluster_.running_nodes(); }

  /// For single system calls on the configfs and sysfs of a node; each returns its errno and the node events.
  ConfigCalls calls(Node& node) { return ConfigCalls(node, hub_, events_); }
  /// A heartbeat region of user mode. The case itself creates it and its links.
  UserRegion region(Node& node, const std::string& name) {
    return UserRegion(calls(node), cluster_.topology(), name);
  }

  /// Loads the module o2probe on `node`, for tests of the kernel's heartbeat API. It stays loaded as long as
  /// the object lives.
  Probe probe(Node& node) { return Probe(node); }
  /// Adds nodes `first` to `last` to the cluster configuration of `on`. No machines run for them.
  void add_nodes(Node& on, int first, int last);

  /// Names the next step of the case, in the timeline and in failure messages.
  void step(const std::string& text);

  /// From now on this node must die exactly once, by this cause and within this window, counted from now.
  [[nodiscard]] ExpectedFence expect_fence(Node& node, Cause cause, Window window);

  /// From now on exactly one of these nodes must die, for a case in which chance decides which one.
  void expect_fence_of_one(const NodeSet& nodes, Cause cause, Window window);

  /// Cuts the power. Returns the time of the cut once QEMU has ended.
  TimePoint kill(Node& node);
  /// The same for several nodes at once.
  TimePoint kill(const std::vector<Node*>& nodes);
  /// Cuts the power of all nodes and of the shared disks, which lose what no flush has covered. `share`: the
  /// probability for each such write; below 1, some are lost in part. The seed of the run decides. Returns
  /// what all disks together had to lose and have lost.
  WriteCache::Loss cut_power(double share = 1);
  /// Powers a node on again, waits for SSH and configures its stack. See ClusterStack::wait_may_boot().
  void restart(Node& node);
  /// Waits for SSH and configures the stack on a node that its fencing has powered on again.
  void configure_rebooted(Node& node);
  /// As restart(), with the kernel of the case instead of the one that KernelOf() gave the node.
  void restart_upgraded(Node& node);

  /// Holds all requests of this node to the volume until the guard is destroyed. When the case starts with
  /// disk heartbeat running, this first waits for a heartbeat write (see wait_heartbeat_write()), and the
  /// window of an expected death counts from then.
  [[nodiscard]] Undo hang_disk(Node& node, int volume = 0);
  /// Applies a fault to the path of one or more nodes to a volume until the guard is destroyed. Several
  /// faults of one path add up. Requests that a dead node had in flight are dropped.
  [[nodiscard]] Undo fault_disk(Node& node, const DiskFault& fault) {
    return fault_disk(std::vector<Node*>{&node}, fault);
  }
  [[nodiscard]] Undo fault_disk(const std::vector<Node*>& nodes, const DiskFault& fault);
  /// Drops every frame between `one` and `other`, in both directions.
  [[nodiscard]] Undo cut(const NodeSet& one, const NodeSet& other);
  /// Drops every frame from `from` to `to`; the other direction works.
  [[nodiscard]] Undo cut_one_way(const NodeSet& from, const NodeSet& to);
  /// Turns TCP segments from `from` to `to` into resets until the guard is destroyed. `to` closes its
  /// connections at the next segment; `from` notices at its first segment after the guard is destroyed.
  [[nodiscard]] Undo reset_connections(int from, int to);
  /// Applies `policy` to every frame from `from` to `to`, one way. A link has one policy at a time; for
  /// overlapping faults see fault/link_faults.h.
  [[nodiscard]] Undo degrade(const NodeSet& from, const NodeSet& to, const LinkPolicy& policy);
  /// The same in both directions.
  [[nodiscard]] Undo degrade_both_ways(const NodeSet& one, const NodeSet& other, const LinkPolicy& policy);
  /// The same for single directions, each {from, to}.
  [[nodiscard]] Undo degrade_links(const std::vector<std::pair<int, int>>& links, const LinkPolicy& policy) {
    return set_links(links, policy);
  }

  // Faults of a whole node; fault/node_fault.h describes them. If the node will die of one, expect the death
  // first.
  /// Pauses the node until the guard is destroyed.
  [[nodiscard]] Undo pause(Node& node);
  /// Lets the node's CPU run for `percent` of the time, in turns of 100 ms, until the guard is destroyed.
  [[nodiscard]] Undo slow_cpu(Node& node, int percent);
  /// Leaves the node `left_mib` MiB of available memory until the guard is destroyed.
  [[nodiscard]] Undo take_memory(Node& node, int left_mib);
  /// Steps the node's wall clock by `by`, and back when the guard is destroyed.
  [[nodiscard]] Undo step_clock(Node& node, std::chrono::seconds by);
  /// Makes the node's clocks run `percent` (-10 to 10) faster until the guard is destroyed.
  [[nodiscard]] Undo drift_clock(Node& node, int percent);
  /// These three return when the node has ended. Expect Cause::panic, guest_power_off, guest_reboot.
  void crash(Node& node);
  void power_down(Node& node);
  void reboot(Node& node);
  /// Panics the node by an NMI; expect Cause::panic.
  void inject_nmi(Node& node);
  /// Sends a signal ("KILL", "STOP", …) to all processes of that name.
  void signal(Node& node, const std::string& program, const std::string& signal);
  /// Resets the node: cuts the power and switches it on again at once. Returns the time of the cut once the
  /// node is configured. The death counts as expected.
  TimePoint reset(Node& node);

  /// Waits until `predicate` holds. It is checked whenever something happens, and every 100 ms.
  void wait_until(const std::string& what, Duration limit, const WaitHub::Predicate& predicate);
  /// Waits for an event of the timeline that was added after `position`; returns it.
  Event wait_event(const std::string& what, size_t position, Duration limit,
                   const std::function<bool(const Event&)>& wanted);
  /// Lets time pass in which no node may die and no kernel report may come. `why` goes into the timeline.
  void let_pass(const std::string& why, Duration time);

  /// Records a measured interval and fails the case when it is outside its window.
  void interval(const std::string& name, Duration measured, Window window);

  /// Allows kernel reports of this kind whose title contains `text`; they do not fail the case.
  void expect_report(ReportKind kind, const std::string& text);

  /// Requires the audit of this name (verdict.json lists them) to find something that contains `text`, for a
  /// case that provokes just that.
  void expect_audit(const std::string& name, const std::string& text);

  /// Position of the volume's heartbeat region, from configfs; of no length on a stack without o2cb.
  HeartbeatRegion heartbeat_region(int volume = 0) {
    return has_o2cb() ? o2cb_.heartbeat_region(*survivors().at(0), volume) : HeartbeatRegion{};
  }
  /// The slots of the region as they are on disk now, read from the host.
  std::vector<HeartbeatBlock> read_heartbeat(const HeartbeatRegion& region, int volume = 0);
  /// Host time of the last heartbeat write of `node` that was finished by `before`.
  std::optional<TimePoint> last_heartbeat_write(Node& node, const HeartbeatRegion& region, TimePoint before,
                                                int volume = 0);
  /// All heartbeat writes of `node` so far.
  std::vector<HeartbeatWrite> heartbeat_writes_of(Node& node, int volume = 0);

  /// Waits for the trace event o2hb_node_event in which `observer` reports `node` "up" or "down" globally,
  /// not just in one region.
  Event wait_node_event(int observer, int node, const std::string& what, size_t position, Duration limit);

  /// Fails the case because of data that are lost or wrong. No second attempt on a slower clock excuses that.
  void fail_by_data(const std::string& text);
  /// Fails the case unless `reader` sees every record that was acknowledged to `writer`, complete and once.
  void check_appended(Node& reader, const Appender& writer);
  /// Requests an exclusive lock on `node`, held until the object is destroyed.
  std::unique_ptr<FileLock> lock(Node& node, const std::string& file, LockKind kind = LockKind::flock);
  /// Waits for a heartbeat write of `node` that starts after this call and that it knows to be complete, from
  /// when its own write timeout counts and that of the others for it. The kernel arms its write timeout
  /// only at the first beat after the region is steady (o2hb_arm_timeout, fs/ocfs2/cluster/heartbeat.c), so
  /// it never notices a disk that hangs earlier.
  void wait_heartbeat_write(Node& node, int volume = 0);

  /// Starts a writer on `node` that appends numbered records to `file` and syncs each before it acknowledges
  /// it. Under TCG a writer takes 6 % of a host CPU with a pause of 100 ms, 22 % with 20 ms. Default:
  /// usual_pause().
  std::unique_ptr<Appender> append(Node& node, const std::string& file, Duration pause = {});
  /// Pause between two writes: longer with long timeouts, as idle time is skipped but work is not.
  Duration usual_pause() const;

  /// Starts threads on these nodes that write to a volume in several ways. The host records every operation
  /// (workload/operation_log.h). They run until stop() or until the object is destroyed.
  std::unique_ptr<History> history(const NodeSet& nodes, const HistoryPlan& plan);
  /// Fails the case for each violation in the operations that `history` recorded and in what `readers` read
  /// now.
  void check_history(History& history, const std::vector<Node*>& readers);

 private:
  /// Makes the guard of a fault. The case fails when `undo` throws, unless the node is gone.
  Undo undoing(std::function<void()> undo);
  Undo set_links(const std::vector<std::pair<int, int>>& links, const LinkPolicy& policy);

  const CaseSpec& spec_;
  Cluster& cluster_;
  O2cb& o2cb_;
  std::unique_ptr<ClusterStack> stack_;
  WaitHub& hub_;
  EventLog& events_;
  FenceOracle& oracle_;
  CaseRecord& record_;
  const bool no_faults_;
  const uint64_t seed_;
  const Schedule* const replayed_;
  LinkFaults link_faults_{[this](int from, int to, const LinkPolicy& policy) {
    cluster_.network().set_policy(from, to, policy);
  }};
};

}  // namespace o2lab

// What the cases of several families use.
#include "caseapi/steps.h"    // IWYU pragma: export
#include "caseapi/windows.h"  // IWYU pragma: export
#include "stack/topology_file.h"
