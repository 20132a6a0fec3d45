// SPDX-License-Identifier: GPL-2.0-or-later
// The interface and the table of cluster stacks. A cluster stack provides membership, distributed locks and
// fencing to a file system.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/cluster.h"
#include "stack/o2cb.h"
#include "stack/ready.h"

namespace o2lab {

/// The objects that a stack operates on.
struct StackParts {
  Cluster& cluster;
  WaitHub& hub;
  O2cb& o2cb;  ///< provides the UUIDs of OCFS2 volumes on any stack
};

/// One step in bringing booted nodes to mounted volumes. bring_up() runs only these scripts, and the
/// checkpoint key includes their hash. Changing a script therefore invalidates old checkpoints.
struct StackStep {
  std::string name{};
  Ready leads_to = Ready::configured;  ///< the first Ready state that requires this step
  /// The script for each node, by node number. The scripts run in parallel. $UUID0, $UUID1, … expand to the
  /// UUIDs of the OCFS2 volumes.
  std::map<int, std::string> scripts{};
  bool after_every_boot = false;  ///< also run the step when a node has rebooted
  Duration limit = 60s;
  /// Waits until the step has taken effect on these nodes. The function must not change anything on the
  /// nodes.
  void (*settle)(const StackParts&, const std::vector<Node*>&) = nullptr;
  /// The error message for a failed script, followed by the first line of its stderr. If the message is
  /// empty, the error shows the command and its whole output.
  std::string refusal{};
};

/// Returns a value for StackStep::scripts with the same script for nodes `first` to `last`.
std::map<int, std::string> on_nodes(int first, int last, const std::string& script);
/// Returns the steps that mount every volume on every node. `script` returns the mount command for a volume
/// number.
std::vector<StackStep> mount_steps(const ClusterPlan& plan, const std::function<std::string(int)>& script);

/// The time bounds for failure detection and fencing that follow from a stack's configuration. For o2cb in
/// user mode, where a cluster manager decides which nodes are dead, the values are those of disk heartbeat.
struct StackBounds {
  /// The time from a node's death until the survivors start its recovery.
  Duration dead_earliest{}, dead_latest{};
  /// The time from a node's isolation from all peers until it is fenced.
  Duration cut_off_earliest{}, cut_off_latest{};
  bool fences_itself = false;  ///< false: the peers power an isolated node off
  Duration harmless_pause{};   ///< how long a node can pause without its peers noticing
};

/// The operations that a case can perform on any cluster stack. The object keeps no state of its own. Waits
/// fail immediately if a node dies unexpectedly.
class ClusterStack {
 public:
  explicit ClusterStack(const StackParts& parts) : parts_(parts) {}
  virtual ~ClusterStack() = default;
  ClusterStack(const ClusterStack&) = delete;
  ClusterStack& operator=(const ClusterStack&) = delete;

  /// Brings all booted nodes to the state `until`. `on_step` is called with the name of each step.
  void bring_up(Ready until, const std::function<void(const std::string&)>& on_step);
  /// Brings rebooted nodes to Ready::configured.
  void configure(const std::vector<Node*>& nodes);
  /// Waits until a powered-off node can boot without being fenced for its previous death.
  virtual void wait_may_boot(const Node&) {}

  virtual std::string mount_script(int volume) const = 0;
  void mount(Node& node, int volume = 0, Duration limit = 120s) { node.sh(mount_script(volume), limit); }
  /// Starts a mount and does not wait for it.
  std::unique_ptr<RemoteProcess> begin_mount(Node& node, int volume = 0) {
    return node.start(mount_script(volume));
  }
  void umount(Node& node, int volume = 0) { parts_.o2cb.umount(node, volume); }

  /// Returns the members of the volume's lock domain as `node` sees them. The set is empty if `node` is not a
  /// member.
  virtual NodeSet members(Node& node, int volume) = 0;
  /// Waits until each of `viewers` sees exactly `expected`.
  void wait_members(const std::vector<Node*>& viewers, const NodeSet& expected, Deadline deadline,
                    int volume = 0);
  /// Returns the node that this event reports as removed from the membership, or nothing for any other event.
  virtual std::optional<int> dropped_in(const Event& event) const = 0;
  /// Returns the node that this event reports as having joined a volume's lock domain, or nothing for any
  /// other event.
  virtual std::optional<int> joined_in(const Event& event) const = 0;

  virtual StackBounds bounds() const = 0;

 protected:
  const StackParts parts_;

 private:
  void run(const StackStep& step, const std::vector<Node*>& nodes);
};

/// The description of one cluster stack. To add a stack, define its row in a new file and list it in
/// stacks().
struct StackRow {
  const char* name = "";
  const char* image = "default";                   ///< the guest image that the nodes boot
  std::vector<std::string> file_systems{"ocfs2"};  ///< the file systems that the stack can mount
  std::optional<HeartbeatMode> o2cb{};             ///< the heartbeat mode; empty: the stack has no o2cb
  Ready mounted = Ready::mounted;                  ///< the state in which the volumes are mounted
  /// Whether generic cases can run on the stack: it detects deaths by itself, and no cluster manager controls
  /// the mounts.
  bool runs_any_case = false;
  uint16_t port = 0;  ///< the TCP port of the lock manager
  /// Returns the stack's startup steps. The function must not need running nodes, because the checkpoint key
  /// is computed from the steps before any node boots.
  std::vector<StackStep> (*steps)(const ClusterPlan&){};
  std::unique_ptr<ClusterStack> (*make)(const StackParts&){};
  /// Returns a one-line error if the plan does not meet the stack's requirements, and otherwise an empty
  /// string. May be null.
  std::string (*lacks)(const ClusterPlan&){};
  /// Returns the stack's timing settings as text for the results. If the pointer is null, the results show
  /// the topology's o2cb settings.
  std::string (*settings)(const Topology&){};
  /// A script that prints a node's view of the membership, in the input format of compare_membership_views().
  const char* views_script = "";
  /// A script that prints one line per DLM domain or lockspace of a node, with the number of lock resources.
  const char* lockspaces_script = "";
  /// A script that captures a node's lock state after a failure. It can call `files GLOB…` to dump files
  /// (relative to debugfs), and `ask COMMAND…` to record a command's output.
  const char* state_script = "";
};

const std::vector<StackRow>& stacks();
/// Returns the description of the cluster stack `name`. Throws ErrorKind::input with the list of valid names
/// if `name` is unknown.
const StackRow& stack_named(std::string_view name);
inline const StackRow& stack_of(const Topology& topology) {
  return stack_named(topology.stack);
}
/// Returns a one-line error if the stack is unknown or cannot mount the file system, and otherwise an empty
/// string.
std::string stack_error(const std::string& stack, const std::string& file_system);
/// Returns a one-line error if the plan's kernel, image or topology cannot run its stack, and otherwise an
/// empty string.
std::string stack_requirements_error(const ClusterPlan& plan);
/// The name of stack_requirements_error() in earlier releases.
inline std::string stack_lacks(const ClusterPlan& plan) {
  return stack_requirements_error(plan);
}
/// Returns the steps that bring booted nodes to the state `until`.
std::vector<StackStep> steps_until(const ClusterPlan& plan, Ready until);

/// Return the descriptions of the stacks "o2cb" and "o2cb-user". The stack "pacemaker" is derived from the
/// second.
StackRow o2cb_stack();
StackRow o2cb_user_stack();

}  // namespace o2lab
