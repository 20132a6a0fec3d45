// SPDX-License-Identifier: GPL-2.0-or-later
// The mount table, NFS exports, the processes that keep a volume busy, and the agent's state file for a mount
// point.
#pragma once

#include "host.h"

namespace o2member {

/// One line of /proc/self/mountinfo (proc(5)).
struct Mount {
  std::string device;  ///< MAJOR:MINOR
  std::string point;
  std::string fstype;
  std::string source;
  std::string super_options;  ///< comma-separated options of the superblock
  std::string backing = {};   ///< the backing file if the device is a loop device, else empty
  bool read_only() const { return super_options == "ro" || super_options.starts_with("ro,"); }
};

/// Returns the mounts in the kernel's order, in which a later mount covers an earlier one on the same point.
/// Throws Failure if the table cannot be read, because that must not be mistaken for "not mounted".
std::vector<Mount> read_mounts(Host& host, const std::string& process = "/proc/self");

/// Identifies the mounts of one volume in the mount table.
struct VolumeDevice {
  std::string device;  ///< the resource's device parameter
  std::string number;  ///< MAJOR:MINOR, or empty if unknown
  bool matches(const Mount& mount) const;
};

std::string format_device_number(dev_t number);

/// Returns all mounts that keep the volume in use, in an order in which they can be unmounted. Loop mounts of
/// its files and mounts on top of it come before the volume's own mounts.
std::vector<Mount> unmount_order(const std::vector<Mount>& mounts, const VolumeDevice& volume_dev);

/// A directory that the NFS server exports, and the client that may use it (exports(5)).
struct Export {
  std::string path;
  std::string client;
};

/// Returns the exports at or below `directory`, from the table that exportfs(8) maintains.
std::vector<Export> exports_within(Host& host, const std::string& directory);

struct Process {
  pid_t pid = 0;
  std::string name;
  std::string path() const { return "/proc/" + std::to_string(pid); }
};

std::vector<Process> processes(Host& host);

/// Everything that keeps a volume from being unmounted. The search uses only /proc and /sys, because an
/// access to the volume may block.
struct Holders {
  std::vector<Process> users;  ///< processes with an open file, a mapping or a directory on the volume
  Names loops;                 ///< loop devices backed by files on the volume
  Names elsewhere;             ///< mounts in other mount namespaces, each with a pid in that namespace

  static Holders of(Host& host, const VolumeDevice& volume_dev);
  /// Returns a list such as "bash (pid 12), /dev/loop0", or an empty string.
  std::string text() const;
};

/// Records which volume is mounted on a directory, so that stop works after the device has disappeared. The
/// file is in /run, because a reboot also ends mounts and memberships.
struct StateFile {
  std::string uuid;
  std::string number;  ///< MAJOR:MINOR of the device

  static std::optional<StateFile> read(Host& host, const std::string& directory);
  /// Replaces the file atomically. Returns 0 or an errno.
  int write(Host& host, const std::string& directory) const;
  static void remove(Host& host, const std::string& directory) { host.remove_file(path(directory)); }
  static std::string path(const std::string& directory, const char* kind = ".state") {
    return kRunDir + key(directory) + kind;
  }
  /// Returns the mount directories of all state files, sorted.
  static std::vector<std::string> directories(Host& host);
  /// Encodes a directory as a unique file name.
  static std::string key(const std::string& directory) {
    return replaced(replaced(directory, "%", "%%"), "/", "%-");
  }
  /// Returns the name of the lock that the umount helper holds for this directory.
  static std::string umount_lock_name(const std::string& directory) { return "leave" + key(directory); }
};

}  // namespace o2member
