// SPDX-License-Identifier: GPL-2.0-or-later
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
  bool has_verdict = true;  ///< false: the lab failed (INFRA), which says nothing about the kernel
  std::string reason;       ///< why it failed or was skipped, one line
  Duration took{};
  std::string folder;  ///< relative to the run directory; empty if it did not run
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

/// Expected result of a cell: green is pass, red is fail.
enum class Wanted {
  green,
  red,
  nothing,  ///< not run: the case needs a later part
};
/// A case for a part that is not in this series is expected to fail with all prefixes.
Wanted wanted(const Matrix& matrix, const MatrixRow& row, size_t prefix);

/// True for the cells that `o2lab series --edges` runs: the first and the last prefix that the case can run
/// with, and those on both sides of the part that fixes it.
bool is_edge(const Matrix& matrix, const MatrixRow& row, size_t prefix);

/// Returns what is wrong with a cell, in one line with case and part; empty if the result is as expected or
/// the case was skipped.
std::string problem(const Matrix& matrix, const MatrixRow& row, size_t prefix);
/// Problems of all cells, row by row.
std::vector<std::string> problems(const Matrix& matrix);

/// Index of the first prefix with which the case passes, if it failed with the one before. 0 if there is no
/// such change: it always passed, never passed, or was skipped next to the change.
size_t first_passing_part(const MatrixRow& row);

/// {"prefixes": [last part of each prefix], "cases": {"Suite.Name": ["pass"|"fail"|"skip", …]}, …}
nlohmann::ordered_json matrix_json(const Matrix& matrix);
/// Table for the terminal: one line per case, one column per prefix; then the cases that each part fixes,
/// then the problems.
std::string matrix_text(const Matrix& matrix);

/// Converts the result of a cell into a test of the series: it passes if the cell is as expected, even if the
/// case failed.
CaseResult judge_cell(const Matrix& matrix, const MatrixRow& row, size_t prefix, CaseResult result);

}  // namespace o2lab
