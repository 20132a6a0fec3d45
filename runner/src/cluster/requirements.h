// SPDX-License-Identifier: GPL-2.0-or-later
// What a case needs of its nodes beyond the default kernel and image; see lab/docs/case-requirements.md.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace o2lab {

/// The requirements of a topology, a case or a command line. The lab builds and caches what they name.
struct Requirements {
  std::set<std::string> modules{};              ///< kernel modules that are loaded after every boot
  std::set<std::string> packages{};             ///< Debian packages that are added to the image
  std::vector<std::string> cmdline{};           ///< parameters for the kernel command line
  std::map<std::string, std::string> config{};  ///< values of kernel options, by name with CONFIG_
  std::vector<std::string> mount{};             ///< mount options of the volumes
  int cpus = 0;                                 ///< CPUs of each node; 0: those of the topology
  uint64_t memory = 0;                          ///< bytes of RAM of each node; 0: those of the topology
  uint64_t disk_size = 0;                       ///< bytes of each volume; 0: those of the topology
  std::string disk_image{};   ///< the absolute path of a raw image or an o2image dump for volume 0
  std::string heartbeat{};    ///< o2cb's disk heartbeat: "local" or "global"; empty: that of the volume
  bool o2cb_service = false;  ///< the nodes have the o2cb service and its configuration files

  /// Adds further requirements. Where both have a value, `more` wins.
  void add(const Requirements& more);
  /// Returns `first` and the mount options as one comma-separated list.
  std::string mount_options(const std::string& first = {}) const;
  bool operator==(const Requirements&) const = default;
};

}  // namespace o2lab
