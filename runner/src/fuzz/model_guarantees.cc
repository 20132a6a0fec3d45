// SPDX-License-Identifier: GPL-2.0-or-later
// The part of the model that knows when OCFS2 must carry out a call that other file systems may refuse.
#include <algorithm>

#include "fuzz/model.h"

namespace o2lab {

bool FuzzModel::must_share_extents() const {
  return has_ocfs2_guarantees_ && !volume_.has("norefcount") && !volume_.has("nosparse");
}

/// Returns whether the call clones whole clusters of another file. The source may end within the last cluster
/// if the target has nothing after it.
bool FuzzModel::is_valid_clone(const ModelInode& inode, const ModelInode& source) const {
  if (!must_share_extents() || (call_.kind != Op::clone && call_.kind != Op::clone_range)) return false;
  // A smaller source may have inline data, and so no cluster to share.
  if (&inode == &source || !inode.data_is_known || !source.data_is_known || source.size() < volume_.block)
    return false;
  const int64_t from = call_.argument;
  const int64_t length = call_.kind == Op::clone ? source.size() : call_.length;
  const bool ends_both_files = from + length == source.size() && call_.offset + length >= inode.size();
  return from + length <= source.size() &&
         (call_.offset | from | (ends_both_files ? 0 : length)) % volume_.cluster == 0;
}

/// A defragmentation that may move parts of an extent needs no large piece of free space.
bool FuzzModel::must_defragment(const ModelInode& inode) const {
  // A concurrent call may extend the file only after the defragmentation has looked at the size.
  const bool is_size_known = inode.data_is_known && !is_concurrent_;
  const bool starts_in_file = call_.offset == 0 || (is_size_known && call_.offset <= inode.size());
  return has_ocfs2_guarantees_ && call_.kind == Op::defragment && call_.byte != 0 && starts_in_file;
}

/// A few xattrs reach no limit of OCFS2, whatever their values are.
bool FuzzModel::must_set_xattr(const ModelInode& inode) const {
  constexpr size_t kFewXattrs = 16;
  return has_ocfs2_guarantees_ && inode.max_xattr_count() < kFewXattrs;
}

/// OCFS2 frees a deleted file when the last node closes it. A node that has not read the link count may keep
/// the inode in its cache, and GFS2 frees files in the background.
bool FuzzModel::must_be_freed(const ModelInode& inode) const {
  const auto has_it_open = [&](const NodeState& state) {
    return std::ranges::any_of(state.descriptors,
                               [&](const Descriptor& one) { return one.inode.get() == &inode; });
  };
  return has_ocfs2_guarantees_ && !has_used_async_io_ &&
         std::ssize(inode.nodes_aware_of_deletion) == volume_.nodes &&
         std::ranges::none_of(nodes_, has_it_open);
}

}  // namespace o2lab
