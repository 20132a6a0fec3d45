// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "health.h"
#include "manager.h"
#include "volume.h"

namespace o2member {

/// The OCF resource agent: one instance of a clone, one volume on one node.
class Agent {
 public:
  /// `sync` brings the node manager's tree into step with the cluster manager (sync.h); a failure of it is
  /// said, and what is there is used.
  Agent(
      Host& host, ClusterManager& manager, Environment environment, std::function<void()> sync = {},
      GetMembers get_members = [] { return std::nullopt; });

  /// Runs an action by its OCF name, says what went wrong, returns the exit code.
  Ocf run(const std::string& action);

 private:
  static constexpr Milliseconds kRetryInterval{500};
  static constexpr Milliseconds kPacemakerPollInterval{2000};  // at Pacemaker: each takes a busy node seconds

  Ocf start();
  Ocf stop();
  Ocf monitor();
  Ocf notify();
  Ocf validate_all();

  void sync() const {
    if (sync_) host_.try_or_log(sync_, "not in step with the cluster manager: ");
  }
  std::optional<Region> region_of(const std::string& uuid) const {
    return Region::find(host_, parameters_.configfs, uuid, start_time_);
  }
  /// The volume: what start has noted, the device, or what is mounted on the directory.
  VolumeDevice volume_device() const;
  /// Number of the OCFS2 volume that is mounted on the directory, whichever it is; nothing when there is
  /// none.
  std::optional<std::string> mounted_device_number() const;
  std::optional<Mount> find_mount(const VolumeDevice& volume_dev) const;
  /// UUID of the volume: what start has noted, else what the device says; empty when neither is to be had.
  std::string known_uuid() const;
  /// Keeps what stop has to know when the device is gone. Throws Failure.
  void write_state_file(const std::string& uuid) const;
  /// Fails where Pacemaker would start the resource while a lost node may still write.
  void check_requires_attribute() const;
  Volume require_volume() const;
  /// Of the volume, or of the directory where `uuid` is empty.
  Lock lock(const std::string& uuid) const;
  std::string resource() const { return value_of(environment_, "OCF_RESOURCE_INSTANCE"); }
  Milliseconds timeout() const { return action_timeout(environment_, Milliseconds(60'000)); }
  /// Until then an action waits for others, so that there is time for what it has to do itself.
  Clock::time_point wait_deadline() const { return start_time_ + timeout() / 2; }

  /// A callback for Host::run() that calls `look` after `first`, then every kBetweenLooks. Logs a Failure.
  std::function<void()> make_poller(Milliseconds initial_delay, std::function<void()> callback) const;
  Names unconnected_peers(const Region& region) const {
    return minus(region.peers(), Connections::to(host_, region.tree(), region.peers()).working);
  }

  /// Of `nodes`, those of which Pacemaker does not prove that they have stopped the volume or are dead.
  std::map<std::string, NodeState> unconfirmed_nodes(const Names& nodes, const Timestamps& since) const;
  /// Fails unless no configured node but `peers` can have the volume.
  void check_no_other_users(const ClusterTree& tree, const Names& peers) const;
  void make_mount_point() const;
  void mount_volume(const std::function<void()>& while_waiting = [] {}) const;
  /// Unlinks members whose start has failed and that have neither a connection nor a slot.
  void remove_failed_starts(Region& region) const;
  /// Fails where other nodes have the volume and its disk does not answer until `end`.
  void wait_for_disk(const std::string& uuid, Clock::time_point deadline) const;
  void unmount_volume(Clock::time_point deadline, const std::function<void()>& while_waiting) const;
  void unexport(const std::string& point) const;
  void kill_holders(const VolumeDevice& volume_dev, int signal) const;
  /// For the end of a message.
  std::string holders_suffix(const VolumeDevice& volume_dev) const;
  /// Fails where this node has the volume in another way than on the directory.
  void check_not_used_elsewhere() const;
  Health health(const std::string& uuid) const {
    return {host_, uuid, std::chrono::seconds(parameters_.stall_timeout)};
  }
  /// Fails where this node has to be fenced for the others to go on.
  void check_health(const std::string& uuid) const;
  /// Ends the membership of `gone` and makes `coming` members, each as soon as that may be; throws with all
  /// that could not be done.
  void change_members(Region& region, Names leaving, Names joining) const;
  /// Unlinks members that are down, or were fenced and are back without the volume. Needs the lock.
  void remove_dead_members(Region& region) const;
  /// Takes away who is about to start and has been fenced since it was linked.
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

/// The agent's description of itself for Pacemaker.
std::string meta_data();

}  // namespace o2member
