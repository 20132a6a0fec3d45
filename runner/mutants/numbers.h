// SPDX-License-Identifier: GPL-2.0-or-later
// Sets of mutants, written as the kernel writes a bitmap: "3,7-9".
#pragma once

#include <set>

#include "base/error.h"
#include "base/text/strings.h"

namespace o2lab::mutants {

using Numbers = std::set<int>;

/// One less than O2MUTANT_LIMIT in kernel-config/mutants/mutants.c.
inline constexpr int kMaxMutant = 255;

inline Numbers parse_numbers(const std::string& text) {
  Numbers out;
  for (const std::string& range : split_at(text, ',')) {
    const size_t dash = range.find('-');
    const int first = parse_number<int>(range.substr(0, dash)).value_or(0);
    const int last =
        dash == std::string::npos ? first : parse_number<int>(range.substr(dash + 1)).value_or(0);
    if (first < 1 || last < first || last > kMaxMutant)
      fail(ErrorKind::input, "{}: invalid list of mutants: use numbers from 1 to {}, as in 3,7-9", text,
           kMaxMutant);
    for (int number = first; number <= last; ++number) out.insert(number);
  }
  return out;
}

}  // namespace o2lab::mutants
