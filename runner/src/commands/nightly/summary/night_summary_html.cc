// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the report of a night as HTML, with the matrix of all items and configurations.
#include <fmt/ranges.h>

#include <algorithm>

#include "commands/nightly/summary/night_summary_text.h"
#include "report/text/text.h"

namespace o2lab {

namespace {

constexpr const char* kNightCss = R"(
:root { color-scheme: light dark; } body { font: 14px system-ui, sans-serif; margin: 24px; } h1 { font-size: 20px; } h2 { font-size: 16px; }
table { border-collapse: collapse; } td, th { padding: 3px 10px; border-bottom: 1px solid #8884; text-align: left; white-space: nowrap; }
tr:first-child th { position: sticky; top: 0; background: Canvas; } tr + tr th { font-weight: 400; } td a { color: inherit; }
.pass { background: #2a43; } .fail, .error { background: #e336; } .known { background: #ea24; } .skip, .never, dt { color: #888; }
.tonight { font-weight: 700; } h1, h2, p, li, dd { overflow-wrap: anywhere; }
dl { display: grid; grid-template-columns: max-content 1fr; gap: 4px 12px; } dd { margin: 0; font-family: monospace; }
)";

bool is_night_kept(const NightSummary& summary, const std::string& night) {
  return std::ranges::count(summary.kept_nights, night) > 0;
}

std::string matrix_cell_html(const NightSummary& summary, const nlohmann::json* cell) {
  if (cell == nullptr) return "<td></td>";
  if (!cell->contains("result")) return R"(<td class="never">never</td>)";
  const auto field = [&](const char* key) { return escape_html(cell->value(key, "")); };
  std::string text = fmt::format("{} {:.10}", field("result"), field("time"));
  if (is_night_kept(summary, field("night")))
    text = fmt::format(R"(<a href="../{}#{}">{}</a>)", percent_encode_path(cell->value("link", "")),
                       percent_encode_path(cell->value("anchor", "")), text);
  return fmt::format(R"(<td class="{}{}" title="{}, {} s {}">{}</td>)", field("result"),
                     field("night") == summary.night ? " tonight" : "", field("time"),
                     cell->value("seconds", 0), field("reason"), text);
}

/// A variant of a case, such as Suite.Name/dlm, shares the line of Suite.Name.
std::string matrix_grid_html(const NightSummary& summary, const std::vector<std::string>& columns) {
  const nlohmann::json& main = summary.matrix.cells_of(summary.configurations.at(0));
  std::map<std::string, std::map<std::string, const nlohmann::json*>> lines;
  std::string out = "<table><tr><th></th>";
  for (const std::string& column : columns) {
    out += fmt::format("<th>{}</th>", escape_html(column));
    for (const auto& cell : summary.matrix.cells_of(column).items()) {
      const std::string base = cell.key().substr(0, cell.key().find('/'));
      const bool shares_line =
          !main.contains(cell.key()) && main.contains(base) && !lines[base].contains(column);
      lines[shares_line ? base : cell.key()][column] = &cell.value();
    }
  }
  for (auto& [item, cells] : lines) {
    out += fmt::format("</tr>\n<tr><th>{}</th>", escape_html(item));
    for (const std::string& column : columns) out += matrix_cell_html(summary, cells[column]);
  }
  return out + "</tr></table>\n";
}

}  // namespace

std::string night_html(const NightSummary& summary) {
  std::string out = fmt::format(
      R"(<!DOCTYPE html><html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>o2lab {0}</title><style>{1}</style></head><body>
<h1>o2lab {0}</h1>
)",
      escape_html(night_headline(summary)), kNightCss);
  for (const CulpritText& culprit : culprit_texts(summary)) {
    out += fmt::format("<h2>{}</h2>", escape_html(culprit.title));
    for (const NightNote* note : culprit.notes)
      out += fmt::format("<p>{}</p>\n", escape_html(line_of(*note)));
    out += "<dl>";
    for (const auto& [label, value] : culprit.fields)
      out += fmt::format("<dt>{}</dt><dd>{}</dd>\n", label, escape_html(value));
    out += "</dl>";
  }
  out += "<ul>";
  for (const std::string& line : note_lines(summary)) out += fmt::format("<li>{}</li>\n", escape_html(line));
  out += "</ul><table>";
  const char* tag = "th";
  for (const std::vector<std::string>& row : overview_rows(summary)) {
    out += "<tr>";
    for (const std::string& cell : row) out += fmt::format("<{0}>{1}</{0}>", tag, escape_html(cell));
    out += "</tr>\n";
    tag = "td";
  }
  out += "</table>";
  std::vector<std::string> links;
  std::map<std::pair<bool, std::string>, std::vector<std::string>> columns_by_kind;
  for (const std::string& name : summary.configurations) {
    const nlohmann::json& entry = summary.matrix.entry_of(name);
    const std::string kind = entry.value("kind", "");
    if (!summary.matrix.cells_of(name).empty()) columns_by_kind[{kind != kCasesKind, kind}].push_back(name);
    if (!entry.value("comparison", "").empty() && is_night_kept(summary, summary.night))
      links.push_back(
          fmt::format(R"(<a href="{}/morning.html">{}</a>)", percent_encode_path(name), escape_html(name)));
  }
  if (!links.empty()) out += fmt::format("<p>Failure rates and durations: {}</p>", fmt::join(links, ", "));
  out +=
      "<p>Each cell has the last result of an item and its date (UTC). The results of this night are bold.</p>\n";
  for (const auto& [kind, columns] : columns_by_kind)
    out += fmt::format("<h2>{}</h2>{}", escape_html(kind.second), matrix_grid_html(summary, columns));
  return out + "</body></html>\n";
}

}  // namespace o2lab
