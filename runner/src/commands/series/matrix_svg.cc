// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/series/matrix_svg.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "report/text/text.h"

namespace o2lab {

namespace {

constexpr double kCellWidthPx = 34;
constexpr double kRowHeightPx = 20;
constexpr double kHeaderHeightPx = 24;
constexpr double kSuiteGapPx = 8;          ///< vertical space between suites
constexpr double kMaxLetterWidthPx = 6.4;  ///< the width of the widest letter in the 11 px font
constexpr double kRemarkWidthPx = 96;      ///< the space for row_remark() between the case name and the cells

std::string cell_svg(const Matrix& matrix, const MatrixRow& row, size_t prefix, double x, double y) {
  const MatrixCell& cell = row.cells[prefix];
  const std::string error = cell_error(matrix, row, prefix);
  const std::string title =
      fmt::format("{} at {}: {}{}", row.name, matrix.prefixes[prefix].part, name_of(cell.state),
                  !error.empty()        ? " (unexpected: " + error + ")"
                  : cell.reason.empty() ? ""
                                        : " (" + cell.reason + ")");
  std::string out = fmt::format("<g><title>{}</title>", escape_html(to_truncated_line(title, 300)));
  if (cell.state == MatrixCell::State::skip)
    // A skipped cell is only a small dot, because most cells of a run with --edges are skipped.
    return out + fmt::format(R"(<circle class="step" cx="{:.0f}" cy="{:.0f}" r="1.5"/></g>)",
                             x + kCellWidthPx / 2, y + kRowHeightPx / 2);
  const char* kind = cell.state == MatrixCell::State::pass ? "green" : error.empty() ? "due" : "red";
  out +=
      fmt::format(R"(<rect class="cell {}{}" x="{:.0f}" y="{:.0f}" width="{:.0f}" height="{:.0f}" rx="3"/>)",
                  kind, error.empty() ? "" : " wrong", x + 2, y + 2, kCellWidthPx - 4, kRowHeightPx - 4);
  out += fmt::format(R"(<text class="mark" x="{:.0f}" y="{:.0f}">{}</text></g>)", x + kCellWidthPx / 2,
                     y + 14, name_of(cell.state));
  if (cell.folder.empty()) return out;
  return fmt::format("<a href=\"{}/\">{}</a>", percent_encode_path(cell.folder), out);
}

/// Returns the column headers. They are drawn above and below the table, because it is taller than a screen.
std::string column_headers_svg(const Matrix& matrix, double left, double y) {
  std::string out;
  for (size_t i = 0; i < matrix.prefixes.size(); ++i)
    out += fmt::format(R"(<text class="mark head" x="{:.0f}" y="{:.0f}">{}<title>{}</title></text>)",
                       left + kCellWidthPx * (static_cast<double>(i) + 0.5), y + 16,
                       escape_html(matrix.prefixes[i].part), escape_html(matrix.prefixes[i].title));
  return out;
}

std::string suite_of(const MatrixRow& row) {
  return row.name.substr(0, row.name.find('.'));
}

/// Returns the remark on a row: "part 10", "debug" or "part 01, debug".
std::string row_remark(const Matrix& matrix, const MatrixRow& row) {
  std::vector<std::string> out;
  if (!row.part.empty()) out.push_back("part " + row.part);
  const std::string& first = matrix.rows.front().flavour;
  if (std::any_of(matrix.rows.begin(), matrix.rows.end(),
                  [&](const MatrixRow& one) { return one.flavour != first; }))
    out.push_back(row.flavour);
  return fmt::format("{}", fmt::join(out, ", "));
}

}  // namespace

std::string matrix_svg(const Matrix& matrix) {
  size_t letters = 12;
  for (const MatrixRow& row : matrix.rows) letters = std::max(letters, row.name.size());
  const double left = static_cast<double>(letters) * kMaxLetterWidthPx + kRemarkWidthPx;
  const double width = left + kCellWidthPx * static_cast<double>(matrix.prefixes.size()) + 4;
  std::string rows = column_headers_svg(matrix, left, 0);
  double y = kHeaderHeightPx;
  for (size_t r = 0; r < matrix.rows.size(); ++r) {
    const MatrixRow& row = matrix.rows[r];
    if (r > 0 && suite_of(row) != suite_of(matrix.rows[r - 1])) {
      rows += fmt::format(R"(<line class="grid" x1="0" x2="{:.0f}" y1="{:.0f}" y2="{:.0f}"/>)", width,
                          y + kSuiteGapPx / 2, y + kSuiteGapPx / 2);
      y += kSuiteGapPx;
    }
    rows += fmt::format(
        R"(<text x="0" y="{0:.0f}">{1}</text><text class="before" x="{2:.0f}" y="{0:.0f}">{3}</text>)",
        y + 14, escape_html(row.name), left - 8, escape_html(row_remark(matrix, row)));
    for (size_t i = 0; i < row.cells.size(); ++i)
      rows += cell_svg(matrix, row, i, left + kCellWidthPx * static_cast<double>(i), y) + "\n";
    y += kRowHeightPx;
  }
  rows += column_headers_svg(matrix, left, y);
  return fmt::format(
      R"(<svg class="matrix" viewBox="0 0 {0:.0f} {1:.0f}" width="{0:.0f}" height="{1:.0f}" role="img" aria-label="Cases by prefix of the series">{2}</svg>)",
      width, y + kHeaderHeightPx, rows);
}

std::string matrix_html(const Matrix& matrix) {
  std::string out =
      "<h2>Cases by prefix of the series</h2><div class=\"scroll\">" + matrix_svg(matrix) +
      "</div>\n<p class=\"soft\">Each column is the patch series up to and including that part. Pale red: fails, as expected before the part that fixes it. Red frame: unexpected result. Dot: not run.</p>\n";
  const std::vector<std::string> error = cell_errors(matrix);
  if (!error.empty()) {
    out += "<ul>";
    for (const std::string& text : error) out += "<li class=\"late\">" + escape_html(text) + "</li>";
    out += "</ul>\n";
  }
  out += "<dl class=\"facts\">\n";
  for (size_t i = 0; i < matrix.prefixes.size(); ++i) {
    const ModulePrefix& prefix = matrix.prefixes[i];
    std::vector<std::string> fixed_cases;
    for (const MatrixRow& row : matrix.rows)
      if (i > 0 && index_of_fixing_prefix(row) == i) fixed_cases.push_back(row.name);
    out += fmt::format("<dt>{}</dt><dd>{}{}{}</dd>\n", escape_html(prefix.part), escape_html(prefix.title),
                       prefix.patches.empty() ? "" : fmt::format(" (patches: {})", prefix.patches.size()),
                       fixed_cases.empty()
                           ? ""
                           : "<br>fixes: " + escape_html(fmt::format("{}", fmt::join(fixed_cases, ", "))));
  }
  return out + "</dl>\n";
}

}  // namespace o2lab
