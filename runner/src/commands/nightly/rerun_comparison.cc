// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/rerun_comparison.h"

#include <cmath>

#include "stats/finding_runs.h"
#include "stats/statistics.h"

namespace o2lab {

namespace {

std::string verdicts_on(const CulpritSearch& search, const char* end) {
  std::string out = search.trials.contains(end) ? search.trials.at(end) : "";
  std::erase_if(out, [](char result) { return result != kTrialGood && result != kTrialBad; });
  return out;
}

RerunVerdict verdict_after_pairs(int pairs, int bad, int good) {
  constexpr int kPairsIfEqual = 3, kPairsIfAbsent = 5, kPairsIfSimilar = 10, kMaxPairs = 24;
  // The test is repeated after each pair, which gives a finding of both kernels many chances.
  const double level = good == 0 ? kMaxChance : kMaxChance / 4;
  if (bad > good && fisher_exact_p_value(bad, pairs, good, pairs) <= level) return RerunVerdict::worse;
  const bool is_similar = good > 0 && 3 * good >= 2 * bad;
  const int needed = bad == 0        ? kPairsIfAbsent
                     : good == pairs ? kPairsIfEqual
                     : is_similar    ? kPairsIfSimilar
                                     : kMaxPairs;
  if (pairs < needed) return RerunVerdict::open;
  return is_similar ? RerunVerdict::alike : RerunVerdict::too_rare;
}

}  // namespace

std::string RerunComparison::advance(const CulpritSearch& search) {
  constexpr int kMaxInconclusive = 3;
  // The first trial is the one that raised the suspicion, so it is no fair sample.
  const std::string bad = verdicts_on(search, kBadEnd).erase(0, 1), good = verdicts_on(search, kGoodEnd);
  if (!search.good.hash.empty() && search.good.hash == search.bad.hash) verdict = RerunVerdict::alike;
  while (verdict == RerunVerdict::open && pairs < std::ssize(bad) && pairs < std::ssize(good)) {
    bad_failures += bad[static_cast<size_t>(pairs)] == kTrialBad ? 1 : 0;
    good_failures += good[static_cast<size_t>(pairs)] == kTrialBad ? 1 : 0;
    verdict = verdict_after_pairs(++pairs, bad_failures, good_failures);
  }
  if (verdict != RerunVerdict::open) return "";
  const char* end = bad.size() <= good.size() ? kBadEnd : kGoodEnd;
  if (search.count(end, kTrialUnbuildable) == 0 &&
      search.count(end, kTrialInconclusive) < kMaxInconclusive + pairs)
    return end;
  verdict = RerunVerdict::untested;
  return "";
}

bool RerunComparison::is_unfixed_regression() const {
  // Laplace's estimate, because a few failures in a row do not prove the rate 1.
  const double rate = (bad_failures + 1.0) / (pairs + 2.0);
  return verdict == RerunVerdict::worse &&
         std::pow(1 - rate, static_cast<double>(absent_in.size())) > kMaxChance;
}

}  // namespace o2lab
