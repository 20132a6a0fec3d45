// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the `# Key: value` settings of a script, and distinguishes them from pasted text that looks similar.
#pragma once

#include <string>
#include <vector>

#include "base/fd.h"
#include "bash/script_syntax.h"
#include "caseapi/case_spec.h"

namespace o2lab {

struct ScriptHeader {
  /// the settings of the script, with values that are not validated yet
  std::vector<SettingValue> settings;
  std::vector<Finding> warnings;  ///< warnings about comments that the author may have meant as settings
};

/// Returns the `# Key: value` settings of a script. Throws ErrorKind::input for a line that is clearly a
/// setting, but is misspelt or is below the first command.
ScriptHeader read_header(const fs::path& script, const ScriptSyntax& syntax);

}  // namespace o2lab
