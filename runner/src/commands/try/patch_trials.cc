// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_trials.h"

#include <algorithm>

#include "judge/case_skip.h"
#include "script/suite_case.h"
#include "stats/base_comparison.h"

namespace o2lab {

namespace {

/// Estimates how many pairs of runs (one with and one without the patches) are needed until the difference
/// reaches kPatchConfidence. The estimate assumes that the failure rates stay the same.
int64_t run_pairs_needed_for_confidence(const PatchDifference& difference) {
  const FailureRate& failing_side =
      difference.finding_counts.rates_in_all_trials.at(difference.failing_side());
  const FailureRate& other_side =
      difference.finding_counts.rates_in_all_trials.at(1 - difference.failing_side());
  const double rate = std::max(failing_side.fraction() - other_side.fraction(),
                               1 / static_cast<double>(failing_side.ran + 1));
  SequentialRateTest evidence;
  int64_t pairs = 0;
  for (double expected_failures = 0;
       evidence.confidence_that_rates_differ() < kPatchConfidence && pairs < 100000; ++pairs) {
    expected_failures += rate;
    const bool fails = expected_failures >= 1;
    evidence.add_pair(false, fails);
    if (fails) expected_failures -= 1;
  }
  return pairs;
}

/// Returns true if the case passed. For an external suite that reports tests, returns true if any test
/// passed, and ignores the suite's overall result.
bool any_passed(const TrialResults& results) {
  return std::any_of(results.begin() + (results.size() > 1 ? 1 : 0), results.end(),
                     [](const CaseResult& one) { return one.verdict == Verdict::pass; });
}

std::vector<MetricValues> metrics_of_passed_runs(const std::vector<PatchRun>& runs, size_t kernel_side) {
  std::vector<MetricValues> out;
  for (const PatchRun& run : runs)
    if (run.kernel_side == kernel_side && run.results.front().verdict == Verdict::pass)
      out.push_back(run.results.front().facts);
  return out;
}

}  // namespace

const TrialResults* PatchTrialScheduler::Case::first_run(size_t side) const {
  const auto at = std::ranges::find_if(
      runs, [&](const PatchRun& run) { return run.kernel_side == side && !run.repetition_pair_index; });
  return at == runs.end() ? nullptr : &at->results;
}

PatchTrialScheduler::PatchTrialScheduler(const Options& options, const std::vector<std::string>& cases)
    : options_(options) {
  for (const std::string& name : cases) add_case(name);
}

void PatchTrialScheduler::add_case_after_first_run(const std::string& test, const TrialResults& results) {
  add_case(test);
  cases_.back().started[kWithPatch] = cases_.back().has_failed_twice = true;
  ++running_trial_count_;
  add_result({test, PatchTrial::Step::first_run, options_.patches, 0}, results);
}

void PatchTrialScheduler::release_held_cases() {
  for (Case& one : cases_) one.is_held = false;
  is_postponing_ = false;
}

PatchTrialScheduler::Case& PatchTrialScheduler::case_named(const std::string& test) {
  return *std::ranges::find(cases_, test, &Case::name);
}

const PatchTrialScheduler::Case& PatchTrialScheduler::case_named(const std::string& test) const {
  return *std::ranges::find(cases_, test, &Case::name);
}

void PatchTrialScheduler::use_cached_base_result(const std::string& test, const TrialResults& results) {
  Case& one = case_named(test);
  one.started[kWithoutPatch] = one.cached = true;
  one.runs.push_back({kWithoutPatch, std::nullopt, results});
}

unsigned PatchTrialScheduler::max_run_pairs_for(const PatchDifference& difference) const {
  if (difference.needs_base_failure_confirmation)
    return std::min(unsigned{kMinPairsWithBase} + difference.runs_without_verdict, options_.max_pairs);
  return difference.recurred ? options_.max_pairs : (options_.max_pairs + 3) / 4;
}

bool PatchTrialScheduler::is_postponed(const PatchDifference& difference) const {
  if (!is_postponing_) return false;
  if (!difference.is_regression || !difference.finding_counts.occurred_only_on(kWithPatch)) return true;
  const Case& one = case_named(difference.case_name);
  return one.repeats >= 2 && !difference.recurred && !one.has_failed_twice;
}

const PatchDifference* PatchTrialScheduler::same_difference_in_repeated_case(
    const PatchDifference& difference) const {
  if (difference.state != PatchDifference::State::unrepeated || difference.findings_on_one_kernel.empty())
    return nullptr;
  for (const Case& one : cases_)
    for (const PatchDifference& other : one.found.differences) {
      if (one.repeats == 0 || one.name == difference.case_name ||
          other.is_regression != difference.is_regression ||
          !std::ranges::includes(other.findings_on_one_kernel, difference.findings_on_one_kernel) ||
          (other.finding_counts.id && !difference.findings_on_one_kernel.contains(*other.finding_counts.id)))
        continue;
      const bool is_being_repeated = other.is_undecided() && !other.repetitions_abandoned &&
                                     !is_postponed(other) &&
                                     other.run_pairs_done() < max_run_pairs_for(other) &&
                                     (running_trial_count_ > 0 || one.repeats < 2 * max_run_pairs_for(other));
      if (other.state == PatchDifference::State::confirmed || is_being_repeated) return &other;
    }
  return nullptr;
}

bool PatchTrialScheduler::needs_more_repetitions(const PatchDifference& difference) const {
  return difference.is_undecided() && !difference.repetitions_abandoned &&
         case_named(difference.case_name).repeats < 2 * max_run_pairs_for(difference) &&
         same_difference_in_repeated_case(difference) == nullptr;
}

std::optional<PatchTrial> PatchTrialScheduler::choose_repetition_trial(bool worse) const {
  for (const Case& one : cases_) {
    const bool needed = std::ranges::any_of(one.found.differences, [&](const PatchDifference& difference) {
      return difference.is_regression == worse && !is_postponed(difference) &&
             needs_more_repetitions(difference);
    });
    if (!needed && one.repeats % 2 == 0) continue;
    const unsigned pair = one.repeats / 2;
    return PatchTrial{one.name, PatchTrial::Step::repeat,
                      kernel_index_for_trial(options_.seed, pair, one.repeats % 2) * options_.patches,
                      pair + 1};
  }
  return std::nullopt;
}

std::optional<PatchTrial> PatchTrialScheduler::choose_first_run() const {
  for (const Case& one : cases_)
    if (!one.started[kWithPatch] && !one.is_held)
      return PatchTrial{one.name, PatchTrial::Step::first_run, options_.patches, 0};
  return std::nullopt;
}

std::optional<PatchTrial> PatchTrialScheduler::choose_bisect_trial() const {
  if (!bisection_ || !regression_ || bisection_trial_count_ >= 4 * options_.max_pairs) return std::nullopt;
  const std::optional<size_t> step = bisection_->next_step_to_test();
  if (!step) return std::nullopt;
  return PatchTrial{regression_->case_name, PatchTrial::Step::bisect, *step,
                    options_.max_pairs + 1 + bisection_trial_count_};
}

std::optional<PatchTrial> PatchTrialScheduler::choose_next_trial() const {
  // A case whose run with the patches has started is run without the patches first of all, because its result
  // is useless without that comparison.
  const auto unpaired = std::ranges::find_if(
      cases_, [](const Case& one) { return one.started[kWithPatch] && !one.started[kWithoutPatch]; });
  if (unpaired != cases_.end()) return PatchTrial{unpaired->name, PatchTrial::Step::first_run, 0, 0};
  if (auto trial = choose_bisect_trial()) return trial;
  if (has_final_regression()) return std::nullopt;
  if (auto trial = choose_repetition_trial(true)) return trial;
  if (auto trial = choose_first_run()) return trial;
  return choose_repetition_trial(false);
}

std::optional<PatchTrial> PatchTrialScheduler::start_next_trial(
    const std::function<bool(const std::string&)>& fits) {
  std::optional<PatchTrial> trial = choose_next_trial();
  if (!trial || (fits && !fits(trial->case_name))) return std::nullopt;
  Case& one = case_named(trial->case_name);
  if (trial->step == PatchTrial::Step::first_run)
    one.started.at(trial->applied_patch_count == 0 ? kWithoutPatch : kWithPatch) = true;
  if (trial->step == PatchTrial::Step::repeat) ++one.repeats;
  if (trial->step == PatchTrial::Step::bisect) ++bisection_trial_count_;
  ++running_trial_count_;
  return trial;
}

void PatchTrialScheduler::record_build_failure(const PatchTrial& trial) {
  --running_trial_count_;
  if (bisection_) bisection_->mark_untestable(trial.applied_patch_count);
}

void PatchTrialScheduler::add_result(const PatchTrial& trial, const TrialResults& results) {
  --running_trial_count_;
  PatchRun run{trial.applied_patch_count == 0 ? kWithoutPatch : kWithPatch, std::nullopt,
               without_summary_finding(results)};
  if (trial.step == PatchTrial::Step::bisect) {
    add_bisect_result(trial, run.results);
    return bisection_runs_.push_back(std::move(run));
  }
  if (trial.step == PatchTrial::Step::repeat) run.repetition_pair_index = trial.repetition - 1;
  Case& one = case_named(trial.case_name);
  one.runs.push_back(std::move(run));
  one.found = compare_patched_and_base_runs(one.name, one.runs);
  start_bisect_if_confirmed(one);
}

void PatchTrialScheduler::add_bisect_result(const PatchTrial& trial, const TrialResults& results) {
  if (!bisection_ || !regression_ ||
      !has_verdict_for_test(results, regression_->example_failed_run.full_name()))
    return;
  const CaseResult* result = result_named(results, regression_->example_failed_run.full_name());
  std::set<FindingId> ids;
  if (result != nullptr)
    for (const Finding& finding : failures_of(*result)) ids.insert(id_of(finding));
  const std::optional<FindingId>& sought = regression_->finding_counts.id;
  if (sought ? ids.contains(*sought) : !ids.empty())
    return bisection_->add_trial(trial.applied_patch_count, true);
  // The step counts as good only if it shows no unrelated new failure. Such a failure may have ended the case
  // before the failure being bisected could occur.
  if (std::ranges::includes(regression_->findings_on_both_kernels, ids) ||
      regression_->base_fails_differently)
    bisection_->add_trial(trial.applied_patch_count, false);
}

void PatchTrialScheduler::start_bisect_if_confirmed(const Case& one) {
  const auto sure = std::ranges::find_if(one.found.differences, [](const PatchDifference& difference) {
    return difference.is_regression && difference.state == PatchDifference::State::confirmed;
  });
  if (regression_ || sure == one.found.differences.end()) return;
  regression_ = *sure;
  if (options_.patches == 1) return;
  const std::array<FailureRate, 2>& rates = sure->finding_counts.rates_in_paired_trials;
  bisection_.emplace(NoisyBisect::Options{.last = options_.patches,
                                          .confidence = kPatchConfidence,
                                          .background_rate = std::min(rates[kWithoutPatch].fraction(), 0.4)});
  for (const size_t side : {kWithoutPatch, kWithPatch})
    for (int64_t i = 0; i < rates.at(side).ran; ++i)
      bisection_->add_trial(side * options_.patches, i < rates.at(side).failed);
}

std::vector<PatchDifference> PatchTrialScheduler::unconfirmed_regressions(const std::string& test) const {
  std::vector<PatchDifference> out;
  for (const PatchDifference& one : case_named(test).found.differences)
    if (one.is_regression && one.is_undecided() && one.finding_counts.occurred_only_on(kWithPatch) &&
        one.finding_counts.rates_in_all_trials[kWithPatch].fraction() == 1)
      out.push_back(one);
  return out;
}

unsigned PatchTrialScheduler::estimated_run_pairs(const std::string& test) const {
  const Case& one = case_named(test);
  int64_t pairs = (one.repeats + 1) / 2;
  if (has_final_regression()) return static_cast<unsigned>(pairs);
  for (const PatchDifference& difference : one.found.differences)
    if (needs_more_repetitions(difference))
      pairs = std::max(
          {pairs, difference.run_pairs_done() + 1,
           std::min<int64_t>(run_pairs_needed_for_confidence(difference), max_run_pairs_for(difference))});
  return static_cast<unsigned>(pairs);
}

std::map<std::string, unsigned> PatchTrialScheduler::trials_left() const {
  std::map<std::string, unsigned> out;
  for (const Case& one : cases_) {
    if (!one.started[kWithPatch] && has_final_regression()) continue;
    out[one.name] = 2 + 2 * estimated_run_pairs(one.name) - static_cast<unsigned>(one.runs.size());
  }
  return out;
}

void PatchTrialScheduler::add_case_to_findings(const Case& one, PatchFindings& out) const {
  const TrialResults* before = one.first_run(kWithoutPatch);
  const TrialResults* after = one.first_run(kWithPatch);
  if (before == nullptr || after == nullptr) {
    ++out.cases_not_run;
    return;
  }
  const CaseResult& without = before->front();
  const CaseResult& with = after->front();
  if (without.verdict == Verdict::skip && with.verdict == Verdict::skip && !was_skipped_by_its_body(with))
    return;
  if (!without.has_verdict() || !with.has_verdict())
    return out.results_without_verdict.push_back(with.has_verdict() ? without : with);
  // A test that passes without the patches, but is skipped or missing with them, is recorded as having no
  // verdict. Otherwise a patch that breaks the test in this way would appear to pass.
  for (const CaseResult& test : *before) {
    const CaseResult* again = result_named(*after, test.full_name());
    if (test.verdict != Verdict::pass || (again != nullptr && again->has_verdict())) continue;
    CaseResult& lost = out.results_without_verdict.emplace_back(again != nullptr ? *again : test);
    lost.verdict = Verdict::skip;
    if (again == nullptr) lost.messages = {{"the suite no longer reports it"}};
  }
  for (const CaseResult& test : *after)
    if (test.counts_as_failure() && !has_verdict_for_test(*before, test.full_name()))
      out.failing_tests_not_run_on_base.push_back(test.full_name());
  out.min_nodes = out.compared_cases.empty() ? with.nodes : std::min(out.min_nodes, with.nodes);
  out.max_nodes = std::max(out.max_nodes, with.nodes);
  out.compared_cases.push_back(one.name);
  const auto failure = std::ranges::find_if(*after, &CaseResult::counts_as_failure);
  if (failure == after->end()) return;
  if (std::ranges::any_of(*before, &CaseResult::counts_as_failure)) out.failed_on_both.push_back(one.name);
  if (out.first_failure.empty()) out.first_failure = failure->full_name() + ": " + main_failure_of(*failure);
}

void PatchTrialScheduler::add_differences(PatchFindings& out) const {
  std::multimap<const PatchDifference*, std::string> alike;
  std::vector<const PatchDifference*> listed;
  for (const Case& one : cases_)
    for (const PatchDifference& difference : one.found.differences) {
      if (const PatchDifference* other = same_difference_in_repeated_case(difference))
        alike.emplace(other, difference.example_failed_run.full_name());
      else if (!difference.needs_base_failure_confirmation ||
               difference.repetitions_abandoned)  // otherwise both sides failed in every run
        listed.push_back(&difference);
    }
  std::stable_partition(listed.begin(), listed.end(), [this](const PatchDifference* one) {
    return regression_ && one->is_regression &&
           one->example_failed_run.full_name() == regression_->example_failed_run.full_name();
  });
  for (const PatchDifference* difference : listed) {
    PatchDifference& found = out.differences.emplace_back(*difference);
    for (auto [at, end] = alike.equal_range(difference); at != end; ++at)
      found.similar_cases.push_back(at->second);
    if (!found.is_undecided()) continue;
    const size_t repetitions = case_named(found.case_name).runs.size() - 2;
    found.ended_early = !found.repetitions_abandoned && repetitions < 2 * size_t{max_run_pairs_for(found)};
    found.run_pairs_needed =
        std::max(run_pairs_needed_for_confidence(found),
                 found.ended_early ? found.run_pairs_done() + 1 : 2 * int64_t{options_.max_pairs});
  }
}

/// Adds to `out` the findings that appeared only during bisection, when only the first patches of the series
/// were applied.
void PatchTrialScheduler::add_findings_from_bisection(const Case& one, PatchFindings& out) const {
  std::vector<PatchRun> runs = one.runs;
  runs.insert(runs.end(), bisection_runs_.begin(), bisection_runs_.end());
  for (const SingleKernelFinding& found :
       compare_patched_and_base_runs(one.name, runs).single_kernel_findings)
    if (std::ranges::none_of(one.found.single_kernel_findings, [&](const SingleKernelFinding& known) {
          return known.test_name == found.test_name && known.finding_counts.id == found.finding_counts.id;
        }))
      out.single_kernel_findings.push_back(found);
}

PatchFindings PatchTrialScheduler::findings() const {
  PatchFindings out;
  bool passed = false;
  for (const Case& one : cases_) {
    add_case_to_findings(one, out);
    for (const CostComparison& cost : compare_costs(one.name, metrics_of_passed_runs(one.runs, kWithoutPatch),
                                                    metrics_of_passed_runs(one.runs, kWithPatch)))
      out.costs.push_back(cost);
    // A result from the cache is left out here, because it does not prove that cases can pass on this host
    // now.
    passed = passed || std::any_of(one.runs.begin() + (one.cached ? 1 : 0), one.runs.end(),
                                   [](const PatchRun& run) { return any_passed(run.results); });
    out.single_kernel_findings.insert(out.single_kernel_findings.end(),
                                      one.found.single_kernel_findings.begin(),
                                      one.found.single_kernel_findings.end());
    if (regression_ && regression_->case_name == one.name) add_findings_from_bisection(one, out);
  }
  out.none_passed = !passed;
  add_differences(out);
  if (const auto place = bisection_ ? bisection_->final_result() : NoisyBisect::Answer{};
      place.found == NoisyBisect::Found::culprit) {
    out.first_suspect_patch = place.last_good + 1;
    out.last_suspect_patch = place.first_bad;
  }
  return out;
}

}  // namespace o2lab
