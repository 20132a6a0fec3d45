// SPDX-License-Identifier: GPL-2.0-or-later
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

/// What ended a series of trials. Wilson's interval is valid only if the results had no influence on that.
enum class Sampling {
  fixed,    ///< a fixed number of trials
  outcome,  ///< the results: the first failure, or an answer
};
/// Reads `statistics.sampling` of the run; fixed unless it is "outcome".
Sampling sampling_of(const RunResult& run);
/// The 95 % interval: Wilson's for a fixed number of trials, otherwise a confidence sequence.
Range interval_of(const FailureRate& rate, Sampling sampling);
/// JSON key of that interval: "wilson_95" or "confidence_sequence_95".
const char* key_of(Sampling sampling);

/// "3 of 20 failed, 15 % [5.2-36]", with interval_of() in brackets.
std::string text_of(const FailureRate& rate, Sampling sampling = Sampling::fixed);
/// Formats a share in percent with two digits: "15", "5.2", "0.52".
std::string percent(double share);

/// Failure rate of one case on one kernel.
struct CaseRate {
  std::string test;    ///< Suite.Name
  std::string kernel;  ///< flavour, or FLAVOUR@PART
  FailureRate rate;
};
/// Rates of all cases with more than one verdict, in the order in which they first ran.
std::vector<CaseRate> repeated_case_rates(const std::vector<CaseResult>& cases);
/// [{"case","kernel","ran","failed","rate",key_of(sampling):[low,high]}, …]
nlohmann::json rates_json(const std::vector<CaseRate>& rates, Sampling sampling = Sampling::fixed);

/// True if runs should not be repeated any longer because they give no information, such as a verdict or the
/// failure in question: after 3 such runs in a row, or 10 if an earlier run gave some, because then others
/// probably will, too. All commands that repeat runs use this rule.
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
  enum class Answer { open, narrow, below, above, no_verdict };

  explicit RateQuestion(const Options& options) : options_(options) {}
  /// Adds a case that will run.
  void expect(const std::string& test) { asked_[test]; }
  void add(const CaseResult& result);
  /// True if the case needs no more runs. Cases that repeatedly end without a verdict are given up.
  bool answered(const std::string& test) const { return answer(test) != Answer::open; }
  Answer answer(const std::string& test) const;
  /// One line per case: "Suite.Name: 0 of 116 failed, below 5 % with 95 % confidence".
  std::vector<std::string> texts() const;
  nlohmann::json json() const;

 private:
  struct Case {
    FailureRate rate;
    int without = 0;  ///< consecutive runs without a verdict
  };
  Answer of(const Case& one) const;
  std::string text(const Case& one) const;
  Options options_;
  std::map<std::string, Case> asked_;
};
const char* name_of(RateQuestion::Answer answer);

}  // namespace o2lab
