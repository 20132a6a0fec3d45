// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/list/case_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "base/text/count_text.h"
#include "help/help_formats.h"
#include "report/text/subjects.h"

namespace o2lab {

std::string case_list_table(const std::vector<ListedCase>& cases, size_t columns) {
  constexpr size_t kFiguresWidth = 27, kMinGuardsWidth = 45, kGuardsIndent = 4;
  columns = std::max<size_t>(columns, 60);
  size_t name_width = 4;
  for (const ListedCase& one : cases) name_width = std::max(name_width, one.name.size());
  name_width = std::min(name_width, columns - kFiguresWidth);
  const bool has_guards_column = name_width + kFiguresWidth + 2 + kMinGuardsWidth <= columns;
  const size_t indent = has_guards_column ? name_width + kFiguresWidth + 2 : kGuardsIndent;
  const std::string line_break = "\n" + std::string(indent, ' ');

  const auto row = [&](const std::string& name, const std::string& nodes, const std::string& selection,
                       const std::string& last_duration) {
    const bool fits = name.size() <= name_width;
    return fmt::format("{}{:<{}} {:>5}  {:<9}  {:>8}", fits ? "" : name + "\n", fits ? name : "", name_width,
                       nodes, selection, last_duration);
  };
  std::string out = row("CASE", "NODES", "SELECTION", "LAST RUN") + (has_guards_column ? "  GUARDS\n" : "\n");
  std::map<CaseSubject, std::string> rows_by_subject;
  for (const ListedCase& one : cases) {
    std::string& rows = rows_by_subject[subject_of_suite(one.name.substr(0, one.name.find('.')))];
    rows += row(one.name, std::to_string(one.nodes), one.selection, one.last_duration);
    std::string separator = has_guards_column ? "  " : line_break;
    for (const std::string& line : wrap_text(one.guards, columns - indent))
      rows += std::exchange(separator, line_break) + line;
    rows += "\n";
  }
  for (const auto& [subject, rows] : rows_by_subject)
    out += rows_by_subject.size() == 1 ? rows : fmt::format("\n== {} ==\n{}", subject.title, rows);
  return out + format_count_with_noun(cases.size(), "case") + "\n";
}

}  // namespace o2lab
