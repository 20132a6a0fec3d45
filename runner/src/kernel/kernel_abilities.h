// SPDX-License-Identifier: GPL-2.0-or-later
// What a built kernel can do, according to its configuration and its modules.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "kernel/builds.h"

namespace o2lab {

/// The content of a .config file. A missing file sets no option.
class KernelConfigFile {
 public:
  explicit KernelConfigFile(const fs::path& file) : text_("\n" + read_file_or_empty(file)) {}
  /// Returns "n" if the file does not set the option. Names begin with CONFIG_.
  std::string value(const std::string& name) const;
  bool is_enabled(const std::string& name) const { return value(name) != "n"; }
  /// True if the kernel has this option, even if it is off.
  bool lists(const std::string& name) const;

 private:
  std::string text_;
};

struct KernelAbilities {
  /// The cluster file systems; empty if the build does not record them.
  std::set<std::string> file_systems;
  std::set<unsigned> possible_hz;  ///< CONFIG_HZ, or all values that x86 offers if it is unknown
  std::optional<int> max_cpus;
  unsigned min_memory_mib = 0;
  bool has_lockdep = false, has_kasan = false, has_kmemleak = false, has_gcov = false;
  bool has_test_module = false;  ///< o2probe
  bool mounts_gfs2_format_1802 = false;
  /// The vendor takes new code from later Linux versions, so the version does not rule out a later bug.
  bool has_feature_backports = false;
  /// The option without which o2cb's heartbeat, connections and quorum cannot be traced; empty if they can.
  std::string missing_option_for_o2cb_events;

  bool lacks_file_system(const std::string& name) const {
    return !file_systems.empty() && !file_systems.contains(name);
  }
  bool is_instrumented() const { return has_lockdep || has_kasan; }
};

KernelAbilities abilities_of(const KernelBuild& kernel);
/// For a kernel that may not be built yet. The build of its flavour then stands in, or else the flavour's
/// configuration fragment.
KernelAbilities abilities_of(const fs::path& repository, const std::string& kernel);

/// These functions return a reason with a remedy, or an empty string if the kernel has the ability.
std::string missing_file_system_reason(const KernelBuild& kernel, const std::string& file_system);
std::string missing_o2cb_events_reason(const KernelBuild& kernel);

}  // namespace o2lab
