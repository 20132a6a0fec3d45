// SPDX-License-Identifier: GPL-2.0-or-later
// The main header of the case API. A case body gets a Lab, with which it runs commands on nodes, injects
// faults, waits for events and checks the outcome.
#pragma once

#include <list>
#include <memory>
#include <mutex>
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
#include "fault/fault_request.h"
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

struct FaultEffect;
class History;
struct HistoryPlan;
struct KnownBugPolicy;
class Lab;
class FaultTrigger;
class NodeRole;
class TriggeredFault;
class TriggerEngine;

/// A node death that the case expects; see Lab::expect_fence().
class ExpectedFence {
 public:
  ExpectedFence(Lab* lab, size_t index, std::string interval)
      : lab_(lab), expectation_index_(index), interval_name_(std::move(interval)) {}
  /// Accepts `cause` as a second valid cause of the node's death. Use it when two timeouts race.
  ExpectedFence or_by(Cause cause) &&;
  /// Waits for the node to die, checks the time against the window and records the latency. Throws
  /// ErrorKind::check if the node died of another cause, and ErrorKind::timeout if it still runs 15 s after
  /// the end of the window.
  Death wait();

 private:
  friend class Lab;
  Lab* lab_;
  size_t expectation_index_;
  std::string interval_name_;
};

/// A scope guard for a fault. The destructor removes the fault, and now() removes it earlier.
class Undo {
 public:
  /// `undo` removes the fault. `failed` receives the exception if `undo` throws in the destructor.
  explicit Undo(std::function<void()> undo, std::function<void(const std::exception&)> failed = nullptr)
      : undo_(std::move(undo)), failed_(std::move(failed)) {}
  Undo(Undo&& other) noexcept
      : undo_(std::exchange(other.undo_, nullptr)),
        failed_(std::exchange(other.failed_, nullptr)),
        effect_(std::move(other.effect_)) {}
  Undo& operator=(Undo&&) = delete;
  ~Undo();
  void now();
  /// Declares that the fault may affect nothing, as on an idle link: `lab.cut({1}, {2}).may_miss()`.
  [[nodiscard]] Undo may_miss() &&;
  /// Returns what the fault has affected once it has ended (fault/fault_effect.h), or null if nothing counts.
  std::shared_ptr<const FaultEffect> effect() const { return effect_; }

 private:
  friend class Lab;
  std::function<void()> undo_;
  std::function<void(const std::exception&)> failed_;
  std::shared_ptr<FaultEffect> effect_;
};

/// The interface through which a case body controls its cluster. Node numbers start at 1, volume numbers at
/// 0. Under any shape, a node is the N of nodeN, also in events and heartbeat blocks. Only the output of a
/// case's own commands has the numbers of Topology::numbers.
class Lab {
 public:
  Lab(const CaseSpec& spec, Cluster& cluster, O2cb& o2cb, WaitHub& hub, EventLog& events, FenceOracle& oracle,
      CaseRecord& record, bool no_faults = false, uint64_t seed = 0, const Schedule* replayed = nullptr,
      const KnownBugPolicy* known_bugs = nullptr);

  const CaseSpec& spec() const { return spec_; }
  const Topology& topology() const { return cluster_.topology(); }
  Cluster& cluster() { return cluster_; }
  /// Returns the interface to mounts, membership and time bounds that works on every cluster stack.
  ClusterStack& stack() const { return *stack_; }
  /// Returns the o2cb-specific interface. Throws ErrorKind::input if the stack has no o2cb.
  O2cb& o2cb();
  bool has_o2cb() const { return stack_of(topology()).o2cb.has_value(); }
  bool has_disk_heartbeat() const { return stack_of(topology()).o2cb == HeartbeatMode::disk; }
  WaitHub& hub() { return hub_; }
  EventLog& events() { return events_; }
  /// Returns the seed of the run (`--seed`). A case must derive all of its random choices from it.
  uint64_t seed() const { return seed_; }
  /// Returns a random fault schedule derived from the seed, or the schedule given with `--schedule`.
  Schedule make_schedule(int rounds);
  /// Returns `own`, or the schedule given with `--schedule`. If the case fails, that schedule is minimised.
  Schedule use_schedule(const Schedule& own);
  FenceOracle& oracle() { return oracle_; }
  CaseRecord& record() { return record_; }
  /// Returns the policy that avoid_known_bug() follows. Null means the default policy.
  const KnownBugPolicy* known_bug_policy() const { return known_bug_policy_; }

  Node& node(int number) { return cluster_.node(number); }
  std::vector<Node*> nodes() { return cluster_.nodes(); }
  std::vector<Node*> nodes(const NodeSet& numbers);
  /// Returns the nodes that are still running.
  std::vector<Node*> survivors() { return cluster_.running_nodes(); }

