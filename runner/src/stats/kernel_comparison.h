// SPDX-License-Identifier: GPL-2.0-or-later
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

/// Kernel (0 or 1) for the first or second trial (`half` 0 or 1) of a pair. The order is random by seed, so
/// that neither kernel always comes first.
size_t kernel_for_trial(uint64_t seed, int64_t pair, size_t half);

/// The exit code of a comparison of two kernels that found no difference in these results: 0 if every case
/// that ran has a verdict on both kernels; otherwise 3 if the lab failed, and 4 if it did not or if no case
/// has any verdict.
int exit_code_without_difference(const std::vector<CaseResult>& results);

/// Runs a case on two kernels in turn to find out whether its failure rates differ.
class KernelComparison {
 public:
  struct Options {
    std::string a, b;  ///< names of the kernels
    /// True: check after every pair and stop when the answer is known, by a sequential test. False: Fisher's
    /// test after a fixed number of pairs.
    bool until_confident = false;
    double confidence = 0.95;
    double within = 0.1;  ///< rates that differ by at most this count as equal
  };
  explicit KernelComparison(Options options) : options_(std::move(options)) {}

  /// Adds the result of a trial on kernel 0 or 1. `pair` counts from 0; pairs may finish in any order.
  void add(int64_t pair, size_t kernel, const CaseResult& result);
  /// Confidence that the rates differ.
  double confidence() const;
  bool differ() const { return confidence() >= options_.confidence; }
  /// True if the rates differ by at most `within`, by two confidence sequences.
  bool similar() const;
  /// True if too many pairs in a row lacked a verdict.
  bool given_up() const {
    return should_give_up(pairs_without_verdict_, next_pair_ > pairs_without_verdict_);
  }
  bool answered() const { return differ() || similar() || given_up(); }
  /// "3 of 200 failed on lab@none, 0 of 600 on lab; 99.9 % sure that the rates differ".
  std::string text() const;
  /// "fails on lab@none (2 of 2), not on lab (0 of 2); too few to be sure: --repeat 4".
  std::string answer() const;
  /// True if both kernels have verdicts, and none is a failure.
  bool all_passed() const { return has_both() && rates_[0].failed + rates_[1].failed == 0; }
  nlohmann::json json() const;

 private:
  bool has_both() const { return rates_[0].ran > 0 && rates_[1].ran > 0; }
  /// Pairs that would show a difference if the rates stayed as they are; 0 if a thousand would not.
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
