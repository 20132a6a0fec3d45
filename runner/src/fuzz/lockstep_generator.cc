// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/lockstep_generator.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "fuzz/random.h"

namespace o2lab {

namespace {

using namespace op_trait;

/// A descriptor whose name was removed or renamed stays in use for this many steps. Then the nodes close it,
/// one in each step.
constexpr int kStepsWithoutName = 5;
constexpr int kDrawsPerStep = 20;

/// Operations address a descriptor by the name through which it was opened. So a "file" here is a position in
/// kFuzzFileNames, whose name and descriptor may refer to different inodes.
class LockstepGenerator {
 public:
  LockstepGenerator(const FuzzVolume& volume, uint64_t seed)
      : random_(seed),
        nodes_(volume.nodes),
        cluster_(volume.cluster),
        max_size_(std::max<int64_t>(256 << 10, 4 * cluster_)) {}

  std::vector<FuzzOperation> generate(int steps) {
    for (step_ = 1; step_ <= steps; ++step_) {
      // No change is possible while all files are being closed.
      const size_t first = out_.size();
      for (int attempt = 0; attempt < kDrawsPerStep && out_.size() == first; ++attempt) try_change();
      const FuzzOperation change = out_.back();
      close_unnamed_files();
      check_sample(change);
      if (std::exchange(has_changed_inodes_, false)) open_stale_handles();
    }
    check_sample(std::nullopt);
    for (; step_ <= steps + kStepsWithoutName + nodes_; ++step_) close_unnamed_files();
    open_stale_handles();
    unshare_moved_clusters();
    // Nothing is preallocated past EOF, so fsck can check the files.
    out_.push_back({.kind = Op::keep_all});
    return std::move(out_);
  }

 private:
  struct Inode {
    int64_t size = 0;
    bool is_shared = false;
    std::vector<int64_t> written_offsets = {};
    std::set<int64_t> moved_clusters = {};  ///< the offsets that may have a cluster from another offset
  };
  using InodePtr = std::shared_ptr<Inode>;
  /// All nodes have the same descriptors.
  struct Descriptor {
    InodePtr inode;
    std::optional<int> last_step_in_use;
  };

  int draw_node() { return 1 + static_cast<int>(random_.below(nodes_)); }
  Inode& inode_of(int file) { return *descriptors_.at(file).inode; }

  bool is_in_use(int file) const {
    const Descriptor& one = descriptors_.at(file);
    return one.inode && step_ <= one.last_step_in_use.value_or(step_);
  }

  /// Returns -1 if no file is suitable.
  template <typename Predicate>
  int draw_file(const Predicate& is_suitable) {
    int out = -1;
    for (int file = 0, count = 0; file < kFuzzFiles; ++file)
      if (is_suitable(file) && random_.one_in(++count)) out = file;
    return out;
  }

  /// Adds nothing if the drawn operation is not possible.
  void try_change() {
    const int64_t percent = random_.below(100);
    const int file = draw_file([&](int one) { return is_in_use(one); });
    if (file < 0 || percent < 22) return change_name();
    if (percent < 42) return change_concurrently(file);
    if (percent < 54) return clone_into(file);
    if (percent < 61) return change_xattr(file);
    FuzzOperation one{.node = draw_node(), .kind = Op::truncate, .file = file};
    if (percent < 66) {
      one.offset = random_.one_in(8) ? 0 : draw_offset(file, 0, max_size_);
      inode_of(file).size = one.offset;
    } else if (percent < 72) {
      one.kind = Op::defragment;
      one.length = one.argument = max_size_;
      one.byte = 1;  // partial
    } else {
      one.kind =
          draw_kind({Op::write, Op::direct_write, Op::mmap_write, Op::punch, Op::fallocate, Op::preallocate});
      if (draw_range(one, 0, max_size_)) add_change(one);
      return;
    }
    out_.push_back(one);
  }

  Op draw_kind(std::initializer_list<Op> kinds) { return kinds.begin()[random_.below(std::ssize(kinds))]; }

