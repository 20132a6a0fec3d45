// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/custom_kernels.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <optional>

#include "base/error.h"
#include "base/sha256.h"
#include "base/strings.h"
#include "kernel/build_script.h"
#include "kernel/kernel_ref.h"

namespace o2lab {

namespace {

/// Returns the value of an option in the text of a .config file, which is "n" if the file does not set it.
std::string kernel_option_value(const std::string& config, const std::string& name) {
  const size_t at = config.find("\n" + name + "=");
  return at == std::string::npos ? "n" : first_line(std::string_view(config).substr(at + name.size() + 2));
}

/// A misspelt option reads as "n" in every kernel, so CONFIG_KASNA=n would count as met.
void reject_unlisted_options(const KernelBuild& kernel, const KernelOptions& options) {
  const std::string config = read_file_or_empty(kernel.dir / "config");
  for (const auto& [name, value] : options)
    if (value == "n" && !contains(config, "# " + name + " is not set"))
      fail(
          ErrorKind::input,
          "{}=n: the configuration of the kernel {} does not list this option: it is misspelt, or off together with an option that it depends on",
          name, kernel.flavour);
}

bool is_variable_set(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr && value[0] != '\0';
}

/// Returns the variables with which a build gets the source and the patches of `kernel`, unless the user has
/// set them.
BuildVariables source_variables_of(const fs::path& repository, const KernelRef& kernel) {
  if (kernel.is_debian()) return {{"KERNEL_SRC", kernel.debian_version()}};
  if (!kernel_is_built(repository, kernel.base().name())) return {};
  const KernelBuild build = load_kernel(repository, kernel.base().name());
  BuildVariables out;
  if (!is_variable_set("KERNEL_SRC")) out["KERNEL_SRC"] = source_of(build);
  // The path of the default series may belong to another checkout that made the same build.
  const std::string series = build.info.value("series", "");
  if (!is_variable_set("SERIES") && !series.ends_with("/kernel-config/patches/series"))
    out["SERIES"] = series;
  return out;
}

/// Writes build/flavours/custom-HASH and returns the name of that flavour.
std::string define_custom_flavour(const fs::path& repository, const std::string& base,
                                  const KernelOptions& options, const std::set<std::string>& modules) {
  const fs::path dir = repository / "build/flavours";
  // A flavour that is derived from a custom-HASH repeats its definition. Of two values, the later one wins.
  std::string text = base.starts_with("custom-") ? read_file_or_empty(dir / base) : "base " + base + "\n";
  for (const auto& [name, value] : options) text += fmt::format("{}={}\n", name, value);
  for (const std::string& module : modules) text += fmt::format("module {}\n", module);
  std::string flavour = fmt::format("custom-{:.8}", sha256_of(text));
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
  const std::string config = "\n" + read_file_or_empty(kernel.dir / "config");
  for (const auto& [name, wanted] : options)
    if (const std::string value = kernel_option_value(config, name); value != wanted)
      return fmt::format("needs {}={}, but the kernel {} has {}", name, wanted, kernel.flavour, value);
  return "";
}

std::string too_many_cpus_reason(const KernelBuild& kernel, int cpus) {
  if (cpus <= 1) return "";
  const std::string config = "\n" + read_file_or_empty(kernel.dir / "config");
  const std::optional<int> max = parse_number<int>(kernel_option_value(config, "CONFIG_NR_CPUS"));
  if (!max || cpus <= *max) return "";
  return fmt::format("needs {0} CPUs, but the kernel {1} supports {2}: also request CONFIG_NR_CPUS={0}", cpus,
                     kernel.flavour, *max);
}

bool has_kernel_config_variable() {
  return is_variable_set("KERNEL_CONFIG");
}

void reject_unused_kernel_config(const std::vector<std::string>& kernels) {
  if (!has_kernel_config_variable() || kernels.empty() ||
      std::ranges::any_of(kernels, [](const std::string& kernel) { return KernelRef(kernel).is_custom(); }))
    return;
  fail(
      ErrorKind::input,
      "KERNEL_CONFIG is set, but the kernel {} has its own configuration: select the kernel custom (unpatched: custom@none), or unset the variable",
      kernels.front());
}

bool is_custom_kernel_with(const fs::path& repository, const std::string& kernel, const std::string& option) {
  const KernelRef ref(kernel);
  return ref.is_custom() &&
         kernel_option_value("\n" + read_file_or_empty(ref.base().dir(repository) / "config"), option) == "y";
}

std::string build_kernel_with_options(const fs::path& repository, const std::string& kernel,
                                      const KernelOptions& options, const std::set<std::string>& modules,
                                      const StopFd& stop, std::FILE* progress) {
  if (options.empty()) return kernel;
  const KernelRef ref(kernel);
  const KernelRef base = ref.base();
  // The existing build of the flavour custom may be from another KERNEL_CONFIG.
  const bool may_be_stale = base.name() == "custom" && has_kernel_config_variable();
  const std::string sample = kernel_is_built(repository, kernel) ? kernel : base.name();
  std::string base_flavour = base.is_debian() ? "stock" : base.name();
  if (!may_be_stale && kernel_is_built(repository, sample)) {
    const KernelBuild build = load_kernel(repository, sample);
    if (unmet_option_reason(build, options).empty()) {
      reject_unlisted_options(build, options);
      return kernel;
    }
    base_flavour = build.info.value("flavour", base_flavour);
  }
  const KernelRef custom(
      define_custom_flavour(repository, base_flavour == "stock" ? "lab" : base_flavour, options, modules));
  // On the remote host of --connect, a kernel is a copied directory and not a link. It must not be rebuilt.
  const KernelRef out = base.is_debian() ? custom.with_variant("none") : ref.with_base(custom.name());
  std::error_code ignored;
  if (fs::is_directory(fs::symlink_status(out.dir(repository), ignored))) return out.name();
  BuildVariables variables = source_variables_of(repository, base);
  variables["KERNEL"] = custom.name();
  run_patch_script(repository, {"kernel-config/build.sh"}, variables, stop, progress);
  return out.name();
}

}  // namespace o2lab
