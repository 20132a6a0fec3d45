// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/build_request.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <mutex>

#include "base/error.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "kernel/build_record.h"
#include "kernel/builds.h"
#include "kernel/kernel_additions.h"
#include "kernel/kernel_request.h"

namespace o2lab {

namespace {

constexpr const char* kRequestsDir = "build/requests";
constexpr const char* kDefaultKernelFile = "build/default-kernel";

struct DefinedKernels {
  std::mutex mutex;
  std::map<std::string, BuildVariables> requests;
};

DefinedKernels& defined_kernels() {
  static DefinedKernels all;
  return all;
}

BuildVariables defined_request(const KernelRef& kernel) {
  DefinedKernels& all = defined_kernels();
  const std::lock_guard lock(all.mutex);
  const auto found = all.requests.find(kernel.name());
  return found == all.requests.end() ? BuildVariables() : found->second;
}

/// Earlier releases stored no request, so it is derived from the result of the build, if there is one.
BuildVariables request_of_existing_build(const fs::path& repository, const KernelRef& flavour) {
  BuildVariables out{{"KERNEL", flavour.name()}, {"KERNEL_SRC", ""}, {"SERIES", ""}, {"FIXES", ""}};
  KernelBuild build;
  build.info = try_parse_json(read_file_or_empty(flavour.dir(repository) / "build.json"));
  const BuildRecord record = build_record_of(build);
  if (!record.is_valid) return out;
  const std::string &recorded = record.source.recorded, &version = record.source.version;
  out["KERNEL_SRC"] = source_of(build) + (recorded.empty() || recorded == version ? "" : "@" + version);
  // The path of the default series may belong to another checkout that made the same build.
  if (const std::string series = record.series.value_or("");
      !series.ends_with("/kernel-config/patches/series"))
    out["SERIES"] = series;
  const auto is_fix = [](const BuildPatch& patch) { return patch.origin.value_or("fixes") == "fixes"; };
  if (!record.patches.empty() && std::ranges::none_of(record.patches, is_fix)) out["FIXES"] = "none";
  return out;
}

BuildVariables with_additions_of(const KernelRef& kernel, BuildVariables of_source) {
  if (of_source.empty()) return {};
  return request_with(std::move(of_source), SourceAndAdditions::split(kernel.name()).additions);
}

}  // namespace

std::string build_variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

BuildVariables read_build_request(const fs::path& repository, const std::string& name) {
  BuildVariables out;
  for (const std::string& line : split_lines(read_file_or_empty(repository / kRequestsDir / name)))
    if (const size_t sign = line.find('='); sign != std::string::npos)
      out[line.substr(0, sign)] = line.substr(sign + 1);
  return out;
}

void write_build_request(const fs::path& repository, const std::string& name, const BuildVariables& request) {
  if (read_build_request(repository, name) == request) return;
  std::string text;
  for (const auto& [key, value] : request) text += fmt::format("{}={}\n", key, value);
  std::error_code ignored;
  fs::create_directories(repository / kRequestsDir, ignored);
  write_file(repository / kRequestsDir / name, text);
}

void define_kernel(const KernelRef& kernel, BuildVariables request) {
  DefinedKernels& all = defined_kernels();
  const std::lock_guard lock(all.mutex);
  all.requests[kernel.name()] = std::move(request);
}

BuildVariables requested_variables(const fs::path& repository, const KernelRef& kernel) {
  if (has_additions(kernel))
    return with_additions_of(kernel, requested_variables(repository, without_additions(kernel)));
  if (kernel.is_debian()) return {{"KERNEL", kernel.name()}};
  BuildVariables out = defined_request(kernel);
  if (out.empty() && kernel.is_well_formed()) out = read_build_request(repository, kernel.name());
  return out.empty() && kernel.is_flavour() ? request_of_existing_build(repository, kernel) : out;
}

BuildVariables effective_variables(const fs::path& repository, const KernelRef& kernel) {
  if (has_additions(kernel))
    return with_additions_of(kernel, effective_variables(repository, without_additions(kernel)));
  BuildVariables out = requested_variables(repository, kernel);
  // Any other name stands for one particular source and set of patches.
  if (!kernel.is_flavour() || kernel.name().starts_with("custom-")) return out;
  for (const auto& [name, value] : kernel_request().build_variables()) out[name] = value;
  return out;
}

void preserve_build_request(const fs::path& repository, const KernelRef& kernel) {
  const KernelRef source = without_additions(kernel);
  if (!source.is_debian() && !is_copied_build(kernel.dir(repository)))
    write_build_request(repository, source.name(), requested_variables(repository, source));
}

std::string recorded_linux_version_of(const fs::path& repository, const KernelRef& kernel) {
  const std::string release = kernel.debian_version();
  const std::string version =
      release.substr(0, release.find_first_not_of("0123456789", release.find('.') + 1));
  const std::string recorded = "\n" + read_file_or_empty(repository / "kernel-config/versions");
  return contains(recorded, "\n" + version + " ") ? version : "";
}

fs::path source_of_built_tree(const BuildVariables& request) {
  const fs::path path = split_at(request.at(kKernelFilesVariable), '\t').at(0);
  if (!fs::exists(path / ".config") || !fs::exists(path / "Makefile"))
    fail(
        ErrorKind::input,
        "{}: this command compiles the kernel, but a binary kernel has no source: give --kernel a source tree or a Debian version",
        path.native());
  return fs::is_symlink(path / "source") ? fs::canonical(path / "source") : path;
}

std::string recorded_default_kernel(const fs::path& repository) {
  return first_line(read_file_or_empty(repository / kDefaultKernelFile));
}

void record_default_kernel(const fs::path& repository, const KernelRef& kernel) {
  if (recorded_default_kernel(repository) == kernel.name()) return;
  write_file(repository / kDefaultKernelFile, kernel.name() + "\n");
  fmt::print(stderr, "kernel: commands without --kernel now use {}\n", kernel.name());
}

bool is_copied_build(const fs::path& link) {
  std::error_code ignored;
  return fs::is_directory(fs::symlink_status(link, ignored));
}

}  // namespace o2lab
