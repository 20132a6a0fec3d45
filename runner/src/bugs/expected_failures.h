// SPDX-License-Identifier: GPL-2.0-or-later
// Reads cases/expected.toml and decides whether the failure of a case is a known one.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/fd.h"
#include "bugs/bug.h"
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

  /// Reads a file. Throws an input error with file and line if a key is missing, unknown or empty, or if an
  /// entry matches none of `cases` (full names).
  ExpectedFailures(const fs::path& file, const std::vector<std::string>& cases, Day today,
                   IsVersionAtLeast is_since, PackageVersion package_version = {});

  /// The bugs whose fixes were not applied when an unpatched kernel was built.
  struct UnfixedBugs {
    std::vector<Bug> present = {};    ///< the kernel source is known to have these bugs
    std::vector<Bug> uncertain = {};  ///< the source already has the fix, or the fix does not apply
  };
  using Unfixed = std::function<UnfixedBugs(const std::string& flavour)>;
  /// Allows a case to fail with the symptom of a bug in UnfixedBugs::present. Such a case may also pass.
  void allow_bugs(Unfixed unfixed) { unfixed_ = std::move(unfixed); }
  /// Returns whether `name`, the value of `kernel =` in an entry, refers to the kernel of this flavour. By
  /// default the two must be equal.
  using KernelNameMatcher = std::function<bool(const std::string& name, const std::string& flavour)>;
  void match_kernels_by(KernelNameMatcher names_kernel) { kernel_name_matches_ = std::move(names_kernel); }
  /// Exempts the results for which `is_exempt` returns true. Their failures are never treated as expected,
  /// and their passes are never treated as unexpected.
  void exempt(std::function<bool(const CaseResult&)> is_exempt) { is_exempt_ = std::move(is_exempt); }

  /// Returns the value of `kernel =` of each entry that has one, keyed by the entry's file and line.
  std::map<std::string, std::string> kernel_names() const;

  /// Applies the entries to a result and marks an expected failure as such. If the case passed, failed in
  /// another way or has an expired entry, the result becomes a failure with a message that names the entry.
  void judge(CaseResult& result) const;
  /// True if judge() would mark the result as an expected failure.
  bool as_expected(CaseResult result) const;

 private:
  struct Entry {
    std::string pattern;
    std::string kernel;  ///< flavour, or FLAVOUR@PART; empty: any
    std::string since;   ///< first Linux version that the entry applies to; empty: any
    std::string before;  ///< first Linux version with the fix; empty: not fixed yet
    /// The entry applies only if `package` is older than the version `package_before`. Empty means no such
    /// condition.
    std::string package, package_before;
    Symptom symptom;  ///< `console` is unused; an empty symptom matches any failure
    std::string reason;
    std::string link;
    Day expires{};
    std::string place;  ///< "expected.toml:12"
    std::string reason_with_link() const { return reason + " (" + link + ")"; }
  };
  const Entry* entry_for(const std::string& full_name, const std::string& flavour) const;
  bool has_older_package(const Entry& entry) const;
  void judge_by_entry(const Entry& entry, const std::vector<Bug>& bugs, CaseResult& result) const;
  std::vector<Entry> entries_;
  Day today_{};
  IsVersionAtLeast is_version_at_least_;
  KernelNameMatcher kernel_name_matches_ = std::equal_to();
  PackageVersion package_version_;
  Unfixed unfixed_;
  std::function<bool(const CaseResult&)> is_exempt_;
};

/// The current date in UTC.
ExpectedFailures::Day today();

}  // namespace o2lab
