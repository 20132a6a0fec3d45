// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/model_inode.h"

#include <fmt/ranges.h>

#include <algorithm>

namespace o2lab {

namespace {

using Mismatch = std::optional<FuzzFinding>;

/// The call "check" reads at least this much of a file that is large enough.
constexpr int64_t kMinCheckedBytes = 256 << 10;

/// Returns the first part of `run` that `covered` does not mark.
std::optional<ByteRun> first_uncovered(const ByteRun& run, const std::map<int64_t, FileContents>& covered) {
  const auto ranges = covered.find(run.byte);
  if (ranges == covered.end()) return run;
  for (const ByteRun& part : ranges->second.read(run.offset, run.end))
    if (part.byte == 0) return ByteRun{part.offset, part.end, run.byte};
  return std::nullopt;
}

Mismatch runs_mismatch(const std::vector<ByteRun>& seen, const FileContents& expected,
                       const std::map<int64_t, FileContents>& also_allowed) {
  for (const ByteRun& run : seen)
    for (const ByteRun& part : expected.read(run.offset, run.end)) {
      if (part.byte == run.byte) continue;
      if (const auto wrong = first_uncovered({part.offset, part.end, run.byte}, also_allowed))
        return FuzzFinding{run.byte == kStaleByte ? "stale-data"
                           : run.byte == 0        ? "lost-data"
                                                  : "wrong-data",
                           fmt::format("{} bytes at offset {} are {:#04x}, expected {:#04x}",
                                       wrong->end - wrong->offset, wrong->offset, run.byte, part.byte)};
    }
  return std::nullopt;
}

Mismatch stale_data_in(const std::vector<ByteRun>& seen) {
  const auto run = std::ranges::find(seen, kStaleByte, &ByteRun::byte);
  return run == seen.end() ? std::nullopt : runs_mismatch({*run}, {}, {});
}

FuzzFinding wrong_value(const char* symptom, const char* what, int64_t seen, int64_t expected) {
  return {symptom, fmt::format("{} is {}, expected {}", what, seen, expected)};
}

Mismatch permissions_mismatch(const ObservedFile& file, ModelPermissions expected) {
  if (!file.is_complete) {
    expected.acl = file.permissions.acl;
    expected.immutable = file.permissions.immutable;
  }
  if (file.permissions == expected) return std::nullopt;
  const auto text = [](const ModelPermissions& one) {
    return fmt::format("mode {:04o}, owner {}:{}{}{}", one.mode, one.uid, one.gid,
                       one.acl == -1 ? "" : fmt::format(", ACL entry {}", one.acl),
                       one.immutable ? ", immutable" : "");
  };
  return FuzzFinding{"wrong-permissions",
                     fmt::format("the file has {}; expected {}", text(file.permissions), text(expected))};
}

Mismatch xattrs_mismatch(const ObservedFile& file, const ModelXattrs& expected,
                         const std::set<int64_t>& ignored) {
  if (file.repeats_xattr) return FuzzFinding{"wrong-xattr", "an xattr is listed twice"};
  const auto text = [](const ModelXattrs& all, int64_t index) -> std::string {
    const auto found = all.find(index);
    if (found == all.end()) return "absent";
    const auto [length, byte] = found->second;
    if (length < 0) return "listed but unreadable";
    return byte < 0 ? fmt::format("{} damaged bytes", length)
                    : fmt::format("{} bytes from {:#04x}", length, byte);
  };
  if (file.xattrs == expected) return std::nullopt;
  for (const ModelXattrs* all : {&expected, &file.xattrs})
    for (const auto& [index, value] : *all)
      if (!ignored.contains(index) && text(file.xattrs, index) != text(expected, index))
        return FuzzFinding{"wrong-xattr", fmt::format("xattr {} is {}, expected {}", index,
                                                      text(file.xattrs, index), text(expected, index))};
  return std::nullopt;
}

Mismatch time_mismatch(const std::string& name, int64_t seen, ExpectedTime& expected) {
  const ExpectedTime before = expected;
  expected.exact = seen;
  if (before.exact ? seen == *before.exact : seen >= before.not_before) return std::nullopt;
  const double seconds = static_cast<double>(seen - before.exact.value_or(before.not_before)) / 1e9;
  const std::string setters =
      before.setters.empty() ? "" : fmt::format(" (set by {})", fmt::join(before.setters, " or "));
  if (before.exact)
    return FuzzFinding{"wrong-" + name, fmt::format("the {} has changed by {:+.3f} s without a cause{}", name,
                                                    seconds, setters)};
  return FuzzFinding{"stale-" + name,
                     fmt::format("the {} is {:.3f} s older than the last change{}", name, -seconds, setters)};
}

}  // namespace

ObservedData parse_observed_data(int64_t offset, std::span<const int64_t> values) {
  ObservedData out{offset, values.empty() ? 0 : values[0], {}};
  for (size_t i = 1; i + 1 < values.size(); i += 2) {
    out.runs.push_back({offset, offset + values[i], values[i + 1]});
    offset += values[i];
  }
  return out;
}

ObservedFile::ObservedFile(const std::vector<int64_t>& values)
    : size(values.at(0)),
      links(values.at(1)),
      mtime(values.at(5)),
      ctime(values.at(6)),
      inode(values.at(7)),
      permissions{values.at(2), values.at(3), values.at(4)},
      is_complete(values.size() > 8) {
  if (!is_complete) return;
  permissions.immutable = values.at(8) != 0;
  permissions.acl = values.at(9);
  size_t at = 11;
  for (int64_t left = values.at(10); left > 0; --left, at += 3)
    if (!xattrs.try_emplace(values.at(at), values.at(at + 1), values.at(at + 2)).second) repeats_xattr = true;
  data = parse_observed_data(0, std::span(values).subspan(at));
}

ModelInode::ModelInode(const ObservedFile& file)
    : links(file.links),
      may_have_refcount_tree(true),
      number_(file.inode),
      permissions_(file.permissions),
      xattrs_(file.xattrs) {
  for (const ByteRun& run : file.data.runs) data_.write(run);
  data_is_known = data_.size() == file.size;
  may_have_stale_data = stale_data_in(file.data.runs).has_value();
  data_.resize(file.size);
  sync(0, false);
}

ModelInode ModelInode::reflinked() const {
  ModelInode out = *this;
  out.links = 1;
  // OCFS2 copies the mtime of the source, so the same calls have set it.
  out.mtime = {.exact = std::nullopt, .setters = mtime.setters};
  out.ctime = {};
  out.creator = 0;
  out.number_.reset();
  out.was_ever_locked = false;
  return out;
}

std::optional<bool> ModelInode::has_xattr(int64_t index) const {
  return unknown_xattrs_.contains(index) ? std::nullopt : std::optional(xattrs_.contains(index));
}

void ModelInode::write(int node, const ByteRun& run) {
  if (run.offset < run.end) unsynced_gaps_.write({size(), run.offset, 1});
  data_.write(run);
  unsynced_writes_[run.byte].write({run.offset, run.end, 1});
  last_writers_.write({run.offset, run.end, node});
  max_size_ = std::max(max_size_, size());
  data_writers_.insert(node);
}

void ModelInode::resize(int node, int64_t new_size) {
  write(node, {new_size, size(), 0});
  unsynced_gaps_.write({size(), new_size, 1});
  data_.resize(new_size);
  min_size_ = std::min(min_size_, new_size);
  max_size_ = std::max(max_size_, new_size);
}

void ModelInode::set_permissions(int node, const ModelPermissions& permissions) {
  permissions_ = permissions;
  has_unsynced_permissions_ = true;
  attribute_writers_.insert(node);
}

bool ModelInode::set_xattr(int node, int64_t index, std::optional<std::pair<int64_t, int64_t>> value) {
  const auto old = xattrs_.find(index);
  const bool changes =
      !unknown_xattrs_.contains(index) && (old == xattrs_.end() ? value.has_value() : value != old->second);
  if (value)
    xattrs_[index] = *value;
  else
    xattrs_.erase(index);
  unknown_xattrs_.erase(index);
  unsynced_xattrs_.insert(index);
  attribute_writers_.insert(node);
  return changes;
}

void ModelInode::touch(TimeChange mtime_change, TimeChange ctime_change, int64_t started_ns,
                       const char* call) {
  if (mtime_change == TimeChange::must && ctime_change == TimeChange::must) times_are_known = true;
  const auto apply = [&](ExpectedTime& time, TimeChange change) {
    if (change == TimeChange::none) return;
    time.exact.reset();
    // After `may`, the time is that of an earlier call or of this one, whose node may have a slower clock.
    time.not_before = change == TimeChange::must ? started_ns : std::min(time.not_before, started_ns);
    if (change == TimeChange::must && started_ns != 0) time.setters.clear();
    time.setters.insert(call);
  };
  apply(mtime, mtime_change);
  apply(ctime, ctime_change);
}

void ModelInode::sync(int node, bool data_only) {
  data_writers_.erase(node);
  if (data_writers_.empty()) {
    synced_data_ = data_;
    unsynced_writes_.clear();
    last_writers_ = {};
    unsynced_gaps_ = {};
    synced_ranges_ = {};
    min_size_ = max_size_ = size();
  }
  for (const ByteRun& range : last_writers_.read(0, last_writers_.size()))
    if (range.byte == node)
      for (const ByteRun& run : data_.read(range.offset, range.end)) sync_range(run);
  if (data_only) return;
  attribute_writers_.erase(node);
  if (!attribute_writers_.empty()) return;
  unsynced_xattrs_.clear();
  has_unsynced_permissions_ = false;
}

void ModelInode::sync_range(const ByteRun& run) {
  synced_data_.write(run);
  last_writers_.write({run.offset, run.end, 0});
  synced_ranges_.write({run.offset, run.end, 1});
  for (auto& [byte, ranges] : unsynced_writes_) ranges.write({run.offset, run.end, 0});
  // Zeros may be the range that a truncation has removed.
  if (run.byte == 0) return;
  min_size_ = std::max(min_size_, run.end);
  unsynced_gaps_.write({run.offset, run.end, 0});
}

std::optional<FuzzFinding> ModelInode::read_mismatch(const ObservedData& seen, int64_t length) const {
  if (!data_is_known) return may_have_stale_data ? std::nullopt : stale_data_in(seen.runs);
  if (seen.length != length)
    return FuzzFinding{"wrong-size", fmt::format("{} bytes were read, expected {}", seen.length, length)};
  return runs_mismatch(seen.runs, data_, {});
}

std::optional<FuzzFinding> ModelInode::file_mismatch(const ObservedFile& seen, int64_t read_limit) {
  if (data_is_known && seen.size != size()) return wrong_value("wrong-size", "the size", seen.size, size());
  if (seen.is_complete) {
    if (Mismatch found = read_mismatch(seen.data, std::min(size(), read_limit))) return found;
    if (Mismatch found = xattrs_mismatch(seen, xattrs_, unknown_xattrs_)) return found;
  }
  if (seen.links != links) return wrong_value("wrong-link-count", "the link count", seen.links, links);
  if (Mismatch found = permissions_mismatch(seen, permissions_)) return found;
  if (!number_) number_ = seen.inode;
  if (seen.inode != *number_) return wrong_value("wrong-inode", "the inode number", seen.inode, *number_);
  return std::nullopt;
}

std::vector<FuzzFinding> ModelInode::time_mismatches(const ObservedFile& seen) {
  std::vector<FuzzFinding> out;
  if (!times_are_known || !data_is_known) return out;
  if (const Mismatch found = time_mismatch("mtime", seen.mtime, mtime)) out.push_back(*found);
  if (const Mismatch found = time_mismatch("ctime", seen.ctime, ctime)) out.push_back(*found);
  return out;
}

void ModelInode::inherit_time_setters(const ModelInode& earlier) {
  mtime.setters.insert(earlier.mtime.setters.begin(), earlier.mtime.setters.end());
  ctime.setters.insert(earlier.ctime.setters.begin(), earlier.ctime.setters.end());
}

std::vector<ByteRun> ModelInode::runs_in_synced_units(const std::vector<ByteRun>& runs, int64_t unit) const {
  FileContents changed;
  const auto mark = [&](int64_t offset, int64_t end) {
    changed.write({offset / unit * unit, (end + unit - 1) / unit * unit, 1});
  };
  const std::vector<ByteRun> synced = synced_ranges_.read(0, synced_ranges_.size());
  for (const ByteRun& range : synced)
    if (range.byte != 0) mark(range.offset, range.end);
  for (const ByteRun& range : synced)
    if (range.byte != 0) changed.write({range.offset, range.end, 0});
  for (const ByteRun& gap : unsynced_gaps_.read(0, unsynced_gaps_.size()))
    if (gap.byte != 0) changed.write(gap);
  for (const ByteRun& range : last_writers_.read(0, last_writers_.size()))
    if (range.byte != 0) mark(range.offset, range.end);
  if (min_size_ < max_size_) mark(min_size_, max_size_);
  std::vector<ByteRun> out;
  for (const ByteRun& run : runs)
    for (const ByteRun& part : changed.read(run.offset, run.end))
      if (part.byte == 0) out.push_back({part.offset, part.end, run.byte});
  return out;
}

std::optional<FuzzFinding> ModelInode::crash_mismatch(const ObservedFile& seen,
                                                      int64_t unordered_unit) const {
  if (data_is_known && (seen.size < min_size_ || seen.size > max_size_))
    return FuzzFinding{"wrong-size",
                       fmt::format("the size is {}, expected {} to {}", seen.size, min_size_, max_size_)};
  if (seen.data.length < std::min(seen.size, kMinCheckedBytes))
    return wrong_value("wrong-size", "the readable size", seen.data.length, seen.size);
  if (data_is_known) {
    const std::vector<ByteRun> runs =
        unordered_unit == 0 ? seen.data.runs : runs_in_synced_units(seen.data.runs, unordered_unit);
    if (Mismatch found = runs_mismatch(runs, synced_data_, unsynced_writes_)) return found;
  } else if (unordered_unit == 0 && !may_have_stale_data) {
    if (Mismatch found = stale_data_in(seen.data.runs)) return found;
  }
  std::set<int64_t> ignored = unknown_xattrs_;
  ignored.insert(unsynced_xattrs_.begin(), unsynced_xattrs_.end());
  if (Mismatch found = xattrs_mismatch(seen, xattrs_, ignored)) return found;
  if (!has_unsynced_permissions_)
    if (Mismatch found = permissions_mismatch(seen, permissions_)) return found;
  if (number_ && seen.inode != *number_)
    return wrong_value("wrong-inode", "the inode number", seen.inode, *number_);
  return std::nullopt;
}

}  // namespace o2lab
