// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/hazards.h"

#include <algorithm>
#include <utility>

namespace o2lab {

namespace {

using namespace op_trait;

bool copies_range(const FuzzOperation& one) {
  return one.has(kHasSource) && one.has(kUsesDescriptor);
}

bool appends(const FuzzOperation& one) {
  return one.kind == Op::append || one.kind == Op::direct_append;
}

bool may_extend(const FuzzOperation& one) {
  return one.has(kWrites) && one.kind != Op::punch && one.kind != Op::mmap_write;
}

int64_t last_start_of(const FuzzOperation& one) {
  return one.offset + (one.count - 1) * one.stride;
}

/// Returns whether a whole page past EOF lies before a start of the operation, in the same cluster.
bool skips_page_past_eof(const FuzzOperation& one, int64_t size, int64_t cluster) {
  for (int64_t i = 0; i < one.count; ++i) {
    const int64_t page = (one.offset + i * one.stride) / kPageBytes * kPageBytes;
    if (page % cluster != 0 && page - kPageBytes >= size) return true;
  }
  return false;
}

int64_t size_after(const FuzzOperation& one, int64_t size, int64_t source_size) {
  if (one.kind == Op::truncate || one.kind == Op::open_truncate) return last_start_of(one);
  if (appends(one)) return size + one.count * one.length;
  if (one.kind == Op::clone) return std::max(size, source_size);
  const int64_t length = copies_range(one) ? std::min(one.length, source_size - one.argument) : one.length;
  return length > 0 ? std::max(size, last_start_of(one) + length) : size;
}

}  // namespace

FuzzHazards::FilePtr FuzzHazards::find(const FuzzOperation& one, int name) const {
  const bool by_descriptor = one.has(kUsesDescriptor) || (one.only_inspects() && one.argument != 0);
  const auto found = descriptors_.find({one.node, name});
  return by_descriptor && found != descriptors_.end() ? found->second : names_.at(name);
}

void FuzzHazards::open(const FuzzOperation& one, int name) {
  if (descriptors_.contains({one.node, name})) return;
  if (!names_.at(name)) names_.at(name) = std::make_shared<File>();
  descriptors_[{one.node, name}] = names_.at(name);
  // A concurrent group opens its files before any of its changes.
  if (!sizes_before_group_.contains(names_.at(name))) names_.at(name)->stale_nodes.erase(one.node);
}

void FuzzHazards::change_names(const FuzzOperation& one) {
  FilePtr &file = names_.at(one.file), &source = names_.at(one.source);
  if (one.kind == Op::unlink) file.reset();
  if (one.kind == Op::rename && source && source != file) file = std::exchange(source, nullptr);
  if (one.kind == Op::link && !file) file = source;
  if (one.kind == Op::reflink && !file && source) {
    source->is_shared = true;
    file = std::make_shared<File>(*source);
    file->movers.clear();
    file->users.clear();
  }
  std::erase_if(descriptors_, [&](const auto& descriptor) {
    const auto [node, name] = descriptor.first;
    if (one.kind == Op::close) return node == one.node && name == one.file;
    if (one.kind == Op::remount) return node == one.node || one.argument != 0;
    if (one.kind == Op::unlink || one.kind == Op::rename)
      return one.argument == 0 && (name == one.file || (one.has(kHasSource) && name == one.source));
    // In a failover program, the survivors may keep their files open.
    return one.kind == Op::power_cut || (one.kind == Op::kill && (one.argument == 0 || node == one.node));
  });
}

void FuzzHazards::change_size(const FuzzOperation& one, File& file, const File& source) const {
  const bool is_sure_clone = one.has(kShares) && !(file.is_shared && source.is_shared) && &file != &source &&
                             source.min_size() >= std::max(volume_.block, one.argument + one.length) &&
                             !is_unaligned_clone(one, file, source);
  const bool may_fail = may_fail_ || (copies_range(one) && !is_sure_clone) ||
                        (one.kind == Op::fallocate && volume_.has("nounwritten"));
  std::set<int64_t> sizes = may_fail ? file.sizes : std::set<int64_t>();
  for (const int64_t size : file.sizes)
    for (const int64_t source_size : source.sizes) sizes.insert(size_after(one, size, source_size));
  // Appends that may fail double the number of sizes.
  constexpr size_t kMaxSizes = 16;
  const int64_t min = *sizes.begin(), max = *sizes.rbegin();
  const bool may_end_anywhere =
      may_copy_less(one, source) && std::min(max, last_start_of(one) + one.length) > min;
  // Of two adjacent sizes, one is unaligned after any append. The upper pair also outlasts extensions.
  if (sizes.size() > kMaxSizes || may_end_anywhere) sizes = {min, min + 1, max - 1, max};
  if (sizes != file.sizes || sizes.size() > 1)
    for (int node = 1; node <= volume_.nodes; ++node)
      if (node != one.node) file.stale_nodes.insert(node);
  file.sizes = std::move(sizes);
}

void FuzzHazards::apply(const FuzzOperation& one) {
  if (one.kind == Op::next_program) *this = FuzzHazards(volume_);
  const bool is_concurrent = std::exchange(follows_concurrent_, one.concurrent) || one.concurrent;
  if (one.kind == Op::fill || one.kind == Op::immutable || one.kind == Op::fail_reads) may_fail_ = true;
  if (one.kind == Op::power_cut || one.kind == Op::kill)
    for (const FilePtr& file : names_)
      if (file) file->sizes.insert({0, 1});
  change_names(one);
  if (one.has(kUsesDescriptor)) open(one, one.file);
  if (copies_range(one)) open(one, one.source);
  if (!one.concurrent) sizes_before_group_.clear();
  const FilePtr file = one.has(kNamesFile) ? find(one, one.file) : nullptr;
  if (!file) return;
  const FilePtr source = copies_range(one) ? find(one, one.source) : std::make_shared<File>();
  file->users.insert(one.node);
  if (const FilePtr used = one.has(kHasSource) ? find(one, one.source) : nullptr)
    used->users.insert(one.node);
  if (one.kind == Op::preallocate && last_start_of(one) + one.length > file->min_size())
    file->has_space_past_eof = true;
  if (one.concurrent) sizes_before_group_[file].insert(file->sizes.begin(), file->sizes.end());
  // A new file gets inline data only from a write that finds it empty.
  const bool extends_empty_file = one.kind == Op::truncate && file->min_size() == 0 && last_start_of(one) > 0;
  if (may_extend(one)) change_size(one, *file, *source);
  const bool may_stay_inline = one.kind == Op::write || one.kind == Op::append || one.kind == Op::punch ||
                               (one.kind == Op::truncate && !extends_empty_file) ||
                               one.kind == Op::open_truncate;
  if ((one.has(kWrites) || one.kind == Op::dedupe) &&
      (!may_stay_inline || *file->sizes.rbegin() > volume_.block / 2))
    file->may_have_clusters = true;
  if (copies_range(one) || one.kind == Op::defragment || one.kind == Op::move_extents)
    file->is_shared = source->is_shared = true;
  if (one.kind == Op::fallocate || one.kind == Op::preallocate || source->has_unwritten)
    file->has_unwritten = true;
  // The exclusive lock of these calls makes the other nodes drop their pages.
  if ((one.kind == Op::write || one.kind == Op::punch || one.kind == Op::truncate) && !is_concurrent &&
      !may_fail_)
    std::erase_if(file->movers, [&](int node) { return node != one.node; });
  if ((one.kind == Op::defragment || one.kind == Op::move_extents) && file->has_unwritten)
    file->movers.insert(one.node);
  if (one.kind == Op::read || one.kind == Op::stat || one.kind == Op::check)
    file->stale_nodes.erase(one.node);
  for (int64_t i = 0; one.kind == Op::set_xattr && i < one.count; ++i)
    file->xattrs.insert(one.offset + i * one.stride);
}

/// The VFS shortens copy_file_range() to the size of the source that the node has cached.
bool FuzzHazards::may_copy_less(const FuzzOperation& one, const File& source) const {
  return one.kind == Op::copy_range && descriptors_.contains({one.node, one.source}) &&
         source.stale_nodes.contains(one.node);
}

bool FuzzHazards::is_unaligned_clone(const FuzzOperation& one, const File& file, const File& source) const {
  if (may_copy_less(one, source)) return true;
  return std::ranges::any_of(source.sizes, [&](int64_t source_size) {
    const int64_t rest = source_size - one.argument;
    const int64_t length = one.kind == Op::clone ? rest : std::min(one.length, rest);
    const bool ends_both_files = length == rest && one.offset + length >= *file.sizes.rbegin();
    return (one.offset | one.stride | one.argument | (ends_both_files ? 0 : length)) % volume_.cluster != 0;
  });
}

std::vector<std::string> FuzzHazards::conditions_of(const FuzzOperation& one,
                                                    std::span<const FuzzOperation> later) const {
  if (!one.has(kNamesFile)) return {};
  static const File new_file;
  const FilePtr found = find(one, one.file),
                found_source = one.has(kHasSource) ? find(one, one.source) : nullptr;
  const File& source = found_source ? *found_source : new_file;
  File file = found ? *found : new_file;
  if (const auto earlier = sizes_before_group_.find(found); earlier != sizes_before_group_.end())
    file.sizes.insert(earlier->second.begin(), earlier->second.end());
  const auto is_this_file = [&](const FuzzOperation& other, int name) {
    return found ? find(other, name) == found : name == one.file;
  };
  // A concurrent group opens its files before any of its changes.
  for (size_t i = 0; i < later.size() && (i == 0 ? one : later[i - 1]).concurrent; ++i)
    if ((later[i].has(kNamesFile) && is_this_file(later[i], later[i].file)) ||
        (later[i].has(kHasSource) && is_this_file(later[i], later[i].source)))
      file.users.insert(later[i].node);
  const bool has_inline_data = !volume_.has("noinline-data");
  const bool ends_in_page =
      std::ranges::any_of(file.sizes, [](int64_t size) { return size % kPageBytes != 0; });
  const bool splits_page = (one.offset | one.length | one.stride) % kPageBytes != 0;
  // An entry, the longest name and the longest value that is stored beside its name.
  constexpr int64_t kMaxXattrBytes = 210;
  const bool sets_xattr = one.kind == Op::set_xattr;
  const auto next_xattr = file.xattrs.lower_bound(one.offset);
  const std::pair<const char*, bool> all[] = {
      {"concurrent", one.concurrent || follows_concurrent_ || one.wait != FuzzWait::none},
      {"creates", one.has(kUsesDescriptor) && (!found || (copies_range(one) && !found_source))},
      {"crosses-eof", (one.has(kWrites) || one.kind == Op::preallocate) &&
                          (appends(one) || last_start_of(one) + one.length > file.min_size())},
      {"deletes", (one.kind == Op::unlink || one.kind == Op::rename) && found && found != found_source &&
                      std::ranges::count(names_, found) == 1},
      {"gap", may_extend(one) && last_start_of(one) > file.min_size()},
      {"head-page", may_extend(one) && skips_page_past_eof(one, file.min_size(), volume_.cluster)},
      {"inline-source", one.has(kHasSource) && has_inline_data && source.min_size() < volume_.block},
      {"inline-target", has_inline_data && file.min_size() < volume_.block},
      {"many-xattrs", sets_xattr && (std::ssize(file.xattrs) + one.count) * kMaxXattrBytes > volume_.block},
      {"moved-unwritten", one.writes_bytes() && file.movers.contains(one.node)},
      {"partial-page", splits_page || (appends(one) && ends_in_page)},
      {"replaces-clusters", copies_range(one) && one.offset == 0 && file.may_have_clusters &&
                                file.min_size() <= *source.sizes.rbegin()},
      {"replaces-xattr", sets_xattr && next_xattr != file.xattrs.end() && *next_xattr <= last_start_of(one)},
      {"reserved-source", source.has_space_past_eof},
      {"same-file", one.has(kHasSource) && (one.file == one.source || (found && found == found_source))},
      {"shared", file.is_shared},
      {"stale-size", descriptors_.contains({one.node, one.file}) && file.stale_nodes.contains(one.node)},
      {"tail-page", ends_in_page || (one.count > 1 && splits_page)},
      {"unaligned", copies_range(one) && is_unaligned_clone(one, file, source)},
      {"used-elsewhere", file.users.size() > file.users.count(one.node)}};
  std::vector<std::string> out;
  for (const auto& [name, applies] : all)
    if (applies) out.emplace_back(name);
  return out;
}

}  // namespace o2lab
