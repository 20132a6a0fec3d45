// SPDX-License-Identifier: GPL-2.0-or-later
// Groups the suites of cases into a few subjects, for the lists of cases that people read.
#pragma once

#include <cstddef>
#include <string>

namespace o2lab {

struct CaseSubject {
  size_t rank = 0;  ///< lists show the subjects in ascending rank
  std::string title;
  auto operator<=>(const CaseSubject&) const = default;  // NOLINT(modernize-use-nullptr): a false positive
};

/// The start of the suite's name decides. A suite that matches no subject is a subject itself, and ranks
/// last.
CaseSubject subject_of_suite(const std::string& suite);

}  // namespace o2lab
