// SPDX-License-Identifier: GPL-2.0-or-later
// Distinguishes the cases that come with the lab from those of the user.
#pragma once

#include "base/files/paths.h"
#include "base/text/strings.h"
#include "caseapi/case_spec.h"

namespace o2lab {

/// Users keep their cases in cases/ too, but only the shipped ones have a recorded time.
inline bool is_shipped_case(const CaseSpec& spec) {
  static const std::string times = read_file_or_empty(repository_root() / "cases/times.tsv");
  return contains(times, "\n" + spec.suite + "." + spec.name.substr(0, spec.name.find('/')) + "\t");
}

}  // namespace o2lab
