// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"
#include "caseapi/case_spec.h"

namespace o2lab {

/// Reads what a case that is a bash script needs from the comments at its beginning. There is one setting per
/// line, and all are optional:
///
///   # Guards: a file keeps its name when its node dies after fsync
///   # Nodes: 2              the same way: Volumes, Format, Topology, Kernel, Kernels,
///                           Ready, Mode, Stack, Fs, Selection and Timeout
///
/// The script runs on the host; lab/steps.bash defines the commands that it can use.
CaseSpec script_spec(const fs::path& script, std::string_view text);

/// Reads a script and returns its script_spec(). Throws an input error for a script that bash would misread,
/// or in which bash would ignore a `! COMMAND`.
CaseSpec load_script(const fs::path& script);

/// Registers the script as a case of this program and returns its full name: Script.NAME, with NAME from the
/// file name, unless `suite` and `name` are given. Throws an input error with file and line.
std::string register_script(const fs::path& script, const std::string& suite = "Script",
                            std::string name = {});

/// Registers all scripts in case_folders(): cases/NAME.sh as Script.NAME, cases/bugs/ID/steps.sh as
/// Bug.ID. Names invalid ones on stderr and skips them.
void register_scripts_of(const fs::path& repository);
/// The scripts that register_scripts_of() has skipped, with the names that they would have and no body.
const std::vector<RegisteredCase>& invalid_scripts();

/// Converts text to a part of a case name: "lost-append" to "LostAppend".
std::string camel_case(std::string_view text);

/// Throws an input error unless a new case or bug may have this name. `command`: the one that was given it.
void require_new_name(const char* command, const std::string& name);

}  // namespace o2lab
