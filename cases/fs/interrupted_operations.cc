// SPDX-License-Identifier: GPL-2.0-or-later
// A case in which nodes die in the middle of operations that take several transactions.
#include <gtest/gtest.h>

#include "fs/reached.h"
#include "fs/session.h"
#include "same_data.h"
#include "used_disk.h"

namespace o2lab {
namespace interrupted_operation_cases {

/// The number of extents of a fragmented file. With blocks of 512 bytes, the truncate log holds 39.
constexpr int kExtents = 60;

/// A file that node 1 has written and cached, and the operation that a dying node runs on it.
struct Operation {
  const char* file;
  int master;   ///< the node that creates the file, which becomes the master of its locks
  int extents;  ///< each extent is one cluster of 0x61, and a hole of one cluster precedes the next
  int victim;
  const char* command;
  const char* blocks_in;  ///< pattern for the kernel stack of the blocked command, innermost function first
};

/// Node 1 does not release the lock of the global bitmap. So the first operation of each node that allocates
/// stops when the local window is used up, and the first that frees stops when the truncate log is full.
/// xfs_io is of no use here, because it calls statfs(), which needs that lock.
constexpr Operation kOperations[] = {
    {"direct", 2, 1, 2, "dd if=/tmp/data of=direct bs=2M oflag=append,direct conv=notrunc",
     "reserve_suballoc_bits*dio_wr_get_block"},
    {"truncated", 1, kExtents, 2, "truncate -s 9000 truncated", "flush_truncate_log*commit_truncate"},
    {"appended", 1, 1, 3, "dd if=/tmp/data of=appended bs=64K oflag=append conv=notrunc",
     "reserve_suballoc_bits*write_begin"},
    {"punched", 3, kExtents, 3, "fallocate -p -o 4096 -l 468K punched",
     "flush_truncate_log*remove_inode_range"},
    {"truncated2", 3, 4, 3, "truncate -s 9000 truncated2", "remove_btree_range*commit_truncate"},
    {"unread", 1, 1, 3, "dd if=/tmp/data of=unread bs=4K oflag=append,direct conv=notrunc",
     "reserve_local_alloc_bits*dio_wr_get_block"},
    {"cloned", 1, 2, 2, "o2work call reflink cloned dir/copy", "ocfs2_refcount_lock"}};

/// Returns `extents` extents with their holes, as `o2work runs` prints them.
std::string runs_of_extents(int64_t extents) {
  std::string out = "4096*61\n";
  for (int64_t i = 1; i < extents; ++i) out += "4096*00\n4096*61\n";
  return out;
}

class InterruptedOperations {
 public:
  explicit InterruptedOperations(Lab& lab) : lab_(lab) {
    for (const int node : {1, 2, 3})
      (shells_[node] = Session::bash(lab, lab.node(node)))->run_silent("cd /mnt");
    std::string fill = "xfs_io";
    for (const Operation& one : kOperations) {
      shells_[one.master]->run_silent(fmt::format(": >{}", one.file));
      fill += fmt::format(" -C 'open {}'", one.file);
      for (int i = 0; i < one.extents; ++i) fill += fmt::format(" -C 'pwrite -q -S 0x61 {}k 4k'", 8 * i);
      if (one.file != std::string_view("unread")) files_ += fmt::format(" {}", one.file);
    }
    shells_[1]->run_silent(fill + "; mkdir dir; : >large; o2work call reflink cloned clone >/dev/null");
    // Each victim gets a local window. Its requests also make node 1 write its changes to their final place.
    for (const int node : {2, 3})
      shells_[node]->run_silent(fmt::format(
          "xfs_io -f -c 'pwrite -q -S 0x62 -b 2m 0 2m' /tmp/data; printf %4096s >window{0}; echo >commit{0}; : *; [ -s cloned ]",
          node));
    shells_[1]->run_silent("cat unread" + files_ + " >/dev/null");
    // Node 1 does not use this file again before it recovers it, so its cached size is then too small.
    shells_[3]->run_silent("xfs_io -d -c 'pwrite -q -S 0x62 4k 4k' unread");
  }

