// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_argument.h"

#include <fmt/ranges.h>
#include <glob.h>

#include <algorithm>
#include <memory>
#include <set>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/files/sha256.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "kernel/build_request.h"
#include "kernel/kernel_additions.h"

namespace o2lab {

namespace {

bool is_package_name(const std::string& text) {
  return text.ends_with(".deb") || text.ends_with(".ddeb") || text.ends_with(".rpm");
}

bool is_tarball_name(const std::string& text) {
  static const Pattern suffix(R"(\.(tar(\.[a-z0-9]+)?|t[gbx]z2?)$)");
  return suffix.find_first(fs::path(text).filename().native()).has_value();
}

bool kernel_path_exists(const fs::path& path) {
  std::error_code error;
  return fs::exists(path, error) || error == std::errc::permission_denied;
}

/// Make, a script's header and --kernel=~/linux leave the tilde unexpanded.
fs::path kernel_path_of(const std::string& text, const fs::path& directory) {
  return text.starts_with("~/") ? fs::path(build_variable("HOME")) / text.substr(2) : directory / text;
}

std::vector<fs::path> paths_matching(const fs::path& pattern) {
  if (kernel_path_exists(pattern)) return {pattern};
  glob_t found{};
  const std::unique_ptr<glob_t, void (*)(glob_t*)> owner(&found, ::globfree);
  if (::glob(pattern.c_str(), 0, nullptr, &found) != 0) return {};
  return {found.gl_pathv, found.gl_pathv + found.gl_pathc};
}

std::set<std::string> kernel_paths_in(const std::string& text, const fs::path& directory) {
  std::vector<std::string> items{text};
  if (paths_matching(kernel_path_of(text, directory)).empty()) {
    if (contains(text, ","))
      items = split_at(text, ',');
    else if (std::ranges::all_of(split_words(text), is_package_name))
      items = split_words(text);
  }
  std::set<std::string> out;
  for (const std::string& item : items) {
    const std::vector<fs::path> paths = paths_matching(kernel_path_of(trimmed(item), directory));
    if (paths.empty() || trimmed(item).empty())
      fail(ErrorKind::input, "{}: no such file or directory", trimmed(item).empty() ? text : item);
    for (const fs::path& path : paths) {
      std::error_code error;
      const std::string absolute = fs::canonical(path, error);
      if (error) fail(ErrorKind::input, "{}: {}", item, error.message());
      if (absolute.find_first_of("\t\n") != std::string::npos)
        fail(ErrorKind::input, "the path of the kernel has a tab or a newline: rename it");
      out.insert(absolute);
    }
  }
  return out;
}

bool is_unbuilt_source(const fs::path& path) {
  return is_tarball_name(path) ||
         (kernel_path_exists(path / "scripts/kconfig") &&
          !(kernel_path_exists(path / ".config") && kernel_path_exists(path / "vmlinux")));
}

/// A name wins over a file of the same name: every checkout has a directory lab.
bool is_kernel_path(const std::string& text, const fs::path& directory) {
  if (contains(text, "/") || is_package_name(text) || is_tarball_name(text)) return true;
  const KernelRef base = KernelRef(text).base();
  if (base.name().empty() || base.is_flavour() || base.is_debian()) return false;
  return contains(text, ",") || (kernel_path_exists(directory / text) &&
                                 !kernel_path_exists(base.dir(repository_root()) / "build.json"));
}

/// A bundle or a remote host has a copy of the kernel, but not the files that a script or a topology names.
std::optional<KernelRef> find_copied_kernel(const std::string& text) {
  std::error_code ignored;
  for (const fs::directory_entry& entry :
       fs::directory_iterator(KernelRef::links_dir(repository_root()), ignored)) {
    const std::string name = entry.path().filename();
    if (is_copied_build(entry.path()) &&
        std::ranges::count(split_at(read_build_request(repository_root(), name)["ARGUMENTS"], '\t'), text) >
            0)
      return KernelRef(name);
  }
  return std::nullopt;
}

/// Returns the texts by which the kernel has been named, for find_copied_kernel().
std::string arguments_with(const std::string& text, const KernelRef& kernel) {
  std::vector<std::string> all = split_at(requested_variables(repository_root(), kernel)["ARGUMENTS"], '\t');
  if (std::ranges::count(all, text) == 0) all.push_back(text);
  return fmt::format("{}", fmt::join(all, "\t"));
}

}  // namespace

KernelRef resolve_kernel_argument(const std::string& text, const fs::path& directory) {
  if (const auto [source, additions] = SourceAndAdditions::split(text);
      !additions.empty() && !kernel_path_exists(kernel_path_of(text, directory)))
    return kernel_with(repository_root(), resolve_kernel_argument(source, directory), additions);
  if (text.empty() || KernelRef(text).base().is_flavour()) return KernelRef(text);
  if (const std::optional<KernelRef> copy = find_copied_kernel(text)) return *copy;
  if (!is_kernel_path(text, directory)) return KernelRef(text);
  const std::set<std::string> paths = kernel_paths_in(text, directory);
  const std::string list = fmt::format("{}", fmt::join(paths, "\t"));
  const fs::path first = *paths.begin();
  const bool is_source = paths.size() == 1 && is_unbuilt_source(first);
  KernelRef kernel = KernelRef::for_files(is_source, first.filename(), sha256_of(list));
  BuildVariables request{{kKernelFilesVariable, list}};
  if (is_source) request = {{"KERNEL", "lab"}, {"KERNEL_SRC", list}, {"SERIES", "none"}, {"FIXES", ""}};
  request["ARGUMENTS"] = arguments_with(text, kernel);
  define_kernel(kernel, std::move(request));
  return kernel;
}

KernelSource source_of_kernel_argument(const std::string& text) {
  if (!is_kernel_path(text, ".")) return {};
  const fs::path path = kernel_path_of(text, ".");
  std::error_code ignored;
  for (const fs::path& source : {path / "source", path})
    if (is_tarball_name(source) || kernel_path_exists(source / "scripts/kconfig"))
      return {fs::canonical(source, ignored), !is_unbuilt_source(path)};
  return {};
}

void join_package_arguments(std::vector<std::string>& arguments) {
  for (size_t i = 1; i < arguments.size() && arguments[i] != "--"; ++i) {
    if (arguments[i - 1] != "--kernel" && arguments[i - 1] != "--baseline" && arguments[0] != "build")
      continue;
    while (i + 1 < arguments.size() && is_package_name(arguments[i]) && is_package_name(arguments[i + 1]) &&
           !arguments[i + 1].starts_with('-')) {
      arguments[i] += "," + arguments[i + 1];
      arguments.erase(arguments.begin() + static_cast<std::ptrdiff_t>(i) + 1);
    }
  }
}

}  // namespace o2lab
