// SPDX-License-Identifier: GPL-2.0-or-later
// Tests one posting for `o2lab try`, from reading the mails to the final result.
#pragma once

#include <string>
#include <vector>

#include "commands/try/patch_strategy.h"
#include "commands/try/posting_kernels.h"
#include "run/worker_pool.h"

namespace o2lab {

struct CasesToTry {
  std::vector<const RegisteredCase*> cases;
  std::optional<std::set<std::string>> first_cases;  ///< see PatchStrategy::Options
  std::vector<const RegisteredCase*> lockdep_cases, cases_with_fixes;
  std::vector<CaseSpec> scenarios;
  std::set<std::string> later_scenarios;   ///< see SweepStrategy::Options
  std::string sweep_omission;              ///< why the base can park in none of the scenarios for the change
  std::map<std::string, size_t> left_out;  ///< the number of cases that the base kernel cannot run, by reason
  size_t further = 0;  ///< the number of relevant cases that only --selection all would run
};

inline constexpr const char* kDefaultBase = "stock@none";

/// The settings that apply to every posting of one `o2lab try` command.
struct TrySetup {
  RunOptions run;
  WorkerPool::Limits limits;
  PatchStrategy::Options strategy;
  std::string base;
  bool whole = false;  ///< --whole: compile vmlinux too, not only the modules
  /// refuse patches to files other than C sources, because the build would execute them
  bool unattended = false;
  /// Throws if this host cannot run nodes.
  std::function<void()> prepare_run;
  /// Returns the cases for a patch that changes these paths, on the kernel `run.flavour`.
  std::function<CasesToTry(const RunOptions& run, const std::vector<std::string>& paths)> cases;
  std::vector<std::string> typed_options;  ///< the options that a user needs to repeat the command
  BuiltChange built_change = {};           ///< if it has a kernel, there are no patches
  Duration sweep_time = {};
  /// The user has given the options of these steps.
  bool requires_sweep = false, requires_lockdep = false, requires_fixes = false;
  std::optional<Duration> fuzz_time = {};  ///< --fuzz
  std::string fuzz_file_system = {};       ///< empty: the one that the patches change
};

/// Returns the name of the base kernel to report, given that it was built as `flavour`. With --whole, the
/// flavour lab replaces stock.
std::string base_kernel_label(const std::string& base, const std::string& flavour);

/// Returns the o2lab arguments that test the posting again on a host that has only the patch file. The caller
/// appends the name of a case.
std::vector<std::string> args_to_try_case(const TrySetup& setup, const std::vector<std::string>& inputs);

/// Reads, applies, builds and tests a posting. `inputs` are files and directories, or - for standard input.
/// Throws ErrorKind::input if an input is not a patch.
PatchTestResult try_patch(const TrySetup& setup, const std::vector<std::string>& inputs, const StopFd& stop);

}  // namespace o2lab
