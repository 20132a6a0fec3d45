// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_abilities.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/once_cache.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "kernel/build_record.h"
#include "kernel/kernel_ref.h"

namespace o2lab {

namespace {

/// KASAN needs shadow memory (min_memory_mib in kernel-config/lib/result.sh).
constexpr unsigned kMinKasanMemoryMib = 512;
constexpr const char* kPartWithTracepoints = "00";

bool build_lists_module(const BuildRecord& record, const std::string& name) {
  return std::ranges::any_of(record.modules, [&](const BuildModule& module) {
    return ("/" + module.name).ends_with("/" + name + ".ko");
  });
}

std::set<std::string> file_systems_of_build(const BuildRecord& record, const KernelConfigFile& config) {
  // A build on Debian's vmlinux lists only the modules that it has compiled.
  const bool lists_all = record.lists_modules && (record.is_binary || record.flavour != "stock");
  std::set<std::string> out;
  for (const auto& [name, option] :
       {std::pair("ocfs2", "CONFIG_OCFS2_FS"), std::pair("gfs2", "CONFIG_GFS2_FS")})
    if (const std::string value = config.value(option);
        value == "y" || (value == "m" && !lists_all) || build_lists_module(record, name))
      out.insert(name);
  return out;
}

/// Linux 5.12 added the format for trusted attributes. Their second table of handlers reveals a backport.
bool has_gfs2_format_1802(const KernelBuild& kernel, const BuildRecord& record) {
  if (!record.has_source || is_since(kernel, "5.12")) return true;
  static OnceCache<fs::path, bool> known;
  return known.get(kernel.dir / "modules/fs/gfs2/gfs2.ko", [](const fs::path& module) {
    return contains(read_file_or_empty(module), "gfs2_xattr_handlers_max");
  });
}

KernelAbilities read_abilities(const KernelBuild& kernel, const KernelConfigFile& config) {
  const BuildRecord record = build_record_of(kernel);
  KernelAbilities out;
  out.file_systems = file_systems_of_build(record, config);
  out.possible_hz = {100, 250, 300, 1000};
  if (const unsigned hz = parse_number<unsigned>(config.value("CONFIG_HZ")).value_or(0); hz != 0)
    out.possible_hz = {hz};
  out.max_cpus = parse_number<int>(config.value("CONFIG_NR_CPUS"));
  out.has_lockdep = config.is_enabled("CONFIG_PROVE_LOCKING");
  out.has_kasan = config.is_enabled("CONFIG_KASAN");
  out.has_kmemleak = config.is_enabled("CONFIG_DEBUG_KMEMLEAK");
  out.has_gcov = config.is_enabled("CONFIG_GCOV_KERNEL");
  out.min_memory_mib = std::max(kernel.least_memory_mib, out.has_kasan ? kMinKasanMemoryMib : 0);
  out.has_test_module = !record.lists_modules || build_lists_module(record, "o2probe");
  out.mounts_gfs2_format_1802 = has_gfs2_format_1802(kernel, record);
  out.has_feature_backports = config.lists("CONFIG_RHEL_DIFFERENCES") || config.lists("CONFIG_SUSE_KERNEL") ||
                              (contains(kernel.release, ".el") && !contains(kernel.release, ".elrepo"));
  // Without tracepoints, a kprobe reads o2cb's debug messages (images/init/mlog.c).
  if (record.is_valid && !missing_part_reason(kernel, kPartWithTracepoints).empty())
    for (const char* option : {"CONFIG_OCFS2_DEBUG_MASKLOG", "CONFIG_KPROBE_EVENTS"})
      if (!config.is_enabled(option)) out.missing_option_for_o2cb_events = option;
  return out;
}

}  // namespace

std::string KernelConfigFile::value(const std::string& name) const {
  const size_t at = text_.find("\n" + name + "=");
  return at == std::string::npos ? "n" : first_line(std::string_view(text_).substr(at + name.size() + 2));
}

bool KernelConfigFile::lists(const std::string& name) const {
  return is_enabled(name) || contains(text_, "# " + name + " is not set");
}

KernelAbilities abilities_of(const KernelBuild& kernel) {
  return read_abilities(kernel, KernelConfigFile(kernel.dir / "config"));
}

KernelAbilities abilities_of(const fs::path& repository, const std::string& kernel) {
  const KernelRef name(kernel);
  for (const KernelRef& one : {name, name.base()}) {
    KernelBuild build;
    build.dir = one.dir(repository);
    build.info = try_parse_json(read_file_or_empty(build.dir / "build.json"));
    const BuildRecord record = build_record_of(build);
    if (!record.is_valid) continue;
    build.release = record.release;
    build.least_memory_mib = record.memory_mib;
    return abilities_of(build);
  }
  return read_abilities(
      {}, KernelConfigFile(repository / "kernel-config/fragments" / (name.base().name() + ".config")));
}

std::string missing_file_system_reason(const KernelBuild& kernel, const std::string& file_system) {
  const KernelAbilities abilities = abilities_of(kernel);
  if (!abilities.lacks_file_system(file_system)) return "";
  return fmt::format(
      "needs {}.ko, which the kernel lacks: use --fs {}, or give --kernel the package with that module too",
      file_system, *abilities.file_systems.begin());
}

std::string missing_o2cb_events_reason(const KernelBuild& kernel) {
  const std::string option = abilities_of(kernel).missing_option_for_o2cb_events;
  return option.empty() ? "" : fmt::format("needs o2cb's trace events: build the kernel with {}=y", option);
}

}  // namespace o2lab
