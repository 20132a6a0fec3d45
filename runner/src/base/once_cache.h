// SPDX-License-Identifier: GPL-2.0-or-later
// A thread-safe memoization cache.
#pragma once

#include <map>
#include <mutex>

namespace o2lab {

/// A thread-safe cache that computes the value of each key once; other threads wait meanwhile.
template <typename Key, typename Value>
class OnceCache {
 public:
  /// Returns the value for `key`, computed by `compute(key)` on first use. If `compute` throws, nothing is
  /// stored and the next call tries again. `compute` must not use this cache (deadlock).
  template <typename Compute>
  Value get(const Key& key, Compute&& compute) {
    const std::lock_guard lock(mutex_);
    if (const auto known = values_.find(key); known != values_.end()) return known->second;
    return values_.emplace(key, compute(key)).first->second;
  }
  void clear() {
    const std::lock_guard lock(mutex_);
    values_.clear();
  }
  /// All values computed so far.
  std::map<Key, Value> computed_values() const {
    const std::lock_guard lock(mutex_);
    return values_;
  }
  std::map<Key, Value> known() const { return computed_values(); }  ///< earlier name

 private:
  mutable std::mutex mutex_;
  std::map<Key, Value> values_;
};

}  // namespace o2lab
