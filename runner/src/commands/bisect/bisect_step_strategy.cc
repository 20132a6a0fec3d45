// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bisect/bisect_step_strategy.h"

#include <fmt/format.h>

#include <cmath>

#include "base/text/valid_text.h"
#include "commands/bisect/bisect_record.h"
#include "history/stored_runs.h"
#include "judge/case_skip.h"
#include "report/formats/json.h"
#include "report/formats/terminal_text.h"
#include "report/text/text.h"
#include "run/first_lines.h"
#include "stats/failure_rate.h"

namespace o2lab {

namespace {

/// Returns how many passes are needed to call a commit good. A bad commit that fails at `rate` passes that
/// many times in a row with a probability below (1 - confidence) / 16. The divisor is the number of steps in
/// a bisection of 2^16 commits.
int passes_needed_for_good_commit(double rate, double confidence) {
  constexpr double steps = 16;
  return rate >= 1 ? 1 : static_cast<int>(std::ceil(std::log((1 - confidence) / steps) / std::log1p(-rate)));
}

}  // namespace

void BisectStepStrategy::on_start(WorkerPool& pool) {
  run_dir_ = pool.run_dir();
  print_first_lines(pool, options_.run, {{.test = case_name_, .kernel = kernel_}});
}

std::optional<Trial> BisectStepStrategy::next_trial(const Trial*) {
  if (git_bisect_exit_code_) return std::nullopt;
  return Trial{.test = case_name_, .repetition = started_trials_++, .kernel = kernel_, .boots = true};
}

void BisectStepStrategy::on_result(const Trial& trial, CaseResult& result) {
  if (result.verdict == Verdict::skip && !was_skipped_by_its_body(result)) return;  // interrupted
  warning_printer_.print_new(result);
  const auto line = find_symptom(options_.symptom, result, run_dir_);
  const std::optional<CaseResult> retried = result_of_retried_attempts(result);
  if (retried)
    print_wrapped(stdout, "o2lab: trial {}: retried after: {}\n", trial.repetition + 1,
                  main_failure_of(*retried));
  const bool passed =
      result.verdict == Verdict::pass && !(retried && find_symptom(options_.symptom, *retried, run_dir_));
  const bool is_other_failure = result.verdict == Verdict::fail && !line;
  print_wrapped(stdout, "o2lab: trial {}: {} after {}{}\n", trial.repetition + 1,
                is_other_failure ? "another failure, neither good nor bad," : name_of(result.verdict),
                human(result.waited()),
                line                              ? ": " + to_truncated_line(*line)
                : result.verdict == Verdict::pass ? ""
                                                  : ": " + result.reason());
  passed_trials_ += passed ? 1 : 0;
  inconclusive_in_a_row_ = passed ? 0 : inconclusive_in_a_row_ + 1;
  if (line)
    git_bisect_exit_code_ = kGitBisectBad;
  else if (too_many_inconclusive_trials(inconclusive_in_a_row_, passed_trials_ > 0))
    git_bisect_exit_code_ = kBisectInconclusive;
  else if (passed_trials_ >=
           passes_needed_for_good_commit(options_.bad_commit_failure_rate, options_.required_confidence))
    git_bisect_exit_code_ = kGitBisectGood;
}

Strategy::Conclusion BisectStepStrategy::conclude(WorkerPool& pool) {
  pool.result().statistics["sampling"] = "outcome";
  Conclusion out{.code = git_bisect_exit_code_.value_or(kGitBisectAbort),
                 .files = {{kReproductionFileName, pretty_json({{"case", case_name_}})}},
                 .print_summary = false};
  out.headline = out.code == kGitBisectGood  ? "The commit is good"
                 : out.code == kGitBisectBad ? "The commit is bad"
                                             : "The commit could not be judged";
  if (git_bisect_exit_code_ == kGitBisectGood)
    out.text = fmt::format("o2lab: good: {} passes, which is very unlikely at a failure rate of {:.3g} %\n",
                           passed_trials_, 100 * options_.bad_commit_failure_rate);
  return out;
}

}  // namespace o2lab
