// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the tables of bug.toml that make a bug known to runs: [affects], [[also]] and [[fuzz]]. All functions
// throw ErrorKind::input with the file and the line.
#pragma once

#include <toml++/toml.h>

#include "bugs/bug.h"

namespace o2lab {

/// Completes `bug`, whose file name and kernels must already be set.
void read_known_bug_tables(const toml::table& root, Bug& bug);

/// Reads the keys that [[fuzz]] shares with the entries of a file for `o2lab fuzz --known-failures`.
FuzzPredicate read_fuzz_predicate(const toml::table& table, const std::string& place);

/// Reads the optional key `package`, such as "ocfs2-tools < 1.8.8".
PackageCondition read_package_condition(const toml::table& table, const std::string& place);

}  // namespace o2lab
