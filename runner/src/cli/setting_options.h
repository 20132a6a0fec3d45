// SPDX-License-Identifier: GPL-2.0-or-later
// The options that change the set-up of cases, as the table of settings defines them.
#pragma once

#include <string_view>
#include <vector>

#include "caseapi/case_spec.h"
#include "caseapi/settings.h"
#include "cli/args.h"
#include "worker/run_options.h"

namespace o2lab {

/// Declares the option of one setting. Its validated values are added to `values`.
Args::Option add_setting_option(Args& args, std::vector<SettingValue>& values, const Setting& row);
/// Declares --nodes, --modules, …, but not the option `except`.
void add_setting_options(Args& args, std::vector<SettingValue>& values, std::string_view except = {});

/// Applies the options to a registered case. Throws ErrorKind::input if the case cannot follow one of them.
void apply_setting_options(const std::vector<SettingValue>& values, const RegisteredCase& one);

/// Throws ErrorKind::input if a script has more nodes than its topology, or a kernel for a node that it
/// lacks. Prints a warning if the script and an option contradict each other.
void check_script_against_options(const CaseSpec& spec, const RunOptions& run);

}  // namespace o2lab
