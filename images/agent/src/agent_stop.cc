// SPDX-License-Identifier: GPL-2.0-or-later
// The OCF actions stop and monitor.
#include <algorithm>
#include <csignal>

#include "agent.h"

namespace o2member {

namespace {

constexpr Milliseconds kKillGracePeriod{10'000};  // from SIGTERM to SIGKILL
// reserved for one more read of a hung disk and the error report
constexpr Milliseconds kFinalReadMargin{15'000};

}  // namespace

Ocf Agent::stop() {
  const auto deadline = start_time_ + timeout() * 2 / 3;
  try {
    parameters_.check_paths();
  } catch (const Failure& failure) {
    host_.log(std::string(failure.what()) +
              "; the resource cannot have been started, so there is nothing to stop");
    return Ocf::success;
  }
  // Read the UUID before unmounting, because the device may disappear during the stop.
  const std::string uuid = known_uuid();
  const auto guard = lock(uuid);
  if (health(uuid).has_fatal_error()) check_health(uuid);
  wait_for_disk(uuid, std::max(deadline, start_time_ + timeout() - kFinalReadMargin));
  const bool was_mounted = !unmount_order(read_mounts(host_), volume_device()).empty();
  // Pacemaker sends no fencing notification to an instance that is stopping, but umount may be waiting for a
  // lock that the dead node held.
  const auto while_waiting = make_poller(kPacemakerPollInterval, [&] {
    if (auto region = region_of(uuid)) remove_dead_members(*region);
  });
  unmount_volume(deadline, while_waiting);

  if (uuid.empty() && mounted_device_number())
    fail("an OCFS2 volume is mounted on " + parameters_.directory +
         ", but it cannot be determined whether it belongs to " + parameters_.device);
  if (uuid.empty() && was_mounted)
    fail(
        parameters_.device +
        " is unmounted, but its UUID is unknown because the device is unreadable and there is no state file: remove its region below " +
        parameters_.configfs + " manually");
  // The region is looked up by UUID alone, so stop succeeds even if the cluster parameter is wrong or the
  // start failed before it created a region.
  if (auto region = region_of(uuid)) {
    // The region can be in use without an entry in the mount table. A concurrent umount removes the entry
    // long before it releases the region, and the mount of a killed agent adds the entry late. Wait for both,
    // because a failed stop gets this node fenced.
    for (const auto kill_at = host_.now() + kKillGracePeriod; region->in_use() && host_.now() < deadline;) {
      // Processes in other mount namespaces keep the region in use without making umount fail here.
      if (parameters_.force_unmount) kill_holders(volume_device(), host_.now() < kill_at ? SIGTERM : SIGKILL);
      host_.pause(kRetryInterval);
      while_waiting();
      unmount_volume(deadline, while_waiting);
    }
    try {
      region->leave();
    } catch (const Failure& failure) {
      throw Failure(failure.code(), failure.what() + holders_suffix(volume_device()));
    }
  }
  health(uuid).remove_record();
  StateFile::remove(host_, parameters_.directory);
  return Ocf::success;
}

// Without the disk, umount either hangs or leaves a slot that the other nodes never recover. After a fencing
// they do recover it.
void Agent::wait_for_disk(const std::string& uuid, Clock::time_point deadline) const {
  const auto region = region_of(uuid);
  if (parameters_.stall_timeout == 0 || !region || region->peers().empty()) return;
  const VolumeDevice volume_dev = volume_device();
  for (const Mount& mount : shared_mounts(host_))
    for (; volume_dev.matches(mount); host_.pause(kRetryInterval)) {
      const std::string error = disk_error(host_, mount);
      if (error.empty()) return;
      if (disk_is_gone(host_, mount) || host_.now() >= deadline) fail(error + ": this node has to be fenced");
    }
}

void Agent::unmount_volume(Clock::time_point deadline, const std::function<void()>& while_waiting) const {
  const VolumeDevice volume_dev = volume_device();
  std::optional<Clock::time_point> kill_at;
  for (;;) {
    const std::vector<Mount> remaining = unmount_order(read_mounts(host_), volume_dev);
    if (remaining.empty()) return;
    const std::string& point = remaining.front().point;
    unexport(point);
    // -i bypasses the helper umount.ocfs2, which would ask Pacemaker for this very stop.
    const bool is_ocfs2 = remaining.front().fstype == "ocfs2";
    const CommandResult result = host_.run(is_ocfs2 ? std::vector<std::string>{"umount", "-i", point}
                                                    : std::vector<std::string>{"umount", point},
                                           while_waiting);
    // The mount table decides whether umount succeeded, regardless of its exit status.
    if (unmount_order(read_mounts(host_), volume_dev).size() < remaining.size()) continue;
    if (host_.now() >= deadline)
      fail(result.error_text("umount " + point) + "; membership is unchanged" + holders_suffix(volume_dev));
    if (parameters_.force_unmount && !kill_at) {
      kill_holders(volume_dev, SIGTERM);
      kill_at = host_.now() + std::min<Clock::duration>(kKillGracePeriod, (deadline - host_.now()) / 2);
    } else if (kill_at && host_.now() >= *kill_at) {
      kill_holders(volume_dev, SIGKILL);
    }
    host_.pause(kRetryInterval);
  }
}

void Agent::kill_holders(const VolumeDevice& volume_dev, int signal) const {
  const Holders holders = Holders::of(host_, volume_dev);
  if (holders.text().empty()) return;
  host_.log((signal == SIGKILL ? "sending SIGKILL to the users of " : "sending SIGTERM to the users of ") +
            parameters_.directory + ": " + holders.text());
  for (const Process& process : holders.users) host_.signal(process.pid, signal);
  for (const std::string& loop : holders.loops) host_.run({"losetup", "--detach", loop});
}

std::string Agent::holders_suffix(const VolumeDevice& volume_dev) const {
  const std::string holders = Holders::of(host_, volume_dev).text();
  if (holders.empty()) return {};
  return "; used by " + holders + (parameters_.force_unmount ? "" : " (see the parameter force_unmount)");
}

void Agent::unexport(const std::string& point) const {
  for (const Export& exported : exports_within(host_, point)) {
    const std::string export_spec = exported.client + ":" + exported.path;
    const CommandResult result = host_.run({"exportfs", "-u", export_spec});
    if (result.status != 0) host_.log(result.error_text("exportfs -u " + export_spec));
  }
}

Ocf Agent::monitor() {
  parameters_.check_paths();
  const auto mount = find_mount(volume_device());
  if (!mount) {
    // The umount helper unmounts first and then requests the stop. A monitor must not fail in between,
    // because Pacemaker may react by fencing this node.
    if (StateFile::read(host_, parameters_.directory) &&
        !host_.lock(StateFile::umount_lock_name(parameters_.directory), Milliseconds(0)))
      return Ocf::success;
    check_not_used_elsewhere();
    return Ocf::not_running;
  }
  const std::string uuid = known_uuid();
  // A probe (interval 0) checks only the mount, not the health or the peers.
  const bool recurring = parse_number(meta_attribute(environment_, "interval", "0"), 1L << 40) > 0;
  if (recurring) check_health(uuid);
  const bool wants_read_only = ("," + parameters_.options + ",").find(",ro,") != std::string::npos;
  if (mount->read_only() && !wants_read_only)
    fail(parameters_.directory + " has become read-only: the file system has found an error");
  auto region = region_of(uuid);
  if (!region || !region->has_local_node())
    fail(parameters_.directory + " is mounted, but this node is not a member of its region");
  // The volume is healthy even if the next two steps fail. If another action holds the lock, it has newer
  // information about the members.
  if (!StateFile::read(host_, parameters_.directory)) host_.try_or_log([&] { write_state_file(uuid); });
  Lock guard;
  if (recurring) host_.try_or_log([&] { guard = host_.lock(uuid, Milliseconds(0)); });
  if (guard) remove_dead_members(*region);
  return Ocf::success;
}

// The other nodes treat "not running" as confirmation that this node no longer uses the volume.
void Agent::check_not_used_elsewhere() const {
  const VolumeDevice volume_dev = volume_device();
  // Ignore a mount that belongs to another resource. Otherwise the probe would fail, and the following stop
  // would unmount it.
  for (const std::string& directory : StateFile::directories(host_)) {
    const std::string owner = host_.read_trimmed(StateFile::path(directory, ".resource"));
    if (directory != parameters_.directory && !owner.empty() && owner != resource() &&
        StateFile::read(host_, directory).value_or(StateFile{}).number == volume_dev.number)
      return;
  }
  for (const Mount& mount : read_mounts(host_))
    if (volume_dev.matches(mount))
      fail(parameters_.device + " is mounted on " + mount.point + ", not on " + parameters_.directory +
           ": unmount it there");
  auto region = region_of(StateFile::read(host_, parameters_.directory).value_or(StateFile{}).uuid);
  if (region && region->is_mounted())
    fail(parameters_.directory + " is unmounted, but the volume is still in use" +
         holders_suffix(volume_dev));
}

void Agent::check_health(const std::string& uuid) const {
  std::string fatal_error;
  // An error in the health check itself must not get this node fenced.
  host_.try_or_log([&] {
    const auto region = region_of(uuid);
    const auto mount = find_mount(volume_device());
    if (region && mount)
      fatal_error = health(uuid).check({*mount}, region->tree(), region->peers(), get_members_);
  });
  if (!fatal_error.empty()) fail(fatal_error + ": this node has to be fenced");
}

}  // namespace o2member
