// SPDX-License-Identifier: GPL-2.0-or-later
// The part of the model for calls on an open file.
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>

#include "fuzz/model.h"

namespace o2lab {

namespace {

/// File systems differ in whether the immutable flag stops writes to a file that is already open.
int error_if_immutable(const ModelInode& inode) {
  return inode.permissions().immutable ? EPERM : 0;
}

TimeChange must_if(bool condition) {
  return condition ? TimeChange::must : TimeChange::may;
}

std::vector<ByteRun> runs_moved_to(int64_t offset, std::vector<ByteRun> runs) {
  const int64_t shift = runs.empty() ? 0 : offset - runs.front().offset;
  for (ByteRun& run : runs) run = {run.offset + shift, run.end + shift, run.byte};
  return runs;
}

/// Returns the first `written` bytes of a write that has started at `offset`. This must match
/// fill_write_data() in images/workload/calls_data.c.
std::vector<ByteRun> runs_of_write(const FuzzOperation& call, int64_t offset, int64_t written) {
  std::vector<ByteRun> out;
  for (int64_t piece = 0; piece < call.pieces; ++piece) {
    const int64_t byte = (call.byte + piece) % 256;
    const int64_t start = call.length * piece / call.pieces;
    const int64_t end = std::min(written, call.length * (piece + 1) / call.pieces);
    if (start < end) out.push_back({offset + start, offset + end, byte == kStaleByte ? 0xff : byte});
  }
  return out;
}

}  // namespace

void FuzzModel::apply_open_file_call(ModelInode& inode, ModelInode& source) {
  using enum TimeChange;
  const int64_t size = inode.size();
  const int64_t end = call_.offset + call_.length;
  const int immutable = error_if_immutable(inode);
  if (result_->error != 0 && !call_.has(op_trait::kReads)) {
    // A call that fails late may have changed the times on its node, and a part of the data.
    inode.times_are_known = false;
    if (call_.has(op_trait::kWrites) && result_->error != EINVAL && result_->error != EOPNOTSUPP &&
        result_->error != EPERM && result_->error != ENOSYS)
      inode.data_is_known = false;
  }
  if (call_.has(op_trait::kReads)) {
    const int64_t readable =
        call_.kind == Op::mmap_read ? (size + kPageBytes - 1) / kPageBytes * kPageBytes : size;
    if (succeeded(0, {call_.kind == Op::uring_read ? ENOSYS : 0}))
      report(inode.read_mismatch(parse_observed_data(call_.offset, result_->values),
                                 std::clamp<int64_t>(readable - call_.offset, 0, call_.length)),
             inode);
    return;
  }
  if (call_.has(op_trait::kHasSource)) return apply_copy(inode, source);
  switch (call_.kind) {
    case Op::truncate:
      if (!succeeded(0, {immutable})) return;
      inode.resize(call_.node, call_.offset);
      return touch(inode, must_if(size != call_.offset), must_if(size != call_.offset));
    case Op::fallocate:
    case Op::preallocate:
    case Op::punch:
      if (!succeeded(0, {must_support_fallocate_ ? 0 : EOPNOTSUPP, immutable})) return;
      if (call_.kind == Op::fallocate && end > size) inode.resize(call_.node, end);
      if (call_.kind == Op::punch) inode.write(call_.node, {call_.offset, std::min(end, size), 0});
      if (const bool changes_data = call_.kind == Op::punch ? call_.offset < size : inode.size() > size;
          changes_data && inode.data_is_known && volume_.is_ocfs2())
        return touch(inode, must, must);
      return touch(inode, may, may);
    case Op::seek_data:
    case Op::fiemap:
      if (succeeded(0, {call_.kind == Op::fiemap ? EOPNOTSUPP : 0}) && inode.data_is_known)
        check_data_ranges(inode);
      return;
    case Op::fsync:
      if (!succeeded(0)) return;
      inode.sync(call_.node, call_.argument != 0);
      if (call_.argument == 0 && volume_.is_ocfs2()) sync_names(inode);
      return sync_creation(inode);
    case Op::defragment:
    case Op::move_extents:
      // ENOSPC means that no free extent is large enough, or near enough to the goal.
      must_defragment(inode) ? succeeded(0, {immutable})
                             : succeeded(0, {EINVAL, ENOSPC, immutable, inode.links == 0 ? ENOENT : 0});
      return touch(inode, none, may);
    case Op::flock:
    case Op::fcntl_lock:
      return apply_lock(inode);
    default:
      return call_.has(op_trait::kWrites) ? apply_write(inode) : apply_attribute_call(inode);
  }
}

void FuzzModel::apply_write(ModelInode& inode) {
  const int immutable = error_if_immutable(inode);
  if (call_.kind == Op::mmap_write) {
    inode.times_are_known = false;  // only the first write to a clean page sets the times
    if (!succeeded(0, {immutable != 0 || may_be_full_ ? EFAULT : 0})) return;
    const int64_t seen_size = result_->values.at(0);
    if (!is_concurrent_ && inode.data_is_known && seen_size != inode.size())
      report(FuzzFinding{"wrong-size", fmt::format("the size is {}, expected {}", seen_size, inode.size())},
             inode);
    for (const ByteRun& run : runs_of_write(call_, call_.offset, seen_size - call_.offset))
      inode.write(call_.node, run);
    return;
  }
  if (call_.has(op_trait::kDirect) && call_.offset > inode.size()) has_written_directly_past_eof_ = true;
  if (call_.offset > inode.size() && inode.size() % kPageBytes != 0 &&
      std::ranges::count(node().aio_targets, node().descriptors.at(call_.file).inode) > 0)
    has_written_past_eof_beside_aio_ = true;
  const bool may_be_unaligned =
      call_.kind == Op::direct_append && (inode.size() % kSectorBytes != 0 || !inode.data_is_known);
  if (!succeeded(0, {immutable, may_be_unaligned ? EINVAL : 0, call_.kind == Op::uring_write ? ENOSYS : 0}))
    return;
  if (call_.kind == Op::aio_write || call_.kind == Op::held_write)
    node().aio_targets.push_back(node().descriptors.at(call_.file).inode);
  const int64_t written = result_->values.at(0);
  if (written != call_.length) {
    if (!may_be_full_)
      report(FuzzFinding{"short-write", fmt::format("{} bytes were written", written)}, inode);
    inode.data_is_known = false;
  }
  const int64_t offset = call_.has(op_trait::kRange) ? call_.offset : inode.size();
  const std::vector<ByteRun> runs = runs_of_write(call_, offset, written);
  for (const ByteRun& run : runs) inode.write(call_.node, run);
  // GFS2 deliberately leaves the times alone, so that direct writes need only a shared glock.
  const TimeChange change = must_if(direct_writes_set_times_ || !call_.has(op_trait::kDirect));
  touch(inode, change, change);
  if (call_.argument == 0) return;
  for (const ByteRun& run : runs) inode.sync_range(run);
  sync_creation(inode);
}

void FuzzModel::apply_copy(ModelInode& inode, ModelInode& source) {
  using enum TimeChange;
  touch(source, none, may);  // OCFS2 marks the source as shared
  const bool is_valid = is_valid_clone(inode, source);
  // OCFS2 cannot merge two refcount trees.
  const bool may_refuse = !is_valid || (inode.may_have_refcount_tree && source.may_have_refcount_tree);
  inode.may_have_refcount_tree = source.may_have_refcount_tree = true;
  if (!succeeded(0, {is_valid ? 0 : EINVAL, may_refuse ? EOPNOTSUPP : 0, error_if_immutable(inode)})) return;
  const int64_t from = call_.argument;
  const int64_t length = call_.kind == Op::clone        ? source.size()
                         : call_.kind == Op::copy_range ? result_->values.at(0)
                                                        : call_.length;
  const std::vector<ByteRun> runs = runs_moved_to(call_.offset, source.data().read(from, from + length));
  if (call_.kind == Op::dedupe) {
    const bool is_equal = inode.data_is_known && source.data_is_known && from + length <= source.size() &&
                          call_.offset + length <= inode.size() &&
                          runs == inode.data().read(call_.offset, call_.offset + length);
    if (is_equal && result_->values.at(0) != 0)
      report(FuzzFinding{"dedupe-differs", "equal ranges are reported as different"}, inode);
    return touch(inode, none, may);
  }
  inode.may_have_stale_data = inode.may_have_stale_data || source.may_have_stale_data;
  if (!source.data_is_known) {
    inode.data_is_known = false;
  } else if (length > 0 && from + length > source.size()) {
    succeeded(EINVAL);
    inode.data_is_known = false;
  } else if (call_.kind == Op::copy_range && length == 0 && from < source.size()) {
    report(FuzzFinding{"short-copy", "nothing was copied although the source has data there"}, inode);
  }
  // A clone first punches a hole, which a crash can leave behind.
  inode.write(call_.node, {call_.offset, call_.offset + length, 0});
  for (const ByteRun& run : runs) inode.write(call_.node, run);
  touch(inode, must_if(length > 0), must_if(length > 0));
}

void FuzzModel::apply_attribute_call(ModelInode& inode) {
  using enum TimeChange;
  const int immutable = error_if_immutable(inode);
  ModelPermissions permissions = inode.permissions();
  switch (call_.kind) {
    case Op::set_xattr:
      // File systems limit the size of a value, and of all xattrs of a file.
      if (!(must_set_xattr(inode) ? succeeded(immutable) : succeeded(immutable, {ENOSPC, E2BIG, ERANGE})))
        return inode.forget_xattr(call_.offset);
      // ext4 does nothing if the value is the same.
      return touch(inode, none,
                   must_if(inode.set_xattr(call_.node, call_.offset,
                                           std::pair(call_.length, call_.length > 0 ? call_.byte : 0))));
    case Op::remove_xattr: {
      const std::optional<bool> exists = inode.has_xattr(call_.offset);
      if (!succeeded(immutable != 0 ? kAnyError : exists == false ? ENODATA : 0, {exists ? 0 : ENODATA}))
        return;
      inode.set_xattr(call_.node, call_.offset, std::nullopt);
      return touch(inode, none, must);
    }
    case Op::journal_data:
      succeeded(0, {immutable, EOPNOTSUPP});
      return touch(inode, none, may);
    case Op::set_mtime:
      if (!succeeded(immutable)) return;
      inode.mtime = {call_.argument * 1'000'000'000};
      return touch(inode, none, must);
    case Op::acl:
      if (!succeeded(immutable, {ENOSPC, call_.argument == 0 ? ENODATA : 0})) return;
      permissions.acl = call_.argument != 0 ? call_.argument : -1;
      if (call_.argument != 0) permissions.mode = 0660;
      break;
    case Op::chmod:
      if (!succeeded(immutable)) return;
      permissions.mode = call_.argument;
      break;
    default:
      if (!succeeded(immutable)) return;
      permissions.uid = call_.offset;
      permissions.gid = call_.argument;
  }
  // A file system may do nothing if the ACL stays the same, as ext4 does.
  const bool sets_ctime =
      call_.kind != Op::acl || (call_.argument != 0 && permissions != inode.permissions());
  inode.set_permissions(call_.node, permissions);
  touch(inode, none, must_if(sets_ctime));
}

void FuzzModel::apply_lock(ModelInode& inode) {
  const size_t type = call_.kind == Op::flock ? 0 : 1;
  Descriptor& own = node().descriptors.at(call_.file);
  bool conflicts = false;
  for (const NodeState& state : nodes_)
    for (const Descriptor& other : state.descriptors)
      if (&other != &own && other.inode == own.inode && call_.argument > 0 && other.lock_levels.at(type) > 0)
        conflicts = conflicts || call_.argument + other.lock_levels.at(type) > 2;
  // A lock is released asynchronously, so a request may fail if anybody has held a lock before.
  const bool may_be_busy = call_.argument > 0 && std::exchange(inode.was_ever_locked, true) && !has_waited_;
  if (succeeded(conflicts ? EAGAIN : 0, {may_be_busy ? EAGAIN : 0}))
    own.lock_levels.at(type) = call_.argument;
  else if (call_.kind == Op::flock)
    own.lock_levels.at(type) = 0;  // flock(2): a conversion first removes the existing lock
}

void FuzzModel::check_data_ranges(const ModelInode& inode) {
  std::vector<int64_t> bounds = result_->values;
  if (call_.kind == Op::seek_data && !bounds.empty() && bounds.back() > inode.size())
    return report({"wrong-size", fmt::format("{}: data ends at {}, but the size is {}", text_of(call_),
                                             bounds.back(), inode.size())});
  if (bounds.size() < kMaxCallValues) bounds.push_back(inode.size());
  for (size_t i = 0; i < bounds.size(); i += 2)
    for (const ByteRun& run : inode.data().read(i == 0 ? 0 : bounds[i - 1], bounds[i]))
      if (run.byte != 0)
        return report(
            {"data-in-hole", fmt::format("{}: the {} bytes of data at offset {} are reported as a hole",
                                         text_of(call_), run.end - run.offset, run.offset)});
}

void FuzzModel::sync_creation(const ModelInode& inode) {
  for (std::vector<NameVersion>& history : name_history_)
    if (inode.creator == call_.node && history.size() == 2 && !history[0].inode &&
        history[1].inode.get() == &inode)
      history.erase(history.begin());
}

void FuzzModel::sync_names(const ModelInode& inode) {
  for (std::vector<NameVersion>& history : name_history_) {
    const auto last = std::find_if(history.rbegin(), history.rend(), [&](const NameVersion& version) {
      return version.synced_with == &inode && version.node == call_.node;
    });
    if (last != history.rend()) history.erase(history.begin(), std::prev(last.base()));
  }
}

}  // namespace o2lab
