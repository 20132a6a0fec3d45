// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/noisy_bisect.h"

#include <algorithm>
#include <cmath>

#include "base/error.h"
#include "stats/statistics.h"

namespace o2lab {

namespace {

/// The bisection stops only when its computed probability of error is at most this fraction of the allowed
/// one (1 - Options::confidence). The margin is needed because the prior also covers "never fails", "always
/// fails" and all failure rates. In simulations with a real culprit and a low failure rate, wrong results
/// were up to 1.6 times as frequent as computed.
constexpr double kErrorProbabilitySafetyFactor = 0.5;

double entropy(double weight) {
  return weight > 0 ? -weight * std::log(weight) : 0;
}

}  // namespace

NoisyBisect::NoisyBisect(const Options& options)
    : options_(options), trial_counts_by_step_(options.last + 1), is_step_testable_(options.last + 1, true) {
  if (options.last < 1) fail(ErrorKind::input, "a bisection needs at least two steps");
}

void NoisyBisect::add_trial(size_t step, bool failed) {
  Tally& tally = trial_counts_by_step_.at(step);
  (failed ? tally.failed : tally.passed) += 1;
}

void NoisyBisect::mark_untestable(size_t step) {
  is_step_testable_.at(step) = false;
  trial_counts_by_step_.at(step) = {};
}

NoisyBisect::Tally NoisyBisect::trial_counts_from_step_on(size_t first_step) const {
  Tally out;
  for (size_t step = first_step; step < trial_counts_by_step_.size(); ++step) {
    out.passed += trial_counts_by_step_[step].passed;
    out.failed += trial_counts_by_step_[step].failed;
  }
  return out;
}

std::vector<NoisyBisect::Hypothesis> NoisyBisect::hypotheses() const {
  constexpr double jeffreys = 0.5;
  std::vector<Hypothesis> out;
  Tally before;
  Tally after = trial_counts_from_step_on(0);
  int64_t passes = -1;
  const auto add = [&](size_t fails) {
    const auto steps = static_cast<double>(static_cast<int64_t>(fails) - passes);
    const double f = jeffreys + static_cast<double>(after.failed);
    const double p = jeffreys + static_cast<double>(after.passed);
    double log = std::log(steps) + log_beta(f, p) +
                 static_cast<double>(before.passed) * std::log1p(-options_.background_rate);
    if (before.failed > 0)
      // If Options::background_rate is 0, the logarithm is -inf. A failure before the culprit then gives this
      // hypothesis the probability 0.
      log += static_cast<double>(before.failed) * std::log(options_.background_rate);
    out.push_back({passes, fails, log, f / (f + p)});
  };
  for (size_t step = 0; step < is_step_testable_.size(); ++step) {
    if (!is_step_testable_[step]) continue;
    add(step);
    passes = static_cast<int64_t>(step);
    before.passed += trial_counts_by_step_[step].passed;
    before.failed += trial_counts_by_step_[step].failed;
    after.passed -= trial_counts_by_step_[step].passed;
    after.failed -= trial_counts_by_step_[step].failed;
  }
  add(is_step_testable_.size());
  double max_log_weight = out.front().weight;
  for (const Hypothesis& hypothesis : out) max_log_weight = std::max(max_log_weight, hypothesis.weight);
  double total = 0;
  for (Hypothesis& hypothesis : out)
    total += hypothesis.weight = std::exp(hypothesis.weight - max_log_weight);
  for (Hypothesis& hypothesis : out) hypothesis.weight /= total;
  return out;
}

NoisyBisect::Answer NoisyBisect::result_for_hypothesis(const Hypothesis& hypothesis) const {
  const Found found = hypothesis.first_bad > options_.last ? Found::never_fails
                      : hypothesis.last_good < 0           ? Found::fails_everywhere
                                                           : Found::culprit;
  return {found, static_cast<size_t>(std::max<int64_t>(hypothesis.last_good, 0)),
          std::min(hypothesis.first_bad, options_.last), hypothesis.weight};
}

NoisyBisect::Answer NoisyBisect::most_probable_result() const {
  const std::vector<Hypothesis> all = hypotheses();
  return result_for_hypothesis(*std::max_element(
      all.begin(), all.end(), [](const Hypothesis& a, const Hypothesis& b) { return a.weight < b.weight; }));
}

NoisyBisect::Answer NoisyBisect::final_result() const {
  if (!is_step_testable_.back()) return {Found::untestable, 0, options_.last, 0};
  const Tally& last = trial_counts_by_step_.back();
  if (last.failed == 0) {
    if (last.passed < options_.max_passes) return {};
    return {Found::never_fails, options_.last, options_.last, 0};
  }
  const Answer best = this->most_probable_result();
  const bool measured = last.failed >= kMinFailuresBeforeBisecting;
  return measured && best.confidence >= 1 - kErrorProbabilitySafetyFactor * (1 - options_.confidence)
             ? best
             : Answer{};
}

std::optional<size_t> NoisyBisect::next_step_to_test(const std::function<double(size_t)>& cost) const {
  if (final_result().found != Found::undecided) return std::nullopt;
  if (trial_counts_by_step_.back().failed < kMinFailuresBeforeBisecting) return options_.last;
  const std::vector<Hypothesis> all = hypotheses();
  std::optional<size_t> out;
  double best_gain = -1;
  double current_entropy = 0;
  for (const Hypothesis& place : all) current_entropy += entropy(place.weight);
  // Compute the expected information gain of a trial at each testable step, all[i].first_bad. Under the
  // hypotheses 0 to i, that step contains the culprit and fails at the hypothesis's rate. Under the others it
  // fails at the background rate.
  for (size_t i = 0; i + 1 < all.size(); ++i) {
    double fails = 0;
    for (size_t j = 0; j < all.size(); ++j)
      fails += all[j].weight * (j <= i ? all[j].failure_rate : options_.background_rate);
    double expected_entropy = 0;
    for (size_t j = 0; j < all.size(); ++j) {
      const double rate = j <= i ? all[j].failure_rate : options_.background_rate;
      if (fails > 0) expected_entropy += fails * entropy(all[j].weight * rate / fails);
      if (fails < 1) expected_entropy += (1 - fails) * entropy(all[j].weight * (1 - rate) / (1 - fails));
    }
    const double gain = (current_entropy - expected_entropy) / (cost ? cost(all[i].first_bad) : 1);
    if (gain > best_gain) {
      best_gain = gain;
      out = all[i].first_bad;
    }
  }
  return out;
}

}  // namespace o2lab
