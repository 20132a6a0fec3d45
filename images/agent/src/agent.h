// SPDX-License-Identifier: GPL-2.0-or-later
// The OCF resource agent ocf:o2lab:o2member. It mounts a volume and updates the volume's membership in
// configfs from Pacemaker's notifications.
#pragma once

#include "health.h"
#include "manager.h"
#include "volume.h"

namespace o2member {

/// Runs one OCF action for one clone instance, which is one volume on one node.
class Agent {
 public:
  /// `sync` updates the nodes in configfs from corosync (sync.h). If it fails, the agent logs the error and
  /// uses the existing nodes.
  Agent(
      Host& host, ClusterManager& manager, Environment environment, std::function<void()> sync = {},
      GetMembers get_members = [] { return std::nullopt; });

  /// Runs an action by its OCF name, logs any failure, and returns the exit code.
  Ocf run(const std::string& action);

 private:
  static constexpr Milliseconds kRetryInterval{500};
  static constexpr Milliseconds kPacemakerPollInterval{2000};  // a query takes seconds on a busy node

  Ocf start();
  Ocf stop();
  Ocf monitor();
  Ocf notify();
  Ocf validate_all();

  void sync() const {
    if (sync_) host_.try_or_log(sync_, "cannot sync the configfs nodes with corosync: ");
  }
  std::optional<Region> region_of(const std::string& uuid) const {
    return Region::find(host_, parameters_.configfs, uuid, start_time_);
  }
  /// Identifies the volume's device from the state file, the device parameter, or the mount on the directory.
  VolumeDevice volume_device() const;
  /// Returns MAJOR:MINOR of any OCFS2 volume that is mounted on the directory.
  std::optional<std::string> mounted_device_number() const;
  std::optional<Mount> find_mount(const VolumeDevice& volume_dev) const;
  /// Returns the volume's UUID from the state file, or else from the device. Empty if both fail.
  std::string known_uuid() const;
  /// Records the UUID and device number, which stop needs if the device disappears. Throws Failure.
  void write_state_file(const std::string& uuid) const;
  /// Fails if the meta attribute `requires` lets Pacemaker start the resource before a lost node is fenced.
  void check_requires_attribute() const;
  Volume require_volume() const;
  /// Locks the volume, or the directory if `uuid` is empty.
  Lock lock(const std::string& uuid) const;
  std::string resource() const { return value_of(environment_, "OCF_RESOURCE_INSTANCE"); }
  Milliseconds timeout() const { return action_timeout(environment_, Milliseconds(60'000)); }
  /// An action waits for other nodes and agents only until this deadline, to leave time for its own work.
  Clock::time_point wait_deadline() const { return start_time_ + timeout() / 2; }

  /// Returns a callback for Host::run() that calls `callback` after `initial_delay`, and then every
  /// kPacemakerPollInterval. A Failure of `callback` is logged.
  std::function<void()> make_poller(Milliseconds initial_delay, std::function<void()> callback) const;
  Names unconnected_peers(const Region& region) const {
    return minus(region.peers(), Connections::to(host_, region.tree(), region.peers()).working);
  }

  /// Returns those of `nodes` for which Pacemaker confirms neither a stop of the volume nor a fencing.
  std::map<std::string, NodeState> unconfirmed_nodes(const Names& nodes, const Timestamps& since) const;
  /// Fails if a configured node that is not in `peers` may have the volume mounted.
  void check_no_other_users(const ClusterTree& tree, const Names& peers) const;
  void make_mount_point() const;
  void mount_volume(const std::function<void()>& while_waiting = [] {}) const;
  /// Unlinks members whose start has failed and that have neither a connection nor a slot.
  void remove_failed_starts(Region& region) const;
  /// Fails if the volume has other members and its disk does not respond before `deadline`.
  void wait_for_disk(const std::string& uuid, Clock::time_point deadline) const;
  void unmount_volume(Clock::time_point deadline, const std::function<void()>& while_waiting) const;
  void unexport(const std::string& point) const;
  void kill_holders(const VolumeDevice& volume_dev, int signal) const;
  /// Returns "; used by ..." for the end of an error message, or an empty string.
  std::string holders_suffix(const VolumeDevice& volume_dev) const;
  /// Fails if this node uses the volume other than through the mount on the configured directory.
  void check_not_used_elsewhere() const;
  Health health(const std::string& uuid) const {
    return {host_, uuid, std::chrono::seconds(parameters_.stall_timeout)};
  }
  /// Fails if this node must be fenced because it blocks the other nodes.
  void check_health(const std::string& uuid) const;
  /// Unlinks `leaving` and links `joining`, each node as soon as that is safe. Throws one Failure that lists
  /// all changes that could not be made.
  void change_members(Region& region, Names leaving, Names joining) const;
  /// Unlinks members that are down, or that were fenced and have rebooted without the volume. The caller must
  /// hold the lock.
  void remove_dead_members(Region& region) const;
  /// Unlinks nodes that are about to start and have been fenced since they were linked.
  void unlink_old_incarnations(const ClusterTree& tree) const;

  Host& host_;
  const Clock::time_point start_time_;
  ClusterManager& manager_;
  const Environment environment_;
  const Parameters parameters_;
  const Notification notification_;
  const std::function<void()> sync_;
  const GetMembers get_members_;
};

/// Returns the XML for the OCF action meta-data.
std::string meta_data();

}  // namespace o2member
