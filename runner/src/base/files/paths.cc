// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/files/paths.h"

#include <cstdlib>

#include "base/error.h"
#include "base/files/installed.h"

namespace o2lab {

namespace {

fs::path xdg_dir(const char* variable, const char* below_home) {
  const char* set = std::getenv(variable);
  std::error_code error;
  fs::path base;
  if (set != nullptr && set[0] == '/') {
    base = set;
  } else {
    const char* home = std::getenv("HOME");
    if (home == nullptr || home[0] != '/')
      fail(ErrorKind::environment, "neither {} nor HOME is set to an absolute path: set one", variable);
    // Do not create a missing home directory. For the root user that would succeed and leave a stray
    // directory behind.
    if (!fs::exists(home, error) && !error)
      fail(ErrorKind::environment, "HOME={}: no such folder: set HOME or {} to a writable directory", home,
           variable);
    base = fs::path(home) / below_home;
  }
  fs::path dir = base / "o2lab";
  fs::create_directories(dir, error);
  if (error)
    fail(ErrorKind::environment, "{}: cannot be created: {}: set {} to a writable directory", dir.native(),
         error.message(), variable);
  return dir;
}

bool is_root_of_repository(const fs::path& dir) {
  return fs::is_directory(dir / "lab") && fs::is_directory(dir / "kernel-config");
}

fs::path find_repository_above(fs::path dir) {
  for (; dir != dir.parent_path(); dir = dir.parent_path())
    if (is_root_of_repository(dir)) return dir;
  return {};
}

}  // namespace

fs::path state_dir() {
  return xdg_dir("XDG_STATE_HOME", ".local/state");
}

fs::path cache_dir() {
  return xdg_dir("XDG_CACHE_HOME", ".cache");
}

fs::path lab_discovery_file(const std::string& id) {
  return state_dir() / "labs" / (id + ".json");
}

void update_latest_run_link(const fs::path& results, const std::string& run) {
  std::error_code ignored;
  if (fs::is_symlink(results / "latest", ignored)) fs::remove(results / "latest", ignored);
  fs::create_directory_symlink(run, results / "latest", ignored);
}

fs::path repository_root() {
  if (const char* set = std::getenv("O2LAB_ROOT"); set != nullptr && set[0] != '\0') return set;
  if (is_installed()) return installed_root();
  std::error_code error;
  const fs::path program = fs::read_symlink("/proc/self/exe", error);
  fs::path found = error ? fs::path() : find_repository_above(program.parent_path());
  if (found.empty()) found = find_repository_above(fs::current_path());
  if (found.empty())
    fail(ErrorKind::environment,
         "the o2lab repository was not found above the program or the working directory: set O2LAB_ROOT");
  return found;
}

uint64_t free_bytes(fs::path path) {
  path = fs::absolute(path);
  std::error_code error;
  while (!fs::exists(path, error) && path.has_relative_path()) path = path.parent_path();
  const fs::space_info space = fs::space(path, error);
  if (error)
    fail(ErrorKind::environment, "{}: cannot determine the free space: {}", path.native(), error.message());
  return space.available;
}

}  // namespace o2lab
