// SPDX-License-Identifier: GPL-2.0-or-later
// Failure rates of repeated cases: counting, confidence intervals, and the rule for when to stop repeating.
#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "judge/result.h"
#include "stats/statistics.h"

namespace o2lab {

/// Number of trials with a verdict, and how many of them failed.
struct FailureRate {
  int64_t ran = 0;
  int64_t failed = 0;
  double fraction() const { return ran == 0 ? 0 : static_cast<double>(failed) / static_cast<double>(ran); }
  void add(const CaseResult& result);
};

/// The rule that ended a series of trials. The Wilson interval is valid only if the number of trials did not
/// depend on their results.
enum class StoppingRule {
  fixed,    ///< the number of trials was fixed in advance
  outcome,  ///< the trials stopped at the first failure, or when the failure rate was known well enough
};
/// Returns the rule that ended the repetitions of a run, from `statistics.sampling` in its results. The
/// default is a fixed number of trials.
StoppingRule stopping_rule_of(const RunResult& run);
/// Returns the 95 % confidence interval of a failure rate. It is the Wilson interval if the number of trials
/// was fixed. Otherwise it is a confidence sequence, which stays valid when the results decide when to stop.
Range failure_rate_interval_95(const FailureRate& rate, StoppingRule sampling);
/// Returns the JSON key under which the confidence interval of a failure rate is stored: "wilson_95" or
/// "confidence_sequence_95".
const char* confidence_interval_json_key(StoppingRule sampling);

/// Formats a failure rate, as in "3 of 20 failed, 15 % [5.2-36]". The brackets hold the 95 % confidence
/// interval in percent.
std::string text_of(const FailureRate& rate, StoppingRule sampling = StoppingRule::fixed);
/// Formats a fraction as a percentage with two significant digits: "15", "5.2", "0.52".
std::string percent(double fraction);

/// Failure rate of one case on one kernel.
struct CaseFailureRate {
  std::string case_name;  ///< full name of the case, "Suite.Name"
  std::string kernel;     ///< kernel flavour, optionally with "@PART" for a prefix of the patch series
  FailureRate rate;
};
/// Returns the rates of all cases with more than one verdict, in the order in which the cases first ran.
std::vector<CaseFailureRate> repeated_case_rates(const std::vector<CaseResult>& cases);
/// Returns a JSON array with one object per case. Each object has the keys "case", "kernel", "ran", "failed"
/// and "rate", and the confidence interval [low, high] under the key from confidence_interval_json_key().
nlohmann::json rates_json(const std::vector<CaseFailureRate>& rates,
                          StoppingRule sampling = StoppingRule::fixed);

/// Returns whether to stop repeating a case because too many consecutive trials were inconclusive. A trial is
/// inconclusive if, for example, it has no verdict or fails for an unrelated reason. The limit is 3 trials.
/// The limit is 10 if an earlier trial was conclusive, because later trials then probably will be too. All
/// commands that repeat cases use this rule.
bool too_many_inconclusive_trials(int inconclusive_in_a_row, bool any_conclusive);

/// Decides when `o2lab run --until-confident` has run each case often enough to know its failure rate. Uses a
/// confidence sequence, which stays valid although it is checked after every trial.
class RateEstimator {
 public:
  struct Options {
    double confidence = 0.95;  ///< required confidence level, between 0.5 and 1
    double within = 0.1;       ///< stop when the failure rate is known to within plus or minus this fraction
    /// The failure rate limit from --rate. If set, `within` is ignored, and the trials stop when the failure
    /// rate is known to be below or above the limit.
    std::optional<double> rate;
  };
  /// What is known about the failure rate of a case. `open`: more trials are needed. `narrow`: the confidence
  /// interval is as narrow as Options::within demands. `below` and `above`: the failure rate is below or
  /// above Options::rate. `no_verdict`: the trials were stopped because too many in a row had no verdict.
  enum class Decision { open, narrow, below, above, no_verdict };

  explicit RateEstimator(const Options& options) : options_(options) {}
  /// Registers a case before its first trial, so that the case is listed even if it never gets a result.
  void add_case(const std::string& test) { cases_[test]; }
  void add(const CaseResult& result);
  /// Returns whether the case needs no more trials, because its failure rate is known well enough or because
  /// too many consecutive trials had no verdict.
  bool is_decided(const std::string& test) const { return decision(test) != Decision::open; }
  Decision decision(const std::string& test) const;
  /// Returns one line per case, such as "Suite.Name: 0 of 116 failed, below 5 % with 95 % confidence".
  std::vector<std::string> summary_lines() const;
  nlohmann::json json() const;

 private:
  struct Case {
    FailureRate rate;
    int runs_without_verdict = 0;  ///< consecutive runs without a verdict
  };
  Decision decision_for(const Case& one) const;
  std::string text(const Case& one) const;
  Options options_;
  std::map<std::string, Case> cases_;
};
const char* name_of(RateEstimator::Decision answer);

}  // namespace o2lab
