// SPDX-License-Identifier: GPL-2.0-or-later
// matrix.json, which has a cell for each item of each configuration. The order of the next night is derived
// from it. A cell is empty, or has the keys of an ItemResult and these:
//   before  the result in an earlier night
//   night   the night of the result
//   tried   the last night in which the item was started. An item that the budget interrupts loses its turn,
//           or else an item that is longer than the budget would block all others.
#pragma once

#include "commands/nightly/table/night_items.h"

namespace o2lab {

class NightMatrix {
 public:
  /// Reads the file in `dir`, if there is one. Throws ErrorKind::input if it is invalid.
  explicit NightMatrix(const fs::path& dir);

  std::string last_tried(const std::string& configuration, const std::string& item) const;
  /// Returns the main configuration, the sweeps that have their own --budget, and then the others, longest
  /// untested first.
  std::vector<Configuration> in_order_of_turns(std::vector<Configuration> table) const;
  /// Returns source.json of the last night before this one in which the row was built; may be an empty
  /// object.
  nlohmann::json previous_source(const Night& night, const Configuration& row) const;

  /// Adds the results and the build of this night, and returns the entry of the configuration. It may be
  /// called again for the same night.
  nlohmann::json& update(const Night& night, const Configuration& row,
                         const std::vector<ItemResult>& results);

  /// Returns an empty object for an unknown configuration.
  const nlohmann::json& entry_of(const std::string& configuration) const;
  const nlohmann::json& cells_of(const std::string& configuration) const;

  nlohmann::json json;
};

}  // namespace o2lab
