// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab run: the verdicts of the selected cases.
#include "cli/run.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "base/error.h"
#include "base/installed.h"
#include "base/shell_words.h"
#include "bugs/expected_failures.h"
#include "cli/gtest_flags.h"
#include "cli/known_failures.h"
#include "cli/last_durations.h"
#include "cli/make_ready.h"
#include "cli/resume.h"
#include "cli/run_remote.h"
#include "cli/selection.h"
#include "cli/suite.h"
#include "cli/unpatched_hint.h"
#include "report/outcome.h"
#include "report/request_options.h"
#include "report/text.h"
#include "run/admission.h"
#include "run/first_lines.h"
#include "run/gtest_front.h"
#include "run/kernel_choice.h"
#include "run/rounds.h"
#include "run/run_trials.h"
#include "script/suite_case.h"
#include "stats/failure_rate.h"

namespace o2lab {

namespace {

/// Takes the durations from the plan, if there is one: each shard of a night has its own folder, which has no
/// earlier runs.
std::function<Duration(const RegisteredCase&)> expected_in(const RunArguments& options) {
  return durations_by_name(options.planned.empty() ? last_durations(options.run.results) : options.planned);
}

int rounds_of(const RunArguments& options) {
  return count_rounds(options.repeat, testing::GTEST_FLAG(repeat));
}

class Verdicts : public Strategy {
 public:
  Verdicts(const RunArguments& options, const ExpectedFailures& expected, ResumeState earlier);
  const WorkerPool::Limits& limits() const { return limits_; }
  void begin(WorkerPool& labs) override;
  void work(WorkerPool& labs) override;
  std::optional<Trial> next(const Trial*) override;
  void take(const Trial& trial, CaseResult& result) override;
  Answer answer(WorkerPool& labs) override;

 private:
  void plan_rounds(WorkerPool& labs, const Rounds::Cases& cases);
  bool answered(const RegisteredCase& one) const { return rate_ && rate_->answered(one.full_name()); }
  void print_progress(const CaseResult& result);

