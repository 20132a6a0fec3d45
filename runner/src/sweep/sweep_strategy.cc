// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/sweep_strategy.h"

#include <algorithm>
#include <limits>

#include "base/files/installed.h"
#include "base/shell_words.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "caseapi/case_stacks.h"
#include "report/formats/terminal_text.h"
#include "report/text/text.h"
#include "run/first_lines.h"
#include "run/worker_pool.h"
#include "sweep/scenarios.h"
#include "sweep/sweep_report.h"
#include "sweep/sweep_trials.h"

namespace o2lab {

SweepStrategy::SweepStrategy(const RunOptions& run, SweepState state, Options options)
    : run_(run), state_(std::move(state)), options_(std::move(options)) {
  for (const SweepPoint& point : state_.points) scenario_of(point);
}

const CaseSpec& SweepStrategy::scenario_of(const SweepPoint& point) const {
  const auto found = std::ranges::find(options_.scenarios, point.scenario, &CaseSpec::name);
  if (found == options_.scenarios.end())
    fail(ErrorKind::input, "--resume: the scenario {} can no longer run: start a new sweep", point.scenario);
  return *found;
}

void SweepStrategy::on_start(WorkerPool& pool) {
  std::vector<Trial> trials;
  for (const CaseSpec& scenario : options_.scenarios) trials.push_back({.test = "Sweep." + scenario.name});
  print_first_lines(pool, run_, trials, options_.out);
}

void SweepStrategy::run(WorkerPool& pool) {
  pool_ = &pool;
  run_dir_ = pool.run_dir();
  state_.save(run_dir_);
  points_done_at_start_ = std::ranges::count_if(
      state_.points, [](const SweepPoint& point) { return point.outcome != PointOutcome::not_run; });
  const auto run_queue = [&] {
    pool.run_until(*this, [&] {
      status_line_.show(progress_text());
      return false;
    });
    status_line_.clear();
  };
  const auto run_points = [&](ptrdiff_t count) {
    queue_points();
    points_to_start_ = count;
    points_started_at_ = HostClock::now();
    if (count > 0) run_queue();
    queue_.clear();
  };
  for (size_t index = 0; index < state_.findings.size(); ++index) {
    write_folder(state_.findings[index]);
    if (state_.findings[index].repetition.empty() && !options_.only_lists)
      tasks_.push_back({Task::Kind::repeat, index});
  }
  queue_recordings(false);
  if (!options_.later_scenarios.empty()) {
    run_queue();
    if (has_reached_all_main_functions()) run_points(kPointsBeforeLaterScenarios);
    queue_recordings(true);
  }
  run_queue();
  run_points(options_.only_lists ? 0 : std::numeric_limits<ptrdiff_t>::max());
  excuse_explained_batches();
  save_state(true);
}

void SweepStrategy::queue_recordings(bool of_later_scenarios) {
  for (size_t index = 0; index < options_.scenarios.size(); ++index)
    if (const std::string& name = options_.scenarios[index].name;
        !state_.recorded_events.contains(name) &&
        options_.later_scenarios.contains(name) == of_later_scenarios)
      tasks_.push_back({Task::Kind::record, index});
}

bool SweepStrategy::has_reached_all_main_functions() const {
  return std::ranges::all_of(options_.main_functions, [&](const std::string& function) {
    return reached_functions_.contains(function);
  });
}

void SweepStrategy::drop_repeated_resets() {
  // What a reset does to a message hardly depends on the scenario, so the cheapest one of each stack keeps
  // it.
  const auto key_of = [&](const SweepPoint& point) {
    const CaseSpec& scenario = scenario_of(point);
    return std::tuple(effective_stack(scenario), scenario.file_system,
                      scenario.suite == kScenarioSuite ? "" : scenario.name, point.name);
  };
  std::map<std::invoke_result_t<decltype(key_of), SweepPoint>, std::string> owners;
  for (const SweepPoint& point : state_.points)
    if (point.disturbance == Disturbance::reset && point.was_reached())
      owners.emplace(key_of(point), point.scenario);
  for (const bool is_repeatable : {true, false})
    for (const SweepPoint& point : state_.points)
      if (point.disturbance == Disturbance::reset &&
          state_.repeatable_scenarios.contains(point.scenario) == is_repeatable)
        owners.emplace(key_of(point), point.scenario);
  std::erase_if(state_.points, [&](const SweepPoint& point) {
    return point.disturbance == Disturbance::reset && point.outcome == PointOutcome::not_run &&
           owners.at(key_of(point)) != point.scenario;
  });
}

void SweepStrategy::queue_points() {
  std::vector<SweepPoint>& points = state_.points;
  std::map<std::string, size_t> scenario_order;
  for (const CaseSpec& scenario : options_.scenarios)
    scenario_order.emplace(scenario.name, scenario_order.size());
  std::ranges::stable_sort(points, {},
                           [&](const SweepPoint& point) { return scenario_order.at(point.scenario); });
  if (!state_.settings.is_exhaustive) drop_repeated_resets();
  sort_by_priority(points);
  if (!state_.settings.is_exhaustive && state_.settings.functions.empty()) limit_parks_per_place(points);
  if (!state_.settings.functions.empty())
    prefer_parks_in(options_.main_functions.empty() ? state_.settings.functions : options_.main_functions,
                    points, options_.distances);
  if (options_.position)
    std::ranges::stable_sort(points, {},
                             [&](const SweepPoint& point) { return options_.position->turn_of(point); });
  for (size_t index = 0; index < points.size(); ++index)
    if (points[index].outcome == PointOutcome::not_run) queue_.push_back(index);
}

void SweepStrategy::save_state(bool is_final) {
  // A state with all park points has megabytes, so saving it gets at most 1 % of the time.
  constexpr size_t kPointsOfSmallState = 1000;
  const HostClock::time_point start = HostClock::now();
  if (!is_final && state_.points.size() > kPointsOfSmallState && start < next_save_at_) return;
  state_.save(run_dir_);
  if (options_.position) options_.position->save();
  next_save_at_ = start + 100 * (HostClock::now() - start);
}

std::string SweepStrategy::progress_text() const {
  const auto count = [&](PointOutcome outcome) {
    return std::ranges::count(state_.points, outcome, &SweepPoint::outcome);
  };
  std::string out = fmt::format("{} of {} points, {} failed, {} distinct",
                                std::ssize(state_.points) - count(PointOutcome::not_run),
                                state_.points.size(), count(PointOutcome::failed), state_.findings.size());
  const ptrdiff_t left = count(PointOutcome::not_run);
  if (const ptrdiff_t done = std::ssize(state_.points) - left - points_done_at_start_;
      options_.prints_remaining_time && done > 0 && left > 0)
    out += fmt::format(", about {} for the rest",
                       approximate_duration((HostClock::now() - points_started_at_) / done * left));
  for (const auto& [number, task] : running_)
    out += task.kind == Task::Kind::record   ? "; recording " + options_.scenarios[task.index].name
           : task.kind == Task::Kind::repeat ? "; repeating " + state_.findings[task.index].name
                                             : "; " + state_.points[task.batch.front()].full_name();
  return out;
}

std::optional<Trial> SweepStrategy::next_trial(const Trial*) {
  Task task{Task::Kind::points};
  if (!tasks_.empty()) {
    task = tasks_.front();
    tasks_.pop_front();
  } else {
    if (points_to_start_ > 0) task.batch = queue_.take_batch();
    if (task.batch.empty()) return std::nullopt;
    points_to_start_ -= std::ssize(task.batch);
  }
  std::vector<SweepPoint> points;
  for (const size_t index : task.batch) points.push_back(state_.points[index]);
  if (task.kind == Task::Kind::repeat) points.push_back(state_.findings[task.index].point);
  const CaseSpec& scenario = points.empty() ? options_.scenarios[task.index] : scenario_of(points.front());
  nlohmann::json input{{"scenario", scenario.suite + "." + scenario.name}, {"settings", state_.settings}};
  Trial trial{.test = "Sweep." + scenario.name, .repetition = trial_count_++, .known_red = true};
  if (!points.empty()) {
    input["batch"] = points;
    trial.as = points.size() == 1 ? points.front().full_name()
                                  : fmt::format("{}/{}-batch{}", scenario.name,
                                                name_of(points.front().disturbance), trial.repetition);
    trial.keeps_clock = true;
  }
  write_file(sweep_trial_file(run_dir_, run_.seed + trial.repetition), json_text(input));
  running_.emplace(trial.repetition, task);
  return trial;
}

void SweepStrategy::on_result(const Trial& trial, CaseResult& result) {
  constexpr int kMaxErrorsInARow = 3;
  const Task task = running_.extract(trial.repetition).mapped();
  const fs::path file = sweep_trial_file(run_dir_, run_.seed + trial.repetition);
  const nlohmann::json output = parse_json(read_file(file));
  fs::remove(file);
  status_line_.clear();
  if (result.verdict == Verdict::error) {
    print_remark("{}: {}", result.full_name(), first_line(result.reason()));
    if (++errors_in_a_row_ < kMaxErrorsInARow) return;
    save_state(true);
    fail(ErrorKind::infra, "{} trials in a row have ended with an infrastructure error", kMaxErrorsInARow);
  }
  errors_in_a_row_ = 0;
  if (result.verdict == Verdict::skip && !pool_->stop_reason().empty()) return;
  if (task.kind == Task::Kind::record) on_recording(options_.scenarios[task.index], output, result);
  if (task.kind == Task::Kind::points) on_batch(task.batch, output, result);
  if (task.kind == Task::Kind::repeat) on_repetition(state_.findings[task.index], result);
  save_state(result.failed());
}

Strategy::Conclusion SweepStrategy::conclude(WorkerPool& pool) {
  const std::vector<CaseResult>& cases = pool.result().cases;
  const auto count = [&](PointOutcome outcome) {
    return std::ranges::count(state_.points, outcome, &SweepPoint::outcome);
  };
  Conclusion out{.code = 0, .html_section = sweep_html(state_), .print_summary = false, .out = options_.out};
  if (options_.only_lists ? state_.points.empty()
                          : count(PointOutcome::passed) + count(PointOutcome::known) == 0)
    out.code = 4;
  // A known bug excuses the failure of a recording, but not the loss of all points of its scenario.
  std::string lost;
  for (const auto& [scenario, recordings] : excused_recordings_)
    if (recordings >= kMaxRecordings && !state_.recorded_events.contains(scenario)) lost += " " + scenario;
  if (!lost.empty()) out.code = 4;
  if (std::ranges::count(cases, Verdict::error, &CaseResult::verdict) > 0) out.code = 3;
  if (has_unusable_scenario_) out.code = 2;
  if (!state_.findings.empty() ||
      std::ranges::any_of(cases, [](const CaseResult& one) { return one.failed() && one.has_verdict(); }))
    out.code = 1;
  if (options_.only_lists)
    for (const SweepPoint& point : state_.points)
      out.text += fmt::format("{:56} fault {}\n", point.full_name(), point.fault().text());
  out.text += sweep_summary(state_);
  out.headline = options_.only_lists ? "The sweep has only listed its points" : sweep_headline(state_);
  if (!options_.only_lists) store_counted_tests(pool.result(), points_as_tests(state_));
  if (!state_.findings.empty()) out.text += fmt::format("folders   {}\n", (run_dir_ / "findings").native());
  out.text += fmt::format("report    {}\n", (run_dir_ / "index.html").native());
  if (count(PointOutcome::not_run) > 0 || !pool.stop_reason().empty())
    out.remark = fmt::format("to continue: {} {}", invoked_program_name(),
                             shell_line({"sweep", "--resume", run_dir_.native()}));
  else if (out.code == 4 && state_.points.empty() && excused_recordings_.empty() &&
           state_.resets_omitted_for.empty())
    out.remark = state_.settings.functions.empty()
                     ? "no point was selected: --list without --points shows the points of --disturb"
                     : "no scenario has reached a place in these functions at which a task can wait";
  if (!lost.empty())
    out.remark = fmt::format("a known bug has failed every recording of{}{}{}", lost,
                             out.remark.empty() ? "" : "; ", out.remark);
  return out;
}

}  // namespace o2lab
