// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the processes, loop devices and mount namespaces that keep a volume busy (VolumeHolders in mounts.h).
#include <algorithm>
#include <climits>

#include "mounts.h"

namespace o2member {

namespace {

constexpr size_t kMaxListedProcesses = 8;

bool is_within_any_mount(const std::string& path, const std::vector<Mount>& mounts) {
  return std::ranges::any_of(mounts, [&](const Mount& mount) { return is_within(path, mount.point); });
}

bool uses_mounts(Host& host, const Process& process, const std::vector<Mount>& mounts) {
  std::vector<std::string> links = {"/cwd", "/root", "/exe"};
  for (const std::string& fd : host.list_or_empty(process.path() + "/fd")) links.push_back("/fd/" + fd);
  for (const std::string& link : links)
    if (const auto target = host.link_target(process.path() + link);
        target && is_within_any_mount(*target, mounts))
      return true;
  for (const std::string& line : split_lines(host.read_trimmed(process.path() + "/maps")))
    if (const size_t file = line.find('/');
        file != std::string::npos && is_within_any_mount(line.substr(file), mounts))
      return true;
  return false;
}

}  // namespace

std::vector<Process> processes(Host& host) {
  std::vector<Process> all;
  for (const std::string& entry : host.list_or_empty("/proc"))
    if (const long pid = parse_number(entry, INT_MAX); pid > 0)
      all.push_back({static_cast<pid_t>(pid), host.read_trimmed("/proc/" + entry + "/comm")});
  return all;
}

VolumeHolders VolumeHolders::find(Host& host, const VolumeDevice& volume_dev) {
  VolumeHolders holders;
  const std::vector<Mount> local_mounts = mounts_in_unmount_order(read_mounts(host), volume_dev);
  for (const std::string& name : host.list_or_empty("/sys/block"))
    if (const auto file = host.read("/sys/block/" + name + "/loop/backing_file");
        file && is_within_any_mount(trimmed(*file), local_mounts))
      holders.loop_devices.insert("/dev/" + name);
  // The volume can have different mount points in each mount namespace.
  std::map<std::optional<std::string>, std::vector<Mount>> namespaces = {
      {host.link_target("/proc/self/ns/mnt"), local_mounts}};
  for (const Process& process : processes(host)) try {
      const auto mount_ns = host.link_target(process.path() + "/ns/mnt");
      if (!namespaces.contains(mount_ns)) {
        namespaces[mount_ns] = mounts_in_unmount_order(read_mounts(host, process.path()), volume_dev);
        // Mounts in other namespaces are reported only after the volume is unmounted in this namespace. Until
        // then, most of them are propagated copies, which disappear with the original.
        if (local_mounts.empty() && !namespaces[mount_ns].empty())
          holders.other_namespace_mounts.insert(namespaces[mount_ns].back().point +
                                                " in the mount namespace of pid " +
                                                std::to_string(process.pid));
      }
      if (!namespaces[mount_ns].empty() && uses_mounts(host, process, namespaces[mount_ns]))
        holders.users.push_back(process);
    } catch (const Failure&) {
      continue;  // the process has exited
    }
  return holders;
}

std::string VolumeHolders::description() const {
  Names all = loop_devices;
  all.insert(other_namespace_mounts.begin(), other_namespace_mounts.end());
  for (size_t i = 0; i < std::min(users.size(), kMaxListedProcesses); ++i)
    all.insert(users[i].name + " (pid " + std::to_string(users[i].pid) + ")");
  return joined(all, ", ") + (users.size() > kMaxListedProcesses
                                  ? " and " + std::to_string(users.size() - kMaxListedProcesses) + " more"
                                  : "");
}

}  // namespace o2member
