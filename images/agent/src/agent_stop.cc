// SPDX-License-Identifier: GPL-2.0-or-later
// The agent's actions stop and monitor.
#include <algorithm>
#include <csignal>

#include "agent.h"

namespace o2member {

namespace {

constexpr Milliseconds kGrace{10'000};     // from SIGTERM to SIGKILL
constexpr Milliseconds kLastRead{15'000};  // time for one more read of a hung disk, and to report it

}  // namespace

Ocf Agent::stop() {
  const auto end = begun_ + limit() * 2 / 3;
  try {
    parameters_.check_paths();
  } catch (const Failure& failure) {
    host_.say(std::string(failure.what()) + ": nothing can have been started with that");
    return Ocf::success;
  }
  // Before anything is unmounted: a device may go meanwhile.
  const std::string uuid = known_uuid();
  const auto guard = lock(uuid);
  if (health(uuid).has_given_up()) check_health(uuid);
  wait_for_disk(uuid, std::max(end, begun_ + limit() - kLastRead));
  const bool was_mounted = !to_unmount(read_mounts(host_), mount_of()).empty();
  // Pacemaker tells an instance that is stopping of no fencing, and its umount may wait for a lock that the
  // dead node had.
  const auto meanwhile = looking(kBetweenLooks, [&] {
    if (auto region = region_of(uuid)) remove_dead(*region);
  });
  unmount_volume(end, meanwhile);

  if (uuid.empty() && number_mounted_here())
    fail("an OCFS2 volume is mounted on " + parameters_.directory +
         ", and nothing tells whether it is that of " + parameters_.device);
  if (uuid.empty() && was_mounted)
    fail(parameters_.device +
         " is unmounted but cannot be read, and nothing remembers its UUID: remove its region below " +
         parameters_.configfs + " by hand");
  // Whatever the parameters say by now, and whatever has kept a start from making one: where no region is,
  // there is nothing to leave.
  if (auto region = region_of(uuid)) {
    // A umount that somebody else has under way takes the mount off the list long before it lets go of the
    // region, and the mount of an agent that was killed comes onto it late; a stop that fails in between has
    // this node fenced.
    for (const auto kill_at = host_.now() + kGrace; region->in_use() && host_.now() < end;) {
      // Processes in other mount namespaces make no umount fail here.
      if (parameters_.force_unmount) end_holders(mount_of(), host_.now() < kill_at ? SIGTERM : SIGKILL);
      host_.pause(kBetweenTries);
      meanwhile();
      unmount_volume(end, meanwhile);
    }
    try {
      region->leave();
    } catch (const Failure& failure) {
      throw Failure(failure.code(), failure.what() + held_by(mount_of()));
    }
  }
  health(uuid).forget();
  StateFile::remove(host_, parameters_.directory);
  return Ocf::success;
}

// Without the disk umount hangs, or leaves a slot that the other nodes do not recover, as they do after a
// fence.
void Agent::wait_for_disk(const std::string& uuid, Clock::time_point end) const {
  const auto region = region_of(uuid);
  if (parameters_.stall_timeout == 0 || !region || region->peers().empty()) return;
  const MountOf which = mount_of();
  for (const Mount& mount : shared_mounts(host_))
    for (; which.matches(mount); host_.pause(kBetweenTries)) {
      const std::string trouble = disk_trouble(host_, mount);
      if (trouble.empty()) return;
      if (disk_is_gone(host_, mount) || host_.now() >= end) fail(trouble + ": this node has to be fenced");
    }
}

void Agent::unmount_volume(Clock::time_point end, const std::function<void()>& meanwhile) const {
  const MountOf which = mount_of();
  std::optional<Clock::time_point> kill_at;
  for (;;) {
    const std::vector<Mount> left = to_unmount(read_mounts(host_), which);
    if (left.empty()) return;
    const std::string& point = left.front().point;
    unexport(point);
    // Not by the helper for umount by hand, which would ask Pacemaker for just this stop.
    const bool own_kind = left.front().fstype == "ocfs2";
    const CommandResult result = host_.run(own_kind ? std::vector<std::string>{"umount", "-i", point}
                                                    : std::vector<std::string>{"umount", point},
                                           meanwhile);
    // A status of 0 is believed only when the mount is gone, and the other way round.
    if (to_unmount(read_mounts(host_), which).size() < left.size()) continue;
    if (host_.now() >= end)
      fail(result.told("umount " + point) + "; membership left as it is" + held_by(which));
    if (parameters_.force_unmount && !kill_at) {
      end_holders(which, SIGTERM);
      kill_at = host_.now() + std::min<Clock::duration>(kGrace, (end - host_.now()) / 2);
    } else if (kill_at && host_.now() >= *kill_at) {
      end_holders(which, SIGKILL);
    }
    host_.pause(kBetweenTries);
  }
}

void Agent::end_holders(const MountOf& which, int signal) const {
  const Holders holders = Holders::of(host_, which);
  if (holders.text().empty()) return;
  host_.say((signal == SIGKILL ? "killing what uses " : "ending what uses ") + parameters_.directory + ": " +
            holders.text());
  for (const Process& process : holders.users) host_.signal(process.pid, signal);
  for (const std::string& loop : holders.loops) host_.run({"losetup", "--detach", loop});
}

std::string Agent::held_by(const MountOf& which) const {
  const std::string holders = Holders::of(host_, which).text();
  if (holders.empty()) return {};
  return "; used by " + holders + (parameters_.force_unmount ? "" : " (see the parameter force_unmount)");
}

void Agent::unexport(const std::string& point) const {
  for (const Export& exported : exports_within(host_, point)) {
    const std::string what = exported.client + ":" + exported.path;
    const CommandResult result = host_.run({"exportfs", "-u", what});
    if (result.status != 0) host_.say(result.told("exportfs -u " + what));
  }
}

Ocf Agent::monitor() {
  parameters_.check_paths();
  const auto here = mount_here(mount_of());
  if (!here) {
    // A umount by hand unmounts first and then asks for the stop. What is done about a failed monitor in
    // between may be a fence.
    if (StateFile::read(host_, parameters_.directory) &&
        !host_.lock(StateFile::leave_key(parameters_.directory), Milliseconds(0)))
      return Ocf::success;
    check_not_elsewhere();
    return Ocf::not_running;
  }
  const std::string uuid = known_uuid();
  // A probe looks at the mount and does nothing else.
  const bool recurring = number_of(meta_of(environment_, "interval", "0"), 1L << 40) > 0;
  if (recurring) check_health(uuid);
  const bool wants_read_only = ("," + parameters_.options + ",").find(",ro,") != std::string::npos;
  if (here->read_only() && !wants_read_only)
    fail(parameters_.directory + " has become read-only: the file system has found an error");
  auto region = region_of(uuid);
  if (!region || !region->has_own())
    fail(parameters_.directory + " is mounted, but this node is no member of its region");
  // The volume is well, whether these two can be done or not. Whoever has the lock knows better.
  if (!StateFile::read(host_, parameters_.directory)) host_.tries([&] { note(uuid); });
  Lock guard;
  if (recurring) host_.tries([&] { guard = host_.lock(uuid, Milliseconds(0)); });
  if (guard) remove_dead(*region);
  return Ocf::success;
}

// The other nodes take "not running" for the proof that this one has left.
void Agent::check_not_elsewhere() const {
  const MountOf which = mount_of();
  // Another resource answers for its own mount, which the stop after a failed probe would take away.
  for (const std::string& directory : StateFile::directories(host_)) {
    const std::string owner = host_.text_of(StateFile::path(directory, ".resource"));
    if (directory != parameters_.directory && !owner.empty() && owner != resource() &&
        StateFile::read(host_, directory).value_or(StateFile{}).number == which.number)
      return;
  }
  for (const Mount& mount : read_mounts(host_))
    if (which.matches(mount))
      fail(parameters_.device + " is mounted on " + mount.point + ", not on " + parameters_.directory +
           ": unmount it there");
  auto region = region_of(StateFile::read(host_, parameters_.directory).value_or(StateFile{}).uuid);
  if (region && region->is_mounted())
    fail(parameters_.directory + " is unmounted, but the volume is still in use" + held_by(which));
}

void Agent::check_health(const std::string& uuid) const {
  std::string fatal;
  // Not to know is no reason for a fence.
  host_.tries([&] {
    const auto region = region_of(uuid);
    const auto here = mount_here(mount_of());
    if (region && here) fatal = health(uuid).look({*here}, region->tree(), region->peers(), members_);
  });
  if (!fatal.empty()) fail(fatal + ": this node has to be fenced");
}

}  // namespace o2member
