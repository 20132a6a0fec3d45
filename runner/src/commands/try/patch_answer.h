// SPDX-License-Identifier: GPL-2.0-or-later
// The result of `o2lab try`: its data, its verdict, and its output as text or JSON.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "commands/try/line_probes.h"
#include "commands/try/patch_trials.h"
#include "kernel/patch_builds.h"

namespace o2lab {

/// Everything that `o2lab try` has found out about a posted patch or series.
struct PatchAnswer {
  Posting posting;
  std::string base;              ///< as the user named it; includes the flavour once it is built
  std::string version;           ///< Linux version; empty if no kernel was built
  std::string base_description;  ///< "Debian 6.12.122, unpatched"; empty if no kernel was built
  PatchFit fit;
  /// A build file that the patch changes. --watch refuses such a patch, because the file would run on the
  /// host.
  std::string held_back;
  std::string compile_error;
  bool same_kernel = false;  ///< vmlinux and the modules are identical to those of the base
  std::vector<std::string> warnings;
  PatchFindings findings;
  std::map<std::string, size_t> cases_left_out;  ///< number of cases that the base cannot run, by reason
  size_t further_cases = 0;  ///< number of cases that --selection all would add for the affected stack
  std::vector<LineRun> lines;
  std::vector<std::string> way;  ///< commands that reproduce the first difference
  std::string stopped;           ///< the host error that ended the run early, if any
  bool interrupted = false;
  std::string repeat;  ///< the command that repeats this run
  int labs = 1;        ///< number of cases that run in parallel
  unsigned cpus = 1;
};

enum class PatchVerdict {
  no_difference,
  not_run,  ///< no difference, but no case ran a changed line
  mends,
  no_change,
  same_kernel,
  breaks,
  does_not_apply,
  in_already,
  does_not_compile,
  host_failed,
  cannot_tell,
  needs_whole_kernel,
  held_back,
};

/// Version of try.json; increase it if older readers would misread the file.
inline constexpr int kTrySchema = 1;

PatchVerdict verdict_on(const PatchAnswer& answer);
/// The verdict on the patches that were tried, even if other parts of their series are missing.
PatchVerdict verdict_on_parts(const PatchAnswer& answer);
const char* name_of(PatchVerdict verdict);
/// Returns 0 for no difference or a fix, 1 for a regression, 2 if the patch does not apply or compile, 3 for
/// a host error, and 4 if the result is inconclusive.
int exit_code(PatchVerdict verdict);
size_t count_cases_left_out(const PatchAnswer& answer);
/// Estimates how long this host needs for the pairs that would decide an inconclusive difference. If the run
/// ended early, only the remaining pairs count.
double hours_to_tell(const Difference& difference, int labs);

/// Returns the summary as plain text for a mail, with the verdict first.
std::string answer_text(const PatchAnswer& answer);
inline constexpr size_t kAnswerLines = 25;
inline constexpr size_t kAnswerColumns = 72;
/// Returns the summary as JSON, including the details that the text omits.
nlohmann::json answer_json(const PatchAnswer& answer);

}  // namespace o2lab
