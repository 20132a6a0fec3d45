// SPDX-License-Identifier: GPL-2.0-or-later
// The part of the model for calls that look up, create or remove names.
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>

#include "fuzz/model.h"

namespace o2lab {

namespace {

/// Every directory name has one letter.
std::string parent_dir(const std::string& dir) {
  return dir.size() > 1 ? dir.substr(0, dir.size() - 2) : "";
}

bool test_user_may_open(const ModelPermissions& file, bool for_writing) {
  const int64_t group_bits = file.mode >> 3 & 7;
  const int64_t bits = file.uid == kFuzzTestUser          ? file.mode >> 6
                       : file.acl >= 0 && group_bits != 0 ? file.acl & group_bits
                       : file.gid == kFuzzTestUser        ? group_bits
                                                          : file.mode;
  return (bits & (for_writing ? 2 : 4)) != 0;
}

}  // namespace

void FuzzModel::set_name(int file, const InodePtr& inode, const ModelInode* synced_with) {
  names_.at(file) = inode;
  name_history_.at(file).push_back({inode, synced_with, call_.node});
  name_writers_.insert(call_.node);
}

void FuzzModel::remove_link(ModelInode& inode) {
  if (--inode.links == 0) inode.nodes_aware_of_deletion.insert(call_.node);
  touch(inode, TimeChange::none, inode.links > 0 ? TimeChange::must : TimeChange::may);
}

void FuzzModel::check_listed_files() {
  // After an earlier finding other than a wrong time, the model's names may be wrong.
  if (!succeeded(0) || !std::ranges::all_of(findings_, &FuzzFinding::is_wrong_time)) return;
  for (size_t file = 0; file < names_.size(); ++file)
    if (const int64_t count = result_->values.at(file), expected = names_[file] ? 1 : 0; count != expected)
      report({expected == 0 ? "listing-has-unknown-entry"
              : count == 0  ? "listing-misses-entry"
                            : "listing-repeats-entry",
              fmt::format("{}: {} is listed {} times, expected {}", text_of(call_), kFuzzFileNames.at(file),
                          count, expected)});
}

void FuzzModel::apply_named_file_call() {
  using enum TimeChange;
  const InodePtr inode = names_.at(call_.file);
  const int immutable = inode && inode->permissions().immutable ? EPERM : 0;
  switch (call_.kind) {
    case Op::open:
      node().descriptors.at(call_.file) = {};
      if (!succeeded(immutable)) return;
      if (!inode) {
        const InodePtr created = new_inode();
        created->creator = call_.node;
        set_name(call_.file, created, created.get());
      }
      node().descriptors.at(call_.file).inode = names_.at(call_.file);
      return;
    case Op::close:
      node().descriptors.at(call_.file) = {};
      return;
    case Op::link:
    case Op::rename:
    case Op::reflink:
    case Op::tmpfile:
      return apply_link_call();
    default:
      break;
  }
  if (!inode) {
    succeeded(ENOENT);
    return;
  }
  switch (call_.kind) {
    case Op::open_truncate: {
      if (!succeeded(immutable)) {
        inode->data_is_known = inode->data_is_known && immutable != 0;
        return;
      }
      const TimeChange change = inode->size() > 0 ? must : may;
      inode->resize(call_.node, 0);
      return touch(*inode, change, change);
    }
    case Op::access:
      succeeded(call_.argument != 0 && immutable != 0                           ? kAnyError
                : test_user_may_open(inode->permissions(), call_.argument != 0) ? 0
                                                                                : EACCES);
      return;
    case Op::immutable: {
      if (!succeeded(0)) return;
      ModelPermissions permissions = inode->permissions();
      permissions.immutable = call_.argument != 0;
      const bool sets_ctime = volume_.is_ocfs2() && permissions != inode->permissions();
      inode->set_permissions(call_.node, permissions);
      has_immutable_files_ = true;
      return touch(*inode, none, sets_ctime ? must : may);
    }
    case Op::unlink:
      if (!succeeded(immutable)) return;
      set_name(call_.file, nullptr, inode.get());
      return remove_link(*inode);
    case Op::save_handle:
      if (succeeded(0)) node().saved_handles.at(call_.file) = inode;
      return;
    default:
      succeeded(0);
  }
}

void FuzzModel::apply_link_call() {
  using enum TimeChange;
  const InodePtr target = names_.at(call_.file);
  if (call_.kind == Op::tmpfile) {
    if (succeeded(target ? kAnyError : 0, {EOPNOTSUPP})) set_name(call_.file, new_inode());
    return;
  }
  const InodePtr source = names_.at(call_.source);
  const auto is_immutable = [](const InodePtr& inode) { return inode && inode->permissions().immutable; };
  const bool is_impossible = !source || (target && call_.kind != Op::rename);
  const bool is_forbidden = source != target && (is_immutable(source) || is_immutable(target));
  if (call_.kind == Op::reflink && source) source->may_have_refcount_tree = true;
  const bool may_refuse = call_.kind == Op::reflink && !must_share_extents();
  // A forbidden call that has succeeded takes effect. Otherwise its consequences would be further findings.
  if (!succeeded(is_impossible || is_forbidden ? kAnyError : 0, {may_refuse ? EOPNOTSUPP : 0}) ||
      is_impossible)
    return;
  if (call_.kind == Op::rename && source == target) return;
  touch(*source, none,
        call_.kind == Op::link || (call_.kind == Op::rename && volume_.is_ocfs2()) ? must : may);
  if (call_.kind == Op::reflink)
    return set_name(call_.file, inodes_.emplace_back(std::make_shared<ModelInode>(source->reflinked())));
  source->creator = 0;
  set_name(call_.file, source, source.get());
  if (call_.kind == Op::link) {
    ++source->links;
    return;
  }
  set_name(call_.source, nullptr, source.get());
  if (target) remove_link(*target);
}

int64_t FuzzModel::subdir_count(const std::string& dir) const {
  return std::ranges::count(dirs_, dir, parent_dir);
}

void FuzzModel::apply_directory_call() {
  const Op kind = call_.kind;
  if (kind != Op::readlink && kind != Op::list && kind != Op::check_dirs) tree_writers_.insert(call_.node);
  const std::string dir = kind >= Op::mkdir && kind <= Op::rename_dir ? kFuzzDirNames.at(call_.offset) : "";
  switch (kind) {
    case Op::symlink:
      symlink_.reset();
      if (succeeded(0, {ENAMETOOLONG})) symlink_ = ByteRun{0, call_.length, call_.byte};
      return;
    case Op::readlink:
      if (succeeded(symlink_ ? 0 : ENOENT) && symlink_ &&
          parse_observed_data(0, result_->values).runs != std::vector{*symlink_})
        report({"wrong-symlink", fmt::format("{}: the target is not {} bytes of {:#04x}", text_of(call_),
                                             symlink_->end, symlink_->byte)});
      return;
    case Op::mkdir:
      if (succeeded(has_dir(dir) || !has_dir(parent_dir(dir)) ? kAnyError : 0)) dirs_.insert(dir);
      return;
    case Op::rmdir:
      if (succeeded(!has_dir(dir) || subdir_count(dir) > 0 ? kAnyError : 0)) dirs_.erase(dir);
      return;
    case Op::rename_dir: {
      const std::string from = kFuzzDirNames.at(call_.argument);
      const bool must_fail = !has_dir(from) || !has_dir(parent_dir(dir)) ||
                             (from != dir && (dir.starts_with(from + "/") || subdir_count(dir) > 0));
      if (!succeeded(must_fail ? kAnyError : 0)) return;
      for (const std::string& one : std::exchange(dirs_, {}))
        dirs_.insert(one == from || one.starts_with(from + "/") ? dir + one.substr(from.size()) : one);
      return;
    }
    case Op::check_dirs:
      for (size_t i = 0; i < kFuzzDirNames.size(); ++i)
        if (const int64_t links = has_dir(kFuzzDirNames[i]) ? 2 + subdir_count(kFuzzDirNames[i]) : 0;
            result_->values.at(i) != links)
          report({"wrong-directory", fmt::format("{}: {} has {} links, expected {}", text_of(call_),
                                                 kFuzzDirNames[i], result_->values.at(i), links)});
      return;
    default:
      return apply_entry_call();
  }
}

void FuzzModel::apply_entry_call() {
  const int64_t index = call_.offset;
  if (call_.kind == Op::add_entry) {
    if (!succeeded(entries_.contains(index) ? EEXIST : 0)) return;
    entries_.insert(index);
    for (NodeState& state : nodes_)
      if (state.listing && !state.listing->allowed.insert(index).second)
        state.listing->recreated.insert(index);
    return;
  }
  if (call_.kind == Op::remove_entry) {
    if (!succeeded(entries_.contains(index) ? 0 : ENOENT)) return;
    entries_.erase(index);
    for (NodeState& state : nodes_)
      if (state.listing) state.listing->required.erase(index);
    return;
  }
  const auto wrong = [&](const char* symptom, int64_t entry, const char* what) {
    report({symptom,
            fmt::format("{}: {} {}", text_of(call_),
                        entry < 0 ? "a damaged or dangling name" : fmt::format("entry {}", entry), what)});
  };
  std::optional<Listing>& listing = node().listing;
  if (!listing) listing = Listing{entries_, entries_};
  if (!succeeded(0)) return listing.reset();
  for (const int64_t entry : result_->values) {
    if (entry == -1) {
      for (const int64_t required : listing->required)
        if (!listing->seen.contains(required)) wrong("listing-misses-entry", required, "is not listed");
      return listing.reset();
    }
    if (!listing->allowed.contains(entry))
      wrong("listing-has-unknown-entry", entry, "is listed but does not exist");
    else if (!listing->seen.insert(entry).second && !listing->recreated.contains(entry))
      wrong("listing-repeats-entry", entry, "is listed twice");
  }
}

}  // namespace o2lab
