// SPDX-License-Identifier: GPL-2.0-or-later
// Lists and prunes the cache, $XDG_CACHE_HOME/o2lab. Everything in it can be built or downloaded again.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/fd.h"

namespace o2lab {

inline constexpr std::chrono::days kDefaultCacheAge{30};

/// A file or directory that is removed as a whole.
struct CacheItem {
  fs::path path;
  std::string kind;
  uint64_t bytes = 0;  ///< a file with several hard links counts for one item only
  std::chrono::seconds unused_for{};
  bool is_linked = false;  ///< a build that one of the checkouts links to, or an input of such a build

  /// The one rule for all kinds.
  bool is_expired(std::chrono::days max_age) const { return !is_linked && unused_for >= max_age; }
};

/// Lists the items of the cache. Symbolic links and unknown directories are the user's, and are not listed.
std::vector<CacheItem> list_cache(const fs::path& cache, const std::vector<fs::path>& checkouts);

/// Removes the expired items that no build or run has locked, and returns them.
std::vector<CacheItem> prune_cache(const fs::path& cache, const std::vector<fs::path>& checkouts,
                                   std::chrono::days max_age);

/// Calls prune_cache() with kDefaultCacheAge, at most once a week.
void prune_cache_if_due(const fs::path& cache, const fs::path& checkout);

}  // namespace o2lab
