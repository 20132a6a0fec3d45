// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab run --against: one case on two kernels in turn.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/valid_text.h"
#include "cli/gtest_flags.h"
#include "cli/last_durations.h"
#include "cli/make_ready.h"
#include "cli/run.h"
#include "cli/selection.h"
#include "run/admission.h"
#include "run/first_lines.h"
#include "run/kernel_choice.h"
#include "run/rounds.h"
#include "run/run_trials.h"
#include "script/suite_case.h"
#include "stats/comparison.h"
#include "stats/finding_comparison.h"
#include "stats/kernel_comparison.h"
#include "suite/test_result.h"

namespace o2lab {

namespace {

/// Compares two kernels by the same cases. Two rounds make a pair, which has one seed.
class Against : public Strategy {
 public:
  Against(const RunArguments& options, int labs);
  void begin(WorkerPool& labs) override {
    run_dir_ = labs.run_dir();
    std::vector<Trial> trials;
    for (const RegisteredCase* one : cases_)
      for (const std::string& kernel : kernels_)
        trials.push_back({.test = one->full_name(), .kernel = kernel});
    print_first_lines(labs, options_.run, trials);
    labs.result().kernel.description +=
        " against " + describe(load_kernel(options_.run.repository, kernels_[1]));
  }
  std::optional<Trial> next(const Trial*) override;
  void take(const Trial& trial, CaseResult& result) override;
  Answer answer(WorkerPool& labs) override;

 private:
  KernelComparison::Options comparison_options() const;
  bool findings_differ(const std::string& test) const;
  bool compare_tests(RunResult& result, const fs::path& run_dir) const;
  std::vector<std::string> answer_lines(std::vector<std::string> of_tests) const;

