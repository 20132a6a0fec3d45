// SPDX-License-Identifier: GPL-2.0-or-later
// Draws a message sequence chart as text and as HTML.
#include <algorithm>

#include "base/text/parse_json.h"
#include "report/html/message_chart.h"
#include "report/text/text.h"

namespace o2lab {

namespace {

constexpr int kChartColumnWidth = 40;

int chart_x_of(int node) {
  return node * kChartColumnWidth - kChartColumnWidth / 2;
}

std::string chart_arrow_svg(const ChartRow& row) {
  const int from = chart_x_of(row.from), direction = row.to > row.from ? 1 : -1;
  if (row.to == 0)
    return row.from == 0 ? "" : fmt::format(R"(<path d="M{} 10h14" stroke-width="6"/>)", from - 7);
  if (row.is_lost)
    return fmt::format(R"(<path d="M{} 10H{}m-4 -4l8 8m0 -8l-8 8"/>)", from,
                       chart_x_of(row.to) - 12 * direction);
  return fmt::format(R"(<path d="M{0} 10H{1}m{2} -4L{1} 10l{2} 4"/>)", from, chart_x_of(row.to),
                     -7 * direction);
}

}  // namespace

std::string message_chart_text(const std::vector<ChartRow>& rows) {
  std::string out;
  for (const ChartRow& row : rows) {
    const std::string nodes =
        row.to != 0     ? fmt::format("node{} -{} node{} ", row.from, row.is_lost ? 'x' : '>', row.to)
        : row.from != 0 ? fmt::format("node{}", row.from)
                        : "...";
    out += fmt::format("{:7.3f}  {} {}\n", to_seconds(Duration(row.at_ns - rows.front().at_ns)), nodes,
                       row.text);
  }
  return out;
}

std::string message_chart_html(const fs::path& case_dir, const CaseResult& result, const TimeOrigin& origin) {
  std::vector<ChartRow> rows;
  try {
    try_parse_json(read_file_or_empty(case_dir / kMessageChartRows)).get_to(rows);
  } catch (const nlohmann::json::exception&) {
    return "";
  }
  const std::string svg = fmt::format(R"(<svg width="{}" height="20">)", result.nodes * kChartColumnWidth);
  std::string out =
      R"(<h3>Messages of the lock manager</h3><div class="chart"><table><tr><td></td><td>)" + svg;
  for (int node = 1; node <= result.nodes; ++node)
    out += fmt::format(R"(<text class="mark" x="{}" y="14">node{}</text>)", chart_x_of(node), node);
  out +=
      R"(</svg></td><td class="soft">request = status of its reply, unless 0; a cross: stopped by a trigger</td></tr>)";
  for (const ChartRow& row : rows)
    out += fmt::format(
        "<tr class=\"{}\"><td class=\"num\">{}</td><td class=\"lanes\">{}{}</svg></td><td>{}{}</td></tr>\n",
        row.is_problem  ? "late"
        : row.from == 0 ? "soft"
                        : "",
        origin.text(result.started + Duration(row.at_ns), 3), svg, chart_arrow_svg(row),
        row.from != 0 && row.to == 0 ? fmt::format("node{} ", row.from) : "", escape_html(row.text));
  return out + "</table></div>\n";
}

}  // namespace o2lab
