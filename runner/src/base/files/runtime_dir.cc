// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/files/runtime_dir.h"

#include <fmt/ranges.h>
#include <pwd.h>
#include <unistd.h>

#include <cstdlib>
#include <string_view>

#include "base/error.h"
#include "base/files/paths.h"

namespace o2lab {

namespace {

/// The longest socket path in a lab's directory is libvirt's: it has the domain's number and the first 20
/// bytes of its name.
constexpr std::string_view kLongestSocketSubpath =
    "/o2lab-XXXXXX/libvirt/lib/qemu/domain-9999-o2lab-f0217a59-node4/monitor.sock";
constexpr size_t kMaxSocketPathLength = 107;
constexpr size_t kMaxRuntimeParentLength = kMaxSocketPathLength - kLongestSocketSubpath.size();

/// Highest UID of a system user for systemd. logind leaves the files of these users in /dev/shm alone.
constexpr uid_t kMaxSystemUid = 999;

bool has_logind_linger(uid_t user) {
  const passwd* entry = ::getpwuid(user);
  std::error_code ignored;
  return entry != nullptr && fs::exists(fs::path("/var/lib/systemd/linger") / entry->pw_name, ignored);
}

}  // namespace

RuntimeEnvironment runtime_environment() {
  const char* xdg = std::getenv("XDG_RUNTIME_DIR");
  const uid_t user = ::geteuid();
  std::error_code ignored;
  // logind is running if this directory exists; sd_login(3) uses the same check.
  const bool logind = fs::exists("/run/systemd/seats", ignored);
  return {xdg != nullptr ? xdg : "", user, logind && !has_logind_linger(user)};
}

std::vector<fs::path> runtime_dir_parent_candidates(const RuntimeEnvironment& here) {
  std::vector<fs::path> out;
  const bool removed_at_logout =
      here.cleaned_at_logout && here.xdg_runtime_dir == fmt::format("/run/user/{}", here.user);
  // QEMU may preload a library from the directory, and LD_PRELOAD has no quoting.
  const bool needs_quoting = here.xdg_runtime_dir.find_first_of(" :$") != std::string::npos;
  if (here.xdg_runtime_dir.starts_with('/') && here.xdg_runtime_dir.size() <= kMaxRuntimeParentLength &&
      !removed_at_logout && !needs_quoting)
    out.emplace_back(here.xdg_runtime_dir);
  // libvirt syncs small files to disk ten times per node, which takes no time on a RAM file system.
  if (!here.cleaned_at_logout || here.user <= kMaxSystemUid) out.emplace_back("/dev/shm");
  out.emplace_back("/tmp");
  return out;
}

fs::path make_runtime_dir() {
  const std::vector<fs::path> parents = runtime_dir_parent_candidates(runtime_environment());
  for (const fs::path& parent : parents) {
    if (::access(parent.c_str(), W_OK | X_OK) != 0) continue;
    std::string pattern = parent / "o2lab-XXXXXX";
    if (::mkdtemp(pattern.data()) != nullptr) return pattern;
  }
  std::vector<std::string> names;
  for (const fs::path& parent : parents) names.push_back(parent.native());
  fail(
      ErrorKind::environment,
      "cannot create a directory for the lab's sockets in {}: set XDG_RUNTIME_DIR to a writable directory with a path of at most {} bytes",
      fmt::join(names, " or "), kMaxRuntimeParentLength);
}

}  // namespace o2lab
