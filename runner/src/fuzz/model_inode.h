// SPDX-License-Identifier: GPL-2.0-or-later
// The model's view of one file: what it must contain now, and what it may contain after a crash.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "fuzz/file_contents.h"
#include "fuzz/program.h"

namespace o2lab {

/// The length and the first byte of each xattr, by its index.
using ModelXattrs = std::map<int64_t, std::pair<int64_t, int64_t>>;

struct ModelPermissions {
  int64_t mode = 0644, uid = 0, gid = 0;
  int64_t acl = -1;  ///< the permissions of kFuzzTestUser in the ACL; -1 without an ACL
  bool immutable = false;
  bool operator==(const ModelPermissions&) const = default;
};

/// The data that a call has read. `runs` may end early if there are very many.
struct ObservedData {
  int64_t offset = 0;
  int64_t length = 0;
  std::vector<ByteRun> runs;
};
/// Parses a byte count followed by pairs of length and byte.
ObservedData parse_observed_data(int64_t offset, std::span<const int64_t> values);

/// The result of the call "stat", or of "check" if `is_complete`.
struct ObservedFile {
  explicit ObservedFile(const std::vector<int64_t>& values);

  int64_t size, links, mtime, ctime, inode;
  ModelPermissions permissions;
  bool is_complete;
  ModelXattrs xattrs;
  bool repeats_xattr = false;
  ObservedData data;
};

/// How a call affects a timestamp.
enum class TimeChange { none, may, must };

struct ExpectedTime {
  std::optional<int64_t> exact;  ///< the value that was last seen or set, until a call may have changed it
  int64_t not_before = 0;
  std::set<std::string> setters = {};  ///< the calls that may have been the last to set the time
};

/// The `…_mismatch` methods return a finding if an observation contradicts the model.
class ModelInode {
 public:
  ModelInode() = default;
  /// Starts from the state that was found after a crash.
  explicit ModelInode(const ObservedFile& file);
  /// Returns the file that OCFS2_IOC_REFLINK creates.
  ModelInode reflinked() const;

  const FileContents& data() const { return data_; }
  int64_t size() const { return data_.size(); }
  const ModelPermissions& permissions() const { return permissions_; }
  /// Returns nothing if a failed call has left the xattr in an unknown state.
  std::optional<bool> has_xattr(int64_t index) const;
  size_t max_xattr_count() const { return xattrs_.size() + unknown_xattrs_.size(); }

  // `node` makes the change, and only a sync on that node makes it durable.
  void write(int node, const ByteRun& run);
  void resize(int node, int64_t size);
  void set_permissions(int node, const ModelPermissions& permissions);
  /// Removes the xattr if `value` is empty. Returns whether that is certainly a change.
  bool set_xattr(int node, int64_t index, std::optional<std::pair<int64_t, int64_t>> value);
  void forget_xattr(int64_t index) { unknown_xattrs_.insert(index); }
  /// `started_ns` is 0 for a call that runs beside others.
  void touch(TimeChange mtime_change, TimeChange ctime_change, int64_t started_ns, const char* call);

  void sync(int node, bool data_only);
  /// Records a synchronous write, which promises only its own range.
  void sync_range(const ByteRun& run);

  /// `length` is the number of bytes that the call must have returned.
  std::optional<FuzzFinding> read_mismatch(const ObservedData& seen, int64_t length) const;
  /// `read_limit` is the number of bytes at which "check" stops reading. Remembers the inode number.
  std::optional<FuzzFinding> file_mismatch(const ObservedFile& seen, int64_t read_limit);
  /// Returns a finding for each wrong timestamp, because a known bug may excuse only one of them. Remembers
  /// the timestamps.
  std::vector<FuzzFinding> time_mismatches(const ObservedFile& seen);
  /// Adds the calls that set the times of `earlier`.
  void inherit_time_setters(const ModelInode& earlier);
  bool may_have_number(int64_t number) const { return number_.value_or(number) == number; }
  /// With data=writeback, `unordered_unit` is the size of an allocation, and a unit with an unsynced change
  /// may contain anything. It is 0 otherwise.
  std::optional<FuzzFinding> crash_mismatch(const ObservedFile& seen, int64_t unordered_unit) const;

  int64_t links = 1;
  /// False after a call that changed an unknown part of the data, such as a write that ran out of space. The
  /// file must then still not show stale data.
  bool data_is_known = true;
  bool may_have_stale_data = false;
  bool times_are_known = true;
  ExpectedTime mtime, ctime;
  /// The node that created the file with open(). Its fsync makes the name durable too.
  int creator = 0;
  bool was_ever_locked = false;
  bool may_have_refcount_tree = false;
  /// The nodes that have removed the last link, or have read the link count since.
  std::set<int> nodes_aware_of_deletion;

 private:
  /// Returns the parts of `runs` that are not in an unsynced gap, nor in a unit with an unsynced write or
  /// change of size.
  std::vector<ByteRun> runs_in_synced_units(const std::vector<ByteRun>& runs, int64_t unit) const;

  std::optional<int64_t> number_;  ///< the inode number, once a call has reported it
  FileContents data_;
  ModelPermissions permissions_;
  ModelXattrs xattrs_;
  std::set<int64_t> unknown_xattrs_;

  // What a crash may leave.
  FileContents synced_data_;
  /// For each byte value, the ranges to which it was written since the last sync, as runs of 1.
  std::map<int64_t, FileContents> unsynced_writes_;
  FileContents last_writers_;  ///< the node that wrote each unsynced range last, as runs of its number
  /// The ranges that an extension has skipped since the last sync, as runs of 1. A file system may have to
  /// write zeros there, which a synchronous write further on does not sync.
  FileContents unsynced_gaps_;
  /// Nonzero where only a range was synced. The zeros in the rest of a new cluster may not be on the disk.
  FileContents synced_ranges_;
  int64_t min_size_ = 0, max_size_ = 0;
  std::set<int64_t> unsynced_xattrs_;
  bool has_unsynced_permissions_ = false;
  std::set<int> data_writers_, attribute_writers_;
};

}  // namespace o2lab
