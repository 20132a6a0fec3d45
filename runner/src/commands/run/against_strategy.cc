// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/against_strategy.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <nlohmann/json.hpp>
#include <set>

#include "base/files/installed.h"
#include "base/text/count_text.h"
#include "base/text/valid_text.h"
#include "cli/cases/last_durations.h"
#include "report/formats/terminal_text.h"
#include "run/admission.h"
#include "run/first_lines.h"
#include "script/suite_case.h"
#include "stats/comparison.h"
#include "stats/phase_comparison.h"
#include "suite/test_result.h"

namespace o2lab {

namespace {

/// The smallest number of runs with which the rank test of compare_costs() reaches its confidence.
constexpr size_t kMinRunsForCostTimings = 5;

/// Returns a line for each grown cost, the accepted ones last, and says what was not compared.
std::vector<std::string> cost_lines(std::vector<CostComparison> costs, const std::string& kernel) {
  std::stable_partition(costs.begin(), costs.end(), std::mem_fn(&CostComparison::is_unaccepted_growth));
  std::vector<std::string> out;
  for (const CostComparison& cost : costs)
    if (cost.grown)
      out.push_back(fmt::format("{} costs more on {}: {}", cost.case_name, kernel, cost.change_text()));
  std::set<std::string> compared_cases;
  for (const CostComparison& cost : costs) compared_cases.insert(cost.case_name);
  const bool timings_judged = std::ranges::all_of(costs, [](const CostComparison& cost) {
    return std::min(cost.runs, cost.base_runs) >= kMinRunsForCostTimings;
  });
  if (out.empty())
    out.push_back(fmt::format("No {} has grown on {} in {} that passed on both kernels",
                              timings_judged ? "cost" : "count per operation", kernel,
                              format_count_with_noun(compared_cases.size(), "case")));
  if (!timings_judged)
    out.push_back(fmt::format("Comparing the timings takes {0} passed runs on each kernel: --repeat {0}",
                              kMinRunsForCostTimings));
  return out;
}

std::vector<ComparedPhase> compare_phases(const RunResult& run, const std::string& kernel) {
  PhaseComparison comparison;
  for (const CaseResult& one : run.cases)
    if (one.verdict == Verdict::pass)
      comparison.add(one.flavour == kernel ? PhaseComparison::Side::tested : PhaseComparison::Side::base,
                     one.full_name(), phase_intervals_of(one));
  return comparison.compare();
}

std::vector<std::string> phase_lines(const std::vector<ComparedPhase>& phases, const std::string& kernel) {
  std::vector<std::string> out;
  for (const ComparedPhase& phase : phases)
    if (phase.is_slower)
      out.push_back(fmt::format(
          "{} is slower on {}: {:.2f} s instead of {:.2f} s, in {} pairs of runs of {}", phase.name, kernel,
          typical_seconds(phase.seconds), typical_seconds(phase.base_seconds), phase.seconds.size(),
          phase.cases.size() == 1 ? phase.cases.front()
                                  : format_count_with_noun(phase.cases.size(), "case")));
  const auto undecided =
      std::ranges::count_if(phases, [](const ComparedPhase& phase) { return !phase.shift.has_interval; });
  if (undecided > 0)
    out.push_back(fmt::format("Comparing {0} of the {1} failover phases takes more runs: --repeat {2}",
                              undecided, phases.size(), kMinPairsForPhases));
  if (out.empty()) out.push_back("No failover phase is slower on " + kernel);
  return out;
}

}  // namespace

AgainstStrategy::AgainstStrategy(const RunArguments& options, Rounds::Cases cases,
                                 std::string other_description, int workers, AcceptedCosts accepted_costs)
    : options_(options),
      kernels_{options.run.flavour, options.against},
      cases_(std::move(cases)),
      other_description_(std::move(other_description)),
      accepted_costs_(std::move(accepted_costs)) {
  const bool until_confident = options.until_confident > 0;
  for (const RegisteredCase* one : cases_)
    comparisons_.emplace(one->full_name(), KernelComparison(comparison_options()));
  rounds_.emplace(
      cases_, Rounds::Options{.workers = workers,
                              .rounds = 2 * static_cast<unsigned>(options.repeat),
                              .expected_duration = recorded_durations(options.run),
                              .fits = options.jobs == 0 ? fits_this_host(options.run) : Rounds::Fits(),
                              .is_settled = [this, until_confident](const RegisteredCase& one) {
                                return until_confident && (comparisons_.at(one.full_name()).is_decided() ||
                                                           findings_differ(one.full_name()));
                              }});
}

void AgainstStrategy::on_start(WorkerPool& pool) {
  run_dir_ = pool.run_dir();
  std::vector<Trial> trials;
  for (const RegisteredCase* one : cases_)
    for (const std::string& kernel : kernels_) trials.push_back({.test = one->full_name(), .kernel = kernel});
  print_first_lines(pool, options_.run, trials);
  pool.result().kernel.description += " against " + other_description_;
}

KernelComparison::Options AgainstStrategy::comparison_options() const {
  const bool until_confident = options_.until_confident > 0;
  return {.a = kernels_[0],
          .b = kernels_[1],
          .until_confident = until_confident,
          .confidence = until_confident ? options_.until_confident : 0.95,
          .within = options_.within};
}

bool AgainstStrategy::findings_differ(const std::string& test) const {
  const auto found = findings_.find(test);
  return found != findings_.end() &&
         std::ranges::any_of(found->second.tallies(), &FindingTally::rates_differ_significantly);
}

std::optional<Trial> AgainstStrategy::next_trial(const Trial*) {
  const std::optional<Rounds::Slot> slot = rounds_->next();
  if (!slot) return std::nullopt;
  const unsigned pair = slot->round / 2, half = slot->round % 2;
  return Trial{.test = slot->one->full_name(),
               .repetition = pair,
               .kernel = kernels_.at(kernel_index_for_trial(options_.run.seed, pair, half)),
               .is_independent = true,
               .side = static_cast<int>(half)};
}

void AgainstStrategy::on_result(const Trial& trial, CaseResult& result) {
  const auto half = static_cast<unsigned>(trial.side);
  rounds_->on_end(trial.test, 2 * trial.repetition + half, result.waited());
  result.flavour = trial.kernel;  // a result from a dead worker has no kernel yet
  comparisons_.at(trial.test)
      .add(trial.repetition, kernel_index_for_trial(options_.run.seed, trial.repetition, half), result);
  RunResult single_result;
  single_result.cases = {result};
  for (const CaseResult& one :
       without_summary_finding(with_suite_tests_as_cases(single_result, run_dir_).cases))
    findings_.try_emplace(one.full_name(), comparison_options())
        .first->second.add(kernel_index_for_trial(options_.run.seed, trial.repetition, half),
                           trial.repetition, one);
  print_wrapped(stdout, "[{:>5}] {:<5} {:>8}  {} on {}{}\n", trial.repetition + 1, name_of(result.verdict),
                human(result.waited()), result.full_name(), kernel_name_for_users(result.flavour),
                result.verdict == Verdict::pass ? "" : ": " + result.reason());
}

/// Compares the individual tests of external suites, and reports each test that failed on only one kernel.
/// Returns true if any test failed only on the first kernel.
bool AgainstStrategy::compare_tests(RunResult& result, const fs::path& run_dir) const {
  std::array<std::vector<CaseResultSample>, 2> samples;
  for (const CaseResult& one : with_suite_tests_as_cases(result, run_dir).cases)
    if (is_external_suite_test(one))
      samples.at(one.flavour == kernels_[0] ? 0 : 1)
          .push_back({one.full_name(), one.failed_as_expected() ? "skip" : name_of(one.verdict), {}});
  const RunSetComparison all = compare(samples[1], samples[0]);
  const auto report = [&](const std::vector<ComparedVerdict>& tests, const char* label) {
    for (const ComparedVerdict& one : tests)
      result.answers.push_back(fmt::format("{}: {} on {}: {} of {} failed, {} of {} on {}", one.case_name,
                                           label, kernel_name_for_users(kernels_[0]), one.b_failed, one.b_ran,
                                           one.a_failed, one.a_ran, kernel_name_for_users(kernels_[1])));
  };
  report(all.new_failures, "new failure");
  report(all.fixed, "no failure");
  return !all.new_failures.empty();
}

std::vector<CostComparison> AgainstStrategy::compare_case_costs(const RunResult& result) const {
  std::map<std::string, std::array<std::vector<MetricValues>, 2>> runs_by_case;
  for (const CaseResult& one : result.cases)
    if (one.verdict == Verdict::pass)
      runs_by_case[one.full_name()].at(one.flavour == kernels_[0] ? 0 : 1).push_back(one.facts);
  std::vector<CostComparison> out;
  for (const auto& [name, runs] : runs_by_case)
    for (CostComparison& cost : compare_costs(name, runs[1], runs[0])) {
      accepted_costs_.apply_to(cost);
      out.push_back(cost);
    }
  return out;
}

/// Returns the lines that open the summary and the HTML report, the most certain difference first. If there
/// are several cases, those that always passed are omitted.
std::vector<std::string> AgainstStrategy::summary_lines(std::vector<std::string> suite_test_lines) const {
  Rounds::Cases reported = cases_;
  const auto comparison_of = [this](const RegisteredCase* one) -> const KernelComparison& {
    return comparisons_.at(one->full_name());
  };
  if (reported.size() > 1)
    std::erase_if(reported, [&](const RegisteredCase* one) { return comparison_of(one).all_passed(); });
  std::ranges::stable_sort(reported, {}, [&](const RegisteredCase* one) {
    return -comparison_of(one).confidence_that_rates_differ();
  });
  std::vector<std::string> out = std::move(suite_test_lines);
  for (const RegisteredCase* one : reported) {
    const bool rates_only =
        comparison_of(one).rates_differ_significantly() || !findings_differ(one->full_name());
    out.push_back(one->full_name() + " " +
                  (rates_only ? comparison_of(one).summary() : "fails differently on the two kernels"));
  }
  if (out.empty())
    out.push_back(fmt::format("None of {} cases fails on {} or on {}", cases_.size(),
                              kernel_name_for_users(kernels_[0]), kernel_name_for_users(kernels_[1])));
  constexpr size_t kMaxFindings = 20;
  const std::vector<std::string> findings = finding_difference_lines(findings_, kernels_);
  for (size_t i = 0; i < std::min(findings.size(), kMaxFindings); ++i) out.push_back(findings[i]);
  if (findings.size() > kMaxFindings)
    out.push_back(fmt::format("and {} more findings; see against.json", findings.size() - kMaxFindings));
  return out;
}

Strategy::Conclusion AgainstStrategy::conclude(WorkerPool& pool) {
  RunResult& result = pool.result();
  result.kernel.flavour = fmt::format("{} against {}", kernels_[0], kernels_[1]);
  nlohmann::json comparisons = nlohmann::json::array();
  bool differ = false;
  for (const RegisteredCase* one : cases_) {
    const KernelComparison& comparison = comparisons_.at(one->full_name());
    result.answers.push_back(one->full_name() + ": " + comparison.text());
    comparisons.push_back(comparison.json());
    comparisons.back()["case"] = one->full_name();
    nlohmann::json& findings = comparisons.back()["findings"] = nlohmann::json::array();
    for (const auto& [test, test_findings] : findings_) {
      if (test != one->full_name() &&
          !(one->spec.suite == kExternalSuiteName && test.starts_with(one->full_name() + "/")))
        continue;
      for (const FindingTally& tally : test_findings.tallies()) {
        differ = differ || tally.rates_differ_significantly;
        if (!tally.id) continue;
        findings.push_back(tally_json(tally, {"kernel", "against"}));
        findings.back()["test"] = test;
      }
    }
    differ = differ || comparison.rates_differ_significantly();
  }
  differ = compare_tests(result, pool.run_dir()) || differ;
  std::vector<std::string> answer =
      summary_lines({result.answers.begin() + std::ssize(cases_), result.answers.end()});
  if (const std::vector<CostComparison> costs = compare_case_costs(result); !costs.empty()) {
    const std::vector<std::string> lines = cost_lines(costs, kernel_name_for_users(kernels_[0]));
    // The first line is the headline of the HTML report.
    const bool costs_come_first =
        !differ && std::ranges::any_of(costs, &CostComparison::is_unaccepted_growth);
    answer.insert(costs_come_first ? answer.begin() : answer.end(), lines.begin(), lines.end());
    result.statistics["costs"] = costs;
  }
  if (const std::vector<ComparedPhase> phases = compare_phases(result, kernels_[0]); !phases.empty()) {
    const std::vector<std::string> lines = phase_lines(phases, kernel_name_for_users(kernels_[0]));
    const bool phases_come_first = !differ && std::ranges::any_of(phases, &ComparedPhase::is_slower);
    answer.insert(phases_come_first ? answer.begin() : answer.end(), lines.begin(), lines.end());
    result.statistics["phases"] = phases;
  }
  result.statistics["answer"] = answer;
  if (options_.until_confident > 0) result.statistics["sampling"] = "outcome";
  result.statistics["comparisons"] = comparisons;
  return {.code = differ ? 1 : exit_code_when_kernels_do_not_differ(result.cases),
          .files = {{"against.json", json_text(comparisons, 2) + "\n"}},
          .headline = answer.empty() ? "" : answer.front()};
}

}  // namespace o2lab
