// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_name.h"

#include <fmt/format.h>

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "kernel/build_record.h"

namespace o2lab {

namespace {

bool is_debian_stock(const KernelBuild& build) {
  return build_record_of(build).flavour == "stock";
}

/// The patch FOLDER/NAME.patch has the name FOLDER-NAME.
bool is_planted_defect(const fs::path& repository, const std::string& defect) {
  const fs::path planted = repository / "kernel-config/planted";
  const std::string file = defect + ".patch";
  const size_t dash = file.find('-');
  std::error_code error;
  return fs::exists(planted / file, error) ||
         (dash != std::string::npos &&
          fs::exists(planted / file.substr(0, dash) / file.substr(dash + 1), error));
}

bool is_known_variant(const fs::path& repository, const std::string& variant) {
  // Each patch of a series without headings is a part with a four-digit name.
  static const Pattern always_known(R"(none|fixes|core|full|[0-9]{4})");
  const std::string defect = variant.starts_with("none-") ? variant.substr(variant.find('-') + 1) : variant;
  return always_known.match_whole(variant) || is_planted_defect(repository, defect) ||
         contains(read_file_or_empty(repository / "kernel-config/patches/series"),
                  fmt::format("\n# part {}:", variant));
}

}  // namespace

std::string unpatched_name_of(const KernelBuild& build) {
  return is_debian_stock(build)
             ? KernelRef::debian(source_of(build)).name()
             : KernelRef(build_record_of(build).flavour.value_or(build.flavour)).with_variant("none").name();
}

bool refers_to_build(const std::string& name, const KernelBuild& build) {
  const KernelRef kernel(name);
  if (kernel.name() == build.flavour) return true;
  if (kernel == KernelRef("stock").with_variant("none")) return is_debian_name(build.flavour);
  return kernel.is_debian() && is_debian_stock(build) && !has_patches(build) &&
         source_of(build) == kernel.debian_version();
}

std::string kernel_name_error(const fs::path& repository, const std::string& name) {
  if (std::string error = flavour_error(repository, name); !error.empty()) return error;
  const KernelRef kernel(name);
  if (!kernel.has_variant() || kernel_is_built(repository, name) ||
      is_known_variant(repository, kernel.variant()))
    return "";
  return "no such variant: after @, use none, fixes, core, full, a part of the series or a planted defect";
}

}  // namespace o2lab
