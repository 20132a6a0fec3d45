// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/call_order.h"

#include <utility>

namespace o2lab {

namespace {

using namespace op_trait;

bool changes_entry(Op kind) {
  return kind == Op::add_entry || kind == Op::remove_entry;
}

/// Returns whether two calls on the same file leave the same state in either order and at the same time.
bool commute_on_one_file(const FuzzOperation& a, const FuzzOperation& b) {
  const auto either = [&](Op kind) { return a.kind == kind || b.kind == kind; };
  const auto sets_attribute = [](Op kind) { return kind >= Op::chmod && kind <= Op::remove_xattr; };
  if (either(Op::dedupe) || either(Op::set_mtime)) return false;
  if (sets_attribute(a.kind) && sets_attribute(b.kind))
    return a.kind == Op::set_xattr && b.kind == Op::set_xattr && a.offset != b.offset;
  if (a.has(kKeepsData) || b.has(kKeepsData)) return true;
  if (a.kind == Op::append && b.kind == Op::append)
    return a.byte == b.byte && a.pieces * b.pieces == 1 && a.argument + b.argument == 0;
  if (!a.has(kRange) || !b.has(kRange) || a.has(kHasSource) || b.has(kHasSource)) return false;
  if (a.has(kReads) || b.has(kReads)) return a.has(kReads) && b.has(kReads);
  if (either(Op::mmap_write) && (a.has(kDirect) || b.has(kDirect))) return false;
  // Linux does not keep a page coherent with a concurrent direct write to another part of it.
  const int64_t unit = a.has(kDirect) == b.has(kDirect) ? 1 : kPageBytes;
  return (a.offset + a.length + unit - 1) / unit <= b.offset / unit ||
         (b.offset + b.length + unit - 1) / unit <= a.offset / unit;
}

}  // namespace

unsigned files_of(const FuzzOperation& one) {
  return (one.has(kNamesFile) ? 1U << one.file : 0) | (one.has(kHasSource) ? 1U << one.source : 0);
}

std::vector<FuzzOperation> unroll(FuzzOperation operation) {
  std::vector<FuzzOperation> out;
  operation.concurrent = false;
  for (int64_t left = std::exchange(operation.count, 1); left > 0;
       --left, operation.offset += operation.stride)
    out.push_back(operation);
  return out;
}

bool uses_only_descriptors(const FuzzOperation& one) {
  return one.has(kUsesDescriptor) || ((one.kind == Op::stat || one.kind == Op::check) && one.argument != 0);
}

bool calls_commute(const FuzzOperation& a, const FuzzOperation& b, FuzzOrderContext context) {
  // If two nodes add or remove the same entry, exactly one must succeed. The model accepts either.
  if (changes_entry(a.kind) && changes_entry(b.kind)) return a.kind == b.kind || a.offset != b.offset;
  if (a.only_inspects() && b.only_inspects()) return true;
  if (!a.has(kUsesDescriptor) || !b.has(kUsesDescriptor)) return false;
  // A sync promises nothing about a write that has not completed.
  if (context.crashes && (a.kind == Op::fsync || b.kind == Op::fsync)) return false;
  if (!context.has_links && (files_of(a) & files_of(b)) == 0) return true;
  // The order decides which of the appended ranges a later sync of one node covers.
  if (context.crashes && a.kind == Op::append && b.kind == Op::append) return false;
  return commute_on_one_file(a, b);
}

}  // namespace o2lab
