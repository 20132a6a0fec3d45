// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/program_style.h"

#include <algorithm>

namespace o2lab {

namespace {

/// Operations that work on the same structures or locks, so that bugs are likely between them.
struct OperationGroup {
  int weight_on_one_node, weight_on_several_nodes;
  std::vector<Op> kinds;
};

const std::vector<OperationGroup>& operation_groups() {
  using enum Op;
  // clang-format off
  static const std::vector<OperationGroup> groups{
      // Shared extents
      {6, 3, {write, truncate, mmap_write, direct_write, preallocate, punch, unlink, clone, clone_range, dedupe, reflink, defragment}},
      // Allocation while direct writes are in flight
      {4, 1, {write, truncate, aio_write, held_write, fallocate, punch, defragment, move_extents}},
      // The end of the file
      {2, 3, {write, read, truncate, append, direct_append, splice_read, mmap_read, punch, copy_range}},
      // Xattrs and inline data, which share the inode block
      {4, 1, {write, acl, set_xattr, remove_xattr, clone, reflink}},
      // Timestamps
      {3, 1, {stat, truncate, direct_write, set_mtime, unlink, link, clone, clone_range}},
      // Permissions
      {1, 3, {stat, open_truncate, chmod, chown, acl, default_acl, access, immutable}},
      // Locks
      {0, 2, {close, flock, fcntl_lock}},
      // Names and file handles
      {1, 3, {write, stat, unlink, link, rename, tmpfile, save_handle, open_handle}},
      {1, 1, {symlink, readlink, mkdir, rmdir, rename_dir}},
      {1, 3, {add_entry, remove_entry, list}},
  };
  // clang-format on
  return groups;
}

const OperationGroup& draw_operation_group(FuzzRandom& random, const FuzzVolume& volume) {
  std::vector<const OperationGroup*> weighted;
  for (const OperationGroup& group : operation_groups())
    weighted.insert(
        weighted.end(),
        static_cast<size_t>(volume.nodes == 1 ? group.weight_on_one_node : group.weight_on_several_nodes),
        &group);
  return *weighted.at(static_cast<size_t>(random.below(std::ssize(weighted))));
}

/// Most programs take one or two groups and a few other operations. The rest take any operations.
std::set<Op> draw_operation_set(FuzzRandom& random, const FuzzVolume& volume, const FuzzMix& mix) {
  std::set<Op> out;
  const int64_t groups = random.pick({0, 0, 1, 1, 1, 1, 1, 1, 1, 2});
  for (int64_t i = 0; i < groups; ++i) {
    const std::vector<Op>& kinds = draw_operation_group(random, volume).kinds;
    for (const Op kind : kinds)
      if (random.percent(kinds.size() <= 3 ? 100 : kinds.size() <= 8 ? 75 : 55)) out.insert(kind);
  }
  const int64_t percent = groups > 0 ? random.pick({0, 0, 6}) : random.pick({12, 20, 35, 60});
  for (const FuzzOperationInfo& info : fuzz_operations()) {
    const Op kind = info.kind;
    // These operations do nothing useful without the rest of their group.
    if (info.weight == 0 || (kind >= Op::save_handle && kind <= Op::list)) continue;
    if (kind == Op::remount && mix.has_disk_errors) continue;
    const bool is_slow = kind == Op::remount || kind == Op::drop_caches;
    if (random.percent(kind == Op::write && groups == 0 ? 75 : is_slow ? percent / 6 : percent))
      out.insert(kind);
  }
  return out;
}

void draw_crashes(FuzzRandom& random, const FuzzVolume& volume, const FuzzMix& mix, FuzzProgramStyle& style) {
  // A power cut costs a mount, which is slow on GFS2.
  const bool has_weak_promises = volume.has("barrier=1") || volume.has("data=writeback");
  if (!mix.has_kills && (volume.nodes > 1 || !mix.allows(Op::power_cut, volume) ||
                         !random.one_in(volume.is_ocfs2() && has_weak_promises ? 5 : 24)))
    return;
  style.crash = mix.has_kills ? Op::kill : Op::power_cut;
  // A second recovery of the same slot finds what the first has left on the disk and in the caches.
  style.crashes = mix.has_kills ? 2 : random.pick({1, 2, 3});
  style.length = random.pick({1, 3, mix.has_kills ? 3 : 8});
  style.has_initial_state = true;
}

}  // namespace

bool FuzzProgramStyle::uses(Op kind) const {
  return std::ranges::count(operations, kind) > 0;
}

bool FuzzMix::allows(Op kind, const FuzzVolume& volume) const {
  if (excluded.contains(kind)) return false;
  if ((info_of(kind).traits & op_trait::kShares) != 0) return volume.is_ocfs2() && !volume.has("norefcount");
  switch (kind) {
    case Op::defragment:
    case Op::move_extents:
      return volume.is_ocfs2();
    case Op::fill:  // without unwritten extents, filling the volume means writing all of it
      return volume.is_ocfs2() && !volume.has("nounwritten");
    case Op::fail_reads:  // a node on its own has nearly everything in its caches
      return volume.is_ocfs2() && volume.nodes > 1;
    case Op::journal_data:
    case Op::fcntl_lock:  // o2cb has no cluster-wide fcntl locks
      return !volume.is_ocfs2();
    default:
      return true;
  }
}

FuzzVolume draw_fuzz_volume(FuzzRandom& random, const std::string& file_system) {
  FuzzVolume out{.file_system = file_system};
  const auto maybe = [&](std::vector<std::string>& list, int64_t one_in, const char* word) {
    if (random.one_in(one_in)) list.emplace_back(word);
  };
  // A node that has the volume for itself is several times faster, because no lock request crosses the
  // network.
  out.nodes = random.percent(40) ? 2 : 1;
  out.block = random.pick({512, 1024, 1024, 2048, 4096, 4096, 4096});
  maybe(out.options, 3, "data=writeback");
  if (!out.is_ocfs2()) {
    maybe(out.options, 3, "rgrplvb");
    maybe(out.options, 4, "quota=account");
    maybe(out.options, 3, "loccookie");
    return out;
  }
  out.cluster = random.pick(
      {4096, 4096, 4096, 4096, 8192, 8192, 16384, 32768, 65536, 65536, random.one_in(2) ? 1 << 20 : 1 << 17});
  if (random.one_in(12))
    out.features = {"nosparse", "nounwritten"};
  else
    maybe(out.features, 12, "nounwritten");
  if (out.has("nosparse")) maybe(out.features, 2, "norefcount");
  maybe(out.features, 4, "noinline-data");
  maybe(out.features, 5, "metaecc");
  maybe(out.features, 4, "noindexed-dirs");
  maybe(out.features, 6, "noappend-dio");
  // Most of the quota code merges the usage of several nodes.
  maybe(out.features, out.nodes > 1 ? 2 : 5, "usrquota");
  // mkfs.ocfs2 damages the quota files of a volume without inline data.
  if (out.has("usrquota")) std::erase(out.features, "noinline-data");
  if (out.has("usrquota")) maybe(out.features, 2, "grpquota");
  maybe(out.options, 4, "barrier=1");
  maybe(out.options, 4, "resv_level=0");
  maybe(out.options, 5, "localalloc=0");
  if (out.nodes == 1) maybe(out.options, 6, "coherency=buffered");
  return out;
}

FuzzProgramStyle draw_program_style(FuzzRandom& random, const FuzzVolume& volume, const FuzzMix& mix) {
  FuzzProgramStyle out;
  for (const Op kind : draw_operation_set(random, volume, mix))
    if (mix.allows(kind, volume))
      out.operations.insert(out.operations.end(), static_cast<size_t>(info_of(kind).weight), kind);
  if (out.operations.empty()) out.operations = {Op::write, Op::truncate};
  const int64_t block = volume.block, cluster = volume.cluster;
  out.span = std::min(kMaxRandomOffset,
                      random.pick({block / 2, 2 * block, cluster, 3 * cluster, 3 * cluster, 4 * cluster,
                                   8 * cluster, 8 * cluster, random.one_in(8) ? 5 << 19 : 16 * cluster}));
  out.files = random.pick({1, 2, 2, 2, 3, 4});
  out.length = random.pick({8, 16, 24, 40});
  out.has_initial_state = !random.one_in(3);
  // An extent record takes 16 bytes. With large blocks, filling a leaf takes too long for so many programs.
  const int64_t fragmented_span = 2 * cluster * (block / 16) * random.pick({2, 3});
  out.is_fragmented = out.has_initial_state && block <= 1024 && fragmented_span <= kMaxRandomOffset &&
                      !out.uses(Op::add_entry) && random.one_in(8);
  if (out.is_fragmented) out.span = fragmented_span;
  // A few operations find an initial state intact, and are quick to shrink.
  if (out.has_initial_state && !out.is_fragmented) out.length = random.pick({4, 8, 16, 30});
  out.bulk_percent = random.pick({0, 0, 0, 0, 10});
  // Values of up to 80 bytes are stored next to their names.
  out.max_xattr_length = random.pick({20, 80, 80, 300, 5000, 65536});
  out.xattr_names = random.pick({2, 8, 60, 60});
  out.first_entry = 1000 * random.below(4);
  out.has_few_bytes = random.one_in(4);
  out.max_pieces = out.has_few_bytes ? 1 : random.pick({1, 8, 8});
  out.has_bulk_xattrs = out.xattr_names > 8 && random.one_in(2);
  out.has_many_entries = out.uses(Op::add_entry) && cluster <= 8192 && random.one_in(3);
  if (volume.has("usrquota") && mix.allows(Op::chown, volume))
    out.owner =
        random.pick({mix.has_kills ? kFuzzTestUser : 0, kFuzzTestUser, kFuzzTestUser, kFuzzTestUser + 1});
  if (volume.nodes > 1) {
    out.switch_percent = random.pick({0, 10, 25, 25, 40, 40, 40, 60});
    out.observe_percent = out.switch_percent == 0 ? 0 : random.pick({0, 0, 15, 50});
  }
  out.concurrent_percent = mix.concurrency && out.switch_percent > 0 ? random.pick({0, 0, 30}) : 0;
  out.has_reader = out.switch_percent > 0 && out.concurrent_percent == 0 && !mix.has_kills &&
                   !mix.has_disk_errors && random.one_in(out.uses(Op::list) ? 2 : 6);
  if (mix.has_disk_errors) out.length = 8, out.files = 2, out.switch_percent = 40, out.bulk_percent = 0;
  draw_crashes(random, volume, mix, out);
  return out;
}

}  // namespace o2lab
