// SPDX-License-Identifier: GPL-2.0-or-later
// The part of SweepStrategy that turns the results of trials into points, outcomes and findings.
#include <algorithm>
#include <ranges>

#include "base/text/strings.h"
#include "judge/excuse.h"
#include "judge/failure/finding_id.h"
#include "judge/failure/headline.h"
#include "report/formats/terminal_text.h"
#include "report/html/message_chart.h"
#include "report/write.h"
#include "run/worker_pool.h"
#include "sweep/scenarios.h"
#include "sweep/sweep_finding.h"
#include "sweep/sweep_strategy.h"

namespace o2lab {

void SweepStrategy::on_recording(const CaseSpec& scenario, const nlohmann::json& output, CaseResult& result) {
  if (result.verdict != Verdict::pass) {
    SweepPoint undisturbed{.name = "undisturbed", .scenario = scenario.name, .outcome = PointOutcome::failed};
    excuse_known_bugs(undisturbed, result);
    if (result.failed_as_expected() && ++excused_recordings_[scenario.name] < kMaxRecordings)
      return tasks_.push_back(
          {Task::Kind::record, static_cast<size_t>(&scenario - options_.scenarios.data())});
    print_wrapped(options_.out, "{} has no points, because it does not pass without a disturbance: {}\n",
                  scenario.name, first_line(result.reason()));
    // A script that fails by itself is more likely wrong than its kernel.
    if (result.failed() && scenario.suite == kScenarioSuite) add_failure(undisturbed, result);
    return;
  }
  if (!output.contains("points")) {
    has_unusable_scenario_ = true;
    print_remark(
        "{}: no section is marked: put sweep_begin and sweep_end around the steps, or use lab.sweep_section()",
        scenario.file);
    return;
  }
  if (output["points"].empty() && scenario.suite != kScenarioSuite && state_.settings.functions.empty()) {
    has_unusable_scenario_ = true;
    print_remark("{}: the section has no message, disk write or place for these disturbances", scenario.name);
  }
  state_.recorded_events[scenario.name] = output.at("events");
  if (const std::string bug = output.value("resets_omitted_for", ""); !bug.empty())
    state_.resets_omitted_for = bug;
  reached_functions_.insert_range(output.value("reached_functions", std::vector<std::string>()));
  if (output.value("can_repeat", false)) state_.repeatable_scenarios.insert(scenario.name);
  for (SweepPoint& point : output["points"].get<std::vector<SweepPoint>>()) {
    point.scenario = scenario.name;
    if (state_.settings.selects(point)) state_.points.push_back(point);
  }
}

std::string SweepStrategy::excuse_known_bugs(const SweepPoint& point, CaseResult& result) const {
  CaseResult of_scenario = result;
  of_scenario.suite = scenario_of(point).suite;
  // A record of a bug may name the scenario, or only some of its points.
  for (const std::string& name : {point.scenario, point.full_name()}) {
    if (of_scenario.failed_as_expected()) break;
    of_scenario.name = name;
    if (const std::string race = options_.known.known_race_in(of_scenario, run_dir_); !race.empty()) {
      excuse_failure(of_scenario, {Excuse::Kind::known_bug, "the known bug " + race, {race}});
    } else {
      options_.known.apply_to_result(of_scenario, run_dir_);
    }
  }
  if (!of_scenario.failed_as_expected()) return "";
  const Excuse excuse = excuse_of(of_scenario);
  excuse_failure(result, excuse);
  return fmt::format("{}", fmt::join(excuse.bugs, ", "));
}

void SweepStrategy::on_batch(const std::vector<size_t>& batch, const nlohmann::json& output,
                             CaseResult& result) {
  using Position = PointQueue::Position;
  const std::vector<bool> reached = output.value("reached", std::vector<bool>());
  if (batch.size() == 1 || (result.verdict == Verdict::skip && reached.empty())) {
    for (size_t at = batch.size(); --at > 0;) queue_.push_front(batch[at]);
    return on_point(state_.points[batch.front()], result);
  }
  const auto first_points = [&](size_t count) {
    std::vector<SweepPoint> out;
    for (const size_t index : std::span(batch).first(count)) out.push_back(state_.points[index]);
    return out;
  };
  // The reports and the history know a failure by the name of its point.
  const auto name_result_after = [&](const SweepPoint& point) {
    result.dir = result.folder();
    result.name = point.full_name();
  };
  // Only the audits complete a point, so those before a failure run again.
  const bool has_failed = result.verdict == Verdict::fail;
  const bool fails_between_points = output.value("is_preparing", false);
  const bool fails_in_point = has_failed && (output.value("is_running", false) || reached.empty());
  const size_t culprit = fails_in_point                                 ? reached.size()
                         : reached.size() == 1 && !fails_between_points ? 0
                                                                        : batch.size();
  for (size_t at = batch.size(); at-- > 0;) {
    SweepPoint& point = state_.points[batch[at]];
    if (has_failed && at == culprit) {
      name_result_after(point);
      on_point(point, result, first_points(at));
    } else if (has_failed || at >= reached.size() || (result.verdict == Verdict::skip && reached[at])) {
      queue_.push_front(batch[at],
                        culprit == batch.size() && at < reached.size() ? Position::alone : Position::any);
    } else if (!reached[at] && at > 0) {
      queue_.push_back(batch[at], Position::first);
    } else {
      point.outcome = reached[at] ? PointOutcome::passed : PointOutcome::not_reached;
      if (options_.position) options_.position->mark_run(point);
    }
  }
  if (!has_failed || culprit < batch.size()) return;
  // The failure counts even if no point repeats it alone.
  SweepPoint whole = state_.points[batch[reached.size() - 1]];
  whole.name = fmt::format("{}-batch", name_of(whole.disturbance));
  name_result_after(whole);
  // The script then ends with an undisturbed run, which repeats the steps between two points.
  if (fails_between_points) whole.trigger = {};
  excuse_known_bugs(whole, result);
  std::vector<SweepPoint> reached_points;
  for (const auto [index, was_reached] : std::views::zip(batch, reached))
    if (was_reached) reached_points.push_back(state_.points[index]);
  if (result.failed())
    add_failure(whole, result, first_points(reached.size() - (fails_between_points ? 0 : 1)), reached_points);
}

void SweepStrategy::on_point(SweepPoint& point, CaseResult& result,
                             const std::vector<SweepPoint>& earlier_points) {
  if (result.verdict == Verdict::fail) point.cause = excuse_known_bugs(point, result);
  point.outcome = result.verdict == Verdict::pass   ? PointOutcome::passed
                  : result.verdict == Verdict::skip ? PointOutcome::not_reached
                  : result.failed()                 ? PointOutcome::failed
                                                    : PointOutcome::known;
  if (point.outcome == PointOutcome::known) failed_batches_.add_known_failure(point, result);
  const bool is_new_finding = result.failed() && add_failure(point, result, earlier_points);
  // The first point of a finding keeps its turn, so that the next sweep shows whether the bug is still there.
  if (options_.position && !is_new_finding) options_.position->mark_run(point);
}

bool SweepStrategy::add_failure(SweepPoint& point, CaseResult& result,
                                const std::vector<SweepPoint>& earlier_points,
                                const std::optional<std::vector<SweepPoint>>& reached_in_batch) {
  const bool is_of_batch = reached_in_batch.has_value();
  const Finding failure = main_finding_of(result);
  const std::string cause = cause_of(failure);
  std::vector<SweepFinding>& findings = state_.findings;
  auto finding = std::ranges::find(findings, cause, &SweepFinding::cause);
  // A single point is the better reproducer.
  const bool is_new = finding == findings.end() || (finding->is_of_batch && !is_of_batch);
  if (finding == findings.end()) finding = findings.insert(finding, {name_for_cause(cause, findings), cause});
  const SweepFinding latest{
      .name = finding->name,
      .cause = cause,
      .point = point,
      .text = text_without_step_suffix(failure),
      .chart = read_file_or_empty(run_dir_ / result.folder() / kMessageChartText),
      .repetition = is_of_batch ? "seen after several points on one cluster, but not after one alone" : "",
      .accel_and_clock = result.accel_and_clock,
      .earlier_points = earlier_points,
      .parked_task = is_of_batch ? "" : last_parked_task(run_dir_ / result.folder(), point),
      .is_of_batch = is_of_batch};
  if (is_new) *finding = latest;
  if (reached_in_batch) failed_batches_.add(latest, *reached_in_batch, result, pool_->result().cases.size());
  on_failure(latest, is_new);
  point.cause = finding->name;
  write_folder(*finding);
  result.artefacts.push_back({"finding", "findings/" + finding->name + "/report.txt"});
  print_wrapped(options_.out, "FAILED    {}: {}\n", point.full_name(), headline_of(result, failure));
  return is_new;
}

void SweepStrategy::excuse_explained_batches() {
  std::map<std::string, SweepFinding> unexplained;  // the first of each cause
  for (const FailedBatches::Batch& batch : failed_batches_.all()) {
    const std::optional<Excuse> excuse = failed_batches_.excuse_for(batch, state_.points);
    if (!excuse) {
      unexplained.emplace(batch.finding.cause, batch.finding);
      continue;
    }
    CaseResult& result = pool_->result().cases.at(batch.result_index);
    excuse_failure(result, *excuse);
    std::erase_if(result.artefacts, [](const Artefact& one) { return one.label == "finding"; });
    write_case_reports(result, run_dir_);
    print_wrapped(options_.out, "KNOWN     {}: {}\n", batch.finding.point.full_name(), excuse->text);
  }
  for (auto finding = state_.findings.begin(); finding != state_.findings.end();)
    if (!finding->is_of_batch) {
      ++finding;
    } else if (unexplained.contains(finding->cause)) {
      *finding = unexplained.at(finding->cause);
      write_folder(*finding++);
    } else {
      std::error_code ignored;
      fs::remove_all(run_dir_ / "findings" / finding->name, ignored);
      finding = state_.findings.erase(finding);
    }
}

void SweepStrategy::on_failure(const SweepFinding& finding, bool is_new) {
  if (!is_new || finding.is_of_batch) return;
  const auto stored = std::ranges::find(state_.findings, finding.cause, &SweepFinding::cause);
  tasks_.push_front({Task::Kind::repeat, static_cast<size_t>(stored - state_.findings.begin())});
}

void SweepStrategy::replace_finding(const SweepFinding& finding) {
  *std::ranges::find(state_.findings, finding.cause, &SweepFinding::cause) = finding;
  write_folder(finding);
  save_state(true);
}

void SweepStrategy::on_repetition(SweepFinding& finding, const CaseResult& result) {
  const bool has_failed = result.verdict == Verdict::fail;
  finding.is_confirmed = has_failed && cause_of(main_finding_of(result)) == finding.cause;
  finding.repetition =
      finding.is_confirmed ? "confirmed on new nodes"
      : has_failed ? "failed differently on new nodes: " + headline_of(result, main_finding_of(result))
                   : "did not fail again on new nodes";
  write_folder(finding);
}

void SweepStrategy::write_folder(const SweepFinding& finding) const {
  write_sweep_finding(run_dir_ / "findings" / finding.name, finding, state_, scenario_of(finding.point),
                      options_.kernel);
}

}  // namespace o2lab