  /// Returns an object that runs single system calls on the configfs and sysfs of `node`. Each call reports
  /// its errno and the membership events that it caused.
  ConfigCalls calls(Node& node) { return ConfigCalls(node, hub_, events_); }
  /// Returns a handle for a user-mode heartbeat region. The case must create the region and its links itself.
  UserRegion region(Node& node, const std::string& name) {
    return UserRegion(calls(node), cluster_.topology(), name);
  }

  /// Loads the module o2probe on `node`, for tests of the kernel's heartbeat API. The module is unloaded when
  /// the returned object is destroyed.
  Probe probe(Node& node) { return Probe(node); }
  /// Adds nodes `first` to `last` to the o2cb configuration of the node `on`. No virtual machines are started
  /// for them.
  void add_nodes(Node& on, int first, int last);

  /// Starts a new step of the case. The timeline and failure messages show `text`.
  void step(const std::string& text);

  /// Declares that `node` must die exactly once, of this cause and within this window. The window starts now.
  [[nodiscard]] ExpectedFence expect_fence(Node& node, Cause cause, Window window);

  /// Declares that exactly one of `nodes` must die. Use it when the victim is not predictable.
  void expect_fence_of_one(const NodeSet& nodes, Cause cause, Window window);

  /// Injects any fault of `o2lab fault` until the guard is destroyed, as in
  /// `lab.inject({.name = "pause", .nodes = {2}, .clock_jumps = true})`. Throws ErrorKind::input for an
  /// option that has no effect on this fault.
  [[nodiscard]] Undo inject(const FaultRequest& request);

  /// Cuts the power of `node` and waits until its QEMU has exited. Returns the time of the power cut.
  TimePoint kill(Node& node);
  /// Cuts the power of several nodes at the same time.
  TimePoint kill(const std::vector<Node*>& nodes);
  /// Cuts the power of all nodes and of the shared disks. The disks lose each unflushed write with the
  /// probability `probability`. Below 1, some writes are also torn. The seed of the run selects the writes.
  /// Returns the numbers of unflushed, lost and torn writes over all disks.
  WriteCache::Loss cut_power(double probability = 1);
  /// Powers a node on again, waits for SSH and configures its stack. See ClusterStack::wait_may_boot().
  void restart(Node& node);
  /// Waits for SSH and configures the stack on a node that a fence agent has already rebooted.
  void configure_rebooted(Node& node);
  /// Powers a node on again and configures its stack, to simulate a rolling upgrade. The node boots the
  /// case's main kernel instead of the kernel that KernelOf() assigned to it.
  void restart_upgraded(Node& node);

  /// Blocks all I/O from `node` to the volume until the guard is destroyed. If the case starts with disk
  /// heartbeat running, this first calls wait_heartbeat_write(), and the window of an expected death restarts
  /// at that write.
  [[nodiscard]] Undo hang_disk(Node& node, int volume = 0);
  /// Injects a fault into the disk path from one or more nodes to a volume, until the guard is destroyed.
  /// Several faults can be active on one path. If a node dies, its in-flight requests are dropped.
  [[nodiscard]] Undo fault_disk(Node& node, const DiskFault& fault) {
    return fault_disk(std::vector<Node*>{&node}, fault);
  }
  [[nodiscard]] Undo fault_disk(const std::vector<Node*>& nodes, const DiskFault& fault);
  /// Enlarges the disk of a volume to `bytes`; see Cluster::grow_disk(). The file system keeps its size.
  void grow_disk(uint64_t bytes, int volume = 0) { cluster_.grow_disk(volume, bytes); }
  /// Drops every frame between `one` and `other`, in both directions.
  [[nodiscard]] Undo cut(const NodeSet& one, const NodeSet& other);
  /// Drops every frame from `from` to `to`. The opposite direction keeps working.
  [[nodiscard]] Undo cut_one_way(const NodeSet& from, const NodeSet& to);
  /// Turns TCP segments from `from` to `to` into resets until the guard is destroyed. Node `to` closes a
  /// connection when the next segment arrives. Node `from` notices that when it first sends after the guard
  /// is destroyed.
  [[nodiscard]] Undo reset_connections(int from, int to);
  /// Applies `policy` to every frame from `from` to `to`, in that direction only. A link has one policy at a
  /// time. For overlapping faults, see fault/link_faults.h.
  [[nodiscard]] Undo degrade(const NodeSet& from, const NodeSet& to, const LinkPolicy& policy);
  /// Applies `policy` (delay, loss, rate limit, …) to all frames between `one` and `other`, in both
  /// directions, until the guard is destroyed.
  [[nodiscard]] Undo degrade_both_ways(const NodeSet& one, const NodeSet& other, const LinkPolicy& policy);
  /// Applies `policy` (delay, loss, rate limit, …) to a list of one-way links until the guard is destroyed.
  /// Each link is a pair of node numbers, {from, to}.
  [[nodiscard]] Undo degrade_links(const std::vector<std::pair<int, int>>& links, const LinkPolicy& policy) {
    return apply_link_policy(links, policy);
  }

