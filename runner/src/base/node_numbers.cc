// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/node_numbers.h"

#include <algorithm>

namespace o2lab {

namespace {

/// Returns the node that has `number` in the list, or 0.
int listed_node_of(const std::vector<int>& numbers, int number) {
  const auto found = std::ranges::find(numbers, number);
  return found == numbers.end() ? 0 : static_cast<int>(found - numbers.begin()) + 1;
}

bool is_listed_node(const std::vector<int>& numbers, int node) {
  return node >= 1 && node <= std::ssize(numbers);
}

}  // namespace

int NodeNumbers::number_of(int node) const {
  if (is_listed_node(numbers_, node)) return numbers_[node - 1];
  // A node whose N is taken gets the N of the node that has taken it, and so on.
  int number = node;
  while (const int owner = listed_node_of(numbers_, number)) number = owner;
  return number;
}

int NodeNumbers::node_of(int number) const {
  if (const int owner = listed_node_of(numbers_, number)) return owner;
  int node = number;
  while (is_listed_node(numbers_, node)) node = numbers_[node - 1];
  return node;
}

std::set<int> NodeNumbers::nodes_of(const std::set<int>& numbers) const {
  std::set<int> out;
  for (const int number : numbers) out.insert(node_of(number));
  return out;
}

std::vector<int> NodeNumbers::of_first(int nodes) const {
  std::vector<int> out;
  for (int node = 1; node <= nodes; ++node) out.push_back(number_of(node));
  return out;
}

std::vector<int> NodeNumbers::sorted(const std::set<int>& nodes) const {
  std::vector<int> out(nodes.begin(), nodes.end());
  if (!numbers_.empty()) std::ranges::sort(out, {}, [this](int node) { return number_of(node); });
  return out;
}

}  // namespace o2lab
