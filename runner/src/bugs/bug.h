// SPDX-License-Identifier: GPL-2.0-or-later
// Reads cases/bugs/ID/bug.toml, which describes a reported bug: the case that reproduces it, its symptom, and
// a kernel with and without the bug.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"
#include "bugs/symptom.h"

namespace o2lab {

/// The bad or the good kernel of a bug. It consists of the pinned source, the membership patch series up to
/// the end of one part, and patches from the bug's directory. `o2lab repro` builds it with
/// kernel-config/build.sh --modules.
struct BugKernel {
  std::string series_end;         ///< last part of the series to apply; "none": no patch; empty: all of them
  std::vector<fs::path> patches;  ///< absolute paths, in the order in which they are applied
  std::string linux_version;      ///< version of its source, "6.12"; empty: Bug::linux_version
  /// Numbers of the patches of kernel-config/fixes that are left out, "0001".
  std::vector<std::string> without;
  bool operator==(const BugKernel&) const = default;
  /// Returns a description such as "the unpatched kernel" or "the patched kernel without fix 0001 +
  /// delay.patch".
  std::string what() const;
};

/// A reported bug, as described in cases/bugs/ID/bug.toml.
struct Bug {
  std::string id;  ///< name of the bug's directory
  std::string title;
  std::vector<std::string> source;       ///< where it was reported: mailing list, commit, CVE
  std::string case_name;                 ///< Suite.Name
  std::vector<std::string> other_cases;  ///< patterns for further cases that fail with its symptom
  std::vector<std::string> kernels;      ///< kernel flavours that reproduce it; the first is the default
  /// The newest Linux version that has the bug, such as "6.1". Empty means all versions that the membership
  /// patch series supports.
  std::string linux_version;
  Symptom symptom;
  BugKernel bad;         ///< kernel with the bug
  BugKernel good;        ///< kernel without the bug
  bool has_good = true;  ///< false if no kernel without the bug is known
  double rate = 1;       ///< expected probability that one run on `bad` reproduces it; above 0
  Duration one_run{};    ///< approximate duration of one run without KVM
  fs::path file;

  /// True if the case with this name is `case_name` or one of `other_cases`.
  bool can_fail(const std::string& full_name) const;
  /// Returns how many runs on `bad` reproduce the bug at least once with 99 % probability, assuming that
  /// `rate` is right. The result is between 3 and 10,000.
  int runs_needed() const;
};

/// Parses a bug.toml. Throws an input error with file, line and key for any mistake.
Bug parse_bug(std::string_view text, const fs::path& file);
/// Returns the names of the directories in cases/bugs/ that have a bug.toml. Does not validate the files.
std::vector<std::string> bug_ids(const fs::path& repository);
/// Loads the bug with this ID. Throws like parse_bug().
Bug load_bug(const fs::path& repository, const std::string& id);
/// Returns the bugs that a patch in kernel-config/fixes fixes. Skips bugs whose bug.toml is invalid.
std::vector<Bug> bugs_with_a_fix(const fs::path& repository);

}  // namespace o2lab
