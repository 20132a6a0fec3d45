// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/kernel_comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <set>

#include "base/files/installed.h"

namespace o2lab {

namespace {

/// Converts a confidence to percent. Rounds down, so that the result is never 100.
double confidence_percent(double confidence) {
  return std::min(std::floor(1000 * confidence) / 10, 99.9);
}

}  // namespace

size_t kernel_index_for_trial(uint64_t seed, int64_t pair, size_t position_in_pair) {
  // Hash the seed and the pair index with the splitmix64 finaliser, so that the kernel order in one pair of
  // trials is independent of the order in the other pairs.
  uint64_t x = seed + static_cast<uint64_t>(pair + 1) * 0x9e3779b97f4a7c15ULL;
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ULL;
  x = (x ^ (x >> 27)) * 0x94d049bb133111ebULL;
  return static_cast<size_t>((x ^ (x >> 31)) & 1) ^ position_in_pair;
}

int exit_code_when_kernels_do_not_differ(const std::vector<CaseResult>& results) {
  if (std::ranges::none_of(results, &CaseResult::has_verdict)) return 4;
  std::set<std::string> kernels, with_errors;
  // For each case, the kernels on which it got a pass or fail verdict. Cases that were always skipped have no
  // entry.
  std::map<std::string, std::set<std::string>> kernels_with_verdict;
  for (const CaseResult& result : results) {
    kernels.insert(result.flavour);
    if (result.verdict == Verdict::skip) continue;
    std::set<std::string>& judged_on = kernels_with_verdict[result.full_name()];
    if (result.has_verdict())
      judged_on.insert(result.flavour);
    else
      with_errors.insert(result.full_name());
  }
  int code = 0;
  for (const auto& [name, judged_on] : kernels_with_verdict)
    if (judged_on != kernels && code != 3) code = with_errors.contains(name) ? 3 : 4;
  return code;
}

void KernelComparison::add(int64_t pair, size_t kernel, const CaseResult& result) {
  failure_rates_[kernel].add(result);
  Pair& entry = pending_trial_pairs_[pair];
  entry.outcomes[kernel] =
      result.has_verdict() ? (result.counts_as_failure() ? Trial::failed : Trial::passed) : Trial::no_verdict;
  // Feed the pairs of trials to the sequential test in the order of their indices. The order in which they
  // finish may depend on their results, which would bias the test.
  for (auto at = pending_trial_pairs_.find(next_pair_to_evaluate_);
       at != pending_trial_pairs_.end() && at->second.complete();
       at = pending_trial_pairs_.find(next_pair_to_evaluate_)) {
    consecutive_pairs_without_verdict_ =
        at->second.has_verdict() ? 0 : consecutive_pairs_without_verdict_ + 1;
    if (at->second.has_verdict())
      sequential_test_.add_pair(at->second.outcomes[0] == Trial::failed,
                                at->second.outcomes[1] == Trial::failed);
    pending_trial_pairs_.erase(at);
    ++next_pair_to_evaluate_;
  }
}

double KernelComparison::confidence_that_rates_differ() const {
  if (options_.until_confident) return sequential_test_.confidence_that_rates_differ();
  return 1 - fisher_exact_p_value(failure_rates_[0].failed, failure_rates_[0].ran, failure_rates_[1].failed,
                                  failure_rates_[1].ran);
}

bool KernelComparison::rates_are_equal_within_tolerance() const {
  if (!options_.until_confident) return false;
  const double confidence_per_side = (1 + options_.confidence) / 2;
  const Range a = confidence_sequence(failure_rates_[0].failed, failure_rates_[0].ran, confidence_per_side);
  const Range b = confidence_sequence(failure_rates_[1].failed, failure_rates_[1].ran, confidence_per_side);
  return std::max(a.high - b.low, b.high - a.low) <= options_.within;
}

std::string KernelComparison::text() const {
  std::string out =
      fmt::format("{} of {} failed on {}, {} of {} on {}; {:.4g} % sure that the rates differ",
                  failure_rates_[0].failed, failure_rates_[0].ran, kernel_name_for_users(options_.a),
                  failure_rates_[1].failed, failure_rates_[1].ran, kernel_name_for_users(options_.b),
                  confidence_percent(confidence_that_rates_differ()));
  if (rates_are_equal_within_tolerance())
    out += fmt::format("; {} % sure that they differ by at most {} points", percent(options_.confidence),
                       percent(options_.within));
  else if (options_.until_confident && !rates_differ_significantly())
    out += too_many_pairs_without_verdict()
               ? fmt::format("; given up after {} pairs in a row without two verdicts",
                             consecutive_pairs_without_verdict_)
               : "; no answer yet";
  return out;
}

int64_t KernelComparison::trial_pairs_needed_for_significance() const {
  const auto failed = [&](size_t kernel, int64_t pairs) {
    return std::llround(failure_rates_[kernel].fraction() * static_cast<double>(pairs));
  };
  for (int64_t pairs = std::max(failure_rates_[0].ran, failure_rates_[1].ran) + 1; pairs <= 1000; ++pairs)
    if (1 - fisher_exact_p_value(failed(0, pairs), pairs, failed(1, pairs), pairs) >= options_.confidence)
      return pairs;
  return 0;
}

std::string KernelComparison::summary() const {
  const auto on = [&](size_t kernel) {
    return fmt::format("on {} ({} of {})", kernel_name_for_users(kernel == 0 ? options_.a : options_.b),
                       failure_rates_[kernel].failed, failure_rates_[kernel].ran);
  };
  if (!has_verdicts_on_both_kernels())
    return fmt::format("has no verdict on {}",
                       kernel_name_for_users(failure_rates_[0].ran == 0 ? options_.a : options_.b));
  if (all_passed()) return fmt::format("fails neither {} nor {}", on(0), on(1));
  const size_t worse = failure_rates_[1].fraction() > failure_rates_[0].fraction() ? 1 : 0;
  const std::string out = fmt::format(
      "fails {}{} {}", on(worse), failure_rates_[1 - worse].failed == 0 ? ", not" : " and", on(1 - worse));
  if (rates_differ_significantly())
    return fmt::format("{}; {:.4g} % sure that the rates differ", out,
                       confidence_percent(confidence_that_rates_differ()));
  const int64_t pairs = rates_are_equal_within_tolerance() ? 0 : trial_pairs_needed_for_significance();
  if (pairs == 0) return out + "; no difference shows";
  return out + "; too few to be sure" + (options_.until_confident ? "" : fmt::format(": --repeat {}", pairs));
}

nlohmann::json KernelComparison::json() const {
  const StoppingRule sampling = options_.until_confident ? StoppingRule::outcome : StoppingRule::fixed;
  nlohmann::json out{{"test", options_.until_confident ? "sequential" : "fisher"},
                     {"confidence_that_they_differ", confidence_that_rates_differ()},
                     {"differ", rates_differ_significantly()},
                     {"alike", rates_are_equal_within_tolerance()},
                     {"kernels", nlohmann::json::array()}};
  for (const size_t kernel : {0U, 1U}) {
    const FailureRate& rate = failure_rates_[kernel];
    const Range range = failure_rate_interval_95(rate, sampling);
    out["kernels"].push_back({{"kernel", kernel == 0 ? options_.a : options_.b},
                              {"ran", rate.ran},
                              {"failed", rate.failed},
                              {"rate", rate.fraction()},
                              {confidence_interval_json_key(sampling), {range.low, range.high}}});
  }
  return out;
}

}  // namespace o2lab