  /// Prefers offsets in written data, near EOF, and at or next to the boundaries of sectors, pages and
  /// clusters.
  int64_t draw_offset(int file, int64_t low, int64_t end) {
    const Inode& inode = inode_of(file);
    const std::vector<int64_t>& written = inode.written_offsets;
    int64_t offset = random_.one_in(4)                        ? inode.size
                     : !written.empty() && !random_.one_in(3) ? written[random_.below(std::ssize(written))]
                                                              : end;
    offset += random_.below(random_.pick({600, cluster_}));
    if (offset < low || offset >= end) offset = low + random_.below(end - low);
    offset -= offset % random_.pick({1, kSectorBytes, kPageBytes, cluster_});
    if (random_.one_in(4)) offset += random_.below(3) - 1;
    return std::clamp(offset, low, end - 1);
  }

  int64_t draw_length() { return 1 + random_.below(random_.pick({64, 600, 5000, 3 * cluster_})); }

  /// Returns false if there is no room for the operation between `low` and `end`.
  bool draw_range(FuzzOperation& one, int64_t low, int64_t end) {
    if (one.kind == Op::mmap_write || one.kind == Op::preallocate)
      end = std::min(end, inode_of(one.file).size);
    if (end <= low) return false;
    one.offset = draw_offset(one.file, low, end);
    one.length = std::min(draw_length(), end - one.offset);
    if (random_.one_in(6)) one.length = std::min(cluster_ - one.offset % cluster_, end - one.offset);
    if (one.has(kDirect)) {
      one.offset = (one.offset + kSectorBytes - 1) / kSectorBytes * kSectorBytes;
      one.length = std::min(one.length + kSectorBytes - 1, end - one.offset) / kSectorBytes * kSectorBytes;
    }
    return one.length > 0;
  }

  void add_change(FuzzOperation one) {
    Inode& inode = inode_of(one.file);
    if (one.kind != Op::punch) inode.size = std::max(inode.size, one.offset + one.length);
    if (one.writes_bytes()) {
      one.byte = draw_byte();
      // A read reports a limited number of pieces, so a large file gets larger ones.
      one.pieces = std::max(std::min<int64_t>(one.length / 16, 8),
                            pieces_per_unit(one.length, std::max(kSectorBytes, max_size_ / kMaxWritePieces)));
      inode.written_offsets.push_back(one.offset);
    }
    out_.push_back(one);
  }

  int64_t draw_byte() { return (kStaleByte + 1 + random_.below(255)) % 256; }

  /// Each node has its own part of the file. Direct and mapped writes do not commute.
  void change_concurrently(int file) {
    const int64_t part = std::min(max_size_, inode_of(file).size + 2 * cluster_) / nodes_;
    const bool is_mapped = random_.one_in(2);
    std::vector<FuzzOperation> group;
    for (int node = 1; node <= nodes_; ++node) {
      FuzzOperation one{.node = node, .file = file, .concurrent = true};
      one.kind = is_mapped ? draw_kind({Op::write, Op::mmap_write})
                           : draw_kind({Op::write, Op::direct_write, Op::punch, Op::fallocate});
      if (draw_range(one, (node - 1) * part, node * part)) group.push_back(one);
    }
    for (const FuzzOperation& one : group) add_change(one);
    out_.back().concurrent = false;
  }

