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
  std::string key;  ///< in its documented spelling
  std::string value;
  std::string place;  ///< file:line
};

struct ScriptHeader {
  std::vector<ScriptSetting> settings;  ///< their values are not checked yet
  std::vector<Finding> warnings;        ///< about comments that may be meant as a setting
};

/// Throws an input error for a line that is clearly a setting, but is misspelt or below the first command.
ScriptHeader read_header(const fs::path& script, const ScriptSyntax& syntax);

}  // namespace o2lab
