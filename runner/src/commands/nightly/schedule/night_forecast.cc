// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/schedule/night_forecast.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/text/count_text.h"
#include "commands/nightly/table/night_matrix.h"
#include "history/stored_runs.h"
#include "report/text/text.h"
#include "run/case_times.h"

namespace o2lab {

namespace {

/// A configuration that has not run yet takes the speed of the host from the main one, or from manual runs.
RecordedTimes times_for_forecast(const Night& night, const Configuration& row) {
  if (row.kind == kCasesKind)
    for (const fs::path& history : {night.history_file_of(row), night.history_file_of(night.table.front()),
                                    history_file_of(night.options.results)})
      if (RecordedTimes times(repository_root(), history, "", ""); times.is_scaled_to_host()) return times;
  return {repository_root(), night.history_file_of(row), "", ""};
}

RowForecast forecast_of_row(const Night& night, const Configuration& row, const RecordedTimes& times,
                            const nlohmann::json& cells) {
  const std::vector<std::string> due = due_items(night, row, {});
  const ptrdiff_t labs = std::min<ptrdiff_t>(night.children.lab_count(), std::ssize(due));
  RowForecast out{row.name};
  for (const std::string& item : due) {
    const std::string name = stored_item_name(row, item);
    const bool was_skipped = cells.contains(item) && cells.at(item).value("result", "") == "skip";
    out.items.push_back(was_skipped ? Duration::zero() : times.duration_for_planning(name) / labs);
    // The time of an average case says nothing about a suite or a test of a tool.
    if (row.kind != kCasesKind && !was_skipped && times.expected_duration(name) == Duration::zero())
      out.has_times = false;
  }
  return out;
}

/// Subtracts the time of the row from `time_left`.
std::string part_that_fits(const RowForecast& row, Duration& time_left) {
  if (!row.has_times && time_left > Duration::zero()) return "starts, and delays the rest";
  size_t count = 0;
  for (const Duration item : row.items)
    if ((time_left -= item) >= Duration::zero()) ++count;
  if (count == row.items.size()) return "fits";
  return count == 0 ? "does not fit" : fmt::format("fits up to item {}", count);
}

}  // namespace

std::string forecast_lines(const std::vector<RowForecast>& rows, std::optional<Duration> time_left) {
  std::string out;
  for (const RowForecast& row : rows)
    out += fmt::format("   {:<12} {:>10}  {:>12}{}\n", row.name,
                       format_count_with_noun(row.items.size(), "item"),
                       row.has_times ? approximate_duration(std::reduce(row.items.begin(), row.items.end()))
                                     : "not measured",
                       time_left ? "  " + part_that_fits(row, *time_left) : "");
  return out;
}

void print_night_forecast(const Night& night) try {
  const NightMatrix matrix(night.options.dir);
  std::vector<RowForecast> rows;
  bool is_for_this_host = true;
  for (const Configuration& row : matrix.in_order_of_turns(night.table)) {
    if (!night.is_selected(row) || row.is_planned) continue;
    const RecordedTimes times = times_for_forecast(night, row);
    RowForecast forecast = forecast_of_row(night, row, times, matrix.cells_of(row.name));
    if (forecast.items.empty()) continue;
    rows.push_back(std::move(forecast));
    if (row.kind == kCasesKind && !times.is_scaled_to_host()) is_for_this_host = false;
  }
  if (rows.empty() || !night.children.has_time()) return;
  std::optional<Duration> time_left;
  if (night.children.deadline) time_left = *night.children.deadline - HostClock::now();
  fmt::print("== estimate for {}{}, without the builds, from {}:\n{}",
             format_count_with_noun(night.children.lab_count(), "lab"),
             time_left ? " and " + approximate_duration(*time_left) : "",
             is_for_this_host ? "earlier runs on this host" : "the times of another host",
             forecast_lines(rows, time_left));
} catch (const Error& error) {
  // An unreadable file of one configuration must not stop the others.
  fmt::print("== no estimate: {}\n", error.what());
}

}  // namespace o2lab
