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

/// Describes how to build a kernel that has a bug (the bad kernel) or does not have it (the good kernel). The
/// kernel consists of the pinned Linux source, a prefix of the membership patch series, and patches from the
/// bug's directory. `o2lab repro` builds it with kernel-config/build.sh --modules.
struct BugKernel {
  /// The name of the last part (group of patches) of the membership patch series to apply. "none" applies no
  /// patch of the series, and an empty string applies the whole series.
  std::string last_series_part;
  std::vector<fs::path> patches;  ///< absolute paths of extra patches, in the order in which they are applied
  std::string linux_version;      ///< Linux version to build, such as "6.12"; empty: Bug::linux_version
  /// The numbers of the patches in kernel-config/fixes that this kernel is built without, such as "0001".
  std::vector<std::string> omitted_fix_numbers;
  bool operator==(const BugKernel&) const = default;
  /// Returns a description such as "the unpatched kernel" or "the patched kernel without fix 0001 +
  /// delay.patch".
  std::string description() const;
};

/// A reported bug, as described in cases/bugs/ID/bug.toml.
struct Bug {
  std::string id;  ///< name of the bug's directory
  std::string title;
  std::vector<std::string> report_references;  ///< where the bug was reported: mailing list, commit, CVE
  std::string case_name;                       ///< the case that reproduces the bug, as "Suite.Name"
  std::vector<std::string>
      other_affected_case_patterns;  ///< name patterns of other cases that the bug makes fail
  std::vector<std::string>
      reproducing_flavours;  ///< kernel flavours that reproduce the bug; the first is the default
  /// The newest Linux version that has the bug, such as "6.1". Empty means all versions that the membership
  /// patch series supports.
  std::string linux_version;
  Symptom symptom;
  BugKernel bad_kernel;         ///< kernel with the bug
  BugKernel good_kernel;        ///< kernel without the bug
  bool has_good_kernel = true;  ///< false if no kernel without the bug is known
  double reproduction_rate =
      1;  ///< expected probability (above 0) that one run on the bad kernel reproduces the bug
  Duration trial_duration{};  ///< approximate duration of one run of the case on a host without KVM
  fs::path toml_file;

  /// Returns whether the bug can make this case fail: the name equals `case_name` or matches one of
  /// `other_affected_case_patterns`.
  bool affects_case(const std::string& full_name) const;
  /// Returns how many runs on the bad kernel reproduce the bug at least once with 99 % probability, assuming
  /// that `reproduction_rate` is right. The result is between 3 and 10,000.
  int runs_needed_to_reproduce() const;
};

/// Parses the text of a bug.toml. Throws ErrorKind::input, naming the file, line and key, if the text is
/// invalid.
Bug parse_bug(std::string_view text, const fs::path& file);
/// Returns the names of the directories in cases/bugs/ that have a bug.toml. Does not validate the files.
std::vector<std::string> bug_ids(const fs::path& repository);
/// Loads cases/bugs/ID/bug.toml. Throws ErrorKind::input if the bug does not exist or its file is invalid.
Bug load_bug(const fs::path& repository, const std::string& id);
/// Returns the bugs for which kernel-config/fixes has a patch. Skips bugs whose bug.toml is invalid.
std::vector<Bug> bugs_with_known_fix(const fs::path& repository);

}  // namespace o2lab
