// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which cases a command runs, and which of them must be skipped on this host.
#pragma once

#include <string>
#include <vector>

#include "caseapi/case_spec.h"
#include "cli/args.h"
#include "worker/run_options.h"

namespace o2lab {

/// The cases that the user has asked for.
struct CaseChoice {
  std::vector<std::string> patterns;
  std::string selection = "lab-test";
  std::vector<std::string> stacks, file_systems;  ///< see choose_stacks()
  std::vector<std::string> named = {};  ///< the patterns as typed; script paths are replaced by case names
};
/// Declares --stack and --fs.
void add_stack_options(Args& args, std::vector<std::string>& stacks, std::vector<std::string>& file_systems);
/// Loads the cases, and turns scripts, names of suites and stacks into patterns. Throws an input error if a
/// script names a kernel or topology that does not exist.
void choose_cases(CaseChoice& choice, const RunOptions& run);

/// Throws an input error if a selected script in cases/ cannot be loaded. Otherwise the run could pass
/// without running that script.
void refuse_invalid_scripts(const CaseChoice& choice);
/// Throws an input error if a pattern matches no case.
void refuse_unknown(const std::vector<std::string>& patterns);
/// True if the case should run. A case that is named in full always runs, others only if they are in the
/// selection.
bool is_wanted(const CaseChoice& choice, const RegisteredCase& one);
std::vector<const RegisteredCase*> wanted_cases(const CaseChoice& choice);

/// Returns why the image that the case needs is unavailable, or an empty string if it is available.
std::string lacks_image(const RunOptions& run_options, const CaseSpec& spec);
/// Throws an environment error if there is no image for the nodes of this case. Otherwise the user would
/// learn this only after the kernel was built.
void require_image(RunOptions run_options, const std::string& topology, const CaseSpec& spec);
/// Returns why `o2lab run` must skip the case on this host, for example because its kernel is not built.
/// Returns an empty string if the case can run.
std::string why_skipped(const RunOptions& run_options, const CaseSpec& spec);

/// Replaces the patterns by the cases that --stack, --fs and the topology select. If `every_case` is set,
/// --selection is ignored.
void select_by_stack(CaseChoice& choice, const std::string& topology, bool every_case);

/// Returns the topology that `o2lab run` and `o2lab bisect` use when none is given. This is "kernel-defaults"
/// for the nightly selection, and if lab time runs faster than real time, which makes long timeouts cheap.
/// Otherwise the result is empty: each case then uses its own topology with short timeouts.
std::string default_topology(const CaseChoice& choice, const RunOptions& run);

}  // namespace o2lab
