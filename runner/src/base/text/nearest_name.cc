// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/text/nearest_name.h"

#include <algorithm>
#include <cctype>
#include <numeric>

namespace o2lab {

namespace {

/// Counts insertions, deletions, substitutions and swaps of adjacent letters (optimal string alignment).
size_t edit_distance(const std::string& a, const std::string& b) {
  const auto same = [&](size_t i, size_t j) {
    return std::tolower(static_cast<unsigned char>(a[i - 1])) ==
           std::tolower(static_cast<unsigned char>(b[j - 1]));
  };
  std::vector<size_t> row(b.size() + 1), last(row), before(row);
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 1; i <= a.size(); ++i) {
    before = last;
    last = row;
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, last[j - 1] + (same(i, j) ? 0 : 1)});
      if (i > 1 && j > 1 && same(i, j - 1) && same(i - 1, j)) row[j] = std::min(row[j], before[j - 2] + 1);
    }
  }
  return row.back();
}

}  // namespace

std::string nearest_name(const std::string& typed, const std::vector<std::string>& names) {
  std::string best;
  size_t best_distance = typed.size() / 3 + 1;
  for (const std::string& name : names) {
    if (typed.size() >= name.size() + best_distance) continue;
    if (const size_t distance = edit_distance(typed, name); distance < best_distance) {
      best_distance = distance;
      best = name;
    }
  }
  return best;
}

}  // namespace o2lab