  const RunArguments& options_;
  const ExpectedFailures& expected_;
  ResumeState earlier_;
  std::set<std::pair<std::string, unsigned>> kept_;  ///< case and round of the results from before
  const int repeat_;
  WorkerPool::Limits limits_;
  std::optional<RateQuestion> rate_;  ///< of --until-confident
  std::optional<Rounds> rounds_;
  int over_ = 0, total_ = 0;
};

Verdicts::Verdicts(const RunArguments& options, const ExpectedFailures& expected, ResumeState earlier)
    : options_(options),
      expected_(expected),
      earlier_(std::move(earlier)),
      repeat_(rounds_of(options)),
      limits_(limits_of(options)) {
  limits_.stop_at_failure = options.run.keep || testing::GTEST_FLAG(fail_fast);
  limits_.quiet = testing::GTEST_FLAG(brief);
  if (!options.resume.empty()) limits_.first_lab = earlier_.progress.next_lab();
  if (options.until_confident > 0)
    rate_.emplace(RateQuestion::Options{options.until_confident, options.within, options.rate});
  for (const CaseResult& one : earlier_.kept) {
    kept_.emplace(one.full_name(), static_cast<unsigned>(one.seed - earlier_.progress.run().seed));
    if (rate_ && one.has_verdict()) rate_->add(one);
  }
}

void Verdicts::begin(WorkerPool& labs) {
  labs.result().shard = options_.line.shard;
  if (options_.resume.empty()) {
    labs.journal() = Journal(labs.run_dir(), asked_of(options_), labs.result());
  } else {
    labs.journal() = std::move(earlier_.progress);
    labs.journal().add_start(limits_.first_lab);
    for (const CaseResult& one : earlier_.kept)
      if (!one.has_verdict()) labs.journal().add(one);  // given up by this sitting
    labs.result().cases = std::move(earlier_.kept);
  }
}

void Verdicts::work(WorkerPool& labs) {
  run_by_gtest({.cases = wanted_cases(options_),
                .skip_reason = [this](const CaseSpec& spec) { return why_skipped(options_.run, spec); },
                .chosen = [&](const Rounds::Cases& cases) { plan_rounds(labs, cases); },
                .answered = [this](const RegisteredCase& one) { return answered(one); },
                .rounds = repeat_,
                .until_fail = options_.until_fail,
                .prints = wants_gtest_lines(options_.line.args)},
               labs, *this);
}

void Verdicts::plan_rounds(WorkerPool& labs, const Rounds::Cases& cases) {
  // The first line waits until here, because GoogleTest's filter decides which kernels and stacks run.
  std::vector<Trial> trials;
  for (const RegisteredCase* one : cases) trials.push_back({.test = one->full_name()});
  print_first_lines(labs, options_.run, trials);
  if (rate_)
    for (const RegisteredCase* one : cases) rate_->expect(one->full_name());
  total_ = static_cast<int>(cases.size()) * repeat_;
  over_ = static_cast<int>(kept_.size());
  rounds_.emplace(cases,
                  Rounds::Options{.labs = limits_.labs,
                                  .rounds = static_cast<unsigned>(repeat_),
                                  .expected = expected_in(options_),
                                  .fits = fits_this_host(options_.run),
                                  .answered = [this](const RegisteredCase& one) { return answered(one); },
                                  .kept =
                                      [this](const RegisteredCase& one, unsigned round) {
                                        return kept_.contains({one.full_name(), round});
                                      }});
}

std::optional<Trial> Verdicts::next(const Trial*) {
  const std::optional<Rounds::Turn> turn = rounds_->next();
  if (!turn) return std::nullopt;
  return Trial{.test = turn->one->full_name(), .repetition = turn->round};
}

void Verdicts::take(const Trial& trial, CaseResult& result) {
  rounds_->ended(trial.test, trial.repetition, result.waited());
  expected_.judge(result);
  if (rate_ && result.verdict != Verdict::skip) rate_->add(result);
  if (options_.until_fail && result.failed()) rounds_->stop();
  if (!limits_.quiet) print_progress(result);
}

/// Prints the end of a case at once. GoogleTest prints its lines in its own order, maybe minutes later.
void Verdicts::print_progress(const CaseResult& result) {
  const std::string ended =
      fmt::format("{}: {} after {}", result.full_name(), name_of(result.verdict), human(result.waited()));
  ++over_;
  if (options_.until_fail || rate_) return fmt::print(stderr, "o2lab: case {} over: {}\n", over_, ended);
  const std::optional<Duration> left = over_ < total_ ? rounds_->time_left() : std::nullopt;
  fmt::print(stderr, "o2lab: case {} of {} over: {}{}\n", over_, total_, ended,
             left ? fmt::format("; about {} left", roughly(*left)) : "");
}

Strategy::Answer Verdicts::answer(WorkerPool& labs) {
  RunResult& run = labs.result();
  if (!options_.resume.empty()) merge_into_resumed(labs.journal(), run);
  // Intervals for a fixed number of trials are then invalid.
  if (options_.until_fail || rate_) run.statistics["sampling"] = "outcome";
  if (rate_) add_rate_answer(run, *rate_);
  // GoogleTest can end a round by itself, as --gtest_fail_fast does at a failure from before --resume.
  const ptrdiff_t ran =
      std::ranges::count_if(run.cases, [](const CaseResult& one) { return one.verdict != Verdict::skip; });
  if (run.unfinished.empty() && !options_.until_fail && !rate_ && ran < total_)
    run.unfinished = fmt::format("it has {} of {} results", ran, total_);
  run.unmet = unmet_conditions(run, options_.no_skips && run.unfinished.empty());
  Answer out;
  out.remark = hint_for_passed_script(options_.run, options_.named, run.cases);
  if (!run.unmet.empty()) out.remark = run.unmet.front();
  if (labs.interrupted())
    out.remark = fmt::format("to go on: {} run --resume {}", typed_program(), shell_line({labs.run_dir()}));
  return out;
}

/// True if there is nothing left to resume. Cases that the lab could not judge are tried again.
bool has_ended(const Journal& progress) {
  return progress.ended() && std::ranges::none_of(progress.run().cases, [](const CaseResult& one) {
           return one.verdict == Verdict::error;
         });
}

}  // namespace

WorkerPool::Limits limits_of(const RunArguments& options) {
  return {.labs = labs_at_once(options.jobs, options.run.accel),
          .longest = kLongestTrial + options.limit.value_or(Duration::zero())};
}

int run_cases(const RunArguments& given, const StopFd& stop) {
  std::optional<SuiteOfUser> suite;
  if (!given.suite.empty()) suite.emplace(given, stop);
  const RunArguments& options = suite ? suite->options() : given;
  if (const std::optional<OtherHost> host = other_host(options.run.connect))
    return run_remote(*host, options, stop);
  if (!options.against.empty()) return run_against(options, stop);
  if (!options.plan.empty() && options.patterns.empty()) {
    fmt::print(stderr, "o2lab: the plan has no case of leg {} for shard {}\n", options.leg,
               options.line.shard.index);
    return 4;
  }
  refuse_unknown(options.patterns);
  if (testing::GTEST_FLAG(list_tests)) return list_by_gtest(wanted_cases(options));
  make_ready(options.run, stop);
  ensure_kernel_built(options.run.repository, options.run.flavour, stop, stdout);
  build_for_cases(options.run, options, stop);
  const ExpectedFailures expected = known_failures_of(options);
  if (suite)
    judge_tests_by([&expected, flavour = options.run.flavour](CaseResult& test) {
      test.flavour = flavour;
      expected.judge(test);
    });
  ResumeState earlier;
  if (!options.resume.empty()) earlier = load_resume_state(options);
  if (has_ended(earlier.progress)) {
    fmt::print(stderr, "o2lab: {}: nothing is left to run\n", options.resume);
    return report_finished_run(options.resume);
  }
  RunOptions of_labs = options.run;
  of_labs.as_expected = [&expected](const CaseResult& result) { return expected.as_expected(result); };
  Verdicts verdicts(options, expected, std::move(earlier));
  return run_trials(verdicts, of_labs, verdicts.limits(), stop);
}

}  // namespace o2lab
