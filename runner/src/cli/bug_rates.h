// SPDX-License-Identifier: GPL-2.0-or-later
// Supplies the rates of cases/bugs/*/bug.toml to the rule for new findings.
#pragma once

#include "base/error.h"
#include "base/files/paths.h"
#include "bugs/bug.h"
#include "stats/new_findings.h"

namespace o2lab {

/// A bug whose record is gone or invalid has the rate 1, which excuses no absence.
inline BugRate recorded_bug_rate(const std::string& id) try {
  const Bug bug = load_bug(repository_root(), id, BugReferences::unchecked);
  return {bug.case_name, bug.reproduction_rate};
} catch (const Error&) {
  return {};
}

}  // namespace o2lab
