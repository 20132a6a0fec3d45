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
  double share() const { return ran == 0 ? 0 : static_cast<double>(failed) / static_cast<double>(ran); }
  void add(const CaseResult& result);
};

/// The rule that ended a series of trials. The Wilson interval is valid only if the number of trials did not
/// depend on their results.
enum class Sampling {
  fixed,    ///< a fixed number of trials
  outcome,  ///< the results: the first failure, or enough confidence about the rate
};
/// Reads `statistics.sampling` of the run; fixed unless it is "outcome".
Sampling sampling_of(const RunResult& run);
/// Returns the 95 % confidence interval: the Wilson interval for a fixed number of trials, otherwise a
/// confidence sequence.
Range interval_of(const FailureRate& rate, Sampling sampling);
/// Returns the JSON key for the result of interval_of(): "wilson_95" or "confidence_sequence_95".
const char* key_of(Sampling sampling);

/// Returns a text such as "3 of 20 failed, 15 % [5.2-36]", with interval_of() in brackets.
std::string text_of(const FailureRate& rate, Sampling sampling = Sampling::fixed);
/// Formats a fraction as a percentage with two significant digits: "15", "5.2", "0.52".
std::string percent(double fraction);

/// Failure rate of one case on one kernel.
struct CaseRate {
  std::string test;    ///< Suite.Name
  std::string kernel;  ///< flavour, or FLAVOUR@PART
  FailureRate rate;
};
/// Returns the rates of all cases with more than one verdict, in the order in which the cases first ran.
std::vector<CaseRate> repeated_case_rates(const std::vector<CaseResult>& cases);
/// Returns [{"case", "kernel", "ran", "failed", "rate", key_of(sampling): [low, high]}, …].
nlohmann::json rates_json(const std::vector<CaseRate>& rates, Sampling sampling = Sampling::fixed);

/// Returns whether to stop repeating a case because its runs are inconclusive. A run is inconclusive if, for
/// example, it has no verdict or fails for an unrelated reason. The limit is 3 such runs in a row. It is 10
/// if an earlier run was conclusive, because later runs then probably will be too. All commands that repeat
/// runs use this rule.
bool should_give_up(int inconclusive_in_a_row, bool any_conclusive);

/// Decides when `o2lab run --until-confident` has run each case often enough to know its failure rate. Uses a
/// confidence sequence, which stays valid although it is checked after every trial.
class RateQuestion {
 public:
  struct Options {
    double confidence = 0.95;  ///< between 0.5 and 1
    double within = 0.1;       ///< stop when the interval is at most twice this wide
    /// If set, stop instead when the failure rate is known to be below or above this.
    std::optional<double> rate;
  };
  /// `open`: more trials are needed. `narrow`: the interval is as narrow as Options::within demands. `below`
  /// and `above`: the failure rate is on that side of Options::rate. `no_verdict`: the case was given up.
  enum class Answer { open, narrow, below, above, no_verdict };

  explicit RateQuestion(const Options& options) : options_(options) {}
  /// Adds a case that will run.
  void expect(const std::string& test) { cases_[test]; }
  void add(const CaseResult& result);
  /// True if the case needs no more runs. Cases that repeatedly end without a verdict are given up.
  bool answered(const std::string& test) const { return answer(test) != Answer::open; }
  Answer answer(const std::string& test) const;
  /// Returns one line per case, such as "Suite.Name: 0 of 116 failed, below 5 % with 95 % confidence".
  std::vector<std::string> texts() const;
  nlohmann::json json() const;

 private:
  struct Case {
    FailureRate rate;
    int runs_without_verdict = 0;  ///< consecutive runs without a verdict
  };
  Answer answer_for(const Case& one) const;
  std::string text(const Case& one) const;
  Options options_;
  std::map<std::string, Case> cases_;
};
const char* name_of(RateQuestion::Answer answer);

}  // namespace o2lab