  /// Makes the power switch hold or refuse fence requests until the guard is destroyed. Of overlapping
  /// faults, the most recent applies.
  [[nodiscard]] Undo fault_power_switch(HostPower::Supply supply);

  // The following faults affect a whole node; see fault/node_fault.h. If the cluster will fence the node
  // for one of them, call expect_fence() first.
  /// Pauses the node until the guard is destroyed.
  [[nodiscard]] Undo pause(Node& node);
  /// Throttles the node to `percent` of its CPU time, in periods of 100 ms, until the guard is destroyed.
  [[nodiscard]] Undo slow_cpu(Node& node, int percent);
  /// Allocates memory on the node until only `left_mib` MiB are available. The guard frees the memory.
  [[nodiscard]] Undo take_memory(Node& node, int left_mib);
  /// Steps the node's wall clock by `by`, and back when the guard is destroyed.
  [[nodiscard]] Undo step_clock(Node& node, std::chrono::seconds by);
  /// Makes the node's clocks run `percent` (-10 to 10) faster until the guard is destroyed.
  [[nodiscard]] Undo drift_clock(Node& node, int percent);
  /// These four return once the node has gone down, and the death counts as expected. A case that wants its
  /// own window expects Cause::panic, Cause::guest_power_off or Cause::guest_reboot first.
  void crash(Node& node);
  void power_down(Node& node);
  void reboot(Node& node);
  void inject_nmi(Node& node);
  /// Sends a signal ("KILL", "STOP", …) to all processes named `program`.
  void signal(Node& node, const std::string& program, const std::string& signal);
  /// Cuts the power of the node and restarts it immediately. The death counts as expected. Returns the time
  /// of the power cut once the node's stack is configured again.
  TimePoint reset(Node& node);

  // The following faults wait for a message or a disk write, and need caseapi/triggers.h. They return at
  // once. A trigger that never fires fails the case.
  /// Cuts the power of `victim` at the trigger.
  TriggeredFault kill_at(const FaultTrigger& trigger, const NodeRole& victim);
  /// Holds the message, and all later ones from its sender to its receiver, until they are released.
  TriggeredFault hold_at(const FaultTrigger& trigger);
  /// Runs `steps` as the section in which `o2lab sweep` kills a node. Returns that node's number, or 0.
  int sweep_section(const std::function<void()>& steps);
  TriggerEngine& triggers();

  /// Waits until `predicate` holds, and throws ErrorKind::timeout after `limit`. The predicate is evaluated
  /// after every event, and every 100 ms.
  void wait_until(const std::string& what, Duration limit, const WaitHub::Predicate& predicate);
  /// Waits for a timeline event that matches `wanted` and was added after `position` (EventLog::position()),
  /// and returns it.
  Event wait_event(const std::string& what, size_t position, Duration limit,
                   const std::function<bool(const Event&)>& wanted);
  /// Waits for `time`. An unexpected node death or kernel report fails the case meanwhile. `why` names the
  /// step in the timeline.
  void let_pass(const std::string& why, Duration time);

  /// Records a measured interval and fails the case when it is outside its window.
  void interval(const std::string& name, Duration measured, Window window);

  /// Allows kernel reports (WARN, BUG, hung task, …) of this kind whose title contains `text`. Such reports
  /// then do not fail the case.
  void expect_report(ReportKind kind, const std::string& text);

  /// Declares that the audit `name` must report a finding that contains `text`. Use it in a case that
  /// provokes the finding on purpose. verdict.json lists the audit names.
  void expect_audit(const std::string& name, const std::string& text);

  /// Returns the location of the volume's heartbeat region, read from configfs. The region is empty on a
  /// stack without o2cb.
  HeartbeatRegion heartbeat_region(int volume = 0) {
    return has_o2cb() ? o2cb_.heartbeat_region(*survivors().at(0), volume) : HeartbeatRegion{};
  }
  /// Reads the current heartbeat slots of the region from the disk image on the host.
  std::vector<HeartbeatBlock> read_heartbeat(const HeartbeatRegion& region, int volume = 0);
  /// Returns the host time at which the last heartbeat write of `node` completed, not later than `before`.
  std::optional<TimePoint> last_heartbeat_write(Node& node, const HeartbeatRegion& region, TimePoint before,
                                                int volume = 0);
  /// Returns all heartbeat writes of `node` so far.
  std::vector<HeartbeatWrite> heartbeat_writes_of(Node& node, int volume = 0);