  void clone_into(int file) {
    Inode& target = inode_of(file);
    const int from = draw_file([&](int one) { return is_in_use(one) && &inode_of(one) != &target; });
    if (from < 0) return;
    Inode& source = inode_of(from);
    FuzzOperation one{.node = draw_node(), .kind = Op::clone, .file = file, .source = from};
    int64_t end = source.size;
    if (random_.one_in(2)) {
      one.kind = Op::clone_range;
      one.length = (1 + random_.below(3)) * cluster_;
      if (one.length > source.size) return;
      one.argument = draw_offset(from, 0, source.size - one.length + 1) / cluster_ * cluster_;
      one.offset = draw_offset(file, 0, max_size_ - one.length + 1) / cluster_ * cluster_;
      end = one.offset + one.length;
      target.written_offsets.push_back(one.offset);
      for (int64_t offset = one.offset; offset < end; offset += cluster_)
        target.moved_clusters.insert(offset);
    } else if (source.size < kPageBytes || source.size < target.size) {
      return;
    } else {
      target.written_offsets = source.written_offsets;
      target.moved_clusters.insert(source.moved_clusters.begin(), source.moved_clusters.end());
    }
    out_.push_back(one);
    // OCFS2 refuses the clone if the files have different refcount trees. The size must be known either way.
    if (source.is_shared && target.is_shared && end > target.size)
      out_.push_back({.node = one.node, .kind = Op::truncate, .file = file, .offset = end});
    source.is_shared = target.is_shared = true;
    target.size = std::max(target.size, end);
  }

  /// Half of these xattrs have long names, which fill the inode and the xattr block. The removal of one that
  /// does not exist must fail.
  void change_xattr(int file) {
    FuzzOperation one{.node = draw_node(),
                      .kind = Op::remove_xattr,
                      .file = file,
                      .offset = random_.pick({0, 1, 2, 4, 3, 10, 17, 24})};
    if (!random_.one_in(4)) {
      one.kind = Op::set_xattr;
      one.length = random_.below(random_.pick({80, 400, 5000, 30000}));
      one.byte = draw_byte();
    }
    out_.push_back(one);
  }

  /// Only files that all nodes have open lose a name. Otherwise several nodes could drop their last
  /// references at the same time, and each leave the file to the orphan scan.
  void change_name() {
    const int node = draw_node();
    const int used = draw_file([&](int one) { return is_named_descriptor(one); });
    const int unused = draw_file([&](int one) { return !names_.at(one) && !descriptors_.at(one).inode; });
    if (unused >= 0 && (used < 0 || random_.one_in(3))) {
      descriptors_.at(unused).inode = names_.at(unused) = std::make_shared<Inode>();
      add_change({.node = node, .kind = Op::write, .file = unused, .length = draw_length()});
      new_files_.insert(unused);
      has_changed_inodes_ = true;
      return;
    }
    const Op kind = draw_kind({Op::unlink, Op::link, Op::rename, Op::rename, Op::reflink, Op::reflink});
    if (used < 0) return;
    int file = kind == Op::unlink ? used : unused;
    // Most renames stay in their directory.
    if (kind == Op::rename) file = random_.one_in(2) ? used ^ 1 : static_cast<int>(random_.below(kFuzzFiles));
    if (file < 0 || (kind == Op::rename && file == used)) return;
    if (names_.at(file) && !is_named_descriptor(file)) return;
    if (names_.at(file)) {
      const int holder = draw_node();
      out_.push_back({.node = holder, .kind = Op::save_handle, .file = file});
      handles_[{holder, file}] = names_.at(file);
    }
    const int64_t keep_open = kind == Op::unlink || kind == Op::rename ? 1 : 0;
    out_.push_back({.node = node,
                    .kind = kind,
                    .file = file,
                    .source = kind == Op::unlink ? 0 : used,
                    .argument = keep_open});
    InodePtr &source = names_.at(used), &target = names_.at(file);
    if (kind == Op::unlink) target.reset();
    if (kind == Op::link) target = source;
    if (kind == Op::rename && source != target) target = std::exchange(source, nullptr);
    if (kind != Op::reflink) return;
    source->is_shared = has_changed_inodes_ = true;
    target = std::make_shared<Inode>(*source);
  }

  bool is_named_descriptor(int file) const {
    return names_.at(file) && !descriptors_.at(file).last_step_in_use;
  }

