// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_name.h"

#include <fmt/format.h>

#include "base/pattern.h"

namespace o2lab {

namespace {

bool is_debian_stock(const KernelBuild& build) {
  return build.info.value("flavour", "") == "stock";
}

bool is_known_variant(const fs::path& repository, const std::string& variant) {
  // Each patch of a series without headings is a part with a four-digit name.
  static const Pattern always_known(R"(none|fixes|[0-9]{4})");
  std::error_code error;
  return always_known.whole(variant) ||
         fs::exists(repository / "kernel-config/planted" / (variant + ".patch"), error) ||
         read_file_or_empty(repository / "kernel-config/patches/series")
                 .find(fmt::format("\n# part {}:", variant)) != std::string::npos;
}

}  // namespace

std::string debian_version_of(const std::string& name) {
  static const Pattern with_version(R"(debian-([0-9]+\.[0-9]+))");
  if (name == "debian") return kDefaultDebianVersion;
  const auto match = with_version.whole(name);
  return match ? match->groups[1] : "";
}

std::string debian_name_for(const std::string& version) {
  return version == kDefaultDebianVersion ? "debian" : "debian-" + version;
}

bool is_built_on_demand(const std::string& name) {
  return name.find('@') != std::string::npos || is_debian_name(name);
}

std::string variant_of(const std::string& kernel, const std::string& variant) {
  if (!is_debian_name(kernel)) return kernel + variant;
  return variant == "@none" ? kernel : "stock" + variant;
}

std::string unpatched_name_of(const KernelBuild& build) {
  return is_debian_stock(build) ? debian_name_for(source_of(build))
                                : build.info.value("flavour", build.flavour) + "@none";
}

bool names_kernel(const std::string& name, const KernelBuild& build) {
  if (name == build.flavour) return true;
  if (name == "stock@none") return is_debian_name(build.flavour);
  return is_debian_name(name) && is_debian_stock(build) && !has_patches(build) &&
         source_of(build) == debian_version_of(name);
}

std::string kernel_name_error(const fs::path& repository, const std::string& name) {
  if (std::string error = flavour_problem(repository, name); !error.empty()) return error;
  const size_t at = name.find('@');
  if (at == std::string::npos || kernel_is_built(repository, name) ||
      is_known_variant(repository, name.substr(at + 1)))
    return "";
  return "no such variant: after @, use none, fixes, a part of the series or a planted defect";
}

}  // namespace o2lab
