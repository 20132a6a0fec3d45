// SPDX-License-Identifier: GPL-2.0-or-later
// The result of `o2lab series`: a table of cases by prefixes of the patch series, and the checks on that
// table.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "caseapi/case_spec.h"
#include "cluster/module_swap.h"
#include "judge/result.h"

namespace o2lab {

/// Result of one case with one prefix of the patch series, that is, with all patches up to the end of one
/// part.
struct MatrixCell {
  enum class State { pass, fail, skip };
  State state = State::skip;
  bool has_verdict = true;  ///< false after an infrastructure error, which says nothing about the kernel
  std::string reason;       ///< why the case failed or was skipped, in one line
  Duration took{};
  std::string folder;  ///< relative to the run directory; empty if the case did not run
  bool operator==(const MatrixCell&) const = default;
};
const char* name_of(MatrixCell::State state);
MatrixCell cell_of(const CaseResult& result);

/// Results of one case with all prefixes.
struct MatrixRow {
  std::string name;               ///< Suite.Name
  std::string flavour;            ///< kernel flavour
  std::string part;               ///< CaseSpec::part
  std::string from_part;          ///< CaseSpec::from_part
  std::vector<MatrixCell> cells;  ///< one per prefix
};

/// Result of `o2lab series`: each case with each prefix of the patch series.
struct Matrix {
  std::vector<ModulePrefix> prefixes;  ///< starting with the unpatched kernel
  std::vector<MatrixRow> rows;
};

/// The expected result of a cell.
enum class CellExpectation {
  pass,
  fail,
  not_run,  ///< the cell does not run, because the case needs a later part
};
/// A case for a part that is not in this series is expected to fail with all prefixes.
CellExpectation expectation_for(const Matrix& matrix, const MatrixRow& row, size_t prefix);

/// True for the cells that `o2lab series --edges` runs: the first and the last prefix with which the case can
/// run, and the prefixes on both sides of the part that fixes the case.
bool is_edge(const Matrix& matrix, const MatrixRow& row, size_t prefix);

/// Returns a one-line error with case and part if the result of a cell is unexpected; empty if the result is
/// as expected or the case was skipped.
std::string cell_error(const Matrix& matrix, const MatrixRow& row, size_t prefix);
/// Returns cell_error() of all cells that have one, row by row.
std::vector<std::string> cell_errors(const Matrix& matrix);

/// Returns the index of the prefix at which the case last changes from failing to passing. Returns 0 if there
/// is no such change: the case always passed, never passed, or was skipped next to the change.
size_t first_passing_part(const MatrixRow& row);

/// {"prefixes": [last part of each prefix], "cases": {"Suite.Name": ["pass"|"fail"|"skip", …]}, …}
nlohmann::ordered_json matrix_json(const Matrix& matrix);
/// Returns a table for the terminal, with one line per case and one column per prefix. The cases that each
/// part fixes and the unexpected results follow.
std::string matrix_text(const Matrix& matrix);

/// Returns the result of a cell as the reports should show it: a pass if the cell is as expected, even if the
/// case failed.
CaseResult judge_cell(const Matrix& matrix, const MatrixRow& row, size_t prefix, CaseResult result);

}  // namespace o2lab
