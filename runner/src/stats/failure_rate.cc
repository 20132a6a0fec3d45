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

Sampling sampling_of(const RunResult& run) {
  const bool outcome = run.statistics.is_object() && run.statistics.value("sampling", "") == "outcome";
  return outcome ? Sampling::outcome : Sampling::fixed;
}

Range interval_of(const FailureRate& rate, Sampling sampling) {
  constexpr double confidence = 0.95;
  return sampling == Sampling::fixed ? wilson(rate.failed, rate.ran, confidence)
                                     : confidence_sequence(rate.failed, rate.ran, confidence);
}

const char* key_of(Sampling sampling) {
  return sampling == Sampling::fixed ? "wilson_95" : "confidence_sequence_95";
}

std::string text_of(const FailureRate& rate, Sampling sampling) {
  if (rate.ran == 0) return "no verdict";
  const Range range = interval_of(rate, sampling);
  return fmt::format("{} of {} failed, {} % [{}-{}]", rate.failed, rate.ran, percent(rate.share()),
                     percent(range.low), percent(range.high));
}

std::vector<CaseRate> repeated_case_rates(const std::vector<CaseResult>& cases) {
  std::vector<CaseRate> out;
  std::map<std::pair<std::string, std::string>, size_t> indices;
  for (const CaseResult& one : cases) {
    const auto [index, is_new] = indices.try_emplace({one.full_name(), one.flavour}, out.size());
    if (is_new) out.push_back({one.full_name(), one.flavour, {}});
    out[index->second].rate.add(one);
  }
  std::erase_if(out, [](const CaseRate& one) { return one.rate.ran < 2; });
  return out;
}

nlohmann::json rates_json(const std::vector<CaseRate>& rates, Sampling sampling) {
  nlohmann::json out = nlohmann::json::array();
  for (const CaseRate& one : rates) {
    const Range range = interval_of(one.rate, sampling);
    out.push_back({{"case", one.test},
                   {"kernel", one.kernel},
                   {"ran", one.rate.ran},
                   {"failed", one.rate.failed},
                   {"rate", one.rate.share()},
                   {key_of(sampling), {range.low, range.high}}});
  }
  return out;
}

bool should_give_up(int inconclusive_in_a_row, bool any_conclusive) {
  return inconclusive_in_a_row >= (any_conclusive ? 10 : 3);
}

const char* name_of(RateQuestion::Answer answer) {
  switch (answer) {
    case RateQuestion::Answer::open:
      return "open";
    case RateQuestion::Answer::narrow:
      return "narrow";
    case RateQuestion::Answer::below:
      return "below";
    case RateQuestion::Answer::above:
      return "above";
    case RateQuestion::Answer::no_verdict:
      return "no verdict";
  }
  return "?";
}

void RateQuestion::add(const CaseResult& result) {
  Case& one = cases_[result.full_name()];
  one.rate.add(result);
  one.runs_without_verdict = result.has_verdict() ? 0 : one.runs_without_verdict + 1;
}

RateQuestion::Answer RateQuestion::answer_for(const Case& one) const {
  if (should_give_up(one.runs_without_verdict, one.rate.ran > 0)) return Answer::no_verdict;
  const Range range = confidence_sequence(one.rate.failed, one.rate.ran, options_.confidence);
  if (options_.rate)
    return range.high < *options_.rate  ? Answer::below
           : range.low > *options_.rate ? Answer::above
                                        : Answer::open;
  return range.high - range.low <= 2 * options_.within ? Answer::narrow : Answer::open;
}

RateQuestion::Answer RateQuestion::answer(const std::string& test) const {
  return answer_for(cases_.at(test));
}

std::string RateQuestion::text(const Case& one) const {
  const std::string at = fmt::format("with {} % confidence", percent(options_.confidence));
  const Range range = confidence_sequence(one.rate.failed, one.rate.ran, options_.confidence);
  std::string between = fmt::format("{} of {} failed, between {} and {} % {}", one.rate.failed, one.rate.ran,
                                    percent(range.low), percent(range.high), at);
  switch (answer_for(one)) {
    case Answer::no_verdict:
      return fmt::format("given up after {} runs in a row without a verdict", one.runs_without_verdict);
    case Answer::below:
    case Answer::above:
      return fmt::format("{} of {} failed, {} {} % {}", one.rate.failed, one.rate.ran,
                         name_of(answer_for(one)), percent(*options_.rate), at);
    case Answer::narrow:
      return between;
    case Answer::open:
      return between + ": no answer yet";
  }
  return between;
}

std::vector<std::string> RateQuestion::texts() const {
  std::vector<std::string> out;
  for (const auto& [test, one] : cases_) out.push_back(test + ": " + text(one));
  return out;
}

nlohmann::json RateQuestion::json() const {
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
                            {"answer", name_of(answer_for(one))}});
  }
  return out;
}

}  // namespace o2lab