  /// Waits for the trace event o2hb_node_event in which `observer` reports `node` "up" or "down" globally,
  /// not just in one region.
  Event wait_node_event(int observer, int node, const std::string& what, size_t position, Duration limit);

  /// Fails the case for lost or corrupted data. Unlike a timing failure, this failure stands even if a retry
  /// on a slower clock passes.
  void fail_with_data_corruption(const std::string& text);
  /// The name of fail_with_data_corruption() in earlier releases.
  void fail_by_data(const std::string& text) { fail_with_data_corruption(text); }
  /// Fails the case unless `reader` sees every record that was acknowledged to `writer`, intact and exactly
  /// once.
  void check_appended(Node& reader, const Appender& writer);
  /// Requests an exclusive lock on `node`, held until the object is destroyed.
  std::unique_ptr<FileLock> lock(Node& node, const std::string& file, LockKind kind = LockKind::flock);
  /// Waits for a heartbeat write of `node` that starts after this call, and until the node has seen it
  /// complete. The node's write timeout and its peers' dead timeout both count from that write. Call this
  /// before hanging a disk: the kernel arms the write timeout only at the first heartbeat after the region is
  /// steady (o2hb_arm_timeout, fs/ocfs2/cluster/heartbeat.c), and never notices an earlier hang.
  void wait_heartbeat_write(Node& node, int volume = 0);

  /// Starts a writer on `node` that appends numbered records to `file`, and syncs each record before
  /// acknowledging it. `pause` is the delay between records and defaults to default_write_pause(). Under TCG
  /// a writer uses 6 % of a host CPU with a pause of 100 ms, and 22 % with 20 ms.
  std::unique_ptr<Appender> append(Node& node, const std::string& file, Duration pause = {});
  /// Returns the default delay between two writes of an Appender. The delay grows with the o2cb timeouts,
  /// because the lab can fast-forward its clock only while the nodes are idle.
  Duration default_write_pause() const;
  Duration usual_pause() const { return default_write_pause(); }  ///< name in earlier releases

  /// Starts threads on these nodes that run several kinds of write operations on a volume. The host records
  /// every operation (workload/operation_log.h). The threads run until stop() is called or the object is
  /// destroyed.
  std::unique_ptr<History> history(const NodeSet& nodes, const HistoryPlan& plan);
  /// Checks the operations that `history` recorded against the data that `readers` read now. Each consistency
  /// violation fails the case.
  void check_history(History& history, const std::vector<Node*>& readers);

 private:
  class Injection;

  /// Returns a scope guard that calls `undo` to remove a fault. If `undo` throws, the case fails, unless
  /// `undo` failed because the node is down.
  Undo fault_guard(std::function<void()> undo);
  /// Like fault_guard(), and logs the count that `end` returns.
  Undo counting_guard(FaultEffect effect, std::function<std::optional<uint64_t>()> end);
  std::function<std::optional<uint64_t>()> begin_power_switch_fault(HostPower::Supply supply);
  TimePoint power_off_as(const char* fault_name, const std::vector<Node*>& nodes);
  Undo apply_link_policy(const std::vector<std::pair<int, int>>& links, const LinkPolicy& policy);

  const CaseSpec& spec_;
  Cluster& cluster_;
  O2cb& o2cb_;
  std::unique_ptr<ClusterStack> stack_;
  WaitHub& hub_;
  EventLog& events_;
  FenceOracle& oracle_;
  CaseRecord& record_;
  const bool faults_disabled_;
  const uint64_t seed_;
  const Schedule* const replayed_schedule_;
  const KnownBugPolicy* const known_bug_policy_;
  /// The paths of the active faults that fail requests, by node and volume. 0 means all paths.
  std::map<std::pair<int, int>, std::multiset<int>> failing_paths_;
  std::list<HostPower::Supply> power_switch_faults_;  ///< oldest first
  LinkFaults link_faults_{[this](int from, int to, const LinkPolicy& policy) {
    cluster_.network().set_policy(from, to, policy);
  }};
  std::once_flag triggers_created_;
  std::shared_ptr<TriggerEngine> triggers_;  ///< declared last, because its thread uses the other members
};

}  // namespace o2lab

// Every case gets the shared steps and time windows through this header.
#include "caseapi/steps.h"  // IWYU pragma: export
#include "caseapi/topology_file.h"
#include "caseapi/windows.h"  // IWYU pragma: export