  const RunArguments& options_;
  const std::array<std::string, 2> kernels_;
  Rounds::Cases cases_;
  std::map<std::string, KernelComparison> comparisons_;  ///< by case
  std::map<std::string, FindingComparison> findings_;    ///< by case, and by test of a suite
  fs::path run_dir_;
  std::optional<Rounds> rounds_;
};

Against::Against(const RunArguments& options, int labs)
    : options_(options), kernels_{options.run.flavour, options.against} {
  const bool until_confident = options.until_confident > 0;
  for (const RegisteredCase* one : wanted_cases(options)) {
    std::string why = lacks_image(options.run, one->spec);
    for (const std::string& kernel : kernels_)
      if (why.empty()) why = lacks(options.run.repository, kernel, one->spec);
    if (!why.empty()) {
      fmt::print("o2lab: {} is left out: {}\n", one->full_name(), why);
      continue;
    }
    cases_.push_back(one);
    comparisons_.emplace(one->full_name(), KernelComparison(comparison_options()));
  }
  if (cases_.empty())
    fail(ErrorKind::input, "no case is left to compare {} and {} by", kernels_[0], kernels_[1]);
  rounds_.emplace(cases_, Rounds::Options{.labs = labs,
                                          .rounds = 2 * static_cast<unsigned>(options.repeat),
                                          .expected = durations_by_name(last_durations(options.run.results)),
                                          .answered = [this, until_confident](const RegisteredCase& one) {
                                            return until_confident &&
                                                   (comparisons_.at(one.full_name()).answered() ||
                                                    findings_differ(one.full_name()));
                                          }});
}

KernelComparison::Options Against::comparison_options() const {
  const bool until_confident = options_.until_confident > 0;
  return {.a = kernels_[0],
          .b = kernels_[1],
          .until_confident = until_confident,
          .confidence = until_confident ? options_.until_confident : 0.95,
          .within = options_.within};
}

bool Against::findings_differ(const std::string& test) const {
  const auto found = findings_.find(test);
  return found != findings_.end() && std::ranges::any_of(found->second.tallies(), &FindingTally::differs);
}

std::optional<Trial> Against::next(const Trial*) {
  const std::optional<Rounds::Turn> turn = rounds_->next();
  if (!turn) return std::nullopt;
  const unsigned pair = turn->round / 2, half = turn->round % 2;
  // Nodes boot: trials from a checkpoint would not be independent, as all would start from one random state.
  return Trial{.test = turn->one->full_name(),
               .repetition = pair,
               .kernel = kernels_.at(kernel_for_trial(options_.run.seed, pair, half)),
               .boots = true,
               .side = static_cast<int>(half)};
}

void Against::take(const Trial& trial, CaseResult& result) {
  const auto half = static_cast<unsigned>(trial.side);
  rounds_->ended(trial.test, 2 * trial.repetition + half, result.waited());
  result.flavour = trial.kernel;  // also if the lab died
  comparisons_.at(trial.test)
      .add(trial.repetition, kernel_for_trial(options_.run.seed, trial.repetition, half), result);
  RunResult alone;
  alone.cases = {result};
  for (const CaseResult& one : without_count_of_tests(with_tests(alone, run_dir_).cases))
    findings_.try_emplace(one.full_name(), comparison_options())
        .first->second.add(kernel_for_trial(options_.run.seed, trial.repetition, half), trial.repetition,
                           one);
  fmt::print("[{:>5}] {:<5} {:>8}  {} on {}{}\n", trial.repetition + 1, name_of(result.verdict),
             human(result.waited()), result.full_name(), result.flavour,
             result.verdict == Verdict::pass ? "" : ": " + result.reason());
}

/// Compares the single tests of suites and reports each that failed on only one of the kernels. Returns
/// whether any failed only on the first.
bool Against::compare_tests(RunResult& result, const fs::path& run_dir) const {
  std::array<std::vector<Sample>, 2> samples;
  for (const CaseResult& one : with_tests(result, run_dir).cases)
    if (is_test(one))
      samples.at(one.flavour == kernels_[0] ? 0 : 1)
          .push_back({one.full_name(), one.failed_as_expected() ? "skip" : name_of(one.verdict), {}});
  const Comparison all = compare(samples[1], samples[0]);
  const auto tell = [&](const std::vector<ComparedVerdict>& tests, const char* what) {
    for (const ComparedVerdict& one : tests)
      result.answers.push_back(fmt::format("{}: {} on {}: {} of {} failed, {} of {} on {}", one.test, what,
                                           kernels_[0], one.b_failed, one.b_ran, one.a_failed, one.a_ran,
                                           kernels_[1]));
  };
  tell(all.new_failures, "new failure");
  tell(all.mended, "no failure");
  return !all.new_failures.empty();
}

/// What the summary and the page begin with: the surest difference first, and of several cases only those
/// that failed.
std::vector<std::string> Against::answer_lines(std::vector<std::string> of_tests) const {
  Rounds::Cases told = cases_;
  const auto of = [this](const RegisteredCase* one) -> const KernelComparison& {
    return comparisons_.at(one->full_name());
  };
  if (told.size() > 1) std::erase_if(told, [&](const RegisteredCase* one) { return of(one).all_passed(); });
  std::ranges::stable_sort(told, {}, [&](const RegisteredCase* one) { return -of(one).confidence(); });
  std::vector<std::string> out = std::move(of_tests);
  for (const RegisteredCase* one : told) {
    const bool rates_only = of(one).differ() || !findings_differ(one->full_name());
    out.push_back(one->full_name() + " " +
                  (rates_only ? of(one).answer() : "fails differently on the two kernels"));
  }
  if (out.empty())
    out.push_back(
        fmt::format("None of {} cases fails on {} or on {}", cases_.size(), kernels_[0], kernels_[1]));
  constexpr size_t kMaxFindings = 20;
  const std::vector<std::string> findings = finding_lines(findings_, kernels_);
  for (size_t i = 0; i < std::min(findings.size(), kMaxFindings); ++i) out.push_back(findings[i]);
  if (findings.size() > kMaxFindings)
    out.push_back(fmt::format("and {} more findings; against.json has all", findings.size() - kMaxFindings));
  return out;
}

Strategy::Answer Against::answer(WorkerPool& labs) {
  RunResult& result = labs.result();
  result.kernel.flavour = fmt::format("{} against {}", kernels_[0], kernels_[1]);
  nlohmann::json comparisons = nlohmann::json::array();
  bool differ = false;
  for (const RegisteredCase* one : cases_) {
    const KernelComparison& comparison = comparisons_.at(one->full_name());
    result.answers.push_back(one->full_name() + ": " + comparison.text());
    comparisons.push_back(comparison.json());
    comparisons.back()["case"] = one->full_name();
    nlohmann::json& findings = comparisons.back()["findings"] = nlohmann::json::array();
    for (const auto& [test, of_test] : findings_) {
      if (test != one->full_name() &&
          !(one->spec.suite == kSuiteOfUser && test.starts_with(one->full_name() + "/")))
        continue;
      for (const FindingTally& tally : of_test.tallies()) {
        differ = differ || tally.differs;
        if (!tally.id) continue;
        findings.push_back(tally_json(tally, {"kernel", "against"}));
        findings.back()["test"] = test;
      }
    }
    differ = differ || comparison.differ();
  }
  differ = compare_tests(result, labs.run_dir()) || differ;
  result.statistics["answer"] =
      answer_lines({result.answers.begin() + std::ssize(cases_), result.answers.end()});
  if (options_.until_confident > 0) result.statistics["sampling"] = "outcome";
  result.statistics["comparisons"] = comparisons;
  return {.code = differ ? 1 : exit_code_without_difference(result.cases),
          .files = {{"against.json", json_text(comparisons, 2) + "\n"}}};
}

}  // namespace

int run_against(const RunArguments& options, const StopFd& stop) {
  refuse_gtest_choice("--against");
  if (!options.expected.empty()) fail(ErrorKind::input, "--against: --expected has no effect");
  refuse_unknown(options.patterns);
  make_ready(options.run, stop);
  for (const std::string& kernel : {options.run.flavour, options.against})
    ensure_kernel_built(options.run.repository, kernel, stop, stdout);
  const WorkerPool::Limits limits = limits_of(options);
  Against strategy(options, limits.labs);
  return run_trials(strategy, options.run, limits, stop);
}

}  // namespace o2lab
