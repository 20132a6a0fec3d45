// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "host.h"

namespace o2member {

/// One line of /proc/self/mountinfo (proc(5)).
struct Mount {
  std::string device;  ///< MAJOR:MINOR
  std::string point;
  std::string fstype;
  std::string source;
  std::string super_options;  ///< comma-separated, of the file system as a whole
  std::string backing = {};   ///< file that the device is a loop device of; empty: it is none
  bool read_only() const { return super_options == "ro" || super_options.starts_with("ro,"); }
};

/// In the order of the kernel: a later mount on the same point covers an earlier one. Throws `generic` when
/// it cannot be read: not knowing is not the same as not mounted.
std::vector<Mount> read_mounts(Host& host, const std::string& process = "/proc/self");

/// Which of the mounts are of the volume.
struct VolumeDevice {
  std::string device;  ///< as the resource names it
  std::string number;  ///< MAJOR:MINOR; empty when nobody knows any more
  bool matches(const Mount& mount) const;
};

std::string format_device_number(dev_t number);

/// What has to be unmounted for the volume to be in use nowhere, in the order in which that can be done:
/// whatever is made of a file in it or lies on top first, then the volume's own mounts, the latest first.
std::vector<Mount> unmount_order(const std::vector<Mount>& mounts, const VolumeDevice& volume_dev);

/// A directory that the NFS server exports, and to whom (exports(5)).
struct Export {
  std::string path;
  std::string client;
};

/// Those at or below `directory`, from the table that exportfs(8) keeps.
std::vector<Export> exports_within(Host& host, const std::string& directory);

struct Process {
  pid_t pid = 0;
  std::string name;
  std::string path() const { return "/proc/" + std::to_string(pid); }
};

std::vector<Process> processes(Host& host);

/// What keeps a volume from being unmounted. Found in /proc and /sys alone: the volume may stand still.
struct Holders {
  std::vector<Process> users;  ///< with an open or mapped file, or their directory, in it
  Names loops;                 ///< loop devices of its files
  Names elsewhere;             ///< its mounts in other mount namespaces, each with a process there

  static Holders of(Host& host, const VolumeDevice& volume_dev);
  /// "bash (pid 12), /dev/loop0"; empty when there are none.
  std::string text() const;
};

/// What stop has to know when the device is gone and can no longer be asked. Lives in /run: a reboot ends
/// mounts and memberships with it.
struct StateFile {
  std::string uuid;
  std::string number;  ///< MAJOR:MINOR of the device

  static std::optional<StateFile> read(Host& host, const std::string& directory);
  /// 0 or an errno. What was there before stays until all of it is written.
  int write(Host& host, const std::string& directory) const;
  static void remove(Host& host, const std::string& directory) { host.remove_file(path(directory)); }
  static std::string path(const std::string& directory, const char* kind = ".state") {
    return kRunDir + key(directory) + kind;
  }
  /// The directories of all there are, sorted.
  static std::vector<std::string> directories(Host& host);
  /// A file name that stands for this directory and no other.
  static std::string key(const std::string& directory) {
    return replaced(replaced(directory, "%", "%%"), "/", "%-");
  }
  /// Name of the lock that a umount by hand of this directory holds.
  static std::string umount_lock_name(const std::string& directory) { return "leave" + key(directory); }
};

}  // namespace o2member
