// SPDX-License-Identifier: GPL-2.0-or-later
// Random numbers that are the same for a seed with every compiler and library (SplitMix64).
#pragma once

#include <cstdint>
#include <initializer_list>
#include <iterator>

namespace o2lab {

/// No expression may draw twice, except in a braced list or across ?: and &&, because the order of evaluation
/// would depend on the compiler.
class SeededRandom {
 public:
  /// Different streams of one seed are independent.
  explicit SeededRandom(uint64_t seed, uint64_t stream = 0) : state_(seed) { state_ = next() + stream; }

  /// Returns 0 if `end` is below 2.
  int64_t below(int64_t end) {
    return end < 2 ? 0 : static_cast<int64_t>(next() % static_cast<uint64_t>(end));
  }
  bool one_in(int64_t n) { return below(n) == 0; }
  bool percent(int64_t chance) { return below(100) < chance; }
  int64_t pick(std::initializer_list<int64_t> values) { return values.begin()[below(std::ssize(values))]; }

 private:
  uint64_t next() {
    uint64_t x = state_ += 0x9e3779b97f4a7c15;
    x = (x ^ x >> 30U) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27U) * 0x94d049bb133111eb;
    return x ^ x >> 31U;
  }

  uint64_t state_;
};

}  // namespace o2lab
