// SPDX-License-Identifier: GPL-2.0-or-later
// Decides from expected.toml and the known bugs whether the failure of a case is expected.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/fd.h"
#include "bugs/bug_matches.h"
#include "bugs/kernel_bugs.h"
#include "judge/result.h"

namespace o2lab {

/// Cases that are known to fail, from cases/expected.toml. Each entry has a reason, a link and an expiry
/// date.
class ExpectedFailures {
 public:
  using Day = std::chrono::year_month_day;

  ExpectedFailures() = default;
  /// Returns whether the kernel of this flavour is Linux `version` or later.
  using IsVersionAtLeast = std::function<bool(const std::string& flavour, const std::string& version)>;

  /// Returns the version of a Debian package on the nodes, or an empty string if it is not installed.
  using PackageVersion = std::function<std::string(const std::string& package)>;

  /// Reads an expected.toml. `cases` holds the full names of all existing cases. Throws ErrorKind::input,
  /// naming the file and line, if a key is missing, unknown or empty, or if an entry matches no case.
  ExpectedFailures(const fs::path& file, const std::vector<std::string>& cases, Day today,
                   IsVersionAtLeast is_since, PackageVersion package_version = {});

  using BugLookup = std::function<KernelBugs(const std::string& flavour)>;
  /// Makes a failure count as expected if the bugs that its kernel may have explain all of its findings.
  void excuse_known_bugs(BugLookup lookup) { bug_lookup_ = std::move(lookup); }
  /// Returns whether `name`, the value of `kernel =` in an expected.toml entry, refers to the kernel
  /// `flavour`. The default matcher compares the two strings for equality.
  using KernelNameMatcher = std::function<bool(const std::string& name, const std::string& flavour)>;
  void set_kernel_name_matcher(KernelNameMatcher names_kernel) {
    kernel_name_matches_ = std::move(names_kernel);
  }
  /// Exempts the results for which `is_exempt` returns true from expected.toml, and from the bugs whose
  /// reproducer the case is.
  void set_exemption_predicate(std::function<bool(const CaseResult&)> is_exempt) {
    is_exempt_ = std::move(is_exempt);
  }

  /// Makes an expired entry add a warning to the result and still apply, instead of failing the case.
  void only_warn_of_expired_entries() { expiry_is_error_ = false; }

  /// Returns the `kernel =` values in expected.toml, keyed by the "FILE:LINE" of their entries.
  std::map<std::string, std::string> kernel_names_by_entry_location() const;

  /// Marks a failure as expected if an expected.toml entry or a known bug explains it. If the case has an
  /// entry, but passed or failed in another way, or if the entry has expired, the result becomes a failure
  /// with a message that names the entry. The logs of the nodes are read from `run_dir`.
  void apply_to_result(CaseResult& result, const fs::path& run_dir = {}) const;
  /// Returns whether apply_to_result() would mark the result as an expected failure.
  bool is_expected_failure(CaseResult result, const fs::path& run_dir = {}) const;
  /// Returns the ID of the known race, on any node, that has ended this attempt; empty if there is none.
  std::string known_race_in(const CaseResult& result, const fs::path& run_dir) const;

 private:
  struct Entry {
    std::string pattern;
    std::string kernel;  ///< kernel that the entry applies to: FLAVOUR or FLAVOUR@SERIES_PART; empty: any
    std::string since;   ///< first Linux version that the entry applies to; empty: any
    std::string before;  ///< first Linux version with the fix; empty: not fixed yet
    PackageCondition package;
    Symptom symptom;  ///< how the case is expected to fail; an empty symptom matches any failure
    std::string reason;
    std::string link;
    Day expires{};
    std::string place;  ///< file and line of the entry, such as "expected.toml:12"
    std::string reason_with_link() const { return reason + " (" + link + ")"; }
  };
  const Entry* entry_for(const std::string& full_name, const std::string& flavour) const;
  KernelBugs bugs_of_nodes(const CaseResult& result) const;
  bool is_installed_package_affected(const Entry& entry) const;
  void apply_entry_to_result(const Entry& entry, const std::vector<BugMatch>& bugs, CaseResult& result) const;
  std::vector<Entry> entries_;
  Day today_{};
  bool expiry_is_error_ = true;
  IsVersionAtLeast is_version_at_least_;
  KernelNameMatcher kernel_name_matches_ = std::equal_to();
  PackageVersion package_version_lookup_;
  BugLookup bug_lookup_;
  std::function<bool(const CaseResult&)> is_exempt_;
};

/// The current date in UTC.
ExpectedFailures::Day today();

/// Makes `text` the first message of `result`, and turns a pass into an unexpected pass.
void mark_case_failed(CaseResult& result, const std::string& text);

}  // namespace o2lab
