// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_sweeper.h"

#include <algorithm>

#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "judge/case_skip.h"
#include "run/worker_pool.h"
#include "sweep/scenarios.h"
#include "sweep/sweep_report.h"
#include "sweep/sweep_trials.h"

namespace o2lab {

namespace {

/// Values of Trial::side. The trials of the comparisons have an index there.
constexpr int kSideOfSweep = -1, kSideOfCheck = -2;
/// Trial::repetition selects the file of a trial, and SweepStrategy numbers its own trials from 0.
constexpr unsigned kFirstPointRepetition = 2'000'000;

SweepState state_for_functions(const RunOptions& run, const std::string& kernel,
                               const ChangedFunctions& functions) {
  SweepState out;
  out.settings.kernel = kernel;
  out.settings.topology = run.topology;
  out.settings.disturbances = {std::begin(kDisturbances), std::end(kDisturbances)};
  out.settings.functions = functions.all();
  return out;
}

SweepStrategy::Options options_for_functions(SweepStrategy::Options options,
                                             const ChangedFunctions& functions) {
  options.main_functions = functions.changed;
  options.prints_remaining_time = false;
  return options;
}

}  // namespace

PatchSweeper::PatchSweeper(const RunOptions& run, const Options& options, ChangedFunctions functions,
                           Duration time)
    : SweepStrategy(run, state_for_functions(run, options.kernel.flavour, functions),
                    options_for_functions(options, functions)),
      seed_(run.seed),
      kernel_(options.kernel.flavour),
      scenario_count_(options.scenarios.size()),
      functions_(std::move(functions)),
      time_left_(time) {}

fs::path PatchSweeper::file_of(const Trial& trial) const {
  return sweep_trial_file(trial_dir_, seed_ + trial.repetition);
}

void PatchSweeper::run_with(WorkerPool& pool, const Comparisons& comparisons) {
  if (functions_.changed.empty()) return;
  fmt::print(stderr, "o2lab: recording the scenarios, and then sweeping {} for about {}\n",
             functions_.description(), human(time_left_));
  trial_dir_ = pool.run_dir();
  workers_ = &pool;
  comparisons_ = &comparisons;
  run(pool);
  // Comparing a whole batch is slow, so that waits until none of its points has failed alone.
  for (const SweepFinding& finding : state().findings)
    if (finding.is_of_batch) checks_.emplace_back(finding, functions_.changed);
  pool.run(*this);
  comparisons_ = nullptr;
}

void PatchSweeper::on_failure(const SweepFinding& finding, bool) {
  if (!finding.is_of_batch) checks_.emplace_back(finding, functions_.changed);
}

std::optional<Trial> PatchSweeper::next_trial(const Trial* last) {
  if (std::optional<Trial> trial = comparisons_->strategy.next_trial(last)) return trial;
  if (comparisons_->ends_sweep()) return std::nullopt;
  if (std::optional<Trial> trial = next_trial_of_check()) return trial;
  // A recording is also the undisturbed run of its scenario.
  if (end_ && HostClock::now() >= *end_ && !is_recording_next()) return std::nullopt;
  std::optional<Trial> trial = SweepStrategy::next_trial(last);
  if (!trial) return std::nullopt;
  if (const HostClock::time_point now = HostClock::now(); !trial->as.empty())
    end_ = end_.value_or(now + time_left_);
  else if (end_ && now < *end_)
    time_left_ = *std::exchange(end_, std::nullopt) - now;
  trial->kernel = kernel_;
  trial->side = kSideOfSweep;
  return trial;
}

void PatchSweeper::on_result(const Trial& trial, CaseResult& result) {
  if (trial.side >= 0) return comparisons_->strategy.on_result(trial, result);
  result.flavour = trial.kernel;  // a result from a dead worker has no kernel yet
  if (result.verdict == Verdict::error && workers_->stop_reason().empty()) errors_.push_back(result);
  if (trial.side == kSideOfCheck) return on_result_of_check(trial, result);
  SweepStrategy::on_result(trial, result);
  fmt::print(stderr, "o2lab: {}: {}\n", result.full_name(),
             trial.as.empty() ? "the recording has ended" : progress_text());
}

bool PatchSweeper::is_compared(const std::string& cause) const {
  return std::ranges::any_of(compared_, [&](const auto& one) { return one.second.finding().cause == cause; });
}

bool PatchSweeper::needs_check(const SweepFinding& finding) const {
  // Many hangs have the same cause, so an old one must not hide a new one in another function. But an old
  // race may fail in all of them.
  constexpr int kMaxComparisonsOfCause = 3;
  const auto is_in_changed_function = [this](const SweepFinding& one) {
    return std::ranges::count(functions_.changed, one.point.parked_function()) > 0;
  };
  int comparisons = 0;
  for (const auto& [name, check] : compared_) {
    if (check.finding().cause != finding.cause) continue;
    if (check.finding().point.parked_function() == finding.point.parked_function()) return false;
    if (is_in_changed_function(check.finding()) == is_in_changed_function(finding)) ++comparisons;
  }
  return comparisons < kMaxComparisonsOfCause &&
         std::ranges::count(incomparable_points_, finding.point.scenario, &SweepPoint::scenario) == 0;
}

std::optional<Trial> PatchSweeper::next_trial_of_check() {
  if (is_check_running_) return std::nullopt;
  while (!checks_.empty() && !needs_check(checks_.front().finding())) checks_.pop_front();
  if (checks_.empty()) return std::nullopt;
  const SweepPoint& failed = checks_.front().finding().point;
  const SweepFailureCheck::Step& step = *checks_.front().step();
  Trial trial{.test = "Sweep." + failed.scenario,
              .kernel = step.is_on_base ? comparisons_->base_kernel : kernel_,
              .side = kSideOfCheck};
  prepare_trial(checks_.front().finding(), step.batch, trial);
  if (step.is_on_base) trial.as = failed.scenario + (step.batch.empty() ? "/base" : "/similar-parks");
  is_check_running_ = true;
  return trial;
}

void PatchSweeper::on_result_of_check(const Trial& trial, CaseResult& result) {
  const nlohmann::json output = parse_json(read_file(file_of(trial)));
  fs::remove(file_of(trial));
  is_check_running_ = false;
  if (!result.has_verdict() && !workers_->stop_reason().empty()) return;
  fmt::print(stderr, "o2lab: {} {} the patch: {}\n", result.full_name(),
             trial.kernel == kernel_ ? "with" : "without", result.failed() ? "failed" : "did not fail");
  if (trial.kernel == kernel_ && result.verdict == Verdict::fail)
    excuse_known_bugs(checks_.front().finding().point, result);
  checks_.front().on_result(result, output);
  if (checks_.front().step()) return;
  const SweepFailureCheck check = std::move(checks_.front());
  checks_.pop_front();
  const std::optional<CaseResult>& failure = check.repeated_failure();
  if (failure || !is_compared(check.finding().cause)) replace_finding(check.finding());
  if (check.is_incomparable())
    incomparable_points_.push_back(check.finding().point);
  else if (failure && compared_.emplace(failure->full_name(), check).second)
    comparisons_->add_failure(*find_case(trial.test), *failure);
}

void PatchSweeper::prepare_trial(const SweepFinding& finding, const std::vector<SweepPoint>& batch,
                                 Trial& trial) {
  trial.as = finding.point.full_name() + (finding.is_of_batch ? "-" + finding.name : "");
  trial.keeps_clock = !batch.empty();
  trial.known_red = true;  // the folder of the finding reproduces it
  trial.repetition = kFirstPointRepetition + repetition_count_++;
  SweepSettings settings = state().settings;
  settings.functions = functions_.changed;
  settings.functions.insert(settings.functions.end(), functions_.removed.begin(), functions_.removed.end());
  nlohmann::json input{{"scenario", fmt::format("{}.{}", kScenarioSuite, finding.point.scenario)},
                       {"settings", settings}};
  if (!batch.empty()) input["batch"] = batch;
  write_file(file_of(trial), json_text(input));
}

void PatchSweeper::prepare_repetition(const std::string& name, bool is_on_base, Trial& trial) {
  const SweepFailureCheck& check = compared_.at(name);
  prepare_trial(check.finding(), check.points(is_on_base), trial);
}

CaseResult PatchSweeper::end_repetition(const Trial& trial, CaseResult result, bool is_on_base) {
  fs::remove(file_of(trial));
  if (is_on_base && result.has_verdict()) reached_on_base_.insert(result.full_name());
  if (was_skipped_by_its_body(result)) {
    result.verdict = Verdict::pass;
    result.messages.clear();
  }
  return result;
}

std::string PatchSweeper::write_reproducer(const std::string& name) {
  try {
    replace_finding(compared_.at(name).finding());
  } catch (const Error& error) {
    // A full disk must not cost the answer.
    fmt::print(stderr, "o2lab: {}\n", error.what());
  }
  return fs::proximate(trial_dir_ / "findings" / compared_.at(name).finding().name / "steps.sh");
}

SweepOfChanges PatchSweeper::coverage() const {
  std::vector<std::string> uncompared;
  std::set<std::pair<std::string, std::string>> covered;  // names of findings and functions
  for (const auto& [name, check] : compared_)
    covered.emplace(check.finding().name, check.finding().point.parked_function());
  for (const SweepFinding& finding : state().findings) {
    const auto add = [&](const SweepPoint& point, const char* separator) {
      if (covered.emplace(finding.name, point.parked_function()).second)
        uncompared.push_back(point.full_name() + separator + first_line(finding.text));
    };
    add(finding.point, ": ");
    // The text is that of the first point, and can name another node.
    for (const SweepPoint& point : state().points)
      if (point.cause == finding.name) add(point, ": like ");
  }
  return {functions_, state(), scenario_count_, uncompared};
}

std::string PatchSweeper::html_section() const {
  return state().points.empty() ? "" : sweep_html(state());
}

}  // namespace o2lab
