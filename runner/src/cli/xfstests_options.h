// SPDX-License-Identifier: GPL-2.0-or-later
// The option --xfstests of `run`, `try` and `bisect`, which selects tests of xfstests instead of cases.
#pragma once

#include <memory>

#include "base/files/temporary_dir.h"
#include "cli/cases/selection.h"
#include "xfstests/test_list.h"

namespace o2lab {

/// Declares the options, and owns the files that the nodes need for the tests.
class XfstestsOptions {
 public:
  explicit XfstestsOptions(Args& args);
  XfstestsOptions(const XfstestsOptions&) = delete;
  XfstestsOptions& operator=(const XfstestsOptions&) = delete;

  bool is_given() const { return !dir_.empty(); }
  /// Makes register_cases() include the tests that a known bug makes hang.
  void keep_known_hangs() { keeps_known_hangs_ = true; }
  /// Does nothing without --xfstests. Otherwise takes `choice.patterns` as names of tests, registers the
  /// selected tests as cases, and makes `choice` select those. Takes the time limit out of `settings`. Throws
  /// ErrorKind::input for a bad selection, and for options that the configuration determines.
  void register_cases(CaseChoice& choice, const RunOptions& run, std::vector<SettingValue>& settings);

 private:
  std::string dir_;
  XfstestsFilter filter_;
  std::vector<std::string> configurations_;
  std::unique_ptr<TemporaryDir> staging_;
  bool keeps_known_hangs_ = false;
};

inline constexpr const char* kXfstestsOptionGroup = "xfstests";

}  // namespace o2lab
