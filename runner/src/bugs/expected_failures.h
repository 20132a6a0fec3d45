// SPDX-License-Identifier: GPL-2.0-or-later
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
  /// Whether the kernel of this flavour is Linux `version` or later.
  using IsSince = std::function<bool(const std::string& flavour, const std::string& version)>;

  /// The version of a Debian package on the nodes; empty if they do not have it.
  using PackageVersion = std::function<std::string(const std::string& package)>;

  /// Reads a file. Throws an input error with file and line if a key is missing, unknown or empty, or if an
  /// entry matches none of `cases` (full names).
  ExpectedFailures(const fs::path& file, const std::vector<std::string>& cases, Day today, IsSince is_since,
                   PackageVersion package_version = {});

  /// The bugs whose fix an unpatched kernel was built without.
  struct UnfixedBugs {
    std::vector<Bug> present = {};    ///< the source is known to have them
    std::vector<Bug> uncertain = {};  ///< the source has the fix, or the fix does not apply to it
  };
  using Unfixed = std::function<UnfixedBugs(const std::string& flavour)>;
  /// A case may then fail with the symptoms of the bugs that are present, and may pass as well.
  void allow_bugs(Unfixed unfixed) { unfixed_ = std::move(unfixed); }
  /// Whether `kernel =` of an entry means the kernel of this flavour. By default the names must be equal.
  using NamesKernel = std::function<bool(const std::string& name, const std::string& flavour)>;
  void match_kernels_by(NamesKernel names_kernel) { names_kernel_ = std::move(names_kernel); }
  /// No failure is excused, and no pass is unexpected, in the results for which this holds.
  void exempt(std::function<bool(const CaseResult&)> is_exempt) { is_exempt_ = std::move(is_exempt); }

  /// The value of `kernel =` by the place of each entry that has one.
  std::map<std::string, std::string> kernel_names() const;

  /// Applies the entries to a result. If the case failed as expected, marks it so. If it passed, failed in
  /// another way or its entry has expired, makes it a failure with a message that names the entry.
  void judge(CaseResult& result) const;
  /// True if judge() would mark the result as an expected failure.
  bool as_expected(CaseResult result) const;

 private:
  struct Entry {
    std::string pattern;
    std::string kernel;                   ///< flavour, or FLAVOUR@PART; empty: any
    std::string since;                    ///< first Linux version that it applies to; empty: any
    std::string before;                   ///< first Linux version with the fix; empty: none has it
    std::string package, package_before;  ///< it applies to older versions of this package; empty: any
    Symptom symptom;                      ///< has no `console`; empty: any failure
    std::string reason;
    std::string link;
    Day expires{};
    std::string place;  ///< "expected.toml:12"
    std::string why() const { return reason + " (" + link + ")"; }
  };
  const Entry* entry_for(const std::string& full_name, const std::string& flavour) const;
  bool has_older_package(const Entry& entry) const;
  void judge_by_entry(const Entry& entry, const std::vector<Bug>& bugs, CaseResult& result) const;
  std::vector<Entry> entries_;
  Day today_{};
  IsSince is_since_;
  NamesKernel names_kernel_ = std::equal_to();
  PackageVersion package_version_;
  Unfixed unfixed_;
  std::function<bool(const CaseResult&)> is_exempt_;
};

/// The current date in UTC.
ExpectedFailures::Day today();

}  // namespace o2lab
