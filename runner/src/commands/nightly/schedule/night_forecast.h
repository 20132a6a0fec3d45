// SPDX-License-Identifier: GPL-2.0-or-later
// Estimates at the start of a night how long its configurations take, and which of them fit into the budget.
#pragma once

#include "commands/nightly/night.h"

namespace o2lab {

struct RowForecast {
  std::string name;
  std::vector<Duration> items = {};  ///< the share of the night that each due item takes, in their order
  bool has_times = true;             ///< otherwise only the number of items is known
};

/// Returns a line for each row. `rows` are in the order of their turns.
std::string forecast_lines(const std::vector<RowForecast>& rows, std::optional<Duration> time_left);

/// Prints the forecast for the items that this shard still has to run.
void print_night_forecast(const Night& night);

}  // namespace o2lab
