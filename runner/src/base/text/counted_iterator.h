// SPDX-License-Identifier: GPL-2.0-or-later
// A character iterator that throws if too many of its copies exist. std::regex keeps a copy for each position
// to which it may backtrack, and has no limit of its own, so a long text could exhaust the memory.
#pragma once

#include <cstddef>
#include <iterator>

namespace o2lab {

struct TooManyPositions {};

class CountedIterator {
 public:
  using iterator_category = std::bidirectional_iterator_tag;
  using value_type = char;
  using difference_type = std::ptrdiff_t;
  using pointer = const char*;
  using reference = const char&;

  CountedIterator() : CountedIterator(nullptr) {}
  explicit CountedIterator(const char* at) : at_(at) { ++copies_; }
  CountedIterator(const CountedIterator& other) : CountedIterator(other.at_) {}
  CountedIterator& operator=(const CountedIterator&) = default;
  ~CountedIterator() { --copies_; }

  reference operator*() const {
    if (copies_ > kMaxCopies) throw TooManyPositions();
    return *at_;
  }
  CountedIterator& operator++() { return ++at_, *this; }
  CountedIterator& operator--() { return --at_, *this; }
  CountedIterator operator++(int) { return CountedIterator(at_++); }
  CountedIterator operator--(int) { return CountedIterator(at_--); }
  bool operator==(const CountedIterator&) const = default;

 private:
  static constexpr size_t kMaxCopies = 250'000;
  static inline thread_local size_t copies_ = 0;

  const char* at_;
};

}  // namespace o2lab
