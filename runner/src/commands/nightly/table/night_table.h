// SPDX-License-Identifier: GPL-2.0-or-later
// The table of configurations of a nightly run (lab/docs/commands.md).
#pragma once

#include <map>
#include <nlohmann/json.hpp>

#include "commands/nightly/night_options.h"

namespace o2lab {

/// A row of the table.
struct Configuration {
  std::string name, kind;
  std::vector<std::string> builds;               ///< the first is the kernel under test
  std::map<std::string, std::string> variables;  ///< with the build variables of the environment
  std::vector<std::string> options;
  std::vector<std::string> paths;  ///< the parts of the kernel tree that concern this row; empty: all
  bool is_main = false;
  bool has_own_source = false;  ///< the row sets KERNEL_SRC
  bool is_planned = false;      ///< the row is a leg of a plan; see night_plan.h

  const std::string& kernel() const { return builds.at(0); }
  const std::string& source() const { return variables.at("KERNEL_SRC"); }
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Configuration, name, kind, builds, variables, options, paths, is_main,
                                   has_own_source)

/// Reads the table of --table or LEGS, or the default one. Throws ErrorKind::input with the file and the
/// line.
std::vector<Configuration> read_night_table(const NightOptions& options);

/// Returns the rows that a change of these files concerns. A file that no row lists concerns all rows.
std::vector<Configuration> rows_concerned_by(const std::vector<Configuration>& table,
                                             const std::vector<std::string>& changed_files);

/// Returns a warning for each variable of the row that has no effect on its kernel.
std::vector<std::string> unused_variable_warnings_of(const Configuration& row);

/// True if the pattern matches the item, its suite, or the case of which it is a variant.
bool item_matches(const std::string& pattern, const std::string& item);

}  // namespace o2lab
