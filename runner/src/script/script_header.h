// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the `# Key: value` settings of a script, and distinguishes them from pasted text that looks similar.
#pragma once

#include <string>
#include <vector>

#include "base/fd.h"
#include "bash/script_syntax.h"
#include "judge/result.h"

namespace o2lab {

struct ScriptSetting {
  std::string key;  ///< the key of the setting in its documented spelling, such as "Nodes"
  std::string value;
  std::string file_and_line;  ///< location in the script, as "FILE:LINE"
};

struct ScriptHeader {
  /// the settings of the script, with values that are not validated yet
  std::vector<ScriptSetting> settings;
  std::vector<Finding> warnings;  ///< warnings about comments that the author may have meant as settings
};

/// Returns the `# Key: value` settings of a script. Throws ErrorKind::input for a line that is clearly a
/// setting, but is misspelt or is below the first command.
ScriptHeader read_header(const fs::path& script, const ScriptSyntax& syntax);

}  // namespace o2lab
