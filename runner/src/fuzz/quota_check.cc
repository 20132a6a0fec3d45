// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/quota_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>

#include "fuzz/model.h"

namespace o2lab {

namespace {

class QuotaCheck {
 public:
  QuotaCheck(const FuzzVolume& volume, const FuzzCallFunction& call)
      : call_(call),
        has_groups_(volume.has("grpquota")),
        file_bytes_(std::max(volume.cluster, 2 * kPageBytes)) {}

  /// Inline data, xattrs and shared clusters make the bytes of a file hard to predict. So the bytes are
  /// compared only after all files have been removed but one that is open. Without that one, too low a usage
  /// would go unnoticed, because the kernel does not count below zero.
  std::optional<FuzzFinding> check() {
    run({.kind = Op::mount});
    compare(std::nullopt);
    const bool has_open_files = create_open_files();
    run({.kind = Op::empty_volume});
    if (has_open_files) compare(1);
    // After a new mount, the usage comes from the disk.
    run({.kind = Op::umount});
    run({.kind = Op::mount});
    compare(0);
    return finding_;
  }

 private:
  /// Returns nothing if the call fails, and does nothing after the first finding.
  std::optional<FuzzCallResult> run(const FuzzOperation& operation, int allowed_error = 0) {
    if (finding_) return std::nullopt;
    FuzzCallResult result = call_(operation);
    if (result.error == 0) return result;
    if (result.error != allowed_error) {
      finding_ = failed_call_finding(operation, result.error);
      finding_->symptom.insert(0, "quota-check-");
    }
    return std::nullopt;
  }

  /// Gives each owner one open file. Returns false if the volume is too full for that.
  bool create_open_files() {
    if (!run({.kind = Op::begin, .argument = 1}, ENOSPC)) return false;
    for (const int file : {0, 1}) {
      const int64_t id = kFuzzTestUser + file;
      if (!run({.kind = Op::open, .file = file}, ENOSPC) ||
          !run({.kind = Op::chown, .file = file, .offset = id, .argument = id}, ENOSPC))
        return false;
      const auto written = run({.kind = Op::write, .file = file, .length = file_bytes_, .byte = 1}, ENOSPC);
      if (!written || written->values.at(0) != file_bytes_) return false;
    }
    return true;
  }

  /// Without `open_files`, compares only the number of files, with those that have a name.
  void compare(std::optional<int64_t> open_files) {
    for (int64_t group = 0; group <= (has_groups_ ? 1 : 0); ++group)
      for (const int64_t id : {kFuzzTestUser, kFuzzTestUser + 1}) {
        const auto quota = run({.kind = Op::quota, .offset = id, .argument = group});
        if (!quota) return;
        const int64_t files = open_files.value_or(quota->values.at(2)), bytes = files * file_bytes_;
        if (quota->values[0] != files || (open_files && quota->values[1] != bytes))
          finding_ = {"wrong-quota",
                      fmt::format("{} {} owns {} files{}, but is charged for {} files and {} bytes{}",
                                  group != 0 ? "group" : "user", id, files,
                                  open_files ? fmt::format(" with {} bytes", bytes) : "", quota->values[0],
                                  quota->values[1], quota->values[0] < files ? " (too few files)" : "")};
      }
  }

  const FuzzCallFunction& call_;
  const bool has_groups_;
  const int64_t file_bytes_;
  std::optional<FuzzFinding> finding_;
};

}  // namespace

std::optional<FuzzFinding> check_fuzz_quotas(const FuzzVolume& volume, const FuzzCallFunction& call) {
  return QuotaCheck(volume, call).check();
}

}  // namespace o2lab
