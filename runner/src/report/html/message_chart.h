// SPDX-License-Identifier: GPL-2.0-or-later
// A sequence chart of the lock manager's messages around the failure of a case.
#pragma once

#include "base/event_log.h"
#include "judge/result.h"
#include "report/html/case_bounds.h"

namespace o2lab {

/// The files of the chart in the directory of a failed case.
inline constexpr const char *kMessageChartText = "messages.txt", *kMessageChartRows = "messages.json";

/// A request together with its reply, or a note.
struct ChartRow {
  int64_t at_ns = 0;
  int from = 0, to = 0;  ///< a note has no `to`, and one about omitted messages has no `from` either
  std::string text = {};
  bool is_lost = false;
  bool is_problem = false;  ///< lost, unanswered or refused, or a fault
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(ChartRow, at_ns, from, to, text, is_lost, is_problem)

/// Selects the messages around the last trigger that killed a node, or else those before the failure. Returns
/// nothing if the capture has no message.
std::vector<ChartRow> message_chart(const fs::path& capture, const CaseResult& result,
                                    const std::vector<Event>& events);
/// Writes the two files, if the case has messages.
void write_message_chart(const fs::path& case_dir, const CaseResult& result,
                         const std::vector<Event>& events);

std::string message_chart_text(const std::vector<ChartRow>& rows);
/// Returns an empty string if the directory has no chart.
std::string message_chart_html(const fs::path& case_dir, const CaseResult& result, const TimeOrigin& origin);

}  // namespace o2lab
