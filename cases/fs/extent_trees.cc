// SPDX-License-Identifier: GPL-2.0-or-later
// Cases for files with hundreds of extents, and for volumes whose free space is fragmented.
#include <gtest/gtest.h>

#include <numeric>
#include <random>

#include "fs/program_volume.h"
#include "fs/reached.h"
#include "fs/session.h"

namespace o2lab {
namespace extent_tree_cases {

/// Writes programs that change whole clusters of 4 KiB, and knows which clusters hold data. With blocks of
/// 512 bytes, an inode holds 19 extents and an extent block 28, so 533 extents need a tree of depth 2.
class TreePrograms {
 public:
  TreePrograms(ProgramVolume& volume, uint64_t seed) : volume_(volume), random_(seed) {}

  /// Writes a preallocated file in random order. Its one extent splits into 1000, which then merge again.
  /// Their leaves need two interior blocks, so that records also rotate between subtrees.
  void split_and_merge() {
    constexpr size_t kClusters = 2000;
    files_ = {{"a", std::vector<bool>(kClusters)}};
    for (const size_t first : {size_t{0}, kClusters / 2}) change("fallocate", "a", first, kClusters / 2);
    size_t written = 0;
    for (const size_t cluster : shuffled(kClusters)) {
      change(written % 16 == 0 ? "direct-write" : "write", "a", cluster, 1);
      if (++written % 200 == 0) hand_over();
    }
    volume_.run("split and merge extents");
  }

  /// Fills holes in random order, and then changes the file and a clone of it in random places.
  void insert_and_remove() {
    constexpr size_t kClusters = 900, kExtents = 580;
    files_ = {{"a", std::vector<bool>(kClusters)}};
    // The file is empty at first, so that some extents are appended.
    const std::vector<size_t> order = shuffled(kClusters - 1);
    for (size_t i = 0; i < kExtents; ++i) change("write", "a", order[i], 1);
    change("write", "a", kClusters - 1, 1);
    hand_over();
    change_at_random("a", 60);
    volume_.add("node{} reflink b source=a", node_);
    files_["b"] = files_["a"];
    // Each hole in the clone splits a record of the refcount tree.
    for (size_t cluster = 1; cluster < kClusters / 2; cluster += 4) change("punch", "b", cluster, 1);
    for (const char* file : {"b", "a"}) {
      hand_over();
      change_at_random(file, 30);
    }
    hand_over();
    volume_.add("node{0} check a\nnode{0} check b", node_);
    for (size_t size = kClusters; size > 150;) {
      size -= 1 + below(120);
      volume_.add("node{} truncate a size={}", node_, size * kCluster);
      files_["a"].resize(size);
      change("write", "a", size - 1 - below(20), 1);
      volume_.add("node{} append a length={} byte={}", node_, kCluster, next_byte());
      files_["a"].push_back(true);
    }
    hand_over();
    volume_.run("insert and remove extents");
  }

  /// Makes single calls that each work through hundreds of extents, and so need several transactions.
  void change_many_at_once() {
    constexpr size_t kClusters = 900;
    files_ = {{"a", std::vector<bool>(kClusters)}};
    for (size_t end = kClusters; end > 0; end -= 3) change("write", "a", end - 1, 1);
    change("fallocate", "a", 0, kClusters);
    change("direct-write", "a", 0, kClusters / 2);
    hand_over();
    volume_.add("node{} clone b source=a", node_);
    files_["b"] = files_["a"];
    change("write", "a", 300, 300);
    hand_over();
    volume_.add("node{0} direct-read a length={1}\nnode{0} mmap-read b length={1}", node_,
                kClusters * kCluster);
    volume_.add("node{} defragment b offset={} length={} threshold=1048576 partial=1", node_, 350 * kCluster,
                200 * kCluster);
    change("punch", "a", 20, 800);
    hand_over();
    volume_.add("node{0} check b\nnode{0} truncate b size=0", node_);
    files_["b"].assign(40, false);
    for (size_t cluster = 1; cluster < 40; cluster += 2) change("write", "b", cluster, 1);
    volume_.run("change hundreds of extents in one call");
  }

