// SPDX-License-Identifier: GPL-2.0-or-later
// Tests whether a case fails at different rates on two kernels, from pairs of trials with one trial on each
// kernel.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <utility>
#include <vector>

#include "stats/failure_rate.h"
#include "stats/sequential.h"

namespace o2lab {

/// Returns the kernel (0 or 1) for the first or second trial (`half` 0 or 1) of a pair. The order is
/// pseudo-random, so that neither kernel always comes first.
size_t kernel_for_trial(uint64_t seed, int64_t pair, size_t half);

/// Returns the exit code of a comparison of two kernels that found no difference. The code is 0 if every case
/// that ran has a verdict on both kernels, and 4 if no case has any verdict. Otherwise it is 3 if an
/// infrastructure error caused a missing verdict, and 4 if not.
int exit_code_without_difference(const std::vector<CaseResult>& results);

/// Collects the results of a case on two kernels and tests whether the failure rates differ.
class KernelComparison {
 public:
  struct Options {
    std::string a, b;  ///< names of the kernels
    /// If true, a sequential test is applied after every pair, so that the run can stop as soon as the result
    /// is known. If false, Fisher's exact test is applied after a fixed number of pairs.
    bool until_confident = false;
    double confidence = 0.95;
    double within = 0.1;  ///< rates that differ by at most this count as equal
  };
  explicit KernelComparison(Options options) : options_(std::move(options)) {}

  /// Adds the result of a trial on kernel 0 or 1. `pair` counts from 0; pairs may finish in any order.
  void add(int64_t pair, size_t kernel, const CaseResult& result);
  /// Returns the confidence that the rates differ.
  double confidence() const;
  bool differ() const { return confidence() >= options_.confidence; }
  /// Returns whether the confidence sequences of the two rates show that they differ by at most `within`.
  bool similar() const;
  /// True if too many pairs in a row lacked a verdict.
  bool given_up() const {
    return should_give_up(pairs_without_verdict_, next_pair_ > pairs_without_verdict_);
  }
  bool answered() const { return differ() || similar() || given_up(); }
  /// Returns a text such as "3 of 200 failed on lab@none, 0 of 600 on lab; 99.9 % sure that the rates
  /// differ".
  std::string text() const;
  /// Returns a summary such as "fails on lab@none (2 of 2), not on lab (0 of 2); too few to be sure: --repeat
  /// 4".
  std::string answer() const;
  /// True if both kernels have verdicts, and none is a failure.
  bool all_passed() const { return has_both() && rates_[0].failed + rates_[1].failed == 0; }
  nlohmann::json json() const;

 private:
  bool has_both() const { return rates_[0].ran > 0 && rates_[1].ran > 0; }
  /// Returns how many pairs would make the difference significant if the rates stayed the same, or 0 if 1000
  /// pairs would not be enough.
  int64_t pairs_needed() const;

  const Options options_;
  enum class Trial { outstanding, passed, failed, no_verdict };
  struct Pair {
    std::array<Trial, 2> outcomes{};
    bool complete() const { return outcomes[0] != Trial::outstanding && outcomes[1] != Trial::outstanding; }
    bool has_verdict() const { return outcomes[0] != Trial::no_verdict && outcomes[1] != Trial::no_verdict; }
  };
  std::array<FailureRate, 2> rates_;
  std::map<int64_t, Pair> waiting_;
  int64_t next_pair_ = 0;  ///< next pair to add to the evidence
  RatesDiffer evidence_;
  int pairs_without_verdict_ = 0;  ///< consecutive pairs without two verdicts
};

}  // namespace o2lab
