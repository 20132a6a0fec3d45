// SPDX-License-Identifier: GPL-2.0-or-later
#include "script/script_body.h"

#include <algorithm>
#include <deque>

#include "base/text/strings.h"
#include "base/text/user_text.h"
#include "base/text/valid_text.h"
#include "base/timeout_error.h"
#include "bash/missing_programs.h"
#include "caseapi/lab.h"
#include "judge/clock_lag.h"
#include "script/script_header.h"
#include "script/script_monitor.h"
#include "script/script_run.h"
#include "worker/lab_control.h"
#include "worker/lab_record.h"

namespace o2lab {

namespace {

constexpr Duration kDefaultScriptTimeLimit = 900s;
/// The maximum number of script commands that are added to the timeline, which is kept in memory. Failure
/// messages still name later commands.
constexpr int kMaxTimelineSteps = 10000;
constexpr size_t kMaxHeadlineCommandLength = 400;
/// How long `wait_for_death` waits beyond the bound, so that a late death is reported with its time.
constexpr Duration kLateDeathAllowance = 15s;

/// Returns the nodes that died after this position in the timeline.
std::set<int> nodes_dead_since(Lab& lab, size_t since) {
  std::set<int> out;
  for (const Event& death :
       lab.events().since(since, [](const Event& e) { return e.is(event_type::kNodeDied); }))
    out.insert(death.node);
  return out;
}

/// Implements ScriptMonitor::FindDeath. The script started at the position `begin` of the timeline.
std::optional<int> find_awaited_death(Lab& lab, size_t begin, const std::vector<int>& nodes) {
  for (const int node : nodes) {
    if (node < 1 || node > lab.cluster().size())
      fail(ErrorKind::input, "wait_for_death: use the names node1 to node{}", lab.cluster().size());
    const std::optional<size_t> index = lab.oracle().pending_expectation(node);
    if (!index) continue;
    const FenceOracle::Expectation expected = lab.oracle().expectation(*index);
    if (Clock::now() < expected.since + expected.window.within + kLateDeathAllowance) return std::nullopt;
    const std::string text =
        fmt::format("expected node {} to die by {} within {}, but it did not",
                    fmt::join(expected.one_of.empty() ? std::set{node} : expected.one_of, " or "),
                    name_of(expected.cause), human(expected.window.within));
    lab.record().fail(FailureClass::kernel, FenceOracle::missing(expected, text));
    lab.oracle().mark_reported(*index);
    throw Error(ErrorKind::kernel, text);
  }
  const std::vector<Event> events = lab.events().since(begin, [&](const Event& e) {
    return (e.is(event_type::kNodeDied) || e.is(event_type::kExpectedDeath)) &&
           std::ranges::count(nodes, e.node) > 0;
  });
  if (events.empty()) fail(ErrorKind::input, "wait_for_death: no death is expected: call expect_death first");
  const Event& last = events.back();
  if (last.is(event_type::kNodeDied)) return last.node;
  const std::vector<int> candidates = last.fields.value("one_of", std::vector<int>());
  for (const Event& death : lab.events().since(
           begin, [&](const Event& e) { return e.is(event_type::kNodeDied) && e.at >= last.at; }))
    if (std::ranges::count(candidates, death.node) > std::ranges::count(nodes, death.node))
      fail(ErrorKind::input, "wait_for_death: node{} has died instead", death.node);
  return std::nullopt;  // the oracle learns of a death shortly before the timeline does
}

/// Returns whether the script calls the program in a command that is followed by `|| true`.
bool is_declared_optional(const ScriptSyntax& syntax, const std::string& program) {
  return std::ranges::adjacent_find(syntax.pipelines,
                                    [&](const ScriptPipeline& call, const ScriptPipeline& next) {
                                      return call.is_condition && script_line_calls(call, program) &&
                                             (next.text == "true" || next.text == ":");
                                    }) != syntax.pipelines.end();
}

void record_script_failure(CaseRecord& record, const Finding& failure) {
  record.fail(failure.kind == FindingKind::setup ? FailureClass::infra : FailureClass::expectation, failure);
}

/// Call this before recording another failure of the script, which may only follow from a missing program.
void record_missing_programs(CaseRecord& record, const ScriptRun& run, const ScriptMonitor& monitor,
                             bool has_failed) {
  if (const std::optional<Finding> ignored = run.ignored_missing_program())
    return record_script_failure(record, *ignored);
  for (const auto& [name, program] : monitor.missing_programs()) {
    const std::string cause = fmt::format("node{}: {}", program.node, missing_program_text(name));
    Finding finding = finding_at_line(
        run.source().file, 0, fmt::format("{}, in: {}", cause, to_truncated_line(program.command, 80)));
    const bool decides = program.was_ignored || (has_failed && program.failed_last_command);
    if (!decides || is_declared_optional(run.source().syntax, name) ||
        is_missing_from_volume(cause, program.command)) {
      record.warn(finding);
      continue;
    }
    finding.kind = FindingKind::setup;
    finding.at = program.at;
    finding.legacy_text = finding.text;  // keeps the current step, which may be a later one, out of the text
    record_script_failure(record, finding);
  }
}

/// The step of a finding is never a nested command, because users' patterns match that step. `number` counts
/// from 1.
void record_script_step(Lab& lab, const ScriptStep& step, int number) {
  if (!step.is_nested) lab.record().set_step(step.text);
  if (number <= kMaxTimelineSteps)
    lab.events().add(step.at, 0, event_type::kCaseStep,
                     {{"text", step.text}, {"file", lab.spec().file}, {"line", step.line}});
  else if (number == kMaxTimelineSteps + 1)
    lab.events().add(step.at, 0, event_type::kCaseStep, {{"text", "further commands are not logged"}});
}

double seconds_of_last_step(const std::deque<TimePoint>& step_times, const std::optional<Finding>& failure) {
  const TimePoint end = failure && failure->at ? *failure->at : Clock::now();
  // The exit trap of the script begins at the failure.
  const auto later = std::ranges::lower_bound(step_times, end - 500ms);
  return later == step_times.begin() ? 0 : to_seconds(end - *std::prev(later));
}

}  // namespace

void run_script(Lab& lab) {
  const fs::path script = lab.spec().file;
  for (const Finding& warning : read_header(script, parse_script(read_user_text_file(script))).warnings)
    lab.record().warn(warning);
  const LabControl control(lab.cluster().plan().runtime_dir, lab);
  const size_t begin = lab.events().position();
  ScriptMonitor monitor(lab.cluster().plan().runtime_dir / "script", lab.events(),
                        [&](const std::vector<int>& nodes) { return find_awaited_death(lab, begin, nodes); });
  int steps = 0;
  std::deque<TimePoint> last_step_times;
  const auto on_step = [&](const ScriptStep& step) {
    record_script_step(lab, step, ++steps);
    if (steps > kMaxTimelineSteps) last_step_times.pop_front();
    last_step_times.push_back(step.at);
  };
  ScriptRun run({.script = script,
                 .log_dir = lab.cluster().plan().log_dir,
                 .program = fs::read_symlink("/proc/self/exe"),
                 .lab_id = current_lab_id(),
                 .nodes = lab.cluster().size(),
                 .on_step = on_step,
                 .monitor_socket = monitor.socket(),
                 .uses_lab_clock = !lab.spec().real_time});
  // The clock must not fast-forward while an exception stops the script.
  const BusyScope busy_again_at_exit;
  const Duration limit = lab.spec().time_limit.value_or(kDefaultScriptTimeLimit);
  const Deadline deadline = Deadline::in(limit);
  const ClockDeadline clock_deadline(deadline.when());
  for (bool has_ended = false; !has_ended;) {
    has_ended = run.poll();
    monitor.serve(run.pid());
    if (run.is_in_exit_trap()) monitor.begin_cleanup();
    lab.hub().check();
    if (has_ended || !deadline.passed()) continue;
    record_missing_programs(lab.record(), run, monitor, true);
    fail_after_waiting(limit, "waited {} for {} to end; last seen: {}", human(limit),
                       script.filename().native(), lab.record().step());
  }
  const std::set<int> dead_nodes = nodes_dead_since(lab, begin);
  const std::optional<Finding> failure = run.failure(dead_nodes);
  if (failure && failure->at)
    lab.events().add(*failure->at, 0, event_type::kFailedCommandOutput,
                     {{"lines", run.output_of_failure(dead_nodes)},
                      {"text", run.failure(dead_nodes, kMaxHeadlineCommandLength).value_or(*failure).text}});
  if (!failure || failure->kind != FindingKind::setup)
    record_missing_programs(lab.record(), run, monitor, failure.has_value());
  if (const std::optional<int> seconds = run.expired_time_limit())
    lab.record().add_metric(kHangMetric,
                            *seconds > 0 ? *seconds : seconds_of_last_step(last_step_times, failure));
  if (failure) record_script_failure(lab.record(), *failure);
  for (const Finding& warning : run.warnings()) lab.record().warn(warning);
}

}  // namespace o2lab
