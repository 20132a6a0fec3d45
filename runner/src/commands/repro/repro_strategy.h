// SPDX-License-Identifier: GPL-2.0-or-later
// The strategy of `o2lab repro ID`: run the case of a bug on the kernel that has the bug ("bad"), and
// optionally on the kernel that does not ("good").
#pragma once

#include <array>

#include "commands/repro/reproduction.h"
#include "kernel/builds.h"
#include "run/strategy.h"
#include "run/warning_printer.h"
#include "worker/run_options.h"

namespace o2lab {

class ReproStrategy : public Strategy {
 public:
  struct Kernels {
    std::string flavour;  ///< from bug.toml or --kernel
    KernelBuild bad;
    std::optional<KernelBuild> good;  ///< the kernel without the bug; if empty, only the bad kernel runs
  };
  /// `fixed_runs` is the number of runs on each kernel; 0: run until the result is clear.
  ReproStrategy(const RunOptions& options, Bug bug, Kernels kernels, int fixed_runs);
  /// Returns the conclusion in one line.
  std::string verdict() const { return reproduction_.verdict(); }

  void on_start(WorkerPool& pool) override;
  std::optional<Trial> next_trial(const Trial* last) override;
  void on_result(const Trial& trial, CaseResult& result) override;
  Conclusion conclude(WorkerPool& pool) override;

 private:
  const KernelBuild& kernel(bool bad) const { return bad ? kernels_.bad : kernels_.good.value(); }
  nlohmann::json evidence_json(bool bad) const;

  const RunOptions& options_;
  const Kernels kernels_;
  BugReproduction reproduction_;
  const int max_runs_;  ///< the maximum number of runs on each kernel
  fs::path run_dir_;
  std::array<int, 2> started_runs_{};  ///< numbers of runs on the good and on the bad kernel
  WarningPrinter warning_printer_;
};

}  // namespace o2lab
