// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_request.h"

#include <algorithm>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/shell_words.h"
#include "base/text/strings.h"
#include "kernel/build_request.h"
#include "kernel/kernel_additions.h"
#include "kernel/usable_fixes.h"

namespace o2lab {

namespace {

/// Returns the options with which the source of `kernel` gets patches.
std::string options_for_patching(const fs::path& repository, const KernelRef& kernel) {
  if (kernel.base().is_flavour()) return "--kernel " + kernel_name_for_users(kernel.base().name());
  if (const std::string version = recorded_linux_version_of(repository, kernel); !version.empty())
    return "--kernel patched with KERNEL_SRC=" + version;
  return "--kernel lab with its source tree as KERNEL_SRC";
}

bool is_built_from(const fs::path& repository, const KernelRef& kernel, const std::string& source) {
  std::error_code ignored;
  BuildVariables own = requested_variables(repository, kernel);
  const fs::path files = own[kKernelFilesVariable];
  return kernel.debian_version() == source ||
         std::ranges::any_of(std::vector<fs::path>{own["KERNEL_SRC"], files, files / "source"},
                             [&](const fs::path& path) {
                               return path.is_absolute() && fs::equivalent(path, source, ignored);
                             });
}

}  // namespace

KernelRequest KernelRequest::from_variables(BuildVariables variables) {
  return {variables["KERNEL"], variables["KERNEL_SRC"], variables["KERNEL_CONFIG"],
          variables["SERIES"], variables["FIXES"],      variables["KERNEL_LINK"]};
}

const KernelRequest& kernel_request() {
  static const KernelRequest request = [] {
    BuildVariables variables;
    for (const char* name : {"KERNEL", "KERNEL_SRC", "KERNEL_CONFIG", "SERIES", "FIXES", "KERNEL_LINK"}) {
      std::string& value = variables[name] = build_variable(name);
      // Make and systemd leave the tilde unexpanded.
      if (value.starts_with("~/")) value.replace(0, 1, build_variable("HOME"));
    }
    return KernelRequest::from_variables(std::move(variables));
  }();
  return request;
}

BuildVariables KernelRequest::build_variables() const {
  BuildVariables out{{"KERNEL_SRC", source}, {"KERNEL_CONFIG", config}, {"SERIES", series}, {"FIXES", fixes}};
  std::erase_if(out, [](const auto& variable) { return variable.second.empty(); });
  return out;
}

bool KernelRequest::has_source_path() const {
  std::error_code ignored;
  return contains(source, "/") || fs::exists(source, ignored);
}

bool KernelRequest::has_own_source() const {
  return !source.empty() && source != kDefaultDebianVersion &&
         source != std::string(kDefaultDebianVersion) + "@latest";
}

std::string KernelRequest::implied_flavour() const {
  if (!config.empty()) return "custom";
  // The flavour stock needs Debian's prebuilt kernel, so it cannot be built from a user's tree.
  if (has_source_path()) return "lab";
  return source.empty() ? "" : "stock";
}

void KernelRequest::reject_unused_config(const std::vector<std::string>& kernels) const {
  if (config.empty() || kernels.empty() ||
      std::ranges::any_of(kernels, [](const std::string& name) { return KernelRef(name).is_custom(); }))
    return;
  fail(
      ErrorKind::input,
      "KERNEL_CONFIG is set, but the kernel {} has its own configuration: select the kernel custom (unpatched: custom@none), or unset the variable",
      kernel_name_for_users(kernels.front()));
}

std::vector<std::string> KernelRequest::unused_variable_warnings(const fs::path& repository,
                                                                 const std::vector<std::string>& kernels,
                                                                 SeriesUse use) const {
  if (kernels.empty()) return {};
  bool uses_source = false, uses_patches = use == SeriesUse::applied_to_any_kernel;
  for (const std::string& name : kernels) {
    const KernelRef one = without_additions(KernelRef(name)), base = without_additions(one.base());
    uses_source = uses_source || base.is_flavour() || is_built_from(repository, base, source);
    uses_patches = uses_patches || (one.has_variant() ? one.variant() != "none" : one.is_flavour());
  }
  const KernelRef first(kernels.front());
  std::vector<std::string> out;
  const auto warn = [&](const char* name, const std::string& value, const std::string& remedy) {
    out.push_back(fmt::format("{}={} does not apply to the kernel {}: use {}", name, shell_line({value}),
                              kernel_name_for_users(first.name()), remedy));
  };
  if (has_own_source() && !uses_source)
    warn("KERNEL_SRC", source, "--kernel " + shell_line({has_source_path() ? source : "patched"}));
  if (has_patches() && !uses_patches && (!first.is_from_files() || use != SeriesUse::refused_for_files))
    warn("SERIES", series, options_for_patching(repository, first));
  if (!fixes.empty() && fixes != "none" && (!uses_patches || (series == "none" && fixes != kUsableFixes)))
    warn("FIXES", fixes, uses_patches ? "it without SERIES=none" : options_for_patching(repository, first));
  return out;
}

}  // namespace o2lab
