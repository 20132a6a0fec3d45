// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

#include "caseapi/case_spec.h"
#include "cli/options.h"

namespace o2lab {

/// Throws an input error if a pattern matches no case.
void refuse_unknown(const std::vector<std::string>& patterns);
/// Throws an input error if a script that is to run names a kernel or topology that does not exist.
void check_scripts(const Options& options);
/// True if the case should run. A case that is named in full always runs, others only if they are in the
/// selection.
bool is_wanted(const Options& options, const RegisteredCase& one);
std::vector<const RegisteredCase*> wanted_cases(const Options& options);

/// Returns why a case that needs another image than the default one cannot run; empty if it can.
std::string lacks_image(const RunOptions& run_options, const CaseSpec& spec);
/// Throws an environment error if there is no image for the nodes of this case. Otherwise the user would
/// learn this only after the kernel was built.
void require_image(RunOptions run_options, const std::string& topology, const CaseSpec& spec);
/// Returns why `o2lab run` cannot run a case here (its kernel is not built, …); empty if it can.
std::string why_skipped(const RunOptions& run_options, const CaseSpec& spec);

/// Replaces the patterns by the cases that --stack, --fs and the topology ask for. `every_case`: whatever the
/// selection.
void select_by_stack(Options& options, bool every_case);

/// The topology that `o2lab run` and `o2lab bisect` use when none is given; empty: what each case asks for,
/// with short timeouts. Where the clock of the lab is fast, nodes have the kernel's own timeouts.
std::string default_topology(const Options& options);

}  // namespace o2lab
