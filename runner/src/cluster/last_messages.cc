// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/last_messages.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <fstream>

#include "cluster/printk_ring.h"
#include "vm/guest_ram.h"

namespace o2lab {

bool announces_end_of_kernel(const KernelReport& report) {
  return report.kind == ReportKind::ocfs2_fence || report.kind == ReportKind::panic ||
         report.kind == ReportKind::restart || report.kind == ReportKind::power_down;
}

std::vector<std::string> recover_last_messages(Domain* domain, const NodePlan& plan,
                                               const std::vector<KernelReport>& reports, EventLog& events,
                                               TimePoint boot) {
  const UniqueFd ram = take_guest_ram(domain);
  if (!ram || std::ranges::any_of(reports, announces_end_of_kernel)) return {};
  const std::vector<std::string> tail = read_printk_tail(ram.get());
  // If QEMU was killed, the log may end with old messages, such as those from before a checkpoint.
  bool has_end = false;
  KernelReportParser parser(
      [&](const KernelReport& report) { has_end = has_end || announces_end_of_kernel(report); });
  for (const std::string& line : tail) parser.feed(line, boot);
  parser.finish();
  if (!has_end) return {};
  const auto is_console_line = [&](const Event& event) {
    return event.node == plan.number && event.at >= boot && event.is(event_type::kConsoleLine);
  };
  std::vector<std::string> console;
  for (const Event& event : events.since(0, is_console_line))
    console.push_back(event.fields.value("printed", event.fields.value("text", "")));
  std::vector<std::string> out = lines_not_printed(tail, console);
  if (!out.empty())
    std::ofstream(plan.console_log, std::ios::app)
        << fmt::format("\no2lab: the node's memory has these further messages\n{}\n", fmt::join(out, "\n"));
  return out;
}

}  // namespace o2lab
