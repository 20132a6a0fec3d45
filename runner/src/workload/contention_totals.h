// SPDX-License-Identifier: GPL-2.0-or-later
// Sums what the processes of the workload cases/dlm/races.c report, and compares that with their files.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace o2lab {

/// The methods throw ErrorKind::check for text of another format.
class ContentionTotals {
 public:
  /// Adds lines of the form "ROLE STEPS INCREMENTS".
  void add(const std::string& output);
  int64_t steps() const { return steps_; }
  /// Returns an error text unless the decimal `numbers` of the role's file sum to the role's increments.
  std::string mismatch_error(const std::string& role, const std::string& numbers) const;

 private:
  int64_t steps_ = 0;
  std::map<std::string, int64_t> increments_;
};

}  // namespace o2lab
