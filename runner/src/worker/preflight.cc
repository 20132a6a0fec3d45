// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/preflight.h"

#include <cstdint>
#include <string>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/process/process.h"
#include "disk/nbdkit_disk_path.h"

namespace o2lab {

namespace {

constexpr uint64_t kMinFreeResultsBytes = 256ULL << 20;

void require_programs_in_path() {
  std::string missing;
  for (const char* name : {"qemu-system-x86_64", "nbdkit", "fsck.ocfs2"})
    if (find_program(name).empty()) missing += (missing.empty() ? "" : ", ") + std::string(name);
  if (!missing.empty()) fail(ErrorKind::environment, "{}: not found in PATH: run `make deps`", missing);
}

void require_free_space(const fs::path& dir) {
  const uint64_t free = free_bytes(dir);
  if (free < kMinFreeResultsBytes)
    fail(
        ErrorKind::environment,
        "{}: no space: {} MiB free, {} MiB are needed: free some, or choose another directory with --results",
        dir.native(), free >> 20, kMinFreeResultsBytes >> 20);
}

}  // namespace

std::string mtab_error() {
  return fs::exists("/etc/mtab")
             ? ""
             : "/etc/mtab is missing, and fsck.ocfs2 needs it: ln -s /proc/self/mounts /etc/mtab";
}

void check_host_requirements(const fs::path& results) {
  require_programs_in_path();
  if (const std::string why = filter_load_error(); !why.empty()) fail(ErrorKind::environment, "{}", why);
  if (const std::string why = mtab_error(); !why.empty()) fail(ErrorKind::environment, "{}", why);
  require_free_space(results);
}

}  // namespace o2lab