  void close_unnamed_files() {
    for (int file = 0; file < kFuzzFiles; ++file) {
      Descriptor& one = descriptors_.at(file);
      if (one.inode && one.inode != names_.at(file) && !one.last_step_in_use)
        one.last_step_in_use = step_ + kStepsWithoutName;
      if (one.inode && !is_in_use(file)) {
        // The node must know the link count, or it leaves a deleted file to the orphan scan.
        const int node = step_ % nodes_ + 1;
        out_.push_back({.node = node, .kind = Op::stat, .file = file, .argument = 1});
        out_.push_back({.node = node, .kind = Op::close, .file = file});
        if (step_ == *one.last_step_in_use + nodes_) one = {}, has_changed_inodes_ = true;
      }
      if (!one.inode && names_.at(file)) {
        one.inode = names_.at(file);
        new_files_.insert(file);
      }
    }
  }

  /// All nodes check at the same time, mostly what `change` has changed. Without a change, they check all.
  void check_sample(const std::optional<FuzzOperation>& change) {
    const size_t first = out_.size();
    for (int node = 1; node <= nodes_; ++node) {
      const auto add = [&](Op kind, int file, int64_t length, int64_t argument) {
        out_.push_back({.node = node,
                        .kind = kind,
                        .file = file,
                        .length = length,
                        .argument = argument,
                        .concurrent = true});
      };
      if (!change || random_.percent(change->has(kUsesDescriptor) && new_files_.empty() ? 10 : 75)) {
        for (int file = 0; file < kFuzzFiles; ++file) add(Op::stat, file, 0, 0);
        add(Op::list_files, 0, 0, 0);
      }
      for (int file = 0; file < kFuzzFiles; ++file) {
        if (!is_in_use(file)) continue;
        const bool is_changed = change && file == change->file;
        const bool has_new_xattr =
            is_changed && (change->kind == Op::set_xattr || change->kind == Op::remove_xattr);
        // The first read also opens the file.
        if (!change || new_files_.contains(file) || random_.percent(is_changed ? 60 : 20)) {
          const Op kind = draw_kind({Op::read, Op::direct_read, Op::mmap_read});
          add(kind, file, kind == Op::mmap_read ? std::max<int64_t>(inode_of(file).size, 1) : max_size_, 0);
          add(Op::stat, file, 0, 1);
          // Either call refreshes the inode, and so could hide a stale result of the other.
          if (random_.one_in(2)) std::iter_swap(out_.end() - 1, out_.end() - 2);
        }
        if (!change || random_.percent(has_new_xattr || new_files_.contains(file) ? 60 : 4))
          add(Op::check, file, 0, 1);
      }
    }
    if (out_.size() > first) out_.back().concurrent = false;
    new_files_.clear();
  }

  /// An NFS client may keep the handle of a deleted file, also after a new file has reused the inode.
  void open_stale_handles() {
    for (const auto& [place, inode] : handles_)
      if (std::ranges::count(names_, inode) + std::ranges::count(descriptors_, inode, &Descriptor::inode) ==
          0)
        out_.push_back({.node = place.first, .kind = Op::open_handle, .file = place.second});
  }

  /// fsck.ocfs2 aborts on a file that has one cluster at two offsets (cases/bugs/fsck-aborts-after-dedupe). A
  /// write copies the cluster.
  void unshare_moved_clusters() {
    for (int file = 0; file < kFuzzFiles; ++file) {
      if (!names_.at(file)) continue;
      for (const int64_t offset : std::exchange(names_.at(file)->moved_clusters, {}))
        if (offset < names_.at(file)->size)
          out_.push_back({.file = file, .offset = offset, .length = 1, .byte = 1});
    }
  }

  FuzzRandom random_;
  const int nodes_;
  const int64_t cluster_, max_size_;

  std::vector<FuzzOperation> out_;
  int step_ = 0;
  std::array<InodePtr, kFuzzFiles> names_;
  std::array<Descriptor, kFuzzFiles> descriptors_;
  std::map<std::pair<int, int>, InodePtr> handles_;  ///< by node and file
  std::set<int> new_files_;                          ///< the files that the nodes must open in this step
  bool has_changed_inodes_ = false;                  ///< this step may have allocated or freed an inode
};

}  // namespace

FuzzProgram draw_lockstep_program(const FuzzVolume& volume, int steps, uint64_t seed) {
  return {volume, LockstepGenerator(volume, seed).generate(steps)};
}

}  // namespace o2lab
