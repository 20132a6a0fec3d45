// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/summary_text.h"

#include <fmt/format.h>

#include <algorithm>

namespace o2lab {

void SummaryText::add_quote(const std::string& text) {
  request_blank_line();
  add_indented_paragraph(text, max_entries_ > 0 ? 3 : 2);
  request_blank_line();
}

void SummaryText::add_list(const std::string& heading, const std::vector<std::string>& entries) {
  if (entries.empty()) return;
  request_blank_line();
  if (max_entries_ == 0 && !heading.empty())
    return add_paragraph(fmt::format("{} {} entries; see --json.", heading, entries.size()));
  add_paragraph(heading);
  const size_t shown = entries.size() == max_entries_ + 1
                           ? entries.size()
                           : std::min(std::max<size_t>(max_entries_, 1), entries.size());
  for (size_t i = 0; i < shown; ++i) add_indented_paragraph(entries[i], 2);
  if (shown < entries.size()) add_indented_paragraph(fmt::format("and {} more", entries.size() - shown));
  request_blank_line();
}

}  // namespace o2lab
