// SPDX-License-Identifier: GPL-2.0-or-later
// Draws what stays the same throughout a volume or a program. Each program uses only a few of the operations
// (swarm testing), because a bug that needs three particular operations is rarely hit by a uniform mix of
// sixty.
#pragma once

#include <optional>

#include "fuzz/program.h"
#include "fuzz/random.h"

namespace o2lab {

inline constexpr int64_t kMaxRandomOffset = 3 << 20;

/// Restricts what is drawn.
struct FuzzMix {
  std::set<Op> excluded = {};
  bool concurrency = true;       ///< two nodes may call at the same time
  bool has_disk_errors = false;  ///< the reads of one node fail in the second half of each program
  bool has_kills = false;        ///< each program kills a node twice

  /// Also returns false if the volume does not support the operation.
  bool allows(Op kind, const FuzzVolume& volume) const;
};

struct FuzzProgramStyle {
  std::vector<Op> operations;  ///< each enabled operation as often as its weight
  int64_t length = 0;          ///< the number of operations
  int64_t files = 0;
  int64_t span = 0;                ///< most offsets are below this
  bool has_initial_state = false;  ///< the files and the large directory exist before the random operations
  bool is_fragmented = false;      ///< the first file starts with more extents than a leaf holds
  int64_t xattr_names = 0, max_xattr_length = 0;
  int64_t first_entry = 0;        ///< selects the length of the names in the large directory
  bool has_many_entries = false;  ///< the large directory starts with more entries than an index leaf holds
  bool has_bulk_xattrs = false;
  int64_t owner = 0;            ///< the UID that new files are given
  int64_t max_pieces = 1;       ///< of a write
  bool has_few_bytes = false;   ///< makes equal ranges, which dedupe needs
  int64_t bulk_percent = 0;     ///< of the writes are repeated many times
  int64_t switch_percent = 0;   ///< of the operations run on another node than the previous one
  int64_t observe_percent = 0;  ///< of the changes are checked at once from another node
  int64_t concurrent_percent = 0;
  /// Node 1 makes all changes and node 2 only reads, so that no change of its own refreshes its caches.
  bool has_reader = false;
  std::optional<Op> crash;  ///< Op::power_cut or Op::kill
  int64_t crashes = 0;

  bool uses(Op kind) const;
};

FuzzVolume draw_fuzz_volume(FuzzRandom& random, const std::string& file_system);
FuzzProgramStyle draw_program_style(FuzzRandom& random, const FuzzVolume& volume, const FuzzMix& mix);

}  // namespace o2lab
