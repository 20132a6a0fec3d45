// SPDX-License-Identifier: GPL-2.0-or-later
// Classifies each case for the nightly report: new failure, still failing, fixed, flaky and so on.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/text/strings.h"
#include "commands/nightly/investigation/retry_history.h"
#include "commands/nightly/morning/nightly_report.h"
#include "script/suite_case.h"
#include "stats/unrepeated_failures.h"

namespace o2lab {
namespace {

struct CaseHistory {
  std::vector<const StoredCase*> tonight, earlier;
  std::optional<UnrepeatedFailure> unrepeated;
};

/// A failure under KVM keeps the case red. One under TCG only prevents the status `fixed`, because hosts move
/// to KVM for good, and not every configuration can run a case again.
void classify_unrepeated_failure(NightlyCase& nightly_case, const UnrepeatedFailure& failure) {
  const AccelAndClock& used = failure.result->accel_and_clock;
  if (used.accel == "kvm")
    nightly_case.status = CaseStatus::still_failing;
  else if (nightly_case.status == CaseStatus::fixed)
    nightly_case.status = CaseStatus::passes;
  nightly_case.unrepeated_failure = used;
  const std::string& shape = nightly_case.unrepeated_shape = failure.result->shape;
  nightly_case.explanation =
      fmt::format("failed with{} in run {}, and has not run with these options since: {}",
                  used.command_suffix() + (shape.empty() ? "" : " --shape " + shape), failure.result->run_id,
                  failure.finding.summary);
}

void append_run_failure_rates(std::vector<RunFailureRate>& runs,
                              const std::vector<const StoredCase*>& results, bool tonight) {
  for (const StoredCase* one : results) {
    if (!one->has_verdict()) continue;
    if (runs.empty() || runs.back().run_id != one->run_id)
      runs.push_back({one->run_id, one->run_start_time, one->kernel_hash, tonight, {}});
    ++runs.back().rate.ran;
    runs.back().rate.failed += one->failed() ? 1 : 0;
  }
}

std::vector<FailureRate> failure_rates_of_runs(const std::vector<RunFailureRate>& runs,
                                               bool include_latest_nightly) {
  std::vector<FailureRate> out;
  for (const RunFailureRate& run : runs)
    if (include_latest_nightly || !run.is_in_latest_nightly) out.push_back(run.rate);
  return out;
}

/// Finds the consecutive runs just before index `end` in which every trial failed, and returns the index of
/// the first of them. Returns runs.size() if there are no such runs, or if any trial failed in an earlier
/// run.
size_t failure_streak_start_index(const std::vector<RunFailureRate>& runs, size_t end) {
  size_t first = end;
  while (first > 0 && runs[first - 1].rate.failed == runs[first - 1].rate.ran) --first;
  const auto failed = [](const RunFailureRate& run) { return run.rate.failed > 0; };
  const bool clean = std::none_of(runs.begin(), runs.begin() + static_cast<std::ptrdiff_t>(first), failed);
  return clean && first < end ? first : runs.size();
}

/// Returns the index of the first run that belongs to the latest nightly run, or runs.size() if there is
/// none.
size_t first_latest_nightly_run_index(const std::vector<RunFailureRate>& runs) {
  const auto found = std::find_if(runs.begin(), runs.end(),
                                  [](const RunFailureRate& run) { return run.is_in_latest_nightly; });
  return static_cast<size_t>(found - runs.begin());
}

/// Returns whether the case both passed and failed on the same kernel build. A kernel change alone then
/// cannot explain the failures.
bool any_kernel_both_passed_and_failed(const std::vector<RunFailureRate>& runs) {
  std::map<std::string, FailureRate> kernels;
  for (const RunFailureRate& run : runs) {
    // A run without a kernel hash is keyed by its run ID, so that it is not grouped with any other run.
    FailureRate& rate = kernels[run.kernel_hash.empty() ? run.run_id : run.kernel_hash];
    rate.ran += run.rate.ran;
    rate.failed += run.rate.failed;
  }
  return std::any_of(kernels.begin(), kernels.end(), [](const auto& one) {
    return one.second.failed > 0 && one.second.failed < one.second.ran;
  });
}

/// Counts the groups of consecutive runs with failures.
int count_failure_streaks(const std::vector<RunFailureRate>& runs) {
  int out = 0;
  bool inside = false;
  for (const RunFailureRate& run : runs) {
    if (run.rate.failed > 0 && !inside) ++out;
    inside = run.rate.failed > 0;
  }
  return out;
}

std::string format_probability(double probability) {
  return probability <= 0.0001 ? "at most 0.0001" : fmt::format("{:.2g}", probability);
}

FailureRate overall_failure_rate(const NightlyCase& nightly_case) {
  return {nightly_case.latest_failure_rate.ran + nightly_case.earlier_failure_rate.ran,
          nightly_case.latest_failure_rate.failed + nightly_case.earlier_failure_rate.failed};
}

/// Lost data is never called flaky, and a later pass on the same kernel is not a fix.
void reclassify_after_data_loss(NightlyCase& nightly_case, const CaseHistory& results) {
  constexpr ptrdiff_t kMinReliableLosses = 3;
  const ptrdiff_t losses = std::ranges::count_if(results.earlier, [](const StoredCase* one) {
    return std::ranges::any_of(one->findings, may_be_lost_data);
  });
  const bool may_pass_by_chance =
      (losses < kMinReliableLosses || count_failure_streaks(nightly_case.run_failure_rates) > 1) &&
      nightly_case.failure_rate_change.p_value > 1 - kNightlyConfidence;
  for (const StoredCase* one : results.earlier) {
    if (!one->expected_failure_reason.empty() || std::ranges::none_of(one->findings, may_be_lost_data))
      continue;
    // The tests of a suite have their own results, and may be excused by now.
    const auto loss = std::ranges::find_if(one->findings, [](const auto& finding) {
      return may_be_lost_data(finding) && !is_summary_of_failed_tests(finding.summary);
    });
    // Results of bugs, tools and other items have no kernel hash.
    if (loss != one->findings.end() && !one->kernel_hash.empty() &&
        one->kernel_hash == results.tonight.back()->kernel_hash) {
      nightly_case.status = CaseStatus::still_failing;
      nightly_case.explanation =
          fmt::format("the same kernel {} in run {}: {}", loss->of_data ? "lost data" : "failed a check",
                      one->run_id, loss->summary);
    } else if ((nightly_case.status == CaseStatus::flaky && nightly_case.latest_failure_rate.failed == 0) ||
               (nightly_case.status == CaseStatus::fixed && may_pass_by_chance)) {
      nightly_case.status = CaseStatus::passes;
      nightly_case.explanation.clear();
    }
  }
}

void classify_passing_case(NightlyCase& nightly_case, double significance_level) {
  if (nightly_case.earlier_failure_rate.failed == 0) return;
  const size_t first_tonight = first_latest_nightly_run_index(nightly_case.run_failure_rates);
  const bool same_kernel_varies = any_kernel_both_passed_and_failed(nightly_case.run_failure_rates);
  const bool significant = nightly_case.failure_rate_change.first_changed_run_index > 0 &&
                           nightly_case.failure_rate_change.p_value <= significance_level;
  const bool had_failure_streak =
      failure_streak_start_index(nightly_case.run_failure_rates, first_tonight) < first_tonight;
  const bool was_significant =
      significant && detect_failure_rate_change(failure_rates_of_runs(nightly_case.run_failure_rates, false),
                                                RateDirection::down)
                             .p_value <= significance_level;
  if ((had_failure_streak && !same_kernel_varies) || (significant && !was_significant)) {
    nightly_case.status = CaseStatus::fixed;
    nightly_case.status_change_run_index =
        significant ? nightly_case.failure_rate_change.first_changed_run_index : first_tonight;
    nightly_case.explanation = fmt::format("{} of {} failed before", nightly_case.earlier_failure_rate.failed,
                                           nightly_case.earlier_failure_rate.ran);
    if (had_failure_streak && !same_kernel_varies)
      nightly_case.explanation += ", all of the last ones; passes on another kernel";
    else
      nightly_case.explanation += fmt::format("; the probability of this order at a constant rate is {}",
                                              format_probability(nightly_case.failure_rate_change.p_value));
    return;
  }
  if (significant || !(same_kernel_varies || count_failure_streaks(nightly_case.run_failure_rates) > 1))
    return;
  nightly_case.status = CaseStatus::flaky;
  nightly_case.explanation = text_of(overall_failure_rate(nightly_case)) +
                             (same_kernel_varies ? "; the same kernel passed and failed it" : "");
}

/// Adds to the classification of a case the results of the latest nightly run that have the verdict error (an
/// infrastructure error or a missing result), even if other repetitions of the case passed or failed.
void classify_infrastructure_errors(NightlyCase& nightly_case, const CaseHistory& results) {
  const auto is_error = [](const StoredCase* one) { return one->verdict == "error"; };
  const ptrdiff_t errors = std::ranges::count_if(results.tonight, is_error);
  if (errors == 0) return;
  if (nightly_case.latest_failure_rate.failed == 0 && !nightly_case.is_new)
    nightly_case.status = CaseStatus::no_verdict;
  if (nightly_case.latest_failure_rate.ran > 0)
    nightly_case.explanation +=
        fmt::format("{}{} of {} results are errors", nightly_case.explanation.empty() ? "" : "; ", errors,
                    results.tonight.size());
  // The case is marked as new if the previous run had no errors. It is also marked as new if the previous run
  // had a pass or fail verdict and the latest nightly run has none.
  bool had_error = false, had_verdict = false;
  for (const StoredCase* one : results.earlier)
    if (one->run_id == results.earlier.back()->run_id) {
      had_error = had_error || is_error(one);
      had_verdict = had_verdict || one->has_verdict();
    }
  nightly_case.is_new =
      nightly_case.is_new || !had_error || (nightly_case.latest_failure_rate.ran == 0 && had_verdict);
}

const StoredCase& result_to_link_in_report(const CaseHistory& results, CaseStatus status) {
  const auto last_failed = [](const std::vector<const StoredCase*>& all) -> const StoredCase* {
    const auto found =
        std::find_if(all.rbegin(), all.rend(), [](const StoredCase* one) { return one->failed(); });
    return found == all.rend() ? nullptr : *found;
  };
  if (const StoredCase* failed = last_failed(results.tonight)) return *failed;
  if (status == CaseStatus::flaky)
    if (const StoredCase* failed = last_failed(results.earlier)) return *failed;
  return *results.tonight.back();
}

}  // namespace

std::optional<AccelAndClock> NightlyCase::rerun_needed_with() const {
  const auto finding = std::ranges::find_if(findings, &FindingStanding::needs_rerun);
  return finding == findings.end() ? unrepeated_failure : finding->accel_and_clock;
}

const std::string& NightlyCase::rerun_shape() const {
  return std::ranges::any_of(findings, &FindingStanding::needs_rerun) ? linked_result.shape
                                                                      : unrepeated_shape;
}

void classify_by_finding(NightlyCase& nightly_case, const FindingStanding& standing) {
  // The excuse of one finding does not cover another one.
  if (nightly_case.unrepeated_failure && standing.novelty > Novelty::continuing) return;
  constexpr CaseStatus kStatusByNovelty[] = {CaseStatus::new_failure, CaseStatus::still_failing,
                                             CaseStatus::flaky, CaseStatus::known_failure};
  nightly_case.status = kStatusByNovelty[static_cast<size_t>(standing.novelty)];
  nightly_case.is_new = standing.novelty == Novelty::is_new;
  nightly_case.explanation = standing.explanation;
  const std::vector<RunFailureRate>& runs = nightly_case.run_failure_rates;
  if (const auto since = std::ranges::find(runs, standing.since_run_id, &RunFailureRate::run_id);
      since != runs.end())
    nightly_case.status_change_run_index = static_cast<size_t>(since - runs.begin());
}

const char* name_of(CaseStatus status) {
  switch (status) {
    case CaseStatus::passes:
      return "passes";
    case CaseStatus::new_failure:
      return "new failure";
    case CaseStatus::still_failing:
      return "still failing";
    case CaseStatus::known_failure:
      return "known failure";
    case CaseStatus::fixed:
      return "fixed";
    case CaseStatus::flaky:
      return "flaky";
    case CaseStatus::no_verdict:
      break;
  }
  return "no verdict";
}

std::vector<NightlyCase> classify_cases(const std::vector<StoredCase>& tonight,
                                        const std::vector<StoredCase>& earlier,
                                        const BugRateLookup& bug_rate) {
  std::map<CaseKey, CaseHistory> all;
  for (const StoredCase& one : tonight)
    if (one.verdict != "skip") all[key_of(one)].tonight.push_back(&one);
  for (const StoredCase& one : earlier)
    if (const auto found = all.find(key_of(one)); found != all.end()) found->second.earlier.push_back(&one);

  std::vector<NightlyCase> out;
  size_t hypothesis_tests = 0;
  for (auto& [key, results] : all) {
    const FollowedFindings followed = follow_findings(results.earlier, results.tonight);
    results.unrepeated = followed.unrepeated;
    // After a fix, these passes would make the case look flaky.
    CaseResults earlier_results = results.earlier;
    std::erase_if(earlier_results,
                  [&](const StoredCase* one) { return followed.inconclusive_passes.contains(one); });
    NightlyCase c;
    c.key = key;
    append_run_failure_rates(c.run_failure_rates, earlier_results, false);
    append_run_failure_rates(c.run_failure_rates, results.tonight, true);
    for (const RunFailureRate& run : c.run_failure_rates) {
      FailureRate& side = run.is_in_latest_nightly ? c.latest_failure_rate : c.earlier_failure_rate;
      side.ran += run.rate.ran;
      side.failed += run.rate.failed;
    }
    if (c.earlier_failure_rate.failed > 0 && c.latest_failure_rate.ran > 0) {
      c.failure_rate_change = detect_failure_rate_change(
          failure_rates_of_runs(c.run_failure_rates, true),
          c.latest_failure_rate.failed > 0 ? RateDirection::up : RateDirection::down);
      ++hypothesis_tests;
    }
    out.push_back(std::move(c));
  }
  const double significance_level =
      (1 - kNightlyConfidence) / static_cast<double>(std::max<size_t>(hypothesis_tests, 1));
  // A case that no longer runs says nothing about the previous kernel.
  CaseResults compared;
  for (const auto& [key, results] : all)
    compared.insert(compared.end(), results.earlier.begin(), results.earlier.end());
  const NoveltyContext context{bug_rate, bugs_shown_in(compared), significance_level};
  for (NightlyCase& c : out) {
    const CaseHistory& results = all.at(c.key);
    c.findings = classify_findings(results.earlier, results.tonight, context);
    if (!c.findings.empty() &&
        (c.latest_failure_rate.failed > 0 || c.findings.front().novelty != Novelty::known))
      classify_by_finding(c, c.findings.front());
    classify_infrastructure_errors(c, results);
    if (c.status == CaseStatus::passes) {
      classify_passing_case(c, significance_level);
      reclassify_after_data_loss(c, results);
    } else if (c.status == CaseStatus::flaky) {
      reclassify_after_data_loss(c, results);
    }
    if (results.unrepeated && c.status != CaseStatus::no_verdict &&
        (c.findings.empty() || c.findings.front().novelty > Novelty::continuing))
      classify_unrepeated_failure(c, *results.unrepeated);
    for (const StoredCase* one : results.tonight)
      c.retry_reasons.insert(c.retry_reasons.end(), one->retry_reasons.begin(), one->retry_reasons.end());
    c.linked_result = result_to_link_in_report(results, c.status);
    // The first message of the result may be that of an old finding.
    // The stored reason of a GoogleTest assertion begins with a generic phrase.
    const std::string& reason = c.linked_result.reason;
    const bool is_assertion = contains(reason, ": Value of: ") || contains(reason, ": Expected equality of ");
    if ((is_assertion && !c.findings.empty()) ||
        (c.status == CaseStatus::new_failure && (c.findings.size() > 1 || reason.empty())))
      c.linked_result.reason = c.findings.front().finding.summary;
    for (const StoredCase* one : results.tonight)
      if (one->failed()) c.failed_run_ids_and_dirs.emplace_back(one->run_id, one->case_dir);
    if (const auto retries = standing_of_retries(results.earlier, results.tonight)) {
      c.findings.push_back(*retries);
      // The reruns take tonight's kernel from this result, which for a flaky case is an earlier one.
      const StoredCase& retried = *retried_result_in(results.tonight);
      if (c.latest_failure_rate.failed == 0 && (retries->needs_comparison || !races_in(retried).empty()))
        c.linked_result = retried;
    }
  }
  return out;
}

}  // namespace o2lab
