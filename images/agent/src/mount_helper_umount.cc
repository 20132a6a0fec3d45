// SPDX-License-Identifier: GPL-2.0-or-later
// MountHelper::umount: stops the volume's Pacemaker resource on this node, or unmounts an unmanaged volume
// directly.
#include <algorithm>

#include "health.h"
#include "mount_helper.h"

namespace o2member {

int MountHelper::umount(const UmountRequest& request) {
  const auto mount = find_mount(request.target);
  const auto directory = mount ? managed_directory(*mount) : std::nullopt;
  if (!directory) return unmount_only(request);
  const std::string bypass = "umount -i " + mount->point;
  if (request.lazy)
    fail(mount->point +
         " is managed by Pacemaker, which cannot stop a volume that is in use: -l is not supported");
  if (request.other_namespace) fail("Pacemaker unmounts in its own mount namespace, not in another");
  const std::string node = require_node(bypass + " unmounts, and leaves this node a member of the volume");
  const auto guard = lock(*directory);
  const auto umount_lock = host_.lock(StateFile::umount_lock_name(*directory), kPacemakerTimeout);
  const auto all = crm_.volumes();
  const auto found = std::ranges::find(all, *directory, &ManagedVolume::directory);
  if (found == all.end()) {
    host_.log("Pacemaker no longer has a resource for " + *directory + "; unmounting it directly");
    return unmount_only(request);
  }
  if (!found->cloned)
    fail(found->id +
         " is not a clone, so Pacemaker would start it on another node: use crm_resource --ban, or " +
         bypass);

  const CrmStatus before = crm_.query_status(found->primitive, node);
  if (!before.blocker.empty())
    fail(before.blocker + ": " + found->id + " cannot be stopped here; " + bypass + " unmounts without it");
  if (!request.force) {
    refuse_if_used(*found, *mount, node);
    if (const std::string error = disk_error(host_, *mount); !error.empty())
      fail(error + ": restore the disk, or fence this node with `stonith_admin --reboot " + node + "`");
  }
  const bool constraint_created =
      !found->has_constraint && crm_.create("constraints", found->opt_out_constraint());
  // Unmount before requesting the stop, because only umount itself shows reliably whether the volume is busy.
  // A stop that found the volume busy would fail, and Pacemaker would fence this node.
  if (!request.force) {
    const CommandResult result = host_.run({"umount", "-i", mount->point});
    if (result.status != 0) {
      if (constraint_created) crm_.remove(found->opt_out_constraint());
      fail(trimmed(result.output));
    }
  }
  if (request.verbose) host_.log("asking Pacemaker to stop " + found->id + " on " + node);
  crm_.set_attribute(node, found->request_attribute(), "unmounted");
  wait_stopped(*found, node, *mount, before);
  return 0;
}

std::optional<Mount> MountHelper::find_mount(const std::string& target) {
  const std::vector<Mount> mounts = read_mounts(host_);
  const auto top = [&](const auto& wanted) -> std::optional<Mount> {
    const auto at = std::find_if(mounts.rbegin(), mounts.rend(), wanted);
    return at == mounts.rend() ? std::nullopt : std::optional(*at);
  };
  // Try the literal path first, because resolving a path blocks while the volume is stalled.
  if (auto mount = top([&](const Mount& m) { return m.point == target; })) return mount;
  if (const auto number = host_.block_device(target))
    return top([&, text = format_device_number(*number)](const Mount& m) {
      return m.fstype == "ocfs2" && m.device == text;
    });
  return top([&, real = host_.real_path(target)](const Mount& m) { return m.point == real; });
}

// The agent writes a state file for each directory that it mounts.
std::optional<std::string> MountHelper::managed_directory(const Mount& mount) {
  if (mount.fstype != "ocfs2") return std::nullopt;
  if (const auto state = StateFile::read(host_, mount.point); state && state->number == mount.device)
    return mount.point;
  for (const std::string& directory : StateFile::directories(host_)) {
    const auto state = StateFile::read(host_, directory);
    if (state && state->number == mount.device && host_.real_path(directory) == mount.point) return directory;
  }
  return std::nullopt;
}

int MountHelper::unmount_only(const UmountRequest& request) {
  std::vector<std::string> argv = {"umount", "-i"};
  if (request.force) argv.emplace_back("-f");
  if (request.lazy) argv.emplace_back("-l");
  if (request.read_only) argv.emplace_back("-r");
  if (request.verbose) argv.emplace_back("-v");
  argv.push_back(request.target);
  const CommandResult result = host_.run(argv);
  if (!trimmed(result.output).empty()) host_.log(trimmed(result.output));
  return result.status;
}

void MountHelper::refuse_if_used(const ManagedVolume& volume, const Mount& mount, const std::string& node) {
  const std::string force = ": umount -f stops these too";
  Names others;
  for (const Mount& other :
       unmount_order(read_mounts(host_), {.device = mount.source, .number = mount.device}))
    if (other.point != mount.point || other.fstype != "ocfs2") others.insert(other.point);
  if (!others.empty())
    fail(mount.point + " is in use by file systems mounted at " + joined(others, ", ") + force);
  Names clients;
  for (const Export& exported : exports_within(host_, mount.point)) clients.insert(exported.client);
  if (!clients.empty()) fail(mount.point + " is exported to " + joined(clients, ", ") + force);
  const Names dependent = crm_.dependent_resources(volume.id, node);
  if (!dependent.empty()) fail(mount.point + " is needed here by " + joined(dependent, ", ") + force);
}

void MountHelper::wait_stopped(const ManagedVolume& volume, const std::string& node, const Mount& mount,
                               const CrmStatus& before) {
  const auto is_stopped = [&] {
    return !StateFile::read(host_, volume.directory) &&
           unmount_order(read_mounts(host_), {.device = mount.source, .number = mount.device}).empty();
  };
  wait_until(is_stopped, [&](bool timed_out) {
    const CrmStatus status = crm_.query_status(volume.primitive, node, before);
    for (const FailedAction& action : status.failures)
      if (action.task == "stop")
        fail(volume.id + " could not be stopped on " + node +
             ", which may be fenced as a result: " + action.reason);
    if (timed_out)
      fail(volume.id + " is not stopped after " + std::to_string(kPacemakerTimeout.count() / 1000) + " s; " +
           (status.blocker.empty() ? "crm_mon shows what Pacemaker is waiting for" : status.blocker));
  });
  // A monitor that ran between the umount and the stop may have recorded a failure.
  if (!crm_.query_status(volume.primitive, node, before).failures.empty())
    crm_.cleanup(volume.primitive, node);
}

}  // namespace o2member
