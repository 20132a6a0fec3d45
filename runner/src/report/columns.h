// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

#include "judge/result.h"

namespace o2lab {

/// A column of the page's table of cases, between the name of the case and what it guards.
struct Column {
  const char* title;
  const char* explains;  ///< stands below the table; empty: the title says it all
  bool number;
  std::string (*text)(const CaseResult&);  ///< plain text; empty if the case has no such value
};

/// The columns for which at least one of these cases has a value.
std::vector<Column> columns_of(const std::vector<CaseResult>& cases);

}  // namespace o2lab
