// SPDX-License-Identifier: GPL-2.0-or-later
// The fuzzer's oracle. It replays the results of a program's calls on a model of a POSIX file system that all
// nodes see alike. Because it judges results instead of predicting them, it accepts both outcomes of a call
// that a file system may refuse.
#pragma once

#include <memory>
#include <span>
#include <utility>

#include "fuzz/calls.h"
#include "fuzz/model_inode.h"

namespace o2lab {

/// Returns the findings in the results of expand_program()'s calls, at most one for each symptom_family() and
/// directory. `results` may be shorter than `calls`. See FuzzTarget::is_stand_in().
std::vector<FuzzFinding> judge_trace(std::span<const FuzzCall> calls, std::span<const FuzzCallResult> results,
                                     const FuzzVolume& volume, bool is_stand_in);

/// Returns the finding for a call that failed with `error` although it had to succeed.
FuzzFinding failed_call_finding(const FuzzOperation& call, int error);

/// The state behind judge_trace().
class FuzzModel {
 public:
  /// With `may_be_full`, any call may fail with ENOSPC.
  FuzzModel(const FuzzVolume& volume, bool may_be_full, bool is_stand_in);

  void apply(const FuzzCall& call, const FuzzCallResult& result);
  const std::vector<FuzzFinding>& findings() const { return findings_; }
  std::vector<FuzzFinding> take_findings() { return std::exchange(findings_, {}); }

 private:
  using InodePtr = std::shared_ptr<ModelInode>;
  struct Descriptor {
    InodePtr inode;
    std::array<int64_t, 2> lock_levels{};  ///< of flock and fcntl
  };
  /// A listing in progress must report each entry once that exists throughout, and no entry that never did.
  struct Listing {
    std::set<int64_t> required, allowed, seen = {}, recreated = {};
  };
  struct NodeState {
    std::array<Descriptor, kFuzzFiles> descriptors;
    std::array<InodePtr, kFuzzFiles> saved_handles;
    std::optional<Listing> listing;
    std::vector<InodePtr> aio_targets;
  };
  struct NameVersion {
    InodePtr inode;  ///< null for no file
    /// An fsync of this file on this node makes the version durable, as xfstests requires of every
    /// journalling file system. It is the file that the call has linked, unlinked or renamed.
    const ModelInode* synced_with = nullptr;
    int node = 0;
  };
  /// For succeeded(): the call must fail, with any errno.
  static constexpr int kAnyError = -1;

  // model.cc
  void report(const FuzzFinding& finding);
  void report(const std::optional<FuzzFinding>& finding, ModelInode& inode);
  /// Returns whether the call succeeded. Reports a finding unless its errno is `required` (0 for success) or
  /// one of `allowed`.
  bool succeeded(int required, std::initializer_list<int> allowed = {});
  void touch(ModelInode& inode, TimeChange mtime, TimeChange ctime) const;
  NodeState& node() { return nodes_.at(static_cast<size_t>(call_.node)); }
  InodePtr new_inode();
  void apply_volume_call();
  void apply_inspection();
  void sync_node(int number);
  /// `victims` has the bit of each node that loses its unsynced changes.
  void crash(int64_t victims);
  /// Returns the candidates that may have the inode number of `seen`. If there are none, returns all
  /// candidates, so that their comparison names the symptom.
  static std::vector<InodePtr> files_that_can_be(const ObservedFile& seen,
                                                 const std::vector<NameVersion>& candidates);
  void check_after_crash();

  // model_files.cc
  void apply_open_file_call(ModelInode& inode, ModelInode& source);
  void apply_write(ModelInode& inode);
  void apply_copy(ModelInode& inode, ModelInode& source);
  void apply_attribute_call(ModelInode& inode);
  void apply_lock(ModelInode& inode);
  void check_data_ranges(const ModelInode& inode);
  void sync_creation(const ModelInode& inode);
  void sync_names(const ModelInode& inode);

  // model_guarantees.cc
  bool must_share_extents() const;
  bool is_valid_clone(const ModelInode& inode, const ModelInode& source) const;
  bool must_defragment(const ModelInode& inode) const;
  bool must_set_xattr(const ModelInode& inode) const;
  bool must_be_freed(const ModelInode& inode) const;

  // model_names.cc
  void set_name(int file, const InodePtr& inode, const ModelInode* synced_with = nullptr);
  void apply_named_file_call();
  void apply_link_call();
  void apply_directory_call();
  void apply_entry_call();
  void check_listed_files();
  void remove_link(ModelInode& inode);
  bool has_dir(const std::string& dir) const { return dir.empty() || dirs_.contains(dir); }
  int64_t subdir_count(const std::string& dir) const;

  const FuzzVolume volume_;
  const bool has_ocfs2_guarantees_;
  const int64_t unordered_unit_;  ///< see ModelInode::crash_mismatch()
  const bool direct_writes_set_times_;
  const bool must_support_fallocate_;
  const bool may_be_full_;
  FuzzOperation call_;
  const FuzzCallResult* result_ = nullptr;
  bool is_concurrent_ = false;
  bool has_waited_ = false;
  std::vector<FuzzFinding> findings_;

  std::array<NodeState, kMaxFuzzNodes + 1> nodes_;
  std::vector<InodePtr> inodes_;
  std::array<InodePtr, kFuzzFiles> names_;
  std::pair<int64_t, int64_t> owner_;  ///< the UID and GID of new files
  int64_t default_acl_ = 0;
  bool has_immutable_files_ = false;
  bool has_written_directly_past_eof_ = false;
  bool has_written_past_eof_beside_aio_ = false;
  bool has_used_async_io_ = false;  ///< a completed request may still hold a reference to its file
  std::set<std::string> dirs_{"s"};
  std::set<int64_t> entries_;
  std::optional<ByteRun> symlink_;

  /// Everything that each name has referred to since it was last synced.
  std::array<std::vector<NameVersion>, kFuzzFiles> name_history_;
  std::set<int> name_writers_;
  /// The nodes with unsynced changes to directories, entries or the symlink. If such a node crashes, the
  /// model no longer judges those.
  std::set<int> tree_writers_;
  bool tree_is_known_ = true;
  std::set<int> names_to_recover_;                ///< the names that were not checked since the last crash
  std::map<int64_t, InodePtr> recovered_inodes_;  ///< by inode number
  bool crash_has_survivors_ = false;
};

}  // namespace o2lab
