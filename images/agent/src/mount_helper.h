// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "crm.h"
#include "mounts.h"
#include "volume.h"

namespace o2member {

/// What mount(8) asks of its helper: mount.TYPE spec dir [-sfnv] [-N ns] [-o options] [-t type].
struct MountRequest {
  std::string device;
  std::string directory;
  std::vector<std::string> options;
  bool fake = false;  ///< everything but the mount itself
  bool verbose = false;
  bool other_namespace = false;
};

/// What umount(8) asks of its helper: umount.TYPE {dir|device} [-flnrv] [-N ns] [-t type].
struct UmountRequest {
  std::string target;
  bool force = false;
  bool lazy = false;
  bool read_only = false;  ///< if it fails, remount read-only: never done to a managed volume
  bool verbose = false;
  bool other_namespace = false;
};

/// mount and umount of a volume by hand, done by asking Pacemaker for it on this node.
///
/// A node is asked for, or left out, by a node attribute that ends with the node's manager (ManagedVolume::
/// wish); a location constraint with a rule on it turns that into what runs where.
class MountHelper {
 public:
  explicit MountHelper(Host& host) : host_(host), crm_(host) {}

  /// Returns when the volume is mounted here; throws Failure otherwise, and then nothing is asked for.
  void mount(const MountRequest& request);
  /// Returns when the volume is unmounted here and this node no member of it; the status for umount(8).
  int umount(const UmountRequest& request);

  /// How long Pacemaker may take for what it is asked for. Longer than any start or stop should be given.
  static constexpr Milliseconds kPacemakerTimeout{600'000};
  /// The resource that is made for a volume that none mounts; the administrator's own goes first.
  static constexpr const char* kTemplates[] = {"/etc/o2member/volume.xml", "/usr/share/o2member/volume.xml"};

 private:
  std::string require_node(const std::string& alternative);
  Lock lock(const std::string& directory);
  std::optional<ManagedVolume> find_resource(dev_t number, const Volume& volume);
  void check_matches_resource(const ManagedVolume& managed, const MountRequest& request,
                              const std::string& directory);
  ManagedVolume create_resource(const MountRequest& request, const std::string& directory,
                                const Volume& volume);
  void enable_resource(const ManagedVolume& volume);
  std::string stable_device_name(const std::string& device, const Volume& volume);
  bool is_mounted(const std::string& directory, dev_t number);
  void wait_mounted(const ManagedVolume& volume, const std::string& node, const std::string& directory,
                    dev_t number);
  /// Until `done`. In between it calls `look`, which asks Pacemaker and is told whether the patience is over.
  void wait_until(const std::function<bool()>& done,
                  const std::function<void(bool timed_out)>& poll_pacemaker);

  std::optional<Mount> find_mount(const std::string& target);
  std::optional<std::string> managed_directory(const Mount& mount);
  int unmount_only(const UmountRequest& request);
  void refuse_if_used(const ManagedVolume& volume, const Mount& mount, const std::string& node);
  void wait_stopped(const ManagedVolume& volume, const std::string& node, const Mount& mount,
                    const CrmStatus& before);

  Host& host_;
  Crm crm_;
};

/// The arguments of a helper, as mount(8) and umount(8) tell in EXTERNAL HELPERS; nothing when they are none.
std::optional<MountRequest> parse_mount_request(const std::vector<std::string>& arguments);
std::optional<UmountRequest> parse_umount_request(const std::vector<std::string>& arguments);

/// The helpers. `called` is what messages begin with.
int mount_command(const std::string& program, const std::vector<std::string>& arguments);
int umount_command(const std::string& program, const std::vector<std::string>& arguments);

}  // namespace o2member