 private:
  static constexpr size_t kCluster = 4096;

  // The distributions of <random> and std::shuffle() differ between standard libraries.
  size_t below(size_t limit) { return random_() % limit; }
  std::vector<size_t> shuffled(size_t count) {
    std::vector<size_t> out(count);
    std::iota(out.begin(), out.end(), 0);
    for (size_t i = count; i > 1; --i) std::swap(out[i - 1], out[below(i)]);
    return out;
  }
  size_t next_byte() { return 1 + writes_++ % 100; }

  void change(const std::string& call, const std::string& file, size_t first, size_t count) {
    const bool writes = call.ends_with("write");
    volume_.add("node{} {} {} offset={} length={}{}", node_, call, file, first * kCluster, count * kCluster,
                writes ? fmt::format(" byte={} pieces={}", next_byte(), std::min<size_t>(count, 150)) : "");
    for (size_t i = first; i < first + count && call != "fallocate"; ++i) files_.at(file).at(i) = writes;
  }

  void change_at_random(const std::string& file, int count) {
    constexpr std::array kCalls{"punch",        "write", "fallocate", "punch",
                                "direct-write", "punch", "mmap-write"};
    for (int i = 0; i < count; ++i) {
      const std::string call = kCalls.at(below(kCalls.size()));
      // A long hole removes whole leaves.
      const size_t length = call == "punch" && below(8) == 0 ? 45 + below(45) : 1 + below(4);
      change(call, file, below(files_.at(file).size() - length + 1), length);
    }
  }

  /// Lets the other node check where the data is, and make the next changes.
  void hand_over() {
    node_ = 3 - node_;
    for (const auto& [file, has_data] : files_) volume_.add_map_check(node_, file, has_data);
  }

