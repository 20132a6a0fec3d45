// SPDX-License-Identifier: GPL-2.0-or-later
// The mount table, NFS exports, the processes that keep a volume busy, and the agent's state file for a mount
// point.
#pragma once

#include "host.h"

namespace o2member {

/// One line of /proc/self/mountinfo (proc(5)).
struct Mount {
  std::string major_minor;  ///< the device number, as MAJOR:MINOR
  std::string point;
  std::string fstype;
  std::string source;
  std::string super_options;           ///< comma-separated options of the superblock
  std::string loop_backing_file = {};  ///< the backing file if the device is a loop device, else empty
  bool read_only() const { return super_options == "ro" || super_options.starts_with("ro,"); }
};

/// Returns the mounts in the kernel's order, in which a later mount covers an earlier one on the same point.
/// Throws Failure if the table cannot be read, because that must not be mistaken for "not mounted".
std::vector<Mount> read_mounts(Host& host, const std::string& proc_directory = "/proc/self");

/// Identifies the mounts of one volume in the mount table.
struct VolumeDevice {
  std::string device_path;  ///< the device path from the resource parameter `device`
  std::string major_minor;  ///< the device number as MAJOR:MINOR, or empty if unknown
  bool matches(const Mount& mount) const;
};

std::string format_device_number(dev_t major_minor);

/// Returns all mounts that keep the volume in use, in an order in which they can be unmounted. Loop mounts of
/// files on the volume, and mounts below its mount points, come before the volume's own mounts.
std::vector<Mount> mounts_in_unmount_order(const std::vector<Mount>& mounts, const VolumeDevice& volume_dev);

/// A directory that the NFS server exports, and the client that may use it (exports(5)).
struct NfsExport {
  std::string path;
  std::string client;
};

/// Returns the exports at or below `directory`, from the table that exportfs(8) maintains.
std::vector<NfsExport> nfs_exports_within(Host& host, const std::string& directory);

struct Process {
  pid_t pid = 0;
  std::string name;
  std::string path() const { return "/proc/" + std::to_string(pid); }
};

std::vector<Process> processes(Host& host);

/// Everything that keeps a volume from being unmounted. The search uses only /proc and /sys, because an
/// access to the volume may block.
struct VolumeHolders {
  std::vector<Process> users;  ///< processes with an open file, a mapping or a directory on the volume
  Names loop_devices;          ///< loop devices backed by files on the volume
  /// The volume's mount points in other mount namespaces, each with the pid of a process in that namespace.
  Names other_namespace_mounts;

  static VolumeHolders find(Host& host, const VolumeDevice& volume_dev);
  /// Returns a list such as "bash (pid 12), /dev/loop0", or an empty string.
  std::string description() const;
};

/// Records which volume is mounted on a directory, so that stop works after the device has disappeared. The
/// file is in /run, because a reboot also ends mounts and memberships.
struct StateFile {
  std::string uuid;
  std::string major_minor;  ///< MAJOR:MINOR of the device

  static std::optional<StateFile> read(Host& host, const std::string& directory);
  /// Replaces the file atomically. Returns 0 or an errno.
  int write(Host& host, const std::string& directory) const;
  static void remove(Host& host, const std::string& directory) { host.remove_file(path(directory)); }
  static std::string path(const std::string& directory, const char* extension = ".state") {
    return kRunDir + encode_directory(directory) + extension;
  }
  /// Returns the mount directories of all state files, sorted.
  static std::vector<std::string> directories(Host& host);
  /// Encodes the path of a mount directory as a file name without slashes. Different paths give different
  /// names.
  static std::string encode_directory(const std::string& directory) {
    return replaced(replaced(directory, "%", "%%"), "/", "%-");
  }
  /// Returns the name of the lock that the umount helper holds for this directory.
  static std::string umount_lock_name(const std::string& directory) {
    return "leave" + encode_directory(directory);
  }
};

}  // namespace o2member
