// SPDX-License-Identifier: GPL-2.0-or-later
// Translates between a node of the lab, the N of nodeN, and the number by which the cluster stack knows it.
// The lab identifies nodes by N everywhere, and translates where it reads or configures a kernel.
#pragma once

#include <set>
#include <utility>
#include <vector>

namespace o2lab {

/// The translation is one-to-one for all integers, so a number that no node has is never taken for a node.
class NodeNumbers {
 public:
  /// Node N has the number N.
  NodeNumbers() = default;
  /// `numbers` has the distinct numbers of nodes 1, 2, …. Any further node has the number N if that is free.
  explicit NodeNumbers(std::vector<int> numbers) : numbers_(std::move(numbers)) {}

  int number_of(int node) const;
  int node_of(int number) const;
  std::set<int> nodes_of(const std::set<int>& numbers) const;
  /// Returns the numbers of nodes 1 to `nodes`.
  std::vector<int> of_first(int nodes) const;
  /// Returns the nodes in the order of their numbers.
  std::vector<int> sorted(const std::set<int>& nodes) const;
  /// Return the node with the lowest or the highest number. `nodes` must not be empty.
  int lowest_of(const std::set<int>& nodes) const { return sorted(nodes).front(); }
  int highest_of(const std::set<int>& nodes) const { return sorted(nodes).back(); }

  const std::vector<int>& listed() const { return numbers_; }
  bool operator==(const NodeNumbers&) const = default;

 private:
  std::vector<int> numbers_;
};

}  // namespace o2lab
