// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/node_builds.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <set>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/text/strings.h"
#include "kernel/build_record.h"
#include "kernel/build_request.h"
#include "kernel/builds.h"
#include "kernel/kernel_additions.h"
#include "kernel/kernel_builder.h"
#include "kernel/kernel_request.h"

namespace o2lab {

namespace {

constexpr const char* kKeepBuildsVariable = "O2LAB_KEEP_BUILDS";
constexpr const char* kImageBuildScript = "images/build.sh";

bool is_first_update_of(const fs::path& link) {
  static std::set<fs::path> updated;
  return updated.insert(link).second;
}

/// Returns true, after a warning, if this user may not replace the link.
bool warn_if_link_is_read_only(const fs::path& link) {
  if (::access(link.parent_path().c_str(), W_OK) == 0 || errno == ENOENT) return false;
  if (::access(link.c_str(), R_OK) == 0)
    fmt::print(stderr, "o2lab: warning: {} may be out of date: you cannot write to its directory\n",
               link.native());
  return true;
}

/// Returns a path in this variable of a request that no longer exists; empty if there is none.
std::string missing_input_in(BuildVariables variables, const char* name) {
  for (const std::string& path : split_at(variables[name], '\t'))
    if (path.starts_with('/') && path != kernel_request().build_variables()[name] &&
        ::access(path.c_str(), F_OK) != 0)
      return path;
  return "";
}

void require_requested_sources(const KernelRef& kernel, const BuildVariables& variables) {
  for (const char* name : {"KERNEL_SRC", "SERIES"})
    if (const std::string path = missing_input_in(variables, name); !path.empty())
      fail(
          ErrorKind::input,
          "the kernel {} was built from {}, which no longer exists: set {}=yes to use the last build, or return to Debian's source with `{}`",
          kernel.name(), path, kKeepBuildsVariable,
          kernel_build_command(kernel.is_flavour() ? kernel.name() : "stock"));
}

/// A variant has the series of its flavour, unless it names a part and the flavour has none.
BuildVariables variables_for_variant(const KernelRef& kernel, BuildVariables variables) {
  const std::string variant = kernel.variant();
  const bool names_part = variant == "fixes" || parse_number<int>(variant).has_value();
  if (names_part && variables["SERIES"] == "none") variables["SERIES"] = kernel_request().series;
  return variables;
}

std::string image_request_name(const std::string& image) {
  return "image:" + image;
}

}  // namespace

void build_kernel(const fs::path& repository, const std::string& kernel, const StopFd& stop,
                  std::FILE* progress) {
  const KernelRef ref(kernel), base = ref.base();
  BuildVariables variables;
  if (ref.has_variant() || ref.is_from_files() || has_additions(ref) || ref.name().starts_with("custom-")) {
    variables = variables_for_variant(ref, effective_variables(repository, base));
    variables[kOnDemandVariable] = "yes";
  }
  variables.emplace("KERNEL", base.name());
  KernelBuilder(repository, stop).build(ref, variables, progress);
  if (!ref.is_from_files() || ref.has_variant()) return;
  preserve_build_request(repository, ref);
  record_default_kernel(repository, without_additions(ref));
}

void build_image(const fs::path& repository, const std::string& image, const StopFd& stop,
                 std::FILE* progress) {
  run_build_script(repository, {kImageBuildScript, image}, {}, stop, progress);
  write_build_request(repository, image_request_name(image), {{"RELEASE", build_variable("RELEASE")}});
}

void update_kernel(const fs::path& repository, const std::string& kernel, const KernelUpdate& how,
                   const StopFd& stop, std::FILE* progress) {
  const KernelRef ref(kernel), base = ref.base();
  const fs::path link = ref.dir(repository);
  const bool exists = kernel_is_built(repository, kernel);
  const bool is_deferred = read_build_record(link).has_deferred_modules;
  if (is_copied_build(link) || !(ref.has_variant() || ref.is_binary() || has_build_recipes(repository)))
    return;
  const bool is_current = !is_first_update_of(link) || keeps_existing_builds();
  if (exists && is_current && !(is_deferred && how.needs_all_modules)) return;
  BuildVariables variables =
      (how.ignores_environment ? requested_variables : effective_variables)(repository, base);
  if (variables.empty() || warn_if_link_is_read_only(link)) return;
  require_requested_sources(base, variables);
  if (const std::string path = missing_input_in(variables, kKernelFilesVariable); exists && !path.empty()) {
    fmt::print(stderr,
               "o2lab: warning: the kernel {} is used as it was last built, because {} no longer exists\n",
               kernel, path);
    return;
  }
  const bool may_be_minimal = ref.has_variant() ? how.is_auxiliary : is_deferred;
  const bool is_minimal =
      !how.needs_all_modules && (may_be_minimal || !build_variable("O2LAB_MINIMAL").empty());
  variables["O2LAB_MINIMAL"] = is_minimal ? "yes" : "";
  variables[kOnDemandVariable] = "yes";
  preserve_build_request(repository, base);
  KernelBuilder(repository, stop).build(ref, variables_for_variant(ref, variables), progress);
}

void update_image(const fs::path& repository, const std::string& image, const StopFd& stop,
                  std::FILE* progress) {
  const fs::path link = repository / "build/image" / image;
  const bool exists = image_is_built(repository, image);
  if (is_copied_build(link) || !has_build_recipes(repository)) return;
  if ((!is_first_update_of(link) || keeps_existing_builds()) && exists) return;
  if (exists && !fs::exists(repository / "images" / (image + ".packages"))) return;
  if (warn_if_link_is_read_only(link)) return;
  // RELEASE in the environment of a run applies to that run only. If the image is not the result of the last
  // update, the user has built it, and its release is the requested one.
  BuildVariables request = read_build_request(repository, image_request_name(image));
  if (const ImageRecord record = read_image_record(link); exists && record.hash != request["UPDATED_TO"])
    request["RELEASE"] = record.release;
  const char* release = std::getenv("RELEASE");
  run_build_script(repository, {kImageBuildScript, image},
                   {{"RELEASE", release != nullptr ? release : request["RELEASE"]}}, stop, progress);
  request["UPDATED_TO"] = read_image_record(link).hash;
  write_build_request(repository, image_request_name(image), request);
}

bool keeps_existing_builds() {
  return !build_variable(kKeepBuildsVariable).empty();
}

void keep_existing_builds() {
  ::setenv(kKeepBuildsVariable, "yes", 1);
}

bool has_build_recipes(const fs::path& repository) {
  return ::access((repository / kImageBuildScript).c_str(), X_OK) == 0;
}

}  // namespace o2lab
