// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/failure_rate.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "stats/sequential.h"

namespace o2lab {

void FailureRate::add(const CaseResult& result) {
  if (!result.has_verdict()) return;
  ++ran;
  failed += result.counts_as_failure() ? 1 : 0;
}

std::string percent(double fraction) {
  const double value = 100 * fraction;
  return value >= 9.95 || value == 0 ? fmt::format("{:.0f}", value) : fmt::format("{:.2g}", value);
}

StoppingRule stopping_rule_of(const RunResult& run) {
  const bool outcome = run.statistics.is_object() && run.statistics.value("sampling", "") == "outcome";
  return outcome ? StoppingRule::outcome : StoppingRule::fixed;
}

Range failure_rate_interval_95(const FailureRate& rate, StoppingRule sampling) {
  constexpr double confidence = 0.95;
  return sampling == StoppingRule::fixed ? wilson_score_interval(rate.failed, rate.ran, confidence)
                                         : confidence_sequence(rate.failed, rate.ran, confidence);
}

const char* confidence_interval_json_key(StoppingRule sampling) {
  return sampling == StoppingRule::fixed ? "wilson_95" : "confidence_sequence_95";
}

std::string text_of(const FailureRate& rate, StoppingRule sampling) {
  if (rate.ran == 0) return "no verdict";
  const Range range = failure_rate_interval_95(rate, sampling);
  return fmt::format("{} of {} failed, {} % [{}-{}]", rate.failed, rate.ran, percent(rate.fraction()),
                     percent(range.low), percent(range.high));
}

std::vector<CaseFailureRate> repeated_case_rates(const std::vector<CaseResult>& cases) {
  std::vector<CaseFailureRate> out;
  std::map<std::pair<std::string, std::string>, size_t> indices;
  for (const CaseResult& one : cases) {
    const auto [index, is_new] = indices.try_emplace({one.full_name(), one.flavour}, out.size());
    if (is_new) out.push_back({one.full_name(), one.flavour, {}});
    out[index->second].rate.add(one);
  }
  std::erase_if(out, [](const CaseFailureRate& one) { return one.rate.ran < 2; });
  return out;
}

nlohmann::json rates_json(const std::vector<CaseFailureRate>& rates, StoppingRule sampling) {
  nlohmann::json out = nlohmann::json::array();
  for (const CaseFailureRate& one : rates) {
    const Range range = failure_rate_interval_95(one.rate, sampling);
    out.push_back({{"case", one.case_name},
                   {"kernel", one.kernel},
                   {"ran", one.rate.ran},
                   {"failed", one.rate.failed},
                   {"rate", one.rate.fraction()},
                   {confidence_interval_json_key(sampling), {range.low, range.high}}});
  }
  return out;
}

bool too_many_inconclusive_trials(int inconclusive_in_a_row, bool any_conclusive) {
  return inconclusive_in_a_row >= (any_conclusive ? 10 : 3);
}

const char* name_of(RateEstimator::Decision answer) {
  switch (answer) {
    case RateEstimator::Decision::open:
      return "open";
    case RateEstimator::Decision::narrow:
      return "narrow";
    case RateEstimator::Decision::below:
      return "below";
    case RateEstimator::Decision::above:
      return "above";
    case RateEstimator::Decision::no_verdict:
      return "no verdict";
  }
  return "?";
}

void RateEstimator::add(const CaseResult& result) {
  Case& one = cases_[result.full_name()];
  one.rate.add(result);
  one.runs_without_verdict = result.has_verdict() ? 0 : one.runs_without_verdict + 1;
}

RateEstimator::Decision RateEstimator::decision_for(const Case& one) const {
  if (too_many_inconclusive_trials(one.runs_without_verdict, one.rate.ran > 0)) return Decision::no_verdict;
  const Range range = confidence_sequence(one.rate.failed, one.rate.ran, options_.confidence);
  if (options_.rate)
    return range.high < *options_.rate  ? Decision::below
           : range.low > *options_.rate ? Decision::above
                                        : Decision::open;
  return range.high - range.low <= 2 * options_.within ? Decision::narrow : Decision::open;
}

RateEstimator::Decision RateEstimator::decision(const std::string& test) const {
  return decision_for(cases_.at(test));
}

std::string RateEstimator::text(const Case& one) const {
  const std::string at = fmt::format("with {} % confidence", percent(options_.confidence));
  const Range range = confidence_sequence(one.rate.failed, one.rate.ran, options_.confidence);
  std::string between = fmt::format("{} of {} failed, between {} and {} % {}", one.rate.failed, one.rate.ran,
                                    percent(range.low), percent(range.high), at);
  switch (decision_for(one)) {
    case Decision::no_verdict:
      return fmt::format("given up after {} runs in a row without a verdict", one.runs_without_verdict);
    case Decision::below:
    case Decision::above:
      return fmt::format("{} of {} failed, {} {} % {}", one.rate.failed, one.rate.ran,
                         name_of(decision_for(one)), percent(*options_.rate), at);
    case Decision::narrow:
      return between;
    case Decision::open:
      return between + ": no answer yet";
  }
  return between;
}

std::vector<std::string> RateEstimator::summary_lines() const {
  std::vector<std::string> out;
  for (const auto& [test, one] : cases_) out.push_back(test + ": " + text(one));
  return out;
}

nlohmann::json RateEstimator::json() const {
  nlohmann::json out{{"confidence", options_.confidence}, {"cases", nlohmann::json::array()}};
  if (options_.rate)
    out["rate"] = *options_.rate;
  else
    out["within"] = options_.within;
  for (const auto& [test, one] : cases_) {
    const Range range = confidence_sequence(one.rate.failed, one.rate.ran, options_.confidence);
    out["cases"].push_back({{"case", test},
                            {"ran", one.rate.ran},
                            {"failed", one.rate.failed},
                            {"interval", {range.low, range.high}},
                            {"answer", name_of(decision_for(one))}});
  }
  return out;
}

}  // namespace o2lab
