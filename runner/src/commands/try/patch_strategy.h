// SPDX-License-Identifier: GPL-2.0-or-later
// The strategy of `o2lab try`: find out which cases a posted patch series breaks or fixes.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "caseapi/case_spec.h"
#include "commands/try/patch_answer.h"
#include "commands/try/patch_cache.h"
#include "commands/try/patch_progress.h"
#include "run/rounds.h"
#include "run/strategy.h"
#include "run/warning_printer.h"
#include "worker/run_options.h"

namespace o2lab {

class PatchFuzzer;
class PatchSweeper;

/// Returns the part of a cache key that depends on the case: its name and source, its topology, and the image
/// that it boots.
std::string key_of_case(const RunOptions& run, const RegisteredCase& one);

/// PatchTrialScheduler decides what to run. This class converts its decisions to trials for the workers,
/// caches results without the patches, and fills in the PatchTestResult.
///
/// The steps run in the order of their cost for each finding, until a regression is confirmed: the cases for
/// the changed code, lockdep if its kernel is in the cache, the sweep, the other cases, the file cases with
/// the lab's fixes, lockdep with a first build, and the fuzzer.
class PatchStrategy : public Strategy {
 public:
  struct Lockdep {
    std::vector<const RegisteredCase*> cases = {};
    bool is_cached = false;
    std::function<std::string(size_t patches)> build = {};  ///< like Kernels::build, but any may not compile
    bool is_required = false;  ///< without these cases, the answer is inconclusive
  };
  struct Fixes {
    std::vector<const RegisteredCase*> cases = {};
    /// Builds the kernels with no patch and with all patches, and returns the fixes that they leave out.
    std::function<std::set<std::string>()> choose = {};
    std::function<std::string(size_t patches)> build = {};  ///< like Kernels::build, after `choose`
    bool is_required = false;  ///< without these cases, the answer is inconclusive
  };
  struct Options {
    PatchTrialScheduler::Options trials;
    std::vector<const RegisteredCase*> cases;
    std::map<std::string, Duration> durations;  ///< the duration of each case in earlier runs
    bool is_suite = false;  ///< an external suite runs; its results are not cached, as its files may change
    std::vector<std::string> args_to_try_case = {};  ///< see args_to_try_case() in try_patch.h
    PatchFuzzer* fuzzer = nullptr;                   ///< runs on the same workers after the cases
    size_t known_bugs_hash = 0;                      ///< of the records that decide which steps a case omits
    /// Those of `cases` that precede the sweep. The default is all.
    std::optional<std::set<std::string>> first_cases = {};
    PatchSweeper* sweeper = nullptr;
    Lockdep lockdep = {};
    Fixes fixes = {};
    std::optional<HostClock::time_point> budget_end = {};
  };
  struct Kernels {
    /// Returns the name of the kernel with the first `patches` patches. Throws ErrorKind::kernel if they do
    /// not compile. The kernels with no patch and with all patches are known to compile.
    std::function<std::string(size_t patches)> build;
    std::vector<ChangedLine> changed_lines;
    LineProbes probes;
    std::string with_probes;  ///< name of the patched kernel with `probes`; empty if there are none
  };
  PatchStrategy(const Options& options, const RunOptions& run, Kernels kernels, PatchCache memory,
                Rounds::Fits fits, PatchTestResult& answer, const StopFd& stop);

  void on_start(WorkerPool& pool) override;
  void run(WorkerPool& pool) override;
  std::optional<Trial> next_trial(const Trial* last) override;
  void on_result(const Trial& trial, CaseResult& result) override;
  Conclusion conclude(WorkerPool& pool) override;

 private:
  /// What a name of the scheduler stands for.
  struct Subject {
    enum class Kind { ordinary, under_lockdep, with_fixes, sweep_trial };
    const RegisteredCase* one;
    Kind kind = Kind::ordinary;
  };

  const RegisteredCase& case_named(const std::string& test) const { return *subjects_.at(test).one; }
  bool can_continue(const WorkerPool& pool) const;
  bool build_lockdep_kernels();
  void omit_lockdep(const std::string& reason);
  void run_under_lockdep(WorkerPool& pool);
  void omit_fixes(const std::string& reason);
  void run_with_fixes(WorkerPool& pool);
  void run_sweep(WorkerPool& pool);
  std::string kernel_for(const PatchTrial& trial) const;
  std::vector<std::string> reproducer_for(const PatchDifference& difference);

  const Options options_;
  const RunOptions& run_;
  Kernels kernels_;
  PatchTestResult& answer_;
  const StopFd& stop_;
  const PatchCache memory_;
  PatchTrialScheduler trials_;
  PatchProgress progress_;
  const Rounds::Fits fits_;
  std::map<std::string, Subject> subjects_;
  std::vector<const RegisteredCase*> running_;
  std::map<std::string, std::string> keys_;              ///< the PatchCache key of each case, by case name
  std::map<std::string, AccelAndClock> first_failures_;  ///< by case name
  fs::path run_dir_;
  std::vector<PatchTrial> started_;  ///< all trials that have started; Trial::side is an index into this list
  WarningPrinter warning_printer_;
};

}  // namespace o2lab
