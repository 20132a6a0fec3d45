// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/run_strategy.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "base/installed.h"
#include "base/shell_words.h"
#include "cli/gtest_flags.h"
#include "cli/last_durations.h"
#include "cli/unpatched_hint.h"
#include "report/outcome.h"
#include "report/request_options.h"
#include "report/text.h"
#include "run/first_lines.h"
#include "run/gtest_front.h"

namespace o2lab {

namespace {

/// Prefers the durations in the nightly plan, because each shard has its own results directory without
/// earlier runs.
std::function<Duration(const RegisteredCase&)> expected_durations(const RunArguments& options) {
  return durations_by_name(options.planned.empty() ? latest_case_durations(options.run.results_dir)
                                                   : options.planned);
}

}  // namespace

RunStrategy::RunStrategy(const RunArguments& options, const ExpectedFailures& expected, ResumeState earlier,
                         const WorkerPool::Limits& limits, Rounds::Fits fits)
    : options_(options),
      expected_(expected),
      earlier_(std::move(earlier)),
      repeat_(count_rounds(options.repeat, testing::GTEST_FLAG(repeat))),
      limits_(limits),
      fits_(std::move(fits)) {
  limits_.stop_at_failure = options.run.keep_failed_nodes || testing::GTEST_FLAG(fail_fast);
  limits_.quiet = testing::GTEST_FLAG(brief);
  if (!options.resume.empty()) limits_.first_worker = earlier_.journal.next_lab_number();
  if (options.until_confident > 0)
    rate_.emplace(RateEstimator::Options{options.until_confident, options.within, options.rate});
  for (const CaseResult& one : earlier_.finished_results) {
    kept_.emplace(one.full_name(), static_cast<unsigned>(one.seed - earlier_.journal.run().seed));
    if (rate_ && one.has_verdict()) rate_->add(one);
  }
}

void RunStrategy::on_start(WorkerPool& pool) {
  pool.result().shard = options_.line.shard;
  if (options_.resume.empty()) {
    pool.journal() = Journal(pool.run_dir(), make_run_request(options_), pool.result());
  } else {
    pool.journal() = std::move(earlier_.journal);
    pool.journal().begin_session(limits_.first_worker);
    for (const CaseResult& one : earlier_.finished_results)
      if (!one.has_verdict()) pool.journal().add(one);  // --resume has given up on this case
    pool.result().cases = std::move(earlier_.finished_results);
  }
}

void RunStrategy::run(WorkerPool& pool) {
  run_by_gtest({.cases = cases_selected_by(options_),
                .skip_reason = [this](const CaseSpec& spec) { return case_skip_reason(options_.run, spec); },
                .on_selected = [&](const Rounds::Cases& cases) { schedule_cases(pool, cases); },
                .is_settled = [this](const RegisteredCase& one) { return is_rate_known(one); },
                .rounds = repeat_,
                .until_fail = options_.until_fail,
                .print_gtest_lines = wants_gtest_output(options_.line.args)},
               pool, *this);
}

void RunStrategy::schedule_cases(WorkerPool& pool, const Rounds::Cases& cases) {
  // The first line is printed only now, because GoogleTest's filter decides which kernels and stacks run.
  std::vector<Trial> trials;
  for (const RegisteredCase* one : cases) trials.push_back({.test = one->full_name()});
  print_first_lines(pool, options_.run, trials);
  if (rate_)
    for (const RegisteredCase* one : cases) rate_->add_case(one->full_name());
  total_ = static_cast<int>(cases.size()) * repeat_;
  finished_ = static_cast<int>(kept_.size());
  rounds_.emplace(
      cases, Rounds::Options{.workers = limits_.workers,
                             .rounds = static_cast<unsigned>(repeat_),
                             .expected_duration = expected_durations(options_),
                             .fits = fits_,
                             .is_settled = [this](const RegisteredCase& one) { return is_rate_known(one); },
                             .has_result =
                                 [this](const RegisteredCase& one, unsigned round) {
                                   return kept_.contains({one.full_name(), round});
                                 }});
}

std::optional<Trial> RunStrategy::next_trial(const Trial*) {
  const std::optional<Rounds::Slot> slot = rounds_->next();
  if (!slot) return std::nullopt;
  return Trial{.test = slot->one->full_name(), .repetition = slot->round};
}

void RunStrategy::on_result(const Trial& trial, CaseResult& result) {
  rounds_->on_end(trial.test, trial.repetition, result.waited());
  expected_.apply_to_result(result);
  if (rate_ && result.verdict != Verdict::skip) rate_->add(result);
  if (options_.until_fail && result.failed()) rounds_->stop();
  if (!limits_.quiet) print_progress(result);
}

/// Reports the end of a case at once. GoogleTest prints its lines in its own order, possibly minutes later.
void RunStrategy::print_progress(const CaseResult& result) {
  const std::string ended =
      fmt::format("{}: {} after {}", result.full_name(), name_of(result.verdict), human(result.waited()));
  ++finished_;
  if (options_.until_fail || rate_)
    return fmt::print(stderr, "o2lab: finished case {}: {}\n", finished_, ended);
  const std::optional<Duration> left = finished_ < total_ ? rounds_->time_left() : std::nullopt;
  fmt::print(stderr, "o2lab: finished case {} of {}: {}{}\n", finished_, total_, ended,
             left ? fmt::format("; about {} left", approximate_duration(*left)) : "");
}

Strategy::Conclusion RunStrategy::conclude(WorkerPool& pool) {
  RunResult& result = pool.result();
  if (!options_.resume.empty()) merge_into_resumed_run(pool.journal(), result);
  // The number of trials depends on their outcome, so confidence intervals for a fixed number do not apply.
  if (options_.until_fail || rate_) result.statistics["sampling"] = "outcome";
  if (rate_) store_rate_result(result, *rate_);
  // GoogleTest can end a round by itself, as --gtest_fail_fast does at a failure from before --resume.
  const ptrdiff_t ran =
      std::ranges::count_if(result.cases, [](const CaseResult& one) { return one.verdict != Verdict::skip; });
  if (result.unfinished.empty() && !options_.until_fail && !rate_ && ran < total_)
    result.unfinished = fmt::format("only {} of {} results are present", ran, total_);
  result.unmet = unmet_pass_conditions(result, options_.no_skips && result.unfinished.empty());
  Conclusion out;
  out.remark = hint_to_rerun_script_unpatched(options_.run, options_.typed_patterns, result.cases);
  if (!result.unmet.empty()) out.remark = result.unmet.front();
  if (pool.interrupted())
    out.remark =
        fmt::format("to resume: {} run --resume {}", invoked_program_name(), shell_line({pool.run_dir()}));
  return out;
}

}  // namespace o2lab
