// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/run_strategy.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "base/files/installed.h"
#include "base/files/sha256.h"
#include "base/shell_words.h"
#include "cli/cases/last_durations.h"
#include "cli/gtest_flags.h"
#include "cli/unpatched_hint.h"
#include "commands/run/budget.h"
#include "judge/case_skip.h"
#include "report/formats/terminal_text.h"
#include "report/outcome.h"
#include "report/request_options.h"
#include "report/text/run_caveats.h"
#include "report/text/text.h"
#include "run/first_lines.h"
#include "run/gtest_front.h"

namespace o2lab {

namespace {

/// Returns a function that gives the expected duration of a case. Durations from the nightly plan take
/// precedence, because a shard of that plan has no earlier runs.
std::function<Duration(const RegisteredCase&)> expected_durations(const RunArguments& options) {
  return options.planned_durations.empty() ? recorded_durations(options.run)
                                           : durations_by_name(options.planned_durations);
}

/// The position of a case relative to another does not depend on which further cases are selected.
Rounds::Cases in_random_order(Rounds::Cases cases, uint64_t seed) {
  std::map<const RegisteredCase*, std::string> keys;
  for (const RegisteredCase* one : cases) keys[one] = sha256_of(fmt::format("{} {}", seed, one->full_name()));
  std::ranges::sort(cases, {}, [&](const RegisteredCase* one) { return keys.at(one); });
  return cases;
}

}  // namespace

RunStrategy::RunStrategy(const RunArguments& options, const ExpectedFailures& expected, ResumeState earlier,
                         const WorkerPool::Limits& limits, Rounds::Fits fits)
    : options_(options),
      expected_failures_(expected),
      resume_state_(std::move(earlier)),
      round_count_(count_rounds(options.repeat, testing::GTEST_FLAG(repeat))),
      limits_(limits),
      fits_host_(std::move(fits)) {
  limits_.stop_at_failure = options.run.keep_failed_nodes || testing::GTEST_FLAG(fail_fast);
  limits_.quiet = testing::GTEST_FLAG(brief);
  if (!options.resume_dir.empty()) limits_.first_worker_number = resume_state_.journal.next_lab_number();
  if (options.until_confident > 0)
    rate_estimator_.emplace(RateEstimator::Options{options.until_confident, options.within, options.rate});
  for (const CaseResult& one : resume_state_.finished_results) {
    resumed_rounds_.emplace(one.full_name(),
                            static_cast<unsigned>(one.seed - resume_state_.journal.run().seed));
    if (rate_estimator_ && one.has_verdict()) rate_estimator_->add(one);
  }
}

void RunStrategy::on_start(WorkerPool& pool) {
  run_dir_ = pool.run_dir();
  pool.result().shard = options_.line.shard;
  if (options_.resume_dir.empty()) {
    pool.journal() = Journal(pool.run_dir(), make_run_request(options_), pool.result());
  } else {
    pool.journal() = std::move(resume_state_.journal);
    pool.journal().begin_session(limits_.first_worker_number);
    // These cases do not run again, and the journal drops earlier results without a verdict when it ends.
    for (const CaseResult& one : resume_state_.finished_results)
      if (!one.has_verdict()) pool.journal().add(one);
    pool.result().cases = std::move(resume_state_.finished_results);
  }
}

void RunStrategy::run(WorkerPool& pool) {
  run_with_gtest(
      {.cases = cases_selected_by(options_),
       .skip_reason = [this](const CaseSpec& spec) { return case_skip_reason(options_.run, spec); },
       .on_selected = [&](const Rounds::Cases& cases) { schedule_cases(pool, cases); },
       .is_settled = [this](const RegisteredCase& one) { return needs_no_more_rounds(one); },
       .rounds = round_count_,
       .until_fail = options_.until_fail,
       .print_gtest_lines = wants_gtest_output(options_.line.args)},
      pool, *this);
}

void RunStrategy::schedule_cases(WorkerPool& pool, const Rounds::Cases& cases) {
  // The run header is printed only now, because GoogleTest's filter decides which kernels and stacks run.
  std::vector<Trial> trials;
  for (const RegisteredCase* one : cases) trials.push_back({.test = one->full_name()});
  print_first_lines(pool, options_.run, trials);
  if (rate_estimator_)
    for (const RegisteredCase* one : cases) rate_estimator_->add_case(one->full_name());
  total_trials_ = static_cast<int>(cases.size()) * round_count_;
  finished_trials_ = static_cast<int>(resumed_rounds_.size());
  const bool keep_order = options_.random_order || (options_.budget_end && options_.patterns.size() > 1);
  const auto durations = expected_durations(options_);
  // In a short run, a delay of the longest case would delay the end.
  const bool is_long_run = std::ssize(cases) / limits_.workers > 2;
  rounds_.emplace(
      options_.random_order ? in_random_order(cases, options_.run.seed)
      : keep_order          ? in_order_of_patterns(cases, options_.patterns)
                            : cases,
      Rounds::Options{.workers = limits_.workers,
                      .rounds = static_cast<unsigned>(round_count_),
                      .expected_duration = durations,
                      .fits = fits_host_,
                      .is_settled = [this](const RegisteredCase& one) { return needs_no_more_rounds(one); },
                      .has_result =
                          [this](const RegisteredCase& one, unsigned round) {
                            return resumed_rounds_.contains({one.full_name(), round});
                          },
                      .keep_order = keep_order,
                      .first = is_long_run ? quick_first_case(cases, durations) : nullptr});
}

std::optional<Trial> RunStrategy::next_trial(const Trial*) {
  const std::optional<Rounds::Slot> slot = rounds_->next();
  if (!slot) return std::nullopt;
  return Trial{.test = slot->one->full_name(), .repetition = slot->round};
}

void RunStrategy::on_result(const Trial& trial, CaseResult& result) {
  rounds_->on_end(trial.test, trial.repetition, result.waited());
  expected_failures_.apply_to_result(result, run_dir_);
  for (const auto& [name, warning] : warnings_)
    if (name == trial.test && result.verdict != Verdict::skip) result.warnings.push_back({warning});
  if (rate_estimator_ && result.verdict != Verdict::skip) rate_estimator_->add(result);
  if ((options_.until_fail || rate_estimator_) && was_skipped_by_its_body(result))
    abandoned_cases_.insert(trial.test);
  if (options_.until_fail && result.failed()) rounds_->stop();
  ++finished_trials_;
  // GoogleTest prints its lines in its own order, possibly minutes later.
  if (!limits_.quiet)
    fmt::print(stderr, "{}\n",
               finished_case_line(progress().value_or(Progress()), result, terminal_of(stderr)));
}

std::optional<Progress> RunStrategy::progress() const {
  if (options_.until_fail || rate_estimator_ || !rounds_) return Progress{finished_trials_};
  return Progress{finished_trials_, total_trials_, rounds_->time_left()};
}

Strategy::Conclusion RunStrategy::conclude(WorkerPool& pool) {
  RunResult& result = pool.result();
  if (!options_.resume_dir.empty()) merge_into_resumed_run(pool.journal(), pool.run_dir(), result);
  if (const size_t omitted = count_omitted_cases(options_); omitted > 0)
    result.statistics[kOmittedCasesKey] = omitted;
  // The number of trials depends on their outcome, so confidence intervals for a fixed number do not apply.
  if (options_.until_fail || rate_estimator_) result.statistics["sampling"] = "outcome";
  if (rate_estimator_) store_rate_result(result, *rate_estimator_);
  // GoogleTest can end a round early. For example, --gtest_fail_fast stops at a failure that was recorded
  // before --resume.
  const ptrdiff_t ran = std::ranges::count_if(result.cases, [](const CaseResult& one) {
    return one.verdict != Verdict::skip || was_skipped_by_its_body(one);
  });
  if (result.unfinished.empty() && !pool.is_out_of_time() && !options_.until_fail && !rate_estimator_ &&
      ran < total_trials_)
    result.unfinished = fmt::format("only {} of {} results are present", ran, total_trials_);
  result.unmet = unmet_pass_conditions(result, options_.fail_on_skip && result.unfinished.empty());
  Conclusion out;
  out.remark = hint_to_rerun_script_unpatched(options_.run, options_.typed_patterns, result.cases);
  if (std::ranges::any_of(result.cases, is_skipped_for_budget))
    out.remark = fmt::format("the time budget is used up; to continue: {} run --resume {}",
                             invoked_program_name(), shell_line({pool.run_dir()}));
  if (!result.unmet.empty()) out.remark = result.unmet.front();
  if (pool.interrupted())
    out.remark =
        fmt::format("to resume: {} run --resume {}", invoked_program_name(), shell_line({pool.run_dir()}));
  return out;
}

}  // namespace o2lab
