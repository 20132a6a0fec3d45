// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/failure/failure_evidence.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "judge/clock_lag.h"
#include "judge/events/node_commands.h"
#include "judge/failure/blocked_tasks.h"
#include "judge/failure/failure_story.h"
#include "judge/failure/headline.h"
#include "judge/locks/lock_state.h"

namespace o2lab {

namespace {

bool is_expired_wait(const CaseResult& result, const Finding& finding) {
  if (finding.kind == FindingKind::audit)
    return std::ranges::any_of(result.audits, [&](const AuditResult& audit) {
      return audit.name == finding.audit && audit.timed_out && audit.findings.size() <= 1;
    });
  return finding.kind == FindingKind::timeout ||
         (finding.kind != FindingKind::kernel_report && result.facts.contains(kHangMetric));
}

/// Returns the stacks of the blocked tasks, and puts the functions in which they hang before `headline`.
std::vector<std::string> quote_blocked_tasks(const CaseResult& result, const fs::path& case_dir,
                                             std::string& headline) {
  constexpr size_t kMaxTasks = 4, kMaxFrames = 8;
  if (!is_expired_wait(result, result.messages.front())) return {};
  std::vector<TaskStack> tasks;
  for (int node = 1; node <= result.nodes; ++node)
    std::ranges::move(parse_task_stacks(read_file_or_empty(case_dir / lock_state_file_name(node)), node),
                      std::back_inserter(tasks));
  const std::set<std::string> functions = functions_of_hang(tasks);
  if (!functions.empty()) headline = fmt::format("hang in {}: {}", fmt::join(functions, ", "), headline);
  std::stable_partition(tasks.begin(), tasks.end(), [&](const TaskStack& task) {
    return std::ranges::find_first_of(task.frames, functions) != task.frames.end();
  });
  std::vector<std::string> out;
  for (TaskStack& task : tasks) {
    task.frames.resize(std::min(task.frames.size(), kMaxFrames));
    const std::string line =
        fmt::format("node{} {}: {}", task.node, task.name, fmt::join(task.frames, " < "));
    if (out.size() < kMaxTasks && std::ranges::count(out, line) == 0) out.push_back(line);
  }
  return out;
}

/// The headline of a script's failed command has that command whole, and its error instead of any advice.
std::string headline_with_command(const CaseResult& result, const std::vector<Event>& events) {
  const Finding& finding = result.messages.front();
  const auto event = std::ranges::find_if(events, [&](const Event& one) {
    return one.is(event_type::kFailedCommandOutput) && one.at == finding.at;
  });
  if (event == events.end()) return headline_of(result, finding);
  std::string text = event->fields.value("text", headline_of(result, finding));
  const auto lines = event->fields.value("lines", std::vector<std::string>());
  if (const size_t quoted = text.rfind(finding.seen);
      lines.size() > 1 && is_advice_after_error(finding.seen) && quoted != std::string::npos)
    text.replace(quoted, finding.seen.size(), lines[lines.size() - 2]);
  return text;
}

/// A finding outside a step is dated only after the state of the nodes has been saved, which takes seconds.
TimePoint time_of_failure(const CaseResult& result, const std::vector<Event>& events) {
  TimePoint at = *original_of(result, result.messages.front()).at;
  for (const Event& event : events)
    if (event.is(event_type::kNodeStateSaved))
      at = std::min(at,
                    event.at - std::chrono::duration_cast<Duration>(event.fields.value("seconds", 0.0) * 1s));
  return at;
}

/// Returns the step that a script was executing at this time, or null.
const Event* script_step_at(const std::vector<Event>& events, TimePoint at) {
  const Event* step = nullptr;
  for (const Event& event : events)
    if (event.at <= at && (event.is(event_type::kCaseStep) || event.is(event_type::kAuditsStarted)))
      step = &event;
  return step != nullptr && step->fields.contains("line") && step->fields.contains("file") ? step : nullptr;
}

/// Returns a remark with the line of the script at which the case has failed. The step of a finding is never
/// a command in `$(…)`, so `headline` gets the right one.
std::optional<Finding> quote_script_line(const Finding& finding, const Event* step, const fs::path& case_dir,
                                         std::string& headline) {
  if (step == nullptr || finding.kind == FindingKind::audit) return std::nullopt;
  Finding out{.text = "", .file = step->fields.value("file", ""), .line = step->fields.value("line", 0)};
  if (finding.file == out.file)
    out.line = finding.line;
  else if (!finding.file.empty())
    return std::nullopt;
  if (const std::string suffix = step_suffix(finding.step); !suffix.empty() && headline.ends_with(suffix))
    headline.replace(headline.size() - suffix.size(), suffix.size(),
                     step_suffix(step->fields.value("text", "")));
  const std::vector<std::string> source = split_lines(read_file_or_empty(case_dir / "steps.sh"));
  if (out.line < 1 || out.line > std::ssize(source)) return std::nullopt;
  out.text = to_truncated_line(trimmed(source[static_cast<size_t>(out.line - 1)]), 400);
  return out;
}

void add_quotation(std::vector<Finding>& remarks, const char* title, const std::vector<std::string>& lines) {
  if (lines.empty()) return;
  remarks.push_back({title});
  for (const std::string& line : lines) remarks.back().text += "\n| " + to_truncated_line(line, 600);
}

}  // namespace

void add_failure_evidence(CaseResult& result, const std::vector<Event>& events, const fs::path& case_dir) {
  if (!result.failed() || result.messages.empty() || !result.messages.front().at) return;
  const Finding first = result.messages.front();
  const TimePoint failed_at = time_of_failure(result, events);
  std::string headline = headline_with_command(result, events);
  std::vector<Finding> remarks;
  if (auto line = quote_script_line(first, script_step_at(events, failed_at), case_dir, headline))
    remarks.push_back(std::move(*line));
  add_quotation(remarks, "what led to it, in seconds from the failure:",
                story_of_failure(result, events, failed_at, headline));
  add_quotation(remarks, "blocked tasks:", quote_blocked_tasks(result, case_dir, headline));
  if (headline != headline_of(result, first))
    (remarks.empty() ? remarks.emplace_back() : remarks.front()).seen = headline;
  for (Finding& remark : remarks) {
    remark.at = first.at;
    result.messages.push_back(std::move(remark));
  }
}

}  // namespace o2lab
