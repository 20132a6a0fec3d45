// SPDX-License-Identifier: GPL-2.0-or-later
#include <algorithm>
#include <climits>

#include "mounts.h"

namespace o2member {

namespace {

constexpr size_t kNamed = 8;  // processes in one line

bool is_below(const std::string& path, const std::vector<Mount>& mounts) {
  return std::ranges::any_of(mounts, [&](const Mount& mount) { return is_within(path, mount.point); });
}

bool uses(Host& host, const Process& process, const std::vector<Mount>& mounts) {
  std::vector<std::string> links = {"/cwd", "/root", "/exe"};
  for (const std::string& fd : host.names_in(process.path() + "/fd")) links.push_back("/fd/" + fd);
  for (const std::string& link : links)
    if (const auto target = host.link_target(process.path() + link); target && is_below(*target, mounts))
      return true;
  for (const std::string& line : lines_of(host.text_of(process.path() + "/maps")))
    if (const size_t file = line.find('/'); file != std::string::npos && is_below(line.substr(file), mounts))
      return true;
  return false;
}

}  // namespace

std::vector<Process> processes(Host& host) {
  std::vector<Process> all;
  for (const std::string& entry : host.names_in("/proc"))
    if (const long pid = number_of(entry, INT_MAX); pid > 0)
      all.push_back({static_cast<pid_t>(pid), host.text_of("/proc/" + entry + "/comm")});
  return all;
}

Holders Holders::of(Host& host, const MountOf& which) {
  Holders holders;
  const std::vector<Mount> here = to_unmount(read_mounts(host), which);
  for (const std::string& name : host.names_in("/sys/block"))
    if (const auto file = host.read("/sys/block/" + name + "/loop/backing_file");
        file && is_below(trimmed(*file), here))
      holders.loops.insert("/dev/" + name);
  // A path means something else in each mount namespace.
  std::map<std::optional<std::string>, std::vector<Mount>> spaces = {
      {host.link_target("/proc/self/ns/mnt"), here}};
  for (const Process& process : processes(host)) try {
      const auto space = host.link_target(process.path() + "/ns/mnt");
      if (!spaces.contains(space)) {
        spaces[space] = to_unmount(read_mounts(host, process.path()), which);
        // While it is mounted here, most of them are copies that go with it.
        if (here.empty() && !spaces[space].empty())
          holders.elsewhere.insert(spaces[space].back().point + " in the mount namespace of pid " +
                                   std::to_string(process.pid));
      }
      if (!spaces[space].empty() && uses(host, process, spaces[space])) holders.users.push_back(process);
    } catch (const Failure&) {
      continue;  // it has ended
    }
  return holders;
}

std::string Holders::text() const {
  Names all = loops;
  all.insert(elsewhere.begin(), elsewhere.end());
  for (size_t i = 0; i < std::min(users.size(), kNamed); ++i)
    all.insert(users[i].name + " (pid " + std::to_string(users[i].pid) + ")");
  return joined(all, ", ") +
         (users.size() > kNamed ? " and " + std::to_string(users.size() - kNamed) + " more" : "");
}

}  // namespace o2member
