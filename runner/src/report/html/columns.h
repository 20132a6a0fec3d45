// SPDX-License-Identifier: GPL-2.0-or-later
// The optional columns of the table of cases in the HTML report.
#pragma once

#include <string>
#include <vector>

#include "judge/result.h"

namespace o2lab {

/// An optional column of figures in the HTML report's table of cases.
struct CaseTableColumn {
  const char* title;
  const char* footnote;  ///< printed below the table; empty if the title needs no explanation
  std::string (*text)(const CaseResult&);  ///< returns the cell as plain text; empty if the case has no value
};

/// Returns the columns for which at least one of these cases has a value.
std::vector<CaseTableColumn> non_empty_table_columns(const std::vector<CaseResult>& cases);

}  // namespace o2lab
