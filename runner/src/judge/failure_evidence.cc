// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/failure_evidence.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "base/strings.h"
#include "base/valid_text.h"
#include "judge/blocked_tasks.h"
#include "judge/clock_lag.h"
#include "judge/headline.h"
#include "judge/lock_state.h"
#include "judge/node_lines.h"

namespace o2lab {

namespace {

/// The console, SSH and the steps of a script reach the runner by different paths, so their order is not
/// exact.
constexpr Duration kEvidenceTimeMargin = 100ms;

struct QuotedEvidence {
  std::string title;
  std::vector<std::string> lines = {};
  std::string headline = {};
};

bool is_expired_wait(const CaseResult& result, const Finding& finding) {
  if (finding.kind == FindingKind::audit)
    return std::ranges::any_of(result.audits, [&](const AuditResult& audit) {
      return audit.name == finding.audit && audit.timed_out && audit.findings.size() <= 1;
    });
  return finding.kind == FindingKind::timeout ||
         (finding.kind != FindingKind::kernel_report && result.facts.contains(kHangMetric));
}

QuotedEvidence quote_blocked_tasks(const CaseResult& result, const Finding& finding,
                                   const fs::path& case_dir) {
  constexpr size_t kMaxTasks = 4, kMaxFrames = 8;
  QuotedEvidence out{"blocked tasks"};
  if (!is_expired_wait(result, finding)) return out;
  std::vector<TaskStack> tasks;
  for (int node = 1; node <= result.nodes; ++node)
    std::ranges::move(parse_task_stacks(read_file_or_empty(case_dir / lock_state_file_name(node)), node),
                      std::back_inserter(tasks));
  const std::set<std::string> functions = functions_of_hang(tasks);
  if (!functions.empty())
    out.headline = fmt::format("hang in {}: {}", fmt::join(functions, ", "), headline_of(result, finding));
  std::stable_partition(tasks.begin(), tasks.end(), [&](const TaskStack& task) {
    return std::ranges::find_first_of(task.frames, functions) != task.frames.end();
  });
  for (TaskStack& task : tasks) {
    task.frames.resize(std::min(task.frames.size(), kMaxFrames));
    const std::string line =
        fmt::format("node{} {}: {}", task.node, task.name, fmt::join(task.frames, " < "));
    if (out.lines.size() < kMaxTasks && std::ranges::count(out.lines, line) == 0) out.lines.push_back(line);
  }
  return out;
}

/// mount and the GNU tools print advice after their error message.
bool is_advice_after_error(const std::string& line) {
  return contains(line, "dmesg(1) may have more information") || line.ends_with("' for more information.");
}

QuotedEvidence quote_command_output(const Finding& finding, const std::vector<Event>& events) {
  QuotedEvidence out{"the output ends with"};
  for (const Event& event : events)
    if (event.is(event_type::kFailedCommandOutput) && event.at == finding.at)
      out.lines = event.fields.value("lines", std::vector<std::string>());
  if (const size_t quoted = finding.text.rfind(finding.seen);
      out.lines.size() > 1 && is_advice_after_error(finding.seen) && quoted != std::string::npos)
    out.headline =
        std::string(finding.text).replace(quoted, finding.seen.size(), out.lines[out.lines.size() - 2]);
  if (std::ranges::all_of(out.lines, [&](const std::string& line) { return contains(finding.text, line); }))
    out.lines.clear();
  return out;
}

QuotedEvidence quote_node_lines(const CaseResult& result, TimePoint failed_at,
                                const std::vector<Event>& events) {
  constexpr int kMaxLinesOfSource = 6;
  constexpr size_t kMaxLines = 16;
  if (failing_report_of(result) != nullptr) return {};
  TimePoint from = result.started;
  for (const Event& event : events)
    if ((event.is(event_type::kCaseStep) || event.is(event_type::kCaseBodyStarted)) && event.at < failed_at)
      from = event.at - kEvidenceTimeMargin;
  QuotedEvidence out{"the nodes logged during the step"};
  const std::vector<NodeLine> lines = node_lines(events);
  // Daemons log much more than kernels, and must not displace their lines.
  std::map<int, int> count_by_kernel;
  int daemon_count = 0, omitted = 0;
  for (auto line = lines.rbegin(); line != lines.rend() && line->at >= from; ++line) {
    if (line->at > failed_at + kEvidenceTimeMargin || line->program == "console") continue;
    if (line->text.starts_with("CE: hpet increased")) continue;  // comes at random under emulation
    int& count = line->program == "kernel" ? count_by_kernel[line->node] : daemon_count;
    if (++count > kMaxLinesOfSource || out.lines.size() == kMaxLines)
      ++omitted;
    else
      out.lines.push_back(fmt::format("node{} {}: {}", line->node, line->program, line->text));
  }
  std::ranges::reverse(out.lines);
  if (omitted > 0)
    out.title += fmt::format(" ({} of {} lines)", out.lines.size(), std::ssize(out.lines) + omitted);
  return out;
}

}  // namespace

void add_failure_evidence(CaseResult& result, const std::vector<Event>& events, const fs::path& case_dir) {
  if (!result.failed() || result.messages.empty()) return;
  const Finding first = result.messages.front();
  if (!first.at) return;
  for (const QuotedEvidence& quote :
       {quote_blocked_tasks(result, first, case_dir), quote_command_output(first, events),
        quote_node_lines(result, *first.at, events)}) {
    if (quote.lines.empty()) continue;
    std::string text = quote.title + ":";
    for (const std::string& line : quote.lines) text += "\n| " + to_truncated_line(line, 600);
    result.messages.push_back({.text = text, .at = first.at, .seen = quote.headline});
  }
}

}  // namespace o2lab
