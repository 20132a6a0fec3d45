// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/shape_settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/strings.h"
#include "caseapi/case_shapes.h"
#include "caseapi/setting_values.h"

namespace o2lab {

namespace {

/// Splits a list at blanks and commas.
std::vector<SettingValue> items_of_list(SettingValue list) {
  std::ranges::replace(list.text, ',', ' ');
  std::vector<SettingValue> items;
  for (const std::string& word : split_words(list.text)) items.push_back({list.name, word, list.place});
  if (items.empty()) reject_setting(list, "the value is missing");
  return items;
}

}  // namespace

void set_node_numbers(const SettingValue& value, Topology& out) {
  if (value.text == "imported") return;  // see complete_shape()
  std::vector<int> numbers;
  for (const SettingValue& item : items_of_list(value)) {
    numbers.push_back(number_of(item, 0, kMaxNodeNumber));
    if (std::ranges::count(numbers, numbers.back()) > 1)
      reject_setting(value, fmt::format("two nodes have the number {}: give each its own", numbers.back()));
  }
  out.numbers = NodeNumbers(numbers);
  out.shape.clear();
}

std::set<int> read_only_nodes_of(const SettingValue& value) {
  std::set<int> nodes;
  for (SettingValue item : items_of_list(value)) {
    if (item.text.starts_with("node")) item.text.erase(0, 4);
    nodes.insert(number_of(item, 1, 16));
  }
  return nodes;
}

void set_case_shape(const SettingValue& value, CaseSpec& out) {
  std::vector<std::string> choices = shape_names();
  choices.emplace_back(value.is_in_header ? "any" : kRandomShape);
  const std::string name = choice_of(value, choices);
  if (name == "any")
    out.shape_freedom = ShapeFreedom::any;
  else if (value.is_in_header || out.manual || out.shape_freedom != ShapeFreedom::none)
    out.shape = name;
}

}  // namespace o2lab
