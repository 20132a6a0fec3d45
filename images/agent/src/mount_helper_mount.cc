// SPDX-License-Identifier: GPL-2.0-or-later
#include <algorithm>

#include "mount_helper.h"

namespace o2member {

namespace {

/// The option that asks for the volume on all nodes, for good.
constexpr const char* kEverywhere = "everywhere";
/// How often to look at the mounts, and at Pacemaker: crm_mon takes seconds of a busy node's time, which what
/// is waited for needs more.
constexpr Milliseconds kGlance{200};
constexpr Milliseconds kLook{2000};

/// Those that say something about the mount itself; mount(8) passes on a few that only concern itself.
Names telling(const std::vector<std::string>& options) {
  static const Names kNothing = {"rw",   "defaults", "_netdev", "nofail", "auto",      "noauto",
                                 "user", "users",    "owner",   "group",  kEverywhere, ""};
  Names telling;
  for (const std::string& option : options)
    if (!kNothing.contains(option) && !option.starts_with("x-")) telling.insert(option);
  return telling;
}

/// As udev names the link below /dev/disk/by-uuid.
std::string dashed(const std::string& uuid) {
  return lowered(uuid).insert(20, "-").insert(16, "-").insert(12, "-").insert(8, "-");
}

// What keeps a new clone from starting anywhere until its constraint is there.
std::string held_back(const ManagedVolume& volume) {
  const std::string id = volume.held_back_by();
  return "<meta_attributes id=\"" + id + "\"><nvpair id=\"" + id +
         "-stopped\" name=\"target-role\" value=\"Stopped\"/></meta_attributes>";
}

}  // namespace

void Hand::mount(const MountRequest& request) {
  if (request.other_namespace) fail("Pacemaker mounts in its own mount namespace, not in another");
  if (std::ranges::count(request.options, "remount") > 0)
    fail("a volume of the cluster manager's is not remounted by it; mount -i -o remount is for that");
  const auto number = host_.block_device(request.device);
  if (!number) fail(request.device + " is no block device on this machine");
  const auto volume = Volume::read(host_, request.device);
  if (!volume) fail("no OCFS2 volume can be read from " + request.device);
  volume->check(request.device, "");
  const std::string directory = host_.real_path(request.directory);
  if (!host_.is_directory(directory)) fail("mount point " + request.directory + " does not exist");
  if (mounted(directory, *number)) fail(request.device + " is mounted on " + directory + " already");

  const std::string node =
      require_node("mount -t ocfs2 " + request.device + " " + directory + " mounts without it");
  const auto guard = lock(directory);
  auto managed = find(*number, *volume);
  if (managed) agree(*managed, request, directory);
  if (request.fake) return;
  if (managed && managed->held_back) open(*managed);
  if (!managed) {
    if (request.verbose) host_.say("no resource mounts " + request.device + " yet: one is made");
    managed = make(request, directory, *volume);
  }
  if (std::ranges::count(request.options, kEverywhere) > 0) crm_.remove(managed->only_where_asked());
  if (request.verbose) host_.say("asks Pacemaker for " + managed->id + " on " + node);
  wait_mounted(*managed, node, directory, *number);
}

std::string Hand::require_node(const std::string& instead) {
  const auto node = crm_.own_node();
  if (!node) fail("Pacemaker, which would have to do it, does not run here; " + instead);
  return *node;
}

Lock Hand::lock(const std::string& directory) {
  auto guard = host_.lock("hand" + StateFile::key(directory), kPatience);
  if (!guard) fail("another mount or umount of " + directory + " does not end");
  return guard;
}

bool Hand::mounted(const std::string& directory, dev_t number) {
  const MountOf which{.device = {}, .number = number_text(number)};
  return std::ranges::any_of(read_mounts(host_), [&](const Mount& mount) {
    return mount.point == directory && which.matches(mount);
  });
}

std::optional<ManagedVolume> Hand::find(dev_t number, const Volume& volume) {
  for (const ManagedVolume& managed : crm_.volumes()) {
    const auto its = host_.block_device(managed.device);
    if (its ? *its == number || uuid_on(host_, managed.device) == volume.uuid
            : managed.id == "volume-" + volume.uuid)
      return managed;
  }
  return std::nullopt;
}

void Hand::agree(const ManagedVolume& managed, const MountRequest& request, const std::string& directory) {
  if (host_.real_path(managed.directory) != directory)
    fail(managed.id + " mounts " + request.device + " on " + managed.directory + ", not on " + directory);
  const Names wanted = telling(request.options);
  const Names options = telling(split(managed.options, ", "));
  if (!wanted.empty() && wanted != options)
    fail(managed.id + " mounts " + request.device + " with the options " +
         (options.empty() ? "that are the default" : joined(options, ",")) + ", not with " +
         joined(wanted, ","));
  if (!managed.cloned)
    fail(managed.id + " is no clone, so that it runs on one node at a time: crm_resource --move --resource " +
         managed.id + " moves it here");
}

// mount(8) has followed links to the device's own name, which may be another on another node.
std::string Hand::name_everywhere(const std::string& device, const Volume& volume) {
  const auto number = host_.block_device(device);
  const auto same = [&](const std::string& path) { return host_.block_device(path) == number; };
  // By a worldwide name of the disk first: udev gives the link by UUID to a snapshot that appears later.
  const auto ids = host_.names_in("/dev/disk/by-id");
  for (const char* kind : {"dm-uuid-", "wwn-", "nvme-eui.", "scsi-3"})
    for (const std::string& name : ids)
      if (name.starts_with(kind) && same("/dev/disk/by-id/" + name)) return "/dev/disk/by-id/" + name;
  if (std::string path = "/dev/disk/by-uuid/" + dashed(volume.uuid); same(path)) return path;
  for (const char* directory : {"/dev/disk/by-id", "/dev/mapper", "/dev"})
    for (const std::string& name : host_.names_in(directory))
      if (std::string path = std::string(directory) + "/" + name;
          host_.link_target(path).has_value() && same(path))
        return path;
  return device;
}

// Of nodes that do this at the same time one makes the clone, and the others find it. It is held back until
// the constraint is there, which cannot come first: it has to name something that exists. Whoever comes
// next completes what was left half done.
ManagedVolume Hand::make(const MountRequest& request, const std::string& directory, const Volume& volume) {
  std::optional<std::string> text;
  std::string file;
  for (const char* path : kTemplates)
    if (!text) text = host_.read(file = path);
  if (!text) fail(std::string("there is no template ") + kTemplates[1] + " to make a resource from");
  ManagedVolume managed{.id = "volume-" + volume.uuid,
                        .primitive = {},
                        .device = name_everywhere(request.device, volume),
                        .directory = directory,
                        .options = joined(telling(request.options), ","),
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
    fail(file + " does not hold one clone with the id @ID@ of an ocf:o2lab:o2member for @DEVICE@");
  managed.primitive = volumes[0].primitive;

  for (const ManagedVolume& other : crm_.volumes())
    if (other.directory == directory && other.id != managed.id)
      fail(directory + " is where " + other.id + " mounts " + other.device);
  text->insert(text->find('>', start) + 1, held_back(managed));
  crm_.create("resources", text->substr(start));
  open(managed);

  // Another node may have made it, from what was asked for there.
  for (const ManagedVolume& there : crm_.volumes())
    if (there.id == managed.id) {
      agree(there, request, directory);
      return there;
    }
  fail("Pacemaker has taken " + managed.id + ", and does not have it");
}

void Hand::open(const ManagedVolume& volume) {
  crm_.create("constraints", volume.only_where_asked());
  crm_.remove(held_back(volume));
}

void Hand::wait_mounted(const ManagedVolume& volume, const std::string& node, const std::string& directory,
                        dev_t number) {
  const CrmView before = crm_.view(volume.primitive, node);
  if (!before.hindrance.empty()) fail(before.hindrance + ": " + volume.id + " cannot be started here");
  if (!before.failures.empty()) crm_.cleanup(volume.primitive, node);
  const std::string wished = crm_.attribute(node, volume.wish());
  crm_.set_attribute(node, volume.wish(), "mounted");

  const auto give_up = [&](const std::string& text) {
    crm_.set_attribute(node, volume.wish(), wished == "mounted" ? "" : wished);
    fail(text);
  };
  const auto look = [&](bool late) {
    CrmView view;
    try {
      view = crm_.view(volume.primitive, node, before);
    } catch (const Failure& failure) {
      view.hindrance = failure.what();  // it may tell at the next look
    }
    for (const FailedAction& action : view.failures)
      give_up(volume.id + " could not be started on " + node + ": " + action.reason);
    if (late)
      give_up(volume.id + " is not mounted after " + std::to_string(kPatience.count() / 1000) + " s; " +
              (view.hindrance.empty() ? "crm_mon, and crm_simulate -L -s, tell what Pacemaker waits for"
                                      : view.hindrance));
  };
  wait([&] { return mounted(directory, number); }, look);
}

void Hand::wait(const std::function<bool()>& done, const std::function<void(bool late)>& look) {
  const auto end = host_.now() + kPatience;
  for (auto next = host_.now() + kLook; !done(); host_.pause(kGlance)) {
    if (host_.now() < next) continue;
    look(host_.now() >= end);
    next = host_.now() + kLook;
  }
}

}  // namespace o2member
