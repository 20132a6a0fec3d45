// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/investigation/rerun_comparison.h"

#include <cmath>

#include "stats/finding_runs.h"

namespace o2lab {

namespace {

std::string verdicts_on(const CulpritSearch& search, const char* end) {
  std::string out = search.trials.contains(end) ? search.trials.at(end) : "";
  std::erase_if(out, [](char result) { return result != kTrialGood && result != kTrialBad; });
  return out;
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
