// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/table/night_matrix.h"

#include <algorithm>

#include "base/error.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

/// A sweep takes many nights, and its own budget leaves the rest of each to the other configurations.
bool is_sweep_with_budget(const Configuration& row) {
  return row.kind == "sweep" && std::ranges::any_of(row.options, [](const std::string& option) {
           return option.starts_with("--budget");
         });
}

const nlohmann::json& object_at(const nlohmann::json& parent, const std::string& key) {
  static const nlohmann::json empty = nlohmann::json::object();
  const auto found = parent.find(key);
  return found != parent.end() && found->is_object() ? *found : empty;
}

void add_result_to_cell(nlohmann::json& cell, const ItemResult& result, const std::string& night) {
  cell["tried"] = night;
  const std::string old = cell.value("result", "");
  const bool is_of_tonight = cell.value("night", "") == night;
  // A repetition that passes does not replace a failure of the same night.
  if (result.result == "interrupted" || (is_of_tonight && (old == "fail" || old == result.result))) return;
  if (!is_of_tonight && old != "skip") cell["before"] = cell.value("result", nlohmann::json());
  cell.update(nlohmann::json(result));
  for (const char* key : {"item", "findings"}) cell.erase(key);
  cell["night"] = night;
}

}  // namespace

NightMatrix::NightMatrix(const fs::path& dir)
    : json({{"schema", 1}, {"configurations", nlohmann::json::object()}}) {
  const fs::path file = dir / "matrix.json";
  if (const std::string text = read_file_or_empty(file); !text.empty()) json = try_parse_json(text);
  if (!json.is_object() || json["schema"] != 1)
    fail(ErrorKind::input,
         "{}: not a matrix of this o2lab release: remove the file to start the rotation again",
         file.native());
}

const nlohmann::json& NightMatrix::entry_of(const std::string& configuration) const {
  return object_at(object_at(json, "configurations"), configuration);
}

const nlohmann::json& NightMatrix::cells_of(const std::string& configuration) const {
  return object_at(entry_of(configuration), "cells");
}

std::string NightMatrix::last_tried(const std::string& configuration, const std::string& item) const {
  return object_at(cells_of(configuration), item).value("tried", "");
}

std::vector<Configuration> NightMatrix::in_order_of_turns(std::vector<Configuration> table) const {
  // A configuration is as old as its median cell, so one that got only the last minutes of a night keeps its
  // turn.
  std::ranges::stable_sort(table, {}, [&](const Configuration& row) {
    std::vector<std::string> nights;
    for (const nlohmann::json& cell : cells_of(row.name)) nights.push_back(cell.value("tried", ""));
    if (nights.empty()) nights.emplace_back();
    std::ranges::sort(nights);
    return std::tuple(!row.is_main, !is_sweep_with_budget(row), nights[nights.size() / 2], nights.back());
  });
  return table;
}

nlohmann::json NightMatrix::previous_source(const Night& night, const Configuration& row) const {
  const nlohmann::json& entry = entry_of(row.name);
  return object_at(
      entry, object_at(entry, "source").value("night", "") == night.name() ? "source_before" : "source");
}

nlohmann::json& NightMatrix::update(const Night& night, const Configuration& row,
                                    const std::vector<ItemResult>& results) {
  const fs::path dir = night.dir_of(row);
  const std::vector<std::string> items = lines_of_file(dir / "items");
  nlohmann::json cells = items.empty() ? cells_of(row.name) : nlohmann::json::object();
  for (const std::string& item : items) cells[item] = object_at(cells_of(row.name), item);
  for (const ItemResult& result : results) add_result_to_cell(cells[result.item], result, night.name());
  int64_t seconds = 0;
  for (const fs::path& shard : entries_matching(dir, "shard-*"))
    for (const std::string& line : lines_of_file(shard / "seconds"))
      seconds += parse_number<int64_t>(line).value_or(0);

  nlohmann::json& entry = json["configurations"][row.name];
  entry["kind"] = row.kind;
  entry["seconds"] = seconds;
  entry["cells"] = std::move(cells);
  entry.emplace("kernel", nullptr);
  for (const std::string& line : lines_of_file(dir / "built")) entry["kernel"] = line;
  if (const nlohmann::json source = try_parse_json(read_file_or_empty(dir / "source.json"));
      source.is_object()) {
    entry["source_before"] = previous_source(night, row);
    entry["source"] = source;
  }
  return entry;
}

}  // namespace o2lab
