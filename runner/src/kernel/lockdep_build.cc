// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/lockdep_build.h"

#include <algorithm>
#include <thread>

#include "base/files/paths.h"
#include "base/text/count_text.h"
#include "kernel/build_record.h"

namespace o2lab {

constexpr std::chrono::minutes kLockdepBuildCpuTime{20};

bool is_lockdep_kernel_cached(const KernelBuild& kernel) {
  std::error_code missing;
  const auto has_same_source = [&](const fs::directory_entry& entry) {
    if (!entry.path().filename().native().starts_with(kLockdepFlavour)) return false;
    const BuildRecord cached = read_build_record(entry.path());
    return cached.has_source && cached.source == build_source_of(kernel);
  };
  return std::ranges::any_of(fs::directory_iterator(cache_dir() / "kernel", missing), has_same_source);
}

Duration first_lockdep_build_time() {
  return Duration(kLockdepBuildCpuTime) / std::max(1U, std::thread::hardware_concurrency());
}

std::string first_lockdep_build_text() {
  return fmt::format(
      "the first build of the kernel with lockdep takes about {} CPU minutes, {} on this host",
      kLockdepBuildCpuTime.count(),
      format_count_with_noun(std::chrono::ceil<std::chrono::minutes>(first_lockdep_build_time()).count(),
                             "minute"));
}

}  // namespace o2lab
