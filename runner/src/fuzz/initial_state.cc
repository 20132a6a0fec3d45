// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/initial_state.h"

#include <algorithm>

namespace o2lab {

namespace {

/// Returns a file in which every other cluster is a hole or unwritten.
std::vector<FuzzOperation> draw_fragmented_layout(FuzzRandom& random, int64_t cluster, int64_t size) {
  FuzzOperation alternating{.length = cluster, .count = size / (2 * cluster), .stride = 2 * cluster};
  if (random.one_in(4)) return {alternating};
  if (random.one_in(2)) return {{.kind = Op::fallocate, .length = size}, alternating};
  // These extents are not adjacent on the disk either, so that each needs its own reference count.
  alternating.kind = Op::punch;
  return {{.length = size}, alternating};
}

std::vector<FuzzOperation> draw_layout(FuzzRandom& random, const FuzzVolume& volume,
                                       const FuzzProgramStyle& style, int file, int64_t size) {
  if (file == 0 && style.is_fragmented) return draw_fragmented_layout(random, volume.cluster, style.span);
  const bool works_on_sharing = style.uses(Op::clone) || style.uses(Op::reflink) || style.uses(Op::dedupe);
  if (file > 0 && random.percent(works_on_sharing || style.is_fragmented ? 50 : 15))
    return {
        {.kind = random.one_in(2) ? Op::clone : Op::reflink, .source = static_cast<int>(random.below(file))}};
  if (random.one_in(4)) return {{.kind = Op::truncate, .offset = size}};
  if (random.one_in(5)) return {{.kind = Op::fallocate, .length = size}};
  return {{.length = size}};
}

}  // namespace

std::vector<FuzzOperation> draw_initial_state(FuzzRandom& random, const FuzzVolume& volume,
                                              const FuzzMix& mix, const FuzzProgramStyle& style, int file) {
  int64_t size = 1 + random.below(style.span);
  if (const int64_t unit = random.pick({1, kSectorBytes, kPageBytes, volume.cluster}); size > unit)
    size -= size % unit;
  std::vector<FuzzOperation> out = draw_layout(random, volume, style, file, size);
  if (random.one_in(style.uses(Op::preallocate) ? 4 : 30))
    out.push_back({.kind = Op::preallocate, .offset = size, .length = 2 * volume.cluster});
  if (random.one_in(style.uses(Op::set_xattr) ? 2 : 12)) {
    // The xattrs fill the inode, then a block, and then buckets.
    const int64_t count = style.has_bulk_xattrs ? 2 + random.below(volume.block / 50) : 1;
    out.push_back({.kind = Op::set_xattr,
                   .length = random.below(std::min<int64_t>(style.max_xattr_length, 300)),
                   .count = count,
                   .stride = count > 1 ? 1 : 0});
  }
  std::erase_if(out, [&](const FuzzOperation& one) { return !mix.allows(one.kind, volume); });
  for (FuzzOperation& one : out) one.file = file;
  return out;
}

}  // namespace o2lab
