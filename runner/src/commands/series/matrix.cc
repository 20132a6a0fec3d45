// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/series/matrix.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>

namespace o2lab {

namespace {

using CellState = MatrixCell::State;

size_t prefix_index_of_part(const Matrix& matrix, const std::string& part) {
  const auto at = std::find_if(matrix.prefixes.begin(), matrix.prefixes.end(),
                               [&](const ModulePrefix& prefix) { return prefix.part == part; });
  return static_cast<size_t>(at - matrix.prefixes.begin());
}

/// Returns "without a patch" or "up to part 05".
std::string prefix_text(const ModulePrefix& prefix) {
  return prefix.number == 0 ? "without a patch" : "up to part " + prefix.part;
}

/// Removes the case name and failure class from a message, because the result shows them already.
std::string without_name_and_class(const MatrixRow& row, const CaseResult& result, std::string error) {
  for (const std::string& known : {row.name + ": ", std::string(result.label()) + ": "})
    if (const size_t at = error.find(known); at != std::string::npos) error.erase(at, known.size());
  return error;
}

}  // namespace

const char* name_of(CellState state) {
  switch (state) {
    case CellState::pass:
      return "pass";
    case CellState::fail:
      return "fail";
    case CellState::skip:
      return "skip";
  }
  return "?";
}

MatrixCell cell_of(const CaseResult& result) {
  MatrixCell cell;
  cell.state = result.verdict == Verdict::pass   ? CellState::pass
               : result.verdict == Verdict::skip ? CellState::skip
                                                 : CellState::fail;
  cell.has_verdict = result.verdict != Verdict::error;
  if (cell.state != CellState::pass) cell.reason = result.reason();
  cell.duration = result.duration();
  if (cell.state != CellState::skip) cell.folder = result.folder();
  return cell;
}

CellExpectation expectation_for(const Matrix& matrix, const MatrixRow& row, size_t prefix) {
  if (!row.from_part.empty() && prefix < prefix_index_of_part(matrix, row.from_part))
    return CellExpectation::not_run;
  if (!row.part.empty() && prefix < prefix_index_of_part(matrix, row.part)) return CellExpectation::fail;
  return CellExpectation::pass;
}

bool is_boundary_cell(const Matrix& matrix, const MatrixRow& row, size_t prefix) {
  const CellExpectation here = expectation_for(matrix, row, prefix);
  if (prefix + 1 == matrix.prefixes.size()) return true;
  if (expectation_for(matrix, row, prefix + 1) != here) return true;
  const CellExpectation before =
      prefix == 0 ? CellExpectation::not_run : expectation_for(matrix, row, prefix - 1);
  return before != here && !(before == CellExpectation::not_run && here == CellExpectation::fail);
}

std::string cell_error(const Matrix& matrix, const MatrixRow& row, size_t prefix) {
  const MatrixCell& cell = row.cells.at(prefix);
  if (cell.state == CellState::skip) return {};
  const std::string at = prefix_text(matrix.prefixes.at(prefix));
  if (!cell.has_verdict) return fmt::format("{}: no verdict {}: {}", row.name, at, cell.reason);
  switch (expectation_for(matrix, row, prefix)) {
    case CellExpectation::not_run:
      return {};
    case CellExpectation::fail:
      if (cell.state == CellState::fail) return {};
      return fmt::format("{}: passes {}, before its part {}: it does not test what the part fixes", row.name,
                         at, row.part);
    case CellExpectation::pass:
      if (cell.state == CellState::pass) return {};
      if (row.part.empty()) return fmt::format("{}: fails {}: {}", row.name, at, cell.reason);
      return fmt::format("{}: fails {}{}: {}", row.name, at,
                         matrix.prefixes.at(prefix).part == row.part ? "" : ", after its part " + row.part,
                         cell.reason);
  }
  return {};
}

std::vector<std::string> cell_errors(const Matrix& matrix) {
  std::vector<std::string> out;
  for (const MatrixRow& row : matrix.rows)
    for (size_t i = 0; i < row.cells.size(); ++i)
      if (std::string text = cell_error(matrix, row, i); !text.empty()) out.push_back(std::move(text));
  return out;
}

size_t index_of_fixing_prefix(const MatrixRow& row) {
  size_t at = row.cells.size();  // index after the last failed cell; skipped cells after it do not matter
  while (at > 0 && row.cells[at - 1].state != CellState::fail) --at;
  const bool is_fixed = at > 0 && at < row.cells.size() && row.cells[at - 1].has_verdict &&
                        row.cells[at].state == CellState::pass;
  return is_fixed ? at : 0;
}

nlohmann::ordered_json matrix_json(const Matrix& matrix) {
  using nlohmann::ordered_json;
  ordered_json out{{"prefixes", ordered_json::array()}, {"cases", ordered_json::object()},
                   {"parts", ordered_json::array()},    {"turns_green", ordered_json::object()},
                   {"problems", cell_errors(matrix)},   {"cells", ordered_json::object()}};
  for (const ModulePrefix& prefix : matrix.prefixes) {
    out["prefixes"].push_back(prefix.part);
    out["parts"].push_back({{"number", prefix.number},
                            {"part", prefix.part},
                            {"title", prefix.title},
                            {"patches", prefix.patches},
                            {"hash", prefix.hash}});
  }
  for (const MatrixRow& row : matrix.rows) {
    ordered_json states = ordered_json::array();
    ordered_json cells = ordered_json::array();
    for (const MatrixCell& cell : row.cells) {
      states.push_back(name_of(cell.state));
      cells.push_back(
          {{"seconds", to_seconds(cell.duration)}, {"reason", cell.reason}, {"folder", cell.folder}});
    }
    out["cases"][row.name] = std::move(states);
    out["cells"][row.name] = {
        {"kernel", row.flavour}, {"part", row.part}, {"from_part", row.from_part}, {"at", std::move(cells)}};
    if (const size_t at = index_of_fixing_prefix(row); at > 0)
      out["turns_green"][matrix.prefixes[at].part].push_back(row.name);
  }
  return out;
}

std::string matrix_text(const Matrix& matrix) {
  size_t name_width = 4;
  for (const MatrixRow& row : matrix.rows) name_width = std::max(name_width, row.name.size());
  size_t width = 6;
  for (const ModulePrefix& prefix : matrix.prefixes) width = std::max(width, prefix.part.size() + 1);
  std::string out = fmt::format("{:<{}} ", "case \\ patches up to part", name_width);
  for (const ModulePrefix& prefix : matrix.prefixes) out += fmt::format("{:>{}}", prefix.part, width);
  out += "\n";
  for (const MatrixRow& row : matrix.rows) {
    out += fmt::format("{:<{}} ", row.name, std::max(name_width, size_t{25}));
    for (size_t i = 0; i < row.cells.size(); ++i)
      // Mark wrong cells with "!".
      out += fmt::format(
          "{:>{}}",
          (cell_error(matrix, row, i).empty() ? "" : "!") +
              std::string(row.cells[i].state == CellState::skip ? "-" : name_of(row.cells[i].state)),
          width);
    out += row.part.empty() ? "\n" : fmt::format("   part {}\n", row.part);
  }
  for (size_t i = 1; i < matrix.prefixes.size(); ++i) {
    std::vector<std::string> fixed_cases;
    for (const MatrixRow& row : matrix.rows)
      if (index_of_fixing_prefix(row) == i) fixed_cases.push_back(row.name);
    if (!fixed_cases.empty())
      out += fmt::format("part {} fixes: {}\n", matrix.prefixes[i].part, fmt::join(fixed_cases, ", "));
  }
  for (const std::string& text : cell_errors(matrix)) out += "unexpected: " + text + "\n";
  return out;
}

CaseResult judge_cell(const Matrix& matrix, const MatrixRow& row, size_t prefix, CaseResult result) {
  const std::string error = cell_error(matrix, row, prefix);
  if (result.verdict == Verdict::skip || result.verdict == Verdict::error) return result;
  if (error.empty() && result.verdict == Verdict::fail) {
    result.messages.insert(
        result.messages.begin(),
        {fmt::format("fails, as expected before part {}: {}", row.part, result.reason()), "", 0});
    result.verdict = Verdict::pass;
    result.failure = FailureClass::none;
  } else if (!error.empty()) {
    result.messages.insert(result.messages.begin(), {without_name_and_class(row, result, error), "", 0});
    result.verdict = Verdict::fail;
    if (result.failure == FailureClass::none) result.failure = FailureClass::expectation;
  }
  return result;
}

}  // namespace o2lab
