// SPDX-License-Identifier: GPL-2.0-or-later
// Turns bash scripts into cases: parses the settings in a script's header comments and registers the script.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"
#include "caseapi/case_spec.h"

namespace o2lab {

/// Builds the CaseSpec of a bash script from the comments at its top. Each line has one setting, and all
/// settings are optional:
///
///   # Guards: a file keeps its name when its node dies after fsync
///   # Nodes: 2
///
/// caseapi/settings_table.cc has all keys.
///
/// The script runs on the host; lab/steps.bash defines the commands that it can use.
CaseSpec script_spec(const fs::path& script, std::string_view text);

/// Reads a script and returns its script_spec(). Throws ErrorKind::input if bash would misread the file, or
/// would ignore the result of a `! COMMAND` in it.
CaseSpec load_script(const fs::path& script);

/// Registers a script or a reproducer as a case and returns its full name. The default name is Script.NAME or
/// Reproducer.NAME, with NAME derived from the file name. Throws ErrorKind::input with file and line if the
/// file is invalid.
std::string register_script(const fs::path& script, const std::string& suite = {}, std::string name = {});

/// Registers all scripts in case_folders(): cases/NAME.sh as Script.NAME, cases/reproducers/NAME.c as
/// Reproducer.NAME, and cases/bugs/ID/steps.sh or repro.c as Bug.ID. Invalid scripts are reported on stderr
/// and skipped.
void register_scripts_of(const fs::path& repository);
/// Returns the scripts that register_scripts_of() has skipped. Each entry has a case name but no body.
const std::vector<RegisteredCase>& invalid_scripts();

/// Converts text to a part of a case name: "lost-append" to "LostAppend".
std::string camel_case(std::string_view text);

/// Throws ErrorKind::input unless `name` is valid for a new case or bug. The message starts with `command`.
void require_valid_name(const char* command, const std::string& name);

}  // namespace o2lab
