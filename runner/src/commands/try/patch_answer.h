// SPDX-License-Identifier: GPL-2.0-or-later
// The result of `o2lab try`: its data, its verdict, and its output as text or JSON.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "commands/try/line_probes.h"
#include "commands/try/patch_fuzz_result.h"
#include "commands/try/patch_trials.h"
#include "kernel/posting.h"
#include "sweep/sweep_of_changes.h"

namespace o2lab {

/// Everything that `o2lab try` has found out about a posted patch or series.
struct PatchTestResult {
  Posting posted_patches;
  std::string base_kernel_name;  ///< the value of --kernel; replaced by the full kernel name once built
  std::string linux_version;     ///< Linux version; empty if no kernel was built
  std::string base_description;  ///< "Debian 6.12.122, unpatched"; empty if no kernel was built
  PatchFit apply_result;
  /// A file other than *.c or *.h, such as a Makefile, that the patch changes. Set only with --watch, which
  /// does not test such a patch, because the build might execute the file's commands on the host.
  std::string unsafe_build_file;
  std::string compile_error;
  bool kernel_identical_to_base = false;  ///< vmlinux and the modules are identical to those of the base
  std::vector<std::string> compiler_warnings;
  PatchFindings findings;
  std::optional<PatchFuzzResult> fuzzing;     ///< empty without --fuzz, or if the run ended before the fuzzer
  std::optional<SweepOfChanges> sweep;        ///< empty if no sweep was planned
  std::vector<std::string> lockdep_cases;     ///< their names in `findings`
  std::string lockdep_omission;               ///< why the planned cases did not run under lockdep
  std::vector<std::string> cases_with_fixes;  ///< their names in `findings`
  std::set<std::string> left_out_fixes;       ///< the numbers of the fixes that these cases did not get
  std::string fixes_omission;                 ///< why the planned cases did not run with the fixes
  std::string missing_step;  ///< why a necessary step did not run; the verdict is then no pass
  std::map<std::string, size_t> skipped_cases_by_reason;  ///< counts of cases that the base kernel cannot run
  size_t unselected_case_count = 0;  ///< number of relevant cases that only --selection all would run
  std::string unchecked;             ///< see unchecked_text()
  std::vector<LineCoverage> changed_line_coverage;
  bool are_probes_unused = false;         ///< see LineProbes::is_unused()
  std::vector<std::string> reproducer;    ///< shell commands that reproduce the first reported difference
  bool is_point_missing_on_base = false;  ///< that difference is at a point which the base never reached
  std::string host_error;                 ///< the host error that ended the run early, if any
  bool interrupted = false;
  bool is_out_of_time = false;  ///< --budget has ended the run
  std::string repeat_command;   ///< the command that repeats this run
  int parallel_jobs = 1;        ///< number of cases that run in parallel
  unsigned host_cpu_count = 1;
};

enum class PatchVerdict {
  no_difference,
  not_run,  ///< results are equal, but no case executed a line that the patch changes
  fixes,
  no_change,
  same_kernel,
  breaks,
  does_not_apply,
  already_applied,
  does_not_compile,
  host_failed,
  inconclusive,
  needs_whole_kernel,
  held_back,
};

/// Version of try.json; increase it if older readers would misread the file.
inline constexpr int kTryJsonSchemaVersion = 1;

PatchVerdict overall_patch_verdict(const PatchTestResult& answer);
/// Returns the verdict on the patches that were tested, even if the input lacks other patches of the series.
PatchVerdict verdict_ignoring_missing_patches(const PatchTestResult& answer);
const char* name_of(PatchVerdict verdict);
/// Returns 0 for no difference or a fix, 1 for a regression, 2 if the patch does not apply or compile, 3 for
/// a host error, and 4 if the result is inconclusive.
int exit_code(PatchVerdict verdict);
size_t count_skipped_cases(const PatchTestResult& answer);
/// Estimates the hours that this host needs to run enough repetitions, with and without the patches, to
/// decide an inconclusive difference. If `o2lab try` ended early, only the remaining repetitions count.
double hours_to_decide(const PatchDifference& difference, int labs);

/// Returns the summary as plain text for a mail, with the verdict first.
std::string format_patch_summary(const PatchTestResult& answer);
inline constexpr size_t kMaxSummaryLines = 25;
inline constexpr size_t kMaxSummaryColumns = 72;
/// Returns the result of `o2lab try` as JSON, including the details that the plain-text summary omits.
nlohmann::json patch_result_json(const PatchTestResult& answer);

}  // namespace o2lab
