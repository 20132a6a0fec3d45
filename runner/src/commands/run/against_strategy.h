// SPDX-License-Identifier: GPL-2.0-or-later
// The strategy of `o2lab run --baseline`: run the same cases on two kernels and compare the results.
#pragma once

#include <array>
#include <map>

#include "bugs/accepted_costs.h"
#include "cli/run_arguments.h"
#include "run/rounds.h"
#include "stats/finding_comparison.h"
#include "stats/kernel_comparison.h"

namespace o2lab {

/// Runs each case in pairs of trials. The two trials of a pair have the same seed, and each runs on one of
/// the two kernels.
class AgainstStrategy : public Strategy {
 public:
  /// `cases` must be able to run on both kernels. `other_description` is describe() of the --baseline kernel.
  AgainstStrategy(const RunArguments& options, Rounds::Cases cases, std::string other_description,
                  int workers, AcceptedCosts accepted_costs = {});

  void on_start(WorkerPool& pool) override;
  std::optional<Trial> next_trial(const Trial* last) override;
  void on_result(const Trial& trial, CaseResult& result) override;
  Conclusion conclude(WorkerPool& pool) override;

 private:
  KernelComparison::Options comparison_options() const;
  bool findings_differ(const std::string& test) const;
  bool compare_tests(RunResult& result, const fs::path& run_dir) const;
  std::vector<CostComparison> compare_case_costs(const RunResult& result) const;
  std::vector<std::string> summary_lines(std::vector<std::string> suite_test_lines) const;

  const RunArguments& options_;
  const std::array<std::string, 2> kernels_;
  const Rounds::Cases cases_;
  const std::string other_description_;
  const AcceptedCosts accepted_costs_;
  /// the failure rates on the two kernels, by case name
  std::map<std::string, KernelComparison> comparisons_;
  /// the findings on the two kernels, by name of the case or of the test of an external suite
  std::map<std::string, FindingComparison> findings_;
  fs::path run_dir_;
  std::optional<Rounds> rounds_;
};

}  // namespace o2lab
