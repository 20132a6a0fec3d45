// SPDX-License-Identifier: GPL-2.0-or-later
// MountHelper::mount: finds or creates the volume's Pacemaker resource and starts it on this node.
#include <algorithm>

#include "mount_helper.h"

namespace o2member {

namespace {

/// The mount option that enables the volume permanently on all nodes.
constexpr const char* kMountEverywhereOption = "everywhere";
/// Pacemaker is polled less often than the mount table. On a busy node crm_mon takes seconds of CPU time,
/// which delays the operation that the helper is waiting for.
constexpr Milliseconds kMountPollInterval{200};
constexpr Milliseconds kPacemakerPollInterval{2000};

/// Returns the mount options that affect the file system. Options that only mount(8) itself interprets, such
/// as noauto, are dropped.
Names file_system_options(const std::vector<std::string>& options) {
  static const Names kIgnored = {"rw",
                                 "defaults",
                                 "_netdev",
                                 "nofail",
                                 "auto",
                                 "noauto",
                                 "user",
                                 "users",
                                 "owner",
                                 "group",
                                 kMountEverywhereOption,
                                 ""};
  Names significant;
  for (const std::string& option : options)
    if (!kIgnored.contains(option) && !option.starts_with("x-")) significant.insert(option);
  return significant;
}

/// Formats a UUID as udev does for the links in /dev/disk/by-uuid.
std::string format_udev_uuid(const std::string& uuid) {
  return to_lower(uuid).insert(20, "-").insert(16, "-").insert(12, "-").insert(8, "-");
}

// Returns the XML of the meta attribute target-role=Stopped, which keeps a new clone stopped until its
// location constraint exists.
std::string hold_stopped_attributes_xml(const ManagedVolume& volume) {
  const std::string id = volume.hold_stopped_attributes_id();
  return "<meta_attributes id=\"" + id + "\"><nvpair id=\"" + id +
         "-stopped\" name=\"target-role\" value=\"Stopped\"/></meta_attributes>";
}

}  // namespace

void MountHelper::mount(const MountRequest& request) {
  if (request.other_namespace)
    fail("option -N is not supported: Pacemaker can mount a volume only in its own mount namespace");
  if (std::ranges::count(request.options, "remount") > 0)
    fail("Pacemaker cannot remount a volume; use mount -i -o remount");
  const auto device_number = host_.block_device(request.device);
  if (!device_number) fail(request.device + " is not a block device on this machine");
  const auto volume = Volume::read(host_, request.device);
  if (!volume) fail("no OCFS2 volume can be read from " + request.device);
  volume->check(request.device, "");
  const std::string directory = host_.real_path(request.directory);
  if (!host_.is_directory(directory)) fail("mount point " + request.directory + " does not exist");
  if (is_mounted(directory, *device_number)) fail(request.device + " is already mounted on " + directory);

  const std::string node =
      local_node_or_fail("mount -t ocfs2 " + request.device + " " + directory + " mounts without Pacemaker");
  const auto guard = lock_directory(directory);
  auto managed = find_resource(*device_number, *volume);
  if (managed) check_matches_resource(*managed, request, directory);
  if (request.fake) return;
  if (managed && managed->held_stopped) enable_resource(*managed);
  if (!managed) {
    if (request.verbose) host_.log("no resource mounts " + request.device + " yet; creating one");
    managed = create_resource(request, directory, *volume);
  }
  if (std::ranges::count(request.options, kMountEverywhereOption) > 0)
    crm_.remove(managed->opt_in_constraint_xml());
  if (request.verbose) host_.log("asking Pacemaker to start " + managed->id + " on " + node);
  start_resource_and_wait(*managed, node, directory, *device_number);
}

std::string MountHelper::local_node_or_fail(const std::string& bypass_hint) {
  const auto node = crm_.local_pacemaker_name();
  if (!node) fail("this operation needs Pacemaker, which does not run here; " + bypass_hint);
  return *node;
}

Lock MountHelper::lock_directory(const std::string& directory) {
  auto guard = host_.lock("hand" + StateFile::encode_directory(directory), kPacemakerTimeout);
  if (!guard) fail("timed out waiting for another mount or umount of " + directory);
  return guard;
}

bool MountHelper::is_mounted(const std::string& directory, dev_t device_number) {
  const VolumeDevice volume_dev{.device_path = {}, .major_minor = format_device_number(device_number)};
  return std::ranges::any_of(read_mounts(host_), [&](const Mount& mount) {
    return mount.point == directory && volume_dev.matches(mount);
  });
}

std::optional<ManagedVolume> MountHelper::find_resource(dev_t device_number, const Volume& volume) {
  for (const ManagedVolume& managed : crm_.volumes()) {
    const auto managed_number = host_.block_device(managed.device);
    if (managed_number ? *managed_number == device_number || read_uuid(host_, managed.device) == volume.uuid
                       : managed.id == "volume-" + volume.uuid)
      return managed;
  }
  return std::nullopt;
}

void MountHelper::check_matches_resource(const ManagedVolume& managed, const MountRequest& request,
                                         const std::string& directory) {
  if (host_.real_path(managed.directory) != directory)
    fail(managed.id + " mounts " + request.device + " on " + managed.directory + ", not on " + directory);
  const Names wanted = file_system_options(request.options);
  const Names options = file_system_options(split(managed.options, ", "));
  if (!wanted.empty() && wanted != options)
    fail(managed.id + " mounts " + request.device + " with the options " +
         (options.empty() ? "defaults" : joined(options, ",")) + ", not with " + joined(wanted, ","));
  if (!managed.cloned)
    fail(managed.id + " is not a clone, so it runs on one node at a time: `crm_resource --move --resource " +
         managed.id + "` moves the resource to this node");
}

// Returns a path that names the device on every node. mount(8) has resolved the user's path to the kernel's
// device name, which may differ between nodes.
std::string MountHelper::stable_device_name(const std::string& device, const Volume& volume) {
  const auto number = host_.block_device(device);
  const auto is_same_device = [&](const std::string& path) { return host_.block_device(path) == number; };
  // Prefer a symlink with the disk's WWID, because udev moves the by-uuid symlink to any snapshot of the
  // volume that appears later.
  const auto ids = host_.list_or_empty("/dev/disk/by-id");
  for (const char* kind : {"dm-uuid-", "wwn-", "nvme-eui.", "scsi-3"})
    for (const std::string& name : ids)
      if (name.starts_with(kind) && is_same_device("/dev/disk/by-id/" + name))
        return "/dev/disk/by-id/" + name;
  if (std::string path = "/dev/disk/by-uuid/" + format_udev_uuid(volume.uuid); is_same_device(path))
    return path;
  for (const char* directory : {"/dev/disk/by-id", "/dev/mapper", "/dev"})
    for (const std::string& name : host_.list_or_empty(directory))
      if (std::string path = std::string(directory) + "/" + name;
          host_.link_target(path).has_value() && is_same_device(path))
        return path;
  return device;
}

// If several nodes create the resource concurrently, one creates the clone and the others find it. A location
// constraint must refer to an existing resource, so the clone is created stopped and is enabled once the
// constraint exists. If the helper is interrupted, the next mount completes the remaining steps.
ManagedVolume MountHelper::create_resource(const MountRequest& request, const std::string& directory,
                                           const Volume& volume) {
  std::optional<std::string> text;
  std::string file;
  for (const char* path : kResourceTemplatePaths)
    if (!text) text = host_.read(file = path);
  if (!text)
    fail(std::string("there is no template ") + kResourceTemplatePaths[1] + " to create a resource from");
  ManagedVolume managed{.id = "volume-" + volume.uuid,
                        .primitive = {},
                        .device = stable_device_name(request.device, volume),
                        .directory = directory,
                        .options = joined(file_system_options(request.options), ","),
                        .cloned = true};
  const std::pair<const char*, std::string> values[] = {{"@ID@", managed.id},
                                                        {"@DEVICE@", managed.device},
                                                        {"@DIRECTORY@", managed.directory},
                                                        {"@OPTIONS@", managed.options}};
  for (const auto& [name, value] : values) text = replaced(*text, name, xml_escaped(value));

  const auto volumes =
      managed_volumes(Xml("<cib><configuration><resources>" + *text + "</resources></configuration></cib>"));
  const size_t start = text->find("<clone");
  if (volumes.size() != 1 || volumes[0].id != managed.id || !volumes[0].cloned ||
      volumes[0].device != managed.device || start == std::string::npos)
    fail(file +
         " must contain one clone with the id @ID@, with one ocf:o2lab:o2member resource for @DEVICE@");
  managed.primitive = volumes[0].primitive;

  for (const ManagedVolume& other : crm_.volumes())
    if (other.directory == directory && other.id != managed.id)
      fail(directory + " is already used by resource " + other.id + " for " + other.device);
  text->insert(text->find('>', start) + 1, hold_stopped_attributes_xml(managed));
  crm_.create("resources", text->substr(start));
  enable_resource(managed);

  // Another node may have created the clone first, with a different directory or options.
  for (const ManagedVolume& configured : crm_.volumes())
    if (configured.id == managed.id) {
      check_matches_resource(configured, request, directory);
      return configured;
    }
  fail("Pacemaker accepted the resource " + managed.id + ", but it is missing from the CIB");
}

void MountHelper::enable_resource(const ManagedVolume& volume) {
  crm_.create("constraints", volume.opt_in_constraint_xml());
  crm_.remove(hold_stopped_attributes_xml(volume));
}

void MountHelper::start_resource_and_wait(const ManagedVolume& volume, const std::string& node,
                                          const std::string& directory, dev_t device_number) {
  const CrmStatus before = crm_.query_status(volume.primitive, node);
  if (!before.unavailable_reason.empty())
    fail(before.unavailable_reason + ": " + volume.id + " cannot be started here");
  if (!before.failures.empty()) crm_.cleanup(volume.primitive, node);
  const std::string previous_request = crm_.node_attribute(node, volume.mount_request_attribute());
  crm_.set_node_attribute(node, volume.mount_request_attribute(), "mounted");

  const auto give_up = [&](const std::string& text) {
    crm_.set_node_attribute(node, volume.mount_request_attribute(),
                            previous_request == "mounted" ? "" : previous_request);
    fail(text);
  };
  const auto poll_pacemaker = [&](bool timed_out) {
    CrmStatus status;
    try {
      status = crm_.query_status(volume.primitive, node, before);
    } catch (const Failure& failure) {
      status.unavailable_reason = failure.what();  // the next poll may succeed
    }
    for (const FailedAction& action : status.failures)
      give_up(volume.id + " could not be started on " + node + ": " + action.reason);
    if (timed_out)
      give_up(volume.id + " is not mounted after " + std::to_string(kPacemakerTimeout.count() / 1000) +
              " s; " +
              (status.unavailable_reason.empty()
                   ? "crm_mon and crm_simulate -L -s show what Pacemaker is waiting for"
                   : status.unavailable_reason));
  };
  wait_until([&] { return is_mounted(directory, device_number); }, poll_pacemaker);
}

void MountHelper::wait_until(const std::function<bool()>& done,
                             const std::function<void(bool timed_out)>& poll_pacemaker) {
  const auto deadline = host_.now() + kPacemakerTimeout;
  for (auto next = host_.now() + kPacemakerPollInterval; !done(); host_.pause(kMountPollInterval)) {
    if (host_.now() < next) continue;
    poll_pacemaker(host_.now() >= deadline);
    next = host_.now() + kPacemakerPollInterval;
  }
}

}  // namespace o2member
