// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "judge/failure_signature.h"
#include "trials/kernel_comparison.h"
#include "trials/noisy_bisect.h"

namespace o2lab {

/// The result of a case, followed by those of its tests if it runs a suite.
using TrialResults = std::vector<CaseResult>;

/// One run of a case on the base with the first `patches` patches.
struct PatchTrial {
  enum class Step {
    look,    ///< each case once without and once with the patches
    repeat,  ///< in pairs, a case that differed
    search,  ///< for the patch that brings a failure
  };
  std::string test;
  Step step = Step::look;
  size_t patches = 0;
  unsigned repetition = 0;  ///< the same for both trials of a pair
};

/// A case or test that ended otherwise with the patches than without.
struct Difference {
  enum class State {
    sure,
    unsure,  ///< the repetitions gave no answer
    unrepeated,
    chance,  ///< it fails as often on the other side
  };
  bool worse = true;             ///< it failed with the patches; otherwise without
  bool fails_otherwise = false;  ///< the other side failed too, in another way; only this failure counts
  State state = State::unrepeated;
  std::string test;                ///< the case to run
  CaseResult failure;              ///< of the case or one of its tests, as first seen
  std::vector<std::string> alike;  ///< others that differed by the same failure, and were not repeated
  FailureRate with, without;       ///< in the repetitions
  double confidence = 0;
  int64_t pairs_needed = 0;  ///< if unsure: about so many would tell, if the rates are as they look
};

struct PatchFindings {
  std::vector<Difference> differences;
  std::vector<std::string> compared;    ///< cases with a verdict on both sides
  std::vector<std::string> fail_alike;  ///< those of them that failed on both
  std::vector<CaseResult> unjudged;     ///< the lab failed, or the case was skipped on one side only
  std::vector<std::string> unreached;   ///< tests that fail with the patches; without, the suite ends before
  size_t not_run = 0;                   ///< cases that were left when the answer was known
  int least_nodes = 0, most_nodes = 0;
  /// The first sure failure comes with a patch from `first_blamed` to `last_blamed`, counted from 1; 0:
  /// unknown.
  size_t first_blamed = 0, last_blamed = 0;
};

/// Decides what `o2lab try` runs next, and what the results mean. Runs nothing itself.
class PatchTrials {
 public:
  struct Options {
    size_t patches = 1;
    /// Repetitions of a case end after so many pairs; after a quarter of them if the failure never came
    /// again.
    unsigned most_pairs = 20;
    bool keep_going = false;  ///< run all cases even when one surely breaks
    uint64_t seed = 0;
  };
  /// `cases`: in the order in which they are to run.
  PatchTrials(const Options& options, const std::vector<std::string>& cases);

  /// Takes the place of the first run of this case without the patches.
  void know_without(const std::string& test, const TrialResults& results);
  /// None: nothing to run until more results are in, or nothing at all. `fits`: whether the host has room for
  /// this case now.
  std::optional<PatchTrial> next(const std::function<bool(const std::string&)>& fits = {});
  void take(const PatchTrial& trial, const TrialResults& as_run);
  /// Takes back a trial of the search whose kernel does not compile.
  void cannot_build(const PatchTrial& trial);
  bool answered() const { return running_ == 0 && !choose(); }
  PatchFindings findings() const;

 private:
  struct Case {
    std::string name;
    std::array<bool, 2> begun{};  ///< without and with the patches
    std::array<TrialResults, 2> looks{};
    unsigned repeats = 0;  ///< trials begun; two make a pair
  };
  struct Suspect {
    Difference found;
    size_t of_case = 0;
    FailureSignature signature;
    KernelComparison comparison;
    bool on_other_side = false;  ///< the very same failure came there too
  };

  Case& case_of(const std::string& test);
  void compare_looks(const Case& one);
  static bool shows(const Suspect& suspect, const TrialResults& results);
  /// Whether it fails as it did at first, and not only in some way.
  static bool shows_same(const Suspect& suspect, const TrialResults& results);
  Difference::State state_of(const Suspect& suspect) const;
  unsigned pair_limit(const Suspect& suspect) const;
  /// An earlier suspect with the same failure that is sure or may become so; null if there is none.
  const Suspect* stand_in(const Suspect& suspect) const;
  std::optional<PatchTrial> choose() const;
  std::optional<PatchTrial> choose_repeat(bool worse) const;
  std::optional<PatchTrial> choose_look() const;
  std::optional<PatchTrial> choose_search() const;
  void begin_search_if_sure();

  const Options options_;
  std::vector<Case> cases_;
  std::deque<Suspect> suspects_;
  const Suspect* broken_ = nullptr;  ///< the first that surely breaks
  std::optional<NoisyBisect> search_;
  unsigned searches_ = 0;
  int running_ = 0;
};

}  // namespace o2lab
