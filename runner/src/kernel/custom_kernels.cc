// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/custom_kernels.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <optional>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/sha256.h"
#include "base/text/strings.h"
#include "kernel/build_record.h"
#include "kernel/build_request.h"
#include "kernel/build_script.h"
#include "kernel/kernel_abilities.h"
#include "kernel/kernel_additions.h"
#include "kernel/kernel_request.h"
#include "kernel/sleep_module.h"

namespace o2lab {

namespace {

/// A misspelt option reads as "n" in every kernel, so CONFIG_KASNA=n would count as met.
void reject_unlisted_options(const KernelBuild& kernel, const KernelOptions& options) {
  const KernelConfigFile config(kernel.dir / "config");
  for (const auto& [name, value] : options)
    if (value == "n" && !config.lists(name))
      fail(
          ErrorKind::input,
          "{}=n: the configuration of the kernel {} does not list this option: it is misspelt, or off together with an option that it depends on",
          name, kernel_name_for_users(kernel.flavour));
}

/// Writes build/flavours/custom-HASH and returns the name of that flavour.
std::string define_custom_flavour(const fs::path& repository, const std::string& base,
                                  const std::string& owner, const KernelOptions& options,
                                  const std::set<std::string>& modules) {
  const fs::path dir = repository / "build/flavours";
  // A flavour that is derived from a custom-HASH repeats its definition. Of two values, the later one wins.
  std::string text = base.starts_with("custom-") ? read_file_or_empty(dir / base) : "base " + base + "\n";
  for (const auto& [name, value] : options) text += fmt::format("{}={}\n", name, value);
  for (const std::string& module : modules)
    if (module != kSleepModule) text += fmt::format("module {}\n", module);
  std::string flavour = fmt::format("custom-{:.8}", sha256_of(text + owner));
  std::error_code error;
  fs::create_directories(dir, error);
  const fs::path partial = dir / fmt::format(".{}", ::getpid());
  write_file(partial, text);
  fs::rename(partial, dir / flavour, error);
  if (error) fail(ErrorKind::environment, "{}: cannot be written: {}", dir.native(), error.message());
  return flavour;
}

}  // namespace

std::string unmet_option_reason(const KernelBuild& kernel, const KernelOptions& options) {
  if (options.empty()) return "";
  const KernelConfigFile config(kernel.dir / "config");
  for (const auto& [name, wanted] : options)
    if (const std::string value = config.value(name); value != wanted)
      return fmt::format("needs {}={}, but the kernel {} has {}", name, wanted,
                         kernel_name_for_users(kernel.flavour), value);
  return "";
}

std::string too_many_cpus_reason(const KernelBuild& kernel, int cpus) {
  if (cpus <= 1) return "";
  const std::optional<int> max = abilities_of(kernel).max_cpus;
  if (!max || cpus <= *max) return "";
  return fmt::format("needs {0} CPUs, but the kernel {1} supports {2}: also request CONFIG_NR_CPUS={0}", cpus,
                     kernel_name_for_users(kernel.flavour), *max);
}

std::string build_kernel_with_options(const fs::path& repository, const std::string& kernel,
                                      const KernelOptions& options, const std::set<std::string>& modules,
                                      const StopFd& stop, std::FILE* progress) {
  if (options.empty()) return kernel;
  const KernelRef ref(kernel);
  const KernelRef base = ref.base();
  // The existing build of the flavour custom may be from another KERNEL_CONFIG.
  const bool may_be_stale = base.name() == "custom" && !kernel_request().config.empty();
  const std::string sample = kernel_is_built(repository, kernel) ? kernel : base.name();
  if (!may_be_stale && kernel_is_built(repository, sample)) {
    const KernelBuild build = load_kernel(repository, sample);
    if (unmet_option_reason(build, options).empty()) {
      reject_unlisted_options(build, options);
      return kernel;
    }
  }
  // The user has asked for one particular binary, so a case that needs other options is skipped.
  if (base.is_binary() &&
      !(base.is_debian() &&
        contains(read_file_or_empty(repository / "kernel-config/versions").insert(0, "\n"),
                 "\n" + base.debian_version() + " ")))
    return kernel;
  return build_custom_kernel(repository, kernel, options, modules, stop, progress);
}

std::string build_custom_kernel(const fs::path& repository, const std::string& kernel,
                                const KernelOptions& options, const std::set<std::string>& modules,
                                const StopFd& stop, std::FILE* progress) {
  const KernelRef ref(kernel), base = ref.base();
  BuildVariables variables = effective_variables(repository, base);
  if (base.is_debian()) variables = {{"KERNEL", "stock"}, {"KERNEL_SRC", base.debian_version()}};
  if (variables.empty()) {
    const KernelBuild build = load_kernel(repository, base.name());
    const BuildRecord record = build_record_of(build);
    variables = {{"KERNEL", record.flavour.value_or("lab")},
                 {"KERNEL_SRC", source_of(build)},
                 {"SERIES", record.series.value_or("")}};
  }
  const std::string base_flavour = variables["KERNEL"];
  // Two trees in one run must not share a link.
  const std::string owner = base.is_from_files() || has_additions(base) ? base.name() : "";
  const KernelRef custom(define_custom_flavour(repository, base_flavour == "stock" ? "lab" : base_flavour,
                                               owner, options, modules));
  const KernelRef out = base.is_debian() ? custom.with_variant("none") : ref.with_base(custom.name());
  if (is_copied_build(out.dir(repository))) return out.name();
  variables["KERNEL"] = custom.name();
  run_patch_script(repository, {"kernel-config/build.sh"}, variables, stop, progress);
  return out.name();
}

}  // namespace o2lab
