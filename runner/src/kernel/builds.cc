// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/builds.h"

#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "kernel/build_record.h"
#include "kernel/build_request.h"
#include "kernel/kernel_ref.h"
#include "kernel/kernel_request.h"

namespace o2lab {

namespace {

[[noreturn]] void fail_permission_denied(const fs::path& path) {
  fail(
      ErrorKind::environment,
      "{}: Permission denied: the build is in another user's cache: build in your own checkout, or share one XDG_CACHE_HOME",
      path.native());
}

/// True if the path exists. A path that this user may not read counts as existing, so that loading it reports
/// the permission error.
bool exists_or_is_unreadable(const fs::path& path) {
  std::error_code error;
  return fs::exists(path, error) || error == std::errc::permission_denied;
}

void require_known_flavour(const fs::path& repository, const std::string& flavour) {
  if (const std::string error = flavour_error(repository, flavour); !error.empty())
    fail(ErrorKind::input, "--kernel {}: {}", flavour, error);
}

fs::path require_readable_file(const fs::path& file, const std::string& remedy) {
  if (::access(file.c_str(), R_OK) == 0) return file;
  if (errno == EACCES) fail_permission_denied(file);
  fail(ErrorKind::environment, "{}: cannot be read: {}", file.native(), remedy);
}

fs::path resolve_build_link(const fs::path& link, const std::string& remedy) {
  std::error_code error;
  fs::path dir = fs::canonical(link, error);
  if (error == std::errc::permission_denied) fail_permission_denied(link);
  if (error) fail(ErrorKind::environment, "{}: not built: {}", link.native(), remedy);
  return dir;
}

nlohmann::json load_json(const fs::path& file, const std::string& remedy) {
  try {
    nlohmann::json out = parse_json(read_file(require_readable_file(file, remedy)));
    if (!out.is_object()) fail(ErrorKind::environment, "{}: not a JSON object: {}", file.native(), remedy);
    return out;
  } catch (const nlohmann::json::exception& error) {
    fail(ErrorKind::environment, "{}: {}: {}", file.native(), error.what(), remedy);
  }
}

}  // namespace

std::string flavour_error(const fs::path& repository, const std::string& flavour) {
  const KernelRef kernel(flavour);
  // KERNEL_LINK of kernel-config/build.sh can give a build any name.
  if (exists_or_is_unreadable(kernel.dir(repository) / "vmlinux")) return "";
  const KernelRef base = kernel.base();
  if (base.is_binary() && kernel.has_variant())
    return fmt::format("a binary kernel has no variants: use {}{}", base.name(),
                       kernel.variant() == "latest" ? "" : " or patched@" + kernel.variant());
  if (base.is_flavour() || !requested_variables(repository, base).empty()) return "";
  if (base.has_debian_version_suffix() || base.name().find_first_of("0123456789") == 0)
    return "not a version of Debian's kernel for amd64, such as 6.1.0-18-amd64: for any other kernel, give the path of its .deb or .rpm files";
  return "no such flavour: use one of patched, lab, debug, kasan, gcov or debian, a version of Debian's kernel, or the path of a tree or package";
}

bool kernel_is_built(const fs::path& repository, const std::string& flavour) {
  require_known_flavour(repository, flavour);
  return exists_or_is_unreadable(KernelRef(flavour).dir(repository) / "vmlinux");
}

std::string default_kernel(const fs::path& repository) {
  if (std::string implied = kernel_request().implied_flavour(); !implied.empty()) return implied;
  if (std::string last = recorded_default_kernel(repository); !last.empty()) return last;
  if (is_installed()) return "stock";
  const fs::path builds = KernelRef::links_dir(repository);
  for (const char* flavour : {"stock", "lab", "custom"})
    if (exists_or_is_unreadable(builds / flavour)) return flavour;
  return "stock";
}

std::string source_of(const KernelBuild& build) {
  const BuildSource source = build_source_of(build);
  return source.kind == "debian" ? source.base.value_or("") : source.path;
}

bool has_patches(const KernelBuild& build) {
  return !build_record_of(build).patches.empty();
}

bool image_is_built(const fs::path& repository, const std::string& flavour) {
  return exists_or_is_unreadable(repository / "build/image" / flavour / "image.json");
}

bool is_since(const KernelBuild& build, const std::string& version) {
  const auto number = [](const std::string& text) {
    int major = 0, minor = 0;
    std::sscanf(text.c_str(), "%d.%d", &major, &minor);
    return std::pair(major, minor);
  };
  const BuildSource source = build_source_of(build);
  return number(source.base.value_or(source.version)) >= number(version);
}

std::string missing_part_reason(const KernelBuild& build, const std::string& part) {
  if (part.empty()) return {};
  const BuildRecord record = build_record_of(build);
  if (std::ranges::count(record.parts, part) > 0 || std::ranges::count(record.found_parts, part) > 0)
    return {};
  const bool is_unpatched = record.patches.empty();
  const bool is_user_tree = record.source.kind != "debian";
  if (is_unpatched ? is_user_tree : record.parts.empty()) {
    // Older builds do not record found_parts, and neither do builds of a series without part headings.
    if (!record.lists_found_parts) return {};
    return fmt::format("needs part {} of the series, which {}kernel {} does not have", part,
                       record.is_binary ? "" : "the source of ", kernel_name_for_users(build.flavour));
  }
  return fmt::format("needs part {} of the series; kernel {} was built without {}", part,
                     kernel_name_for_users(build.flavour), is_unpatched ? "a patch" : "it");
}

KernelBuild load_kernel(const fs::path& repository, const std::string& flavour) {
  require_known_flavour(repository, flavour);
  return read_kernel(KernelRef(flavour).dir(repository), flavour,
                     fmt::format("run `{}`", kernel_build_command(flavour)));
}

KernelBuild read_kernel(const fs::path& dir, const std::string& flavour, const std::string& remedy) {
  KernelBuild build;
  build.flavour = flavour;
  build.dir = resolve_build_link(dir, remedy);
  build.boot =
      require_readable_file(build.dir / (fs::exists(build.dir / "bzImage") ? "bzImage" : "vmlinux"), remedy);
  build.modules = require_readable_file(build.dir / "modules.erofs", remedy);
  if (fs::exists(build.dir / "initrd")) build.initrd = require_readable_file(build.dir / "initrd", remedy);
  build.info = load_json(build.dir / "build.json", remedy);
  build.has_prefixes = fs::exists(build.dir / "prefixes.json");
  build.least_memory_mib = build_record_of(build).memory_mib;
  build.release = read_file(require_readable_file(build.dir / "release", remedy));
  while (!build.release.empty() && build.release.back() == '\n') build.release.pop_back();
  return build;
}

ImageBuild load_image(const fs::path& repository, const std::string& flavour) {
  const std::string remedy = fmt::format("run `{}`", image_build_command(flavour));
  ImageBuild build;
  build.flavour = flavour;
  build.dir = resolve_build_link(repository / "build/image" / flavour, remedy);
  build.root = require_readable_file(build.dir / "root.erofs", remedy);
  build.info = load_json(build.dir / "image.json", remedy);
  return build;
}

}  // namespace o2lab
