// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/kernel_comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <set>

namespace o2lab {

namespace {

/// Converts a confidence to percent. Rounds down, so that the result is never 100.
double confidence_percent(double confidence) {
  return std::min(std::floor(1000 * confidence) / 10, 99.9);
}

}  // namespace

size_t kernel_for_trial(uint64_t seed, int64_t pair, size_t position_in_pair) {
  // Hash the seed and the pair index with the splitmix64 finaliser, so that the kernel order in one pair of
  // trials is independent of the order in the other pairs.
  uint64_t x = seed + static_cast<uint64_t>(pair + 1) * 0x9e3779b97f4a7c15ULL;
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ULL;
  x = (x ^ (x >> 27)) * 0x94d049bb133111ebULL;
  return static_cast<size_t>((x ^ (x >> 31)) & 1) ^ position_in_pair;
}

int exit_code_without_difference(const std::vector<CaseResult>& results) {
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
  rates_[kernel].add(result);
  Pair& entry = waiting_[pair];
  entry.outcomes[kernel] =
      result.has_verdict() ? (result.counts_as_failure() ? Trial::failed : Trial::passed) : Trial::no_verdict;
  // Feed the pairs of trials to the sequential test in the order of their indices. The order in which they
  // finish may depend on their results, which would bias the test.
  for (auto at = waiting_.find(next_pair_); at != waiting_.end() && at->second.complete();
       at = waiting_.find(next_pair_)) {
    pairs_without_verdict_ = at->second.has_verdict() ? 0 : pairs_without_verdict_ + 1;
    if (at->second.has_verdict())
      evidence_.add_pair(at->second.outcomes[0] == Trial::failed, at->second.outcomes[1] == Trial::failed);
    waiting_.erase(at);
    ++next_pair_;
  }
}

double KernelComparison::confidence() const {
  if (options_.until_confident) return evidence_.confidence();
  return 1 - fisher(rates_[0].failed, rates_[0].ran, rates_[1].failed, rates_[1].ran);
}

bool KernelComparison::similar() const {
  if (!options_.until_confident) return false;
  const double confidence_per_side = (1 + options_.confidence) / 2;
  const Range a = confidence_sequence(rates_[0].failed, rates_[0].ran, confidence_per_side);
  const Range b = confidence_sequence(rates_[1].failed, rates_[1].ran, confidence_per_side);
  return std::max(a.high - b.low, b.high - a.low) <= options_.within;
}

std::string KernelComparison::text() const {
  std::string out = fmt::format("{} of {} failed on {}, {} of {} on {}; {:.4g} % sure that the rates differ",
                                rates_[0].failed, rates_[0].ran, options_.a, rates_[1].failed, rates_[1].ran,
                                options_.b, confidence_percent(confidence()));
  if (similar())
    out += fmt::format("; {} % sure that they differ by at most {} points", percent(options_.confidence),
                       percent(options_.within));
  else if (options_.until_confident && !differ())
    out += given_up() ? fmt::format("; given up after {} pairs in a row without two verdicts",
                                    pairs_without_verdict_)
                      : "; no answer yet";
  return out;
}

int64_t KernelComparison::pairs_needed() const {
  const auto failed = [&](size_t kernel, int64_t pairs) {
    return std::llround(rates_[kernel].share() * static_cast<double>(pairs));
  };
  for (int64_t pairs = std::max(rates_[0].ran, rates_[1].ran) + 1; pairs <= 1000; ++pairs)
    if (1 - fisher(failed(0, pairs), pairs, failed(1, pairs), pairs) >= options_.confidence) return pairs;
  return 0;
}

std::string KernelComparison::answer() const {
  const auto on = [&](size_t kernel) {
    return fmt::format("on {} ({} of {})", kernel == 0 ? options_.a : options_.b, rates_[kernel].failed,
                       rates_[kernel].ran);
  };
  if (!has_both()) return fmt::format("has no verdict on {}", rates_[0].ran == 0 ? options_.a : options_.b);
  if (all_passed()) return fmt::format("fails neither {} nor {}", on(0), on(1));
  const size_t worse = rates_[1].share() > rates_[0].share() ? 1 : 0;
  const std::string out = fmt::format("fails {}{} {}", on(worse),
                                      rates_[1 - worse].failed == 0 ? ", not" : " and", on(1 - worse));
  if (differ())
    return fmt::format("{}; {:.4g} % sure that the rates differ", out, confidence_percent(confidence()));
  const int64_t pairs = similar() ? 0 : pairs_needed();
  if (pairs == 0) return out + "; no difference shows";
  return out + "; too few to be sure" + (options_.until_confident ? "" : fmt::format(": --repeat {}", pairs));
}

nlohmann::json KernelComparison::json() const {
  const Sampling sampling = options_.until_confident ? Sampling::outcome : Sampling::fixed;
  nlohmann::json out{{"test", options_.until_confident ? "sequential" : "fisher"},
                     {"confidence_that_they_differ", confidence()},
                     {"differ", differ()},
                     {"alike", similar()},
                     {"kernels", nlohmann::json::array()}};
  for (const size_t kernel : {0U, 1U}) {
    const FailureRate& rate = rates_[kernel];
    const Range range = interval_of(rate, sampling);
    out["kernels"].push_back({{"kernel", kernel == 0 ? options_.a : options_.b},
                              {"ran", rate.ran},
                              {"failed", rate.failed},
                              {"rate", rate.share()},
                              {key_of(sampling), {range.low, range.high}}});
  }
  return out;
}

}  // namespace o2lab
