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
#include "triage/log_signature.h"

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

/// Limits a bug, or one of its symptoms, to some kernels. An empty field is no limit.
struct KernelCondition {
  std::string since = {};   ///< first Linux version with the bug
  std::string before = {};  ///< first Linux version with the fix
  std::string config = {};  ///< an option that must be y, such as "PROVE_LOCKING"
};

/// Limits a bug to the versions of a Debian package on the nodes that are older than `before`.
struct PackageCondition {
  std::string name = {};  ///< empty: no limit
  std::string before = {};
};

/// A further failure that a bug causes: an [[also]] table.
struct FurtherSymptom {
  std::vector<std::string> case_patterns = {};  ///< empty: the cases in the subject folders of cases/
  Symptom symptom = {};
  /// Regular expressions that must each match a line of a console or of the saved task stacks.
  std::vector<std::string> log_regexes = {};
  KernelCondition condition = {};
  bool retry = false;  ///< the failure is not excused, but the case runs again
};

/// The fuzzer's programs that meet a bug: a [[fuzz]] table. lab/docs/dev/fuzzer.md documents the fields.
struct FuzzPredicate {
  std::string file_system, symptom, detail;
  std::vector<std::string> volume, operations;
  std::string place;  ///< file and line of the table
  bool same_file = false;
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

  std::string fix_number;   ///< of the patch in kernel-config/fixes that fixes the bug; may be empty
  bool is_unfixed = false;  ///< the lab's patched kernels have the bug too
  KernelCondition condition;
  PackageCondition package;
  std::vector<FurtherSymptom> further_symptoms;
  std::vector<FuzzPredicate> fuzz_predicates;
  std::vector<LogSignature> log_signatures;
  std::vector<std::string> seen_on, not_seen_on;  ///< recorded results, for the manual
  std::string fix_note;                           ///< where the fix is, for the manual

  /// Returns whether the bug can make this case fail: the case is `case_name` or a variant of it, or matches
  /// one of `other_affected_case_patterns`.
  bool affects_case(const std::string& full_name) const;
  /// Returns how many runs on the bad kernel reproduce the bug at least once with 99 % probability, assuming
  /// that `reproduction_rate` is right. The result is between 3 and 10,000.
  int runs_needed_to_reproduce() const;
};

/// The list of the lab's fixes, relative to the repository. Its option `bug=` gives Bug::fix_number.
inline constexpr const char* kFixSeriesFile = "kernel-config/fixes/series";

/// Whether the cases and patches that a bug.toml names must exist. Only `o2lab repro` needs them.
enum class BugReferences { checked, unchecked };

/// Parses the text of a bug.toml. Throws ErrorKind::input, naming the file, line and key, if the text is
/// invalid.
Bug parse_bug(std::string_view text, const fs::path& file, BugReferences references = BugReferences::checked);
/// Returns the names of the directories in cases/bugs/ that have a bug.toml. Does not validate the files.
std::vector<std::string> bug_ids(const fs::path& repository);
/// Loads cases/bugs/ID/bug.toml. Throws ErrorKind::input if the bug does not exist or its file is invalid.
Bug load_bug(const fs::path& repository, const std::string& id,
             BugReferences references = BugReferences::checked);
/// Loads all bugs, once in each process. An invalid bug.toml is skipped with a warning.
std::vector<Bug> load_valid_bugs(const fs::path& repository);

}  // namespace o2lab