  ProgramVolume& volume_;
  std::mt19937_64 random_;
  std::map<std::string, std::vector<bool>> files_;
  int node_ = 1;
  size_t writes_ = 0;
};

void change_deep_trees(Lab& lab, uint64_t seed) {
  ProgramVolume volume(lab, "nodes=2 block=512 features=refcount");
  // ocfs2_grow_tree reports the depth before the tree grows.
  ReachedTracepoints reached(lab.node(1), {{"grow_tree", "depth == 1"}});
  ReachedTracepoints shared(lab.node(2), {{"divide_leaf_refcount_block"}});
  TreePrograms programs(volume, seed);
  programs.split_and_merge();
  programs.insert_and_remove();
  programs.change_many_at_once();
  reached.expect_all();
  shared.expect_all();
  volume.check_and_remove_all();
}

LAB_CASE(
    ExtentTrees, DeepTreesKeepDataAndHoles, OnFileSystem("ocfs2"), ForFuzzing(),
    Guards(
        "splitting, merging, inserting, sharing and removing extents in trees of depth 2 changes only the intended clusters")) {
  change_deep_trees(lab, 1);
}

LAB_CASE(ExtentTrees, DeepTreesSurviveNewRandomChanges, OnFileSystem("ocfs2"), ForFuzzing(), Nightly(),
         Guards("trees of depth 2 keep their data and holes, with random changes that differ between runs")) {
  change_deep_trees(lab, lab.seed());
}

/// Frees `count` pieces of the file "filler" from `start_mib` on. `sizes` are in clusters of 8 KiB.
void free_pieces(Lab& lab, size_t start_mib, size_t count, const std::vector<size_t>& sizes) {
  lab.step("fragment the free space");
  std::string commands;
  for (size_t piece = 0, kib = start_mib << 10; piece < count; ++piece) {
    const size_t length = sizes.at(piece % sizes.size()) * 8;
    commands += fmt::format("fpunch {}k {}k\n", kib, length);
    kib += length + 8;
  }
  const auto filler = Session::xfs_io(lab, lab.node(1), ProgramVolume::path() + "/filler");
  filler->run_silent(commands + "syncfs");
  filler->end();
}

LAB_CASE(
    ExtentTrees, MetadataGrowsInFragmentedFreeSpace, OnFileSystem("ocfs2"), ForFuzzing(),
    Guards(
        "inodes and all kinds of metadata blocks are allocated and freed correctly when free space is fragmented or used up")) {
  // On this format, mkfs gives no slot a block group. A group takes 4 MiB.
  ProgramVolume volume(lab, "nodes=2 cluster=8192 features=refcount,discontig-bg");
  const std::string enter = "set -e; cd " + ProgramVolume::path() + "; ";
  // An attribute with this name does not fit into an inode.
  const std::string add_xattr_block = fmt::format("setfattr -n user.{} -v 1", std::string(240, 'x'));
  lab.node(1).sh(enter + ": >filler; " + add_xattr_block +
                 " filler; fallocate -l $(($(stat -f -c %f .) * 4096)) filler || :; "
                 "truncate -s $(($(stat -c %b filler) * 512)) filler; [ $(stat -f -c %f .) -lt 512 ]");
  volume.add("node2 write a length=100 byte=1\nnode2 set-xattr a length=70 byte=2 count=8 stride=1");
  volume.run("node 2 takes an inode and an xattr block from the slot of node 1");

  // There is then enough space for a group, but in more pieces than its descriptor can list. After a mount,
  // a node tries its own slot again.
  free_pieces(lab, 60, 520, {1});
  ReachedTracepoints abandoned(lab.node(2), {{"block_group_alloc_discontig"}});
  volume.add(R"(node2 remount
node2 write a length=100000 byte=1 pieces=13
node2 set-xattr a length=65536 byte=2
node2 set-xattr a index=1 length=80 byte=3 count=150 stride=1
node2 reflink b source=a
node2 write b offset=50000 length=10 byte=0x20
node2 set-xattr b length=60000 byte=4)");
  volume.run("node 2 abandons a block group, and allocates single clusters");
  abandoned.expect_all();

  free_pieces(lab, 0, 360, {5, 6, 3, 7});
  volume.add("node2 remount");
  volume.run("mount again");
  ReachedTracepoints reached(lab.node(2), {{"block_group_alloc_discontig", "", 2},
                                           {"dx_dir_format_cluster"},
                                           {"grow_tree", "", 2},
                                           {"expand_inline_ref_root"}});
  // Only the blocks after the first piece of a group are at another place than in a contiguous group.
  lab.node(2).sh(enter + "touch $(seq 20); " + add_xattr_block + " $(seq 20)");
  volume.add(R"(node2 add-entry index=3000 new-inode=1 count=30 stride=1
node2 add-entry index=1000 count=260 stride=1
node2 write a length=300000 byte=1 pieces=37
node2 direct-write a offset=307200 length=204800 byte=0x40 pieces=25
node2 set-xattr a index=1 length=65536 byte=3
node2 fallocate b length=8192 count=270 stride=16384
node2 write b offset=100 length=100 byte=5 count=27 stride=163840
node2 set-xattr b length=80 byte=4 count=100 stride=1
node2 reflink s/c source=b
node2 punch s/c length=8192 count=135 stride=32768
node2 reflink s/d source=a
node2 write s/d offset=1000 length=10 byte=0x70
node2 save-handle s/d
node2 open-handle s/d
node1 save-handle a
node1 drop-caches
node1 open-handle a
node1 check s/c
node1 truncate b size=100000
node2 truncate s/c size=200000
node2 remove-entry index=3000 count=15 stride=2
node2 add-entry index=2000 new-inode=1 count=10 stride=1)");
  volume.run("allocate from discontiguous block groups");
  reached.expect_all();

  // The largest free extent is then smaller than the local allocation window.
  lab.node(1).sh(enter + "fallocate -p -o 40M -l 3M filler; sync");
  volume.add("node2 remount\nnode2 write a length=65536 byte=1 count=40 stride=65536");
  volume.run("allocate from a local window of reduced size");
  volume.check_and_remove_all();
}

}  // namespace extent_tree_cases
}  // namespace o2lab
