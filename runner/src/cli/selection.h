// SPDX-License-Identifier: GPL-2.0-or-later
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
  std::vector<std::string> named = {};  ///< the patterns as typed, with scripts replaced by their names
};
/// --stack and --fs.
void add_stack_options(Args& args, std::vector<std::string>& stacks, std::vector<std::string>& file_systems);
/// Loads the cases, and turns scripts, names of suites and stacks into patterns. Throws an input error if a
/// script names a kernel or topology that does not exist.
void choose_cases(CaseChoice& asked, const RunOptions& run);

/// Throws an input error if a script of cases/ would be selected but cannot be loaded: a run without it could
/// pass.
void refuse_invalid_scripts(const CaseChoice& asked);
/// Throws an input error if a pattern matches no case.
void refuse_unknown(const std::vector<std::string>& patterns);
/// True if the case should run. A case that is named in full always runs, others only if they are in the
/// selection.
bool is_wanted(const CaseChoice& asked, const RegisteredCase& one);
std::vector<const RegisteredCase*> wanted_cases(const CaseChoice& asked);

/// Returns why a case that needs another image than the default one cannot run; empty if it can.
std::string lacks_image(const RunOptions& run_options, const CaseSpec& spec);
/// Throws an environment error if there is no image for the nodes of this case. Otherwise the user would
/// learn this only after the kernel was built.
void require_image(RunOptions run_options, const std::string& topology, const CaseSpec& spec);
/// Returns why `o2lab run` cannot run a case here (its kernel is not built, …); empty if it can.
std::string why_skipped(const RunOptions& run_options, const CaseSpec& spec);

/// Replaces the patterns by the cases that --stack, --fs and the topology ask for. `every_case`: whatever the
/// selection.
void select_by_stack(CaseChoice& asked, const std::string& topology, bool every_case);

/// The topology that `o2lab run` and `o2lab bisect` use when none is given; empty: what each case asks for,
/// with short timeouts. Where the clock of the lab is fast, nodes have the kernel's own timeouts.
std::string default_topology(const CaseChoice& asked, const RunOptions& run);

}  // namespace o2lab
