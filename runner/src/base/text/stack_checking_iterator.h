// SPDX-License-Identifier: GPL-2.0-or-later
// A character iterator that throws before the stack overflows. std::regex recurses for each character that it
// matches, by an amount that depends on the expression, and has no limit of its own.
#pragma once

#include <pthread.h>

#include <cstdint>
#include <iterator>

namespace o2lab {

struct StackExhausted {};

class StackCheckingIterator {
 public:
  using iterator_category = std::bidirectional_iterator_tag;
  using value_type = char;
  using difference_type = std::ptrdiff_t;
  using pointer = const char*;
  using reference = const char&;

  StackCheckingIterator() = default;
  explicit StackCheckingIterator(const char* at) : at_(at) {}

  reference operator*() const {
    static thread_local const uintptr_t lowest = lowest_usable_address();
    if (reinterpret_cast<uintptr_t>(__builtin_frame_address(0)) < lowest) throw StackExhausted();
    return *at_;
  }
  StackCheckingIterator& operator++() { return ++at_, *this; }
  StackCheckingIterator& operator--() { return --at_, *this; }
  StackCheckingIterator operator++(int) { return StackCheckingIterator(at_++); }
  StackCheckingIterator operator--(int) { return StackCheckingIterator(at_--); }
  bool operator==(const StackCheckingIterator&) const = default;

 private:
  /// Leaves an eighth of the calling thread's stack for the recursion between two characters.
  static uintptr_t lowest_usable_address() {
    pthread_attr_t attributes;
    if (::pthread_getattr_np(::pthread_self(), &attributes) != 0) return 0;
    void* bottom = nullptr;
    size_t size = 0;
    ::pthread_attr_getstack(&attributes, &bottom, &size);
    ::pthread_attr_destroy(&attributes);
    return reinterpret_cast<uintptr_t>(bottom) + size / 8;
  }

  const char* at_ = nullptr;
};

}  // namespace o2lab
