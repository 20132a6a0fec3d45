// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which case to run next, and with which mutants. The decision depends only on the finished and the
// running experiments, so a measurement can resume from its journal.
#pragma once

#include <list>
#include <map>

#include "runner/mutants/case_run.h"

namespace o2lab::mutants {

/// One run of one case with some mutants on.
struct Experiment {
  std::string case_name;
  uint64_t seed = 0;
  Numbers mutants;
  bool from_load = false;  ///< the mutants are on during the set-up too
  Outcome outcome = Outcome::inconclusive;
  Numbers acted{};  ///< those of `mutants` that the run has reached
  std::string finding{};
  std::string dir{};
};

struct PlanOptions {
  Numbers mutants;
  std::vector<std::string> preferred;  ///< patterns of the cases to try first
  int solo_runs = 1;                   ///< the number of cases that a mutant gets before it shares runs
  bool from_load = false;              ///< repeat the set-up even if the rest of the case reaches the mutant
};

class Planner {
 public:
  /// `baseline` has the cases that have passed with no mutant on.
  Planner(PlanOptions options, std::vector<CaseRun> baseline);

  /// Returns nothing if all remaining work depends on the running experiments.
  std::optional<Experiment> start_next();
  /// Takes the result of a started experiment, or one from the journal.
  void record(const Experiment& experiment);
  /// Returns the status of the mutant, such as "caught", and the evidence.
  std::pair<std::string, std::string> status_of(int mutant) const;

 private:
  const Experiment* catch_of(int mutant) const;
  const Experiment* result_of(int mutant, const CaseRun& one) const;
  bool needs_setup(int mutant, const CaseRun& one) const;
  bool is_pending(int mutant, const CaseRun& one) const;
  bool is_running(const CaseRun& one) const;
  double promise_of(int mutant, const CaseRun& one) const;
  Experiment experiment_for(const CaseRun& one, const Numbers& mutants) const;
  std::optional<Experiment> next_solo() const;
  std::optional<Experiment> next_split(const CaseRun& one) const;
  std::optional<Experiment> next_shared() const;

  PlanOptions options_;
  std::vector<CaseRun> baseline_;
  std::map<int, int> reaching_cases_;  ///< by mutant: how many cases reach it after their set-up
  std::list<Experiment> finished_;     ///< newest first
  std::list<Experiment> running_;
};

}  // namespace o2lab::mutants
