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
  if (!directory) return unmount_without_pacemaker(request);
  const std::string bypass = "umount -i " + mount->point;
  if (request.lazy)
    fail(mount->point +
         " is managed by Pacemaker, which cannot stop a volume that is in use: -l is not supported");
  if (request.other_namespace)
    fail("option -N is not supported: Pacemaker can unmount a volume only in its own mount namespace");
  const std::string node = local_node_or_fail(
      bypass + " unmounts without Pacemaker, but this node then stays a member of the volume");
  const auto guard = lock_directory(*directory);
  const auto umount_lock = host_.lock(StateFile::umount_lock_name(*directory), kPacemakerTimeout);
  const auto all = crm_.volumes();
  const auto found = std::ranges::find(all, *directory, &ManagedVolume::directory);
  if (found == all.end()) {
    host_.log("Pacemaker no longer has a resource for " + *directory + "; unmounting it directly");
    return unmount_without_pacemaker(request);
  }
  if (!found->cloned)
    fail(found->id +
         " is not a clone, so Pacemaker would start it on another node: use crm_resource --ban, or " +
         bypass);

  const CrmStatus before = crm_.query_status(found->primitive, node);
  if (!before.unavailable_reason.empty())
    fail(before.unavailable_reason + ": " + found->id + " cannot be stopped here; " + bypass +
         " unmounts without Pacemaker");
  if (!request.force) {
    fail_if_volume_has_dependents(*found, *mount, node);
    if (const std::string error = disk_error(host_, *mount); !error.empty())
      fail(error + ": restore the disk, or fence this node with `stonith_admin --reboot " + node + "`");
  }
  const bool constraint_created =
      !found->has_location_constraint && crm_.create("constraints", found->opt_out_constraint_xml());
  // Unmount before requesting the stop, because only umount itself shows reliably whether the volume is busy.
  // A stop that found the volume busy would fail, and Pacemaker would fence this node.
  if (!request.force) {
    const CommandResult result = host_.run({"umount", "-i", mount->point});
    if (result.status != 0) {
      if (constraint_created) crm_.remove(found->opt_out_constraint_xml());
      fail(trimmed(result.output));
    }
  }
  if (request.verbose) host_.log("asking Pacemaker to stop " + found->id + " on " + node);
  crm_.set_node_attribute(node, found->mount_request_attribute(), "unmounted");
  wait_until_stopped(*found, node, *mount, before);
  return 0;
}

std::optional<Mount> MountHelper::find_mount(const std::string& target) {
  const std::vector<Mount> mounts = read_mounts(host_);
  const auto top = [&](const auto& wanted) -> std::optional<Mount> {
    const auto at = std::find_if(mounts.rbegin(), mounts.rend(), wanted);
    return at == mounts.rend() ? std::nullopt : std::optional(*at);
  };
  // Look up the path as given before resolving symlinks, because resolving a path blocks while the volume
  // hangs.
  if (auto mount = top([&](const Mount& m) { return m.point == target; })) return mount;
  if (const auto number = host_.block_device(target))
    return top([&, text = format_device_number(*number)](const Mount& m) {
      return m.fstype == "ocfs2" && m.major_minor == text;
    });
  return top([&, real = host_.real_path(target)](const Mount& m) { return m.point == real; });
}

// Returns the resource's `directory` parameter if the resource agent manages the mount, else nullopt. The
// agent writes a state file for each directory that it mounts.
std::optional<std::string> MountHelper::managed_directory(const Mount& mount) {
  if (mount.fstype != "ocfs2") return std::nullopt;
  if (const auto state = StateFile::read(host_, mount.point);
      state && state->major_minor == mount.major_minor)
    return mount.point;
  for (const std::string& directory : StateFile::directories(host_)) {
    const auto state = StateFile::read(host_, directory);
    if (state && state->major_minor == mount.major_minor && host_.real_path(directory) == mount.point)
      return directory;
  }
  return std::nullopt;
}

int MountHelper::unmount_without_pacemaker(const UmountRequest& request) {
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

void MountHelper::fail_if_volume_has_dependents(const ManagedVolume& volume, const Mount& mount,
                                                const std::string& node) {
  const std::string force = ": umount -f stops these too";
  Names others;
  for (const Mount& other : mounts_in_unmount_order(
           read_mounts(host_), {.device_path = mount.source, .major_minor = mount.major_minor}))
    if (other.point != mount.point || other.fstype != "ocfs2") others.insert(other.point);
  if (!others.empty())
    fail(mount.point + " is in use by file systems mounted at " + joined(others, ", ") + force);
  Names clients;
  for (const NfsExport& exported : nfs_exports_within(host_, mount.point)) clients.insert(exported.client);
  if (!clients.empty()) fail(mount.point + " is exported to " + joined(clients, ", ") + force);
  const Names dependent = crm_.dependent_resources(volume.id, node);
  if (!dependent.empty()) fail(mount.point + " is needed here by " + joined(dependent, ", ") + force);
}

void MountHelper::wait_until_stopped(const ManagedVolume& volume, const std::string& node, const Mount& mount,
                                     const CrmStatus& before) {
  const auto is_stopped = [&] {
    return !StateFile::read(host_, volume.directory) &&
           mounts_in_unmount_order(read_mounts(host_),
                                   {.device_path = mount.source, .major_minor = mount.major_minor})
               .empty();
  };
  wait_until(is_stopped, [&](bool timed_out) {
    const CrmStatus status = crm_.query_status(volume.primitive, node, before);
    for (const FailedAction& action : status.failures)
      if (action.action_name == "stop")
        fail(volume.id + " could not be stopped on " + node +
             ", which may be fenced as a result: " + action.reason);
    if (timed_out)
      fail(volume.id + " is not stopped after " + std::to_string(kPacemakerTimeout.count() / 1000) + " s; " +
           (status.unavailable_reason.empty() ? "run crm_mon to see what Pacemaker is waiting for"
                                              : status.unavailable_reason));
  });
  // A monitor action that ran between the umount and Pacemaker's stop action may have recorded a failure,
  // which is cleared here.
  if (!crm_.query_status(volume.primitive, node, before).failures.empty())
    crm_.cleanup(volume.primitive, node);
}

}  // namespace o2member
