// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/file_sketch.h"

#include <algorithm>
#include <utility>

namespace o2lab {

namespace {

int64_t last_offset_of(const FuzzOperation& one) {
  return one.offset + (one.count - 1) * one.stride;
}

}  // namespace

void FuzzFileSketch::apply(const FuzzOperation& one) {
  using namespace op_trait;
  if (one.kind == Op::next_program) files_ = {};
  if (!one.has(kNamesFile)) return;
  std::shared_ptr<File>& file = files_.at(one.file);
  std::shared_ptr<File>& source = files_.at(one.source);
  if (!file && (one.has(kUsesDescriptor) || one.kind == Op::tmpfile)) file = std::make_shared<File>();
  if (one.kind == Op::unlink) file.reset();
  if (one.kind == Op::rename && source && source != file) file = std::exchange(source, nullptr);
  if (one.kind == Op::link && !file) file = source;
  if (one.kind == Op::reflink && !file && source) file = std::make_shared<File>(File{source->size});
  if (!file) return;
  if (one.kind == Op::clone) file->size = std::max(file->size, size_of(one.source));
  if (one.kind == Op::truncate || one.kind == Op::open_truncate) file->size = one.offset;
  if (one.kind == Op::append || one.kind == Op::direct_append) file->size += one.length;
  if (one.has(kRange) && one.has(kWrites) && one.kind != Op::punch && one.kind != Op::mmap_write)
    file->size = std::max(file->size, last_offset_of(one) + one.length);
}

std::vector<std::string> FuzzFileSketch::circumstances_of(const FuzzOperation& one) const {
  using namespace op_trait;
  std::vector<std::string> out;
  if (!one.has(kNamesFile)) return out;
  const int64_t size = size_of(one.file), source_size = size_of(one.source);
  const int64_t end = last_offset_of(one) + one.length;
  if (one.has(kRange) && one.has(kWrites) && one.kind != Op::mmap_write && (size > 0 || one.count > 1) &&
      (one.kind == Op::punch ? end : last_offset_of(one)) > size)
    out.emplace_back(kPastEof);
  const bool ends_at_eof = one.argument + one.length >= source_size && end >= size;
  if (one.has(kHasSource) && one.has(kRange) &&
      (one.offset | one.argument | (ends_at_eof ? 0 : one.length)) % cluster_ != 0)
    out.emplace_back(kPartialCluster);
  if ((one.has(kShares) || one.kind == Op::copy_range) && source_size > 0 && source_size < block_)
    out.emplace_back(kSmallSource);
  return out;
}

}  // namespace o2lab
