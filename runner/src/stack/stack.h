// SPDX-License-Identifier: GPL-2.0-or-later
// Cluster stacks: what makes nodes one cluster for a file system, with membership, locks and fencing.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/cluster.h"
#include "stack/o2cb.h"
#include "stack/ready.h"

namespace o2lab {

/// What a stack works on.
struct StackParts {
  Cluster& cluster;
  WaitHub& hub;
  O2cb& o2cb;  ///< knows the UUIDs of OCFS2 volumes, on any stack
};

/// One step on the way from booted nodes to mounted ones. bring_up() runs these scripts and no others, and
/// the key of a checkpoint is their hash: who changes a step cannot get an old cluster back.
struct StackStep {
  std::string name{};
  Ready leads_to = Ready::configured;
  /// By node; they run side by side. $UUID0, $UUID1, … are the UUIDs of OCFS2 volumes.
  std::map<int, std::string> scripts{};
  bool after_every_boot = false;  ///< also for a node that comes back
  Duration limit = 60s;
  /// Waits until the step has had its effect on these nodes, and changes nothing on them.
  void (*settle)(const StackParts&, const std::vector<Node*>&) = nullptr;
  std::string refusal{};  ///< said with the first line of stderr when a script fails; empty: all is shown
};

/// StackStep::scripts with the same script for nodes `first` to `last`.
std::map<int, std::string> on_nodes(int first, int last, const std::string& script);
/// The steps that mount every volume on every node, each by `script` of its number.
std::vector<StackStep> mount_steps(const ClusterPlan& plan, const std::function<std::string(int)>& script);

/// Times that follow from the configuration of a stack. In user mode, where others decide who is dead, they
/// are those of disk heartbeat.
struct StackBounds {
  Duration dead_earliest{}, dead_latest{};        ///< from a death until the others begin to recover the node
  Duration cut_off_earliest{}, cut_off_latest{};  ///< from the loss of all its peers to the end of a node
  bool fences_itself = false;                     ///< else the others have it powered off
  Duration harmless_pause{};                      ///< a node may stand still that long and nobody notices
};

/// What a case does with the stack of its running nodes. It keeps no state: that is on the nodes. Waits fail
/// at once when a node dies unexpectedly.
class ClusterStack {
 public:
  explicit ClusterStack(const StackParts& parts) : parts_(parts) {}
  virtual ~ClusterStack() = default;
  ClusterStack(const ClusterStack&) = delete;
  ClusterStack& operator=(const ClusterStack&) = delete;

  /// Brings all nodes from booted to `until`. `begins` gets the name of each step.
  void bring_up(Ready until, const std::function<void(const std::string&)>& begins);
  /// Brings nodes that have booted again to Ready::configured.
  void configure(const std::vector<Node*>& nodes);
  /// Waits until a node that is off can boot without being fenced for its last death.
  virtual void wait_may_boot(const Node&) {}

  virtual std::string mount_script(int volume) const = 0;
  void mount(Node& node, int volume = 0, Duration limit = 120s) { node.sh(mount_script(volume), limit); }
  /// Starts a mount and does not wait for it.
  std::unique_ptr<RemoteProcess> begin_mount(Node& node, int volume = 0) {
    return node.start(mount_script(volume));
  }
  void umount(Node& node, int volume = 0) { parts_.o2cb.umount(node, volume); }

  /// The nodes that share the locks of a volume, as `node` sees them; empty when it is not among them.
  virtual NodeSet members(Node& node, int volume) = 0;
  /// Waits until each of `viewers` sees exactly `expected`.
  void wait_members(const std::vector<Node*>& viewers, const NodeSet& expected, Deadline deadline,
                    int volume = 0);
  /// The node that the observer of this event no longer counts as a member, if that is what it says.
  virtual std::optional<int> dropped_in(const Event& event) const = 0;
  /// The node that the observer of this event has taken in as a member of a volume.
  virtual std::optional<int> joined_in(const Event& event) const = 0;

  virtual StackBounds bounds() const = 0;

 protected:
  const StackParts parts_;

 private:
  void run(const StackStep& step, const std::vector<Node*>& nodes);
};

/// A stack as the rest of the program knows it. A new one is a file that defines its row, and a line in
/// stacks().
struct StackRow {
  const char* name = "";
  const char* image = "default";                   ///< that its nodes boot
  std::vector<std::string> file_systems{"ocfs2"};  ///< that it can mount
  std::optional<HeartbeatMode> o2cb{};             ///< empty: its nodes have no o2cb
  Ready mounted = Ready::mounted;                  ///< the state in which its volumes are mounted
  bool runs_any_case = false;                      ///< it notices deaths itself and leaves mounts to cases
  uint16_t port = 0;                               ///< TCP port of its lock manager
  std::vector<StackStep> (*steps)(const ClusterPlan&){};  ///< needs no node: a key is wanted before any is
  std::unique_ptr<ClusterStack> (*make)(const StackParts&){};
  /// Says in one line why such a cluster cannot run this stack; empty when it can. May be null.
  std::string (*lacks)(const ClusterPlan&){};
  /// The settings that decide its times, for results; null: those of o2cb in the topology.
  std::string (*settings)(const Topology&){};
  /// Prints a node's view of the others, as compare_views() takes it.
  const char* views_script = "";
  /// Prints a line for each domain or lockspace that a node has, with the number of its lock resources.
  const char* lockspaces_script = "";
  /// What is kept of a node when a case fails: calls of `files GLOB…` below debugfs, and `ask COMMAND…`.
  const char* state_script = "";
};

const std::vector<StackRow>& stacks();
/// Throws input with the names that there are.
const StackRow& stack_named(const std::string& name);
inline const StackRow& stack_of(const Topology& topology) {
  return stack_named(topology.stack);
}
/// Says in one line why there is no such stack, or why it cannot mount that file system; empty when it can.
std::string stack_error(const std::string& stack, const std::string& file_system);
/// Why the stack of this plan cannot run on its kernel, image and topology; empty when it can.
std::string stack_lacks(const ClusterPlan& plan);
/// The steps from booted nodes to `until`.
std::vector<StackStep> steps_until(const ClusterPlan& plan, Ready until);

/// Rows of stacks() that others build on.
StackRow o2cb_stack();
StackRow o2cb_user_stack();

}  // namespace o2lab