  void kill_in_the_middle() {
    lab_.step("start the operations");
    orphans_.emplace(lab_.node(1), std::vector<ReachedTracepoints::Tracepoint>{{"truncate_file", "", 2}});
    // A node releases a lock only after it has written the changes that it made under that lock.
    Undo held = lab_.fault_disk(lab_.node(1), disk_hang().writes().but_heartbeat());
    shells_[1]->run_silent("xfs_io -C 'open large' -C 'falloc 0 2m' -C 'open clone' -C 'fpunch 0 4k'");
    for (const Operation& one : kOperations)
      shells_[one.victim]->run_silent(
          fmt::format("{} & in_kernel '{}' || echo it has not blocked", one.command, one.blocks_in));
    // The fsync commits the transactions that the operations have completed so far.
    for (const int node : {2, 3})
      shells_[node]->run_silent(fmt::format("echo >>commit{0}; sync commit{0}", node));
    lab_.step("kill nodes 2 and 3");
    const size_t before = lab_.events().position();
    lab_.kill(lab_.nodes({2, 3}));
    held.now();
    // Node 1 already waits for the locks when it recovers them.
    shells_[1]->send("o2work runs" + files_);
    const Duration limit = recovery_latest(lab_) + 30s;
    first_content_ = shells_[1]->output(limit);
    for (const int node : {2, 3}) wait_replayed(lab_, node, before, limit);
  }

  void check() {
    lab_.step("check the files");
    lab_.wait_until("node 1 to free the clusters of the direct write", 60s, [&] {
      const int64_t now = clusters_of("direct");
      return PredicateResult{now == 1, fmt::format("the file has {} clusters", now)};
    });
    orphans_->wait_for_all(lab_, 60s);
    const int64_t appended = clusters_of("appended") - 1, kept = clusters_of("punched") - 1;
    const int64_t not_freed = clusters_of("truncated");
    ASSERT_TRUE(appended > 0 && appended < 512 && kept > 1 && kept < kExtents - 1 && not_freed > 2 &&
                not_freed < kExtents)
        << "an operation was not partly done: " << appended << " clusters are appended, the punched file has "
        << kept + 1 << " and the truncated file " << not_freed;
    const std::string one = runs_of_extents(1), truncated = one + "4096*00\n808*61\n";
    const std::string long_one = fmt::format("{}{}*62\n", one, appended * 4096);
    const std::string punched =
        fmt::format("{}{}*00\n{}", runs_of_extents(kept), (2 * (kExtents - kept) - 1) * 4096, one);
    expect_same_data(lab_, first_content_,
                     one + truncated + long_one + punched + truncated + runs_of_extents(2), "the files");
    const std::string unread = one + "4096*62\n";
    expect_same_data(lab_, shells_[1]->run("o2work runs unread"), unread,
                     "the file that only recovery has used");
    expect_same_data(lab_, shells_[1]->run("ls dir"), "", "the directory of the reflink");

    lab_.step("extend the files");
    // The clusters that the operations have left past EOF must not appear.
    shells_[1]->run_silent(
        "truncate -s 2M truncated direct; for f in truncated2 unread appended punched; do "
        "printf c | dd of=$f bs=1 seek=$((2 << 20)) status=none; done; xfs_io -d -c 'pwrite -q -S 0x64 2m 4k' direct");
    const auto zeros_from = [](int64_t size) { return fmt::format("{}*00\n", (2 << 20) - size); };
    const std::string extended = one + zeros_from(4096) + "4096*64\n" + truncated + zeros_from(9000) +
                                 long_one + zeros_from((appended + 1) * 4096) + "1*63\n" + punched +
                                 zeros_from(int64_t{2 * kExtents - 1} * 4096) + "1*63\n" + truncated +
                                 zeros_from(9000) + "1*63\n" + runs_of_extents(2) + unread +
                                 zeros_from(8192) + "1*63\n";
    expect_same_data(
        lab_, shells_[1]->run("sync; echo 3 >/proc/sys/vm/drop_caches; o2work runs" + files_ + " unread"),
        extended, "the extended files on the disk");
    shells_[1]->end();
  }

 private:
  int64_t clusters_of(const std::string& file) {
    const std::string sum = " | awk '/blocks$/ && !/hole/ { sum += $(NF - 1) } END { print sum / 8 }'";
    return std::stoll(lab_.node(1).sh("xfs_io -r -c 'fiemap -l' /mnt/" + file + sum));
  }

  Lab& lab_;
  std::map<int, std::unique_ptr<Session>> shells_;
  std::optional<ReachedTracepoints> orphans_;  ///< the recovery of the two direct writes
  std::string files_, first_content_;
};

LAB_CASE(
    FileRecovery, DeathInsideLongOperations, AnyShape("reversed"), OnStack("o2cb"), NotOnStorage("4k"),
    Until(Ready::o2cb),
    Guards(
        "when a node dies inside a truncate, hole punch, append, direct write or reflink, a survivor that had cached the file sees exactly the committed part")) {
  mount_used_disk(lab, {.block = 512, .mount_options = "localalloc=1,noatime"});
  InterruptedOperations operations(lab);
  operations.kill_in_the_middle();
  operations.check();
}

}  // namespace interrupted_operation_cases
}  // namespace o2lab
