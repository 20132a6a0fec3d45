// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"
#include "bugs/symptom.h"

namespace o2lab {

/// One of the two kernels of a bug: the pinned source with the patch series up to the end of one part, plus
/// patches from the bug's folder. `o2lab repro` builds it with kernel-config/build.sh --modules.
struct BugKernel {
  std::string series_end;         ///< last part of the series to apply; "none": no patch; empty: all of them
  std::vector<fs::path> patches;  ///< absolute paths, in the order in which they are applied
  std::string linux_version;      ///< version of its source, "6.12"; empty: Bug::linux_version
  /// Numbers of the patches of kernel-config/fixes that are left out, "0001".
  std::vector<std::string> without;
  bool operator==(const BugKernel&) const = default;
  /// Description for people: "the unpatched kernel", "the patched kernel without fix 0001 + delay.patch".
  std::string what() const;
};

/// A reported bug, as described in cases/bugs/ID/bug.toml.
struct Bug {
  std::string id;  ///< name of its folder
  std::string title;
  std::vector<std::string> source;       ///< where it was reported: mailing list, commit, CVE
  std::string case_name;                 ///< Suite.Name
  std::vector<std::string> other_cases;  ///< patterns for further cases that fail with its symptom
  std::vector<std::string> kernels;      ///< kernel flavours that show it; the first is the default
  /// Newest Linux version that has it, "6.1"; empty: all versions that the series supports.
  std::string linux_version;
  Symptom symptom;
  BugKernel bad;         ///< kernel with the bug
  BugKernel good;        ///< kernel without the bug
  bool has_good = true;  ///< false if no kernel without the bug is known
  double rate = 1;       ///< share of runs on `bad` that are expected to show it, above 0
  Duration one_run{};    ///< approximate duration of one run without KVM
  fs::path file;

  /// True if the case with this name is `case_name` or one of `other_cases`.
  bool can_fail(const std::string& full_name) const;
  /// Number of runs on `bad` that show the bug at least once with 99 % probability if `rate` is right; 3 to
  /// 10,000.
  int runs_needed() const;
};

/// Parses a bug.toml. Throws an input error with file, line and key for any mistake.
Bug parse_bug(std::string_view text, const fs::path& file);
/// Names of the folders in cases/bugs/ that have a bug.toml. The files may be incomplete.
std::vector<std::string> bug_ids(const fs::path& repository);
/// Loads one of them. Throws like parse_bug().
Bug load_bug(const fs::path& repository, const std::string& id);
/// The bugs that a patch of kernel-config/fixes mends, but for those whose file has a mistake.
std::vector<Bug> bugs_with_a_fix(const fs::path& repository);

}  // namespace o2lab
