// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/operation.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>

#include "base/error.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

using namespace op_trait;

constexpr unsigned kOpenFile = kNamesFile | kUsesDescriptor;
constexpr unsigned kRangeWrite = kOpenFile | kRange | kWrites;
constexpr unsigned kRangeRead = kOpenFile | kRange | kReads;
constexpr unsigned kAttribute = kOpenFile | kKeepsData;
constexpr unsigned kTwoNames = kNamesFile | kHasSource;

using FieldNames = std::array<const char*, 4>;
constexpr FieldNames kRangeFields{"offset", "length"};
constexpr FieldNames kWriteFields{"offset", "length", nullptr, "byte"};
constexpr FieldNames kSyncWriteFields{"offset", "length", "sync", "byte"};
constexpr FieldNames kAppendFields{nullptr, "length", "sync", "byte"};
constexpr FieldNames kCopyFields{"offset", "length", "from"};
constexpr FieldNames only_argument(const char* name) {
  return {nullptr, nullptr, name};
}

constexpr FuzzOperationInfo kFuzzOperations[] = {
    {Op::write, "write", 10, kRangeWrite, kSyncWriteFields},
    {Op::read, "read", 4, kRangeRead, kRangeFields},
    {Op::stat, "stat", 3, kNamesFile, only_argument("by-descriptor")},
    {Op::check, "check", 2, kNamesFile, only_argument("by-descriptor")},
    {Op::list_files, "list-files", 0, 0},
    {Op::close, "close", 2, kNamesFile},
    {Op::evict, "evict", 2, kNamesFile},
    {Op::fsync, "fsync", 2, kAttribute, only_argument("data-only")},
    {Op::syncfs, "syncfs", 1, 0},
    {Op::drop_caches, "drop-caches", 1, kPrivileged},
    {Op::remount, "remount", 1, kPrivileged, only_argument("all-nodes")},
    {Op::truncate, "truncate", 6, kOpenFile | kWrites, {"size"}},
    {Op::open_truncate, "open-truncate", 1, kNamesFile | kWrites},
    {Op::append, "append", 5, kOpenFile | kWrites, kAppendFields},
    {Op::uring_write, "uring-write", 2, kRangeWrite, kWriteFields},
    {Op::splice_write, "splice-write", 3, kRangeWrite, kWriteFields},
    {Op::mmap_write, "mmap-write", 6, kRangeWrite, kWriteFields},
    {Op::direct_write, "direct-write", 8, kRangeWrite | kDirect, kSyncWriteFields},
    {Op::direct_append, "direct-append", 3, kOpenFile | kWrites | kDirect, kAppendFields},
    {Op::aio_write, "aio-write", 6, kRangeWrite | kDirect, kWriteFields},
    {Op::held_write, "held-write", 3, kRangeWrite | kDirect, kWriteFields},
    {Op::uring_read, "uring-read", 1, kRangeRead, kRangeFields},
    {Op::splice_read, "splice-read", 2, kRangeRead, kRangeFields},
    {Op::mmap_read, "mmap-read", 3, kRangeRead, kRangeFields},
    {Op::direct_read, "direct-read", 3, kRangeRead | kDirect, kRangeFields},
    {Op::seek_data, "seek-data", 2, kOpenFile},
    {Op::fiemap, "fiemap", 2, kOpenFile},
    {Op::fallocate, "fallocate", 4, kRangeWrite, kRangeFields},
    {Op::preallocate, "preallocate", 4, kAttribute | kRange, kRangeFields},
    {Op::punch, "punch", 6, kRangeWrite, kRangeFields},
    {Op::set_mtime, "set-mtime", 2, kOpenFile, only_argument("seconds")},
    {Op::chmod, "chmod", 2, kAttribute, only_argument("mode")},
    {Op::chown, "chown", 3, kAttribute | kPrivileged, {"uid", nullptr, "gid"}},
    {Op::acl, "acl", 2, kAttribute, only_argument("permissions")},
    {Op::default_acl, "default-acl", 1, 0, only_argument("permissions")},
    {Op::access, "access", 3, kNamesFile | kPrivileged, only_argument("write")},
    {Op::set_xattr, "set-xattr", 10, kAttribute, {"index", "length", nullptr, "byte"}},
    {Op::remove_xattr, "remove-xattr", 4, kAttribute, {"index"}},
    {Op::immutable, "immutable", 2, kNamesFile | kPrivileged, only_argument("on")},
    {Op::journal_data, "journal-data", 2, kOpenFile | kPrivileged, only_argument("on")},
    {Op::flock, "flock", 5, kOpenFile, only_argument("level")},
    {Op::fcntl_lock, "fcntl-lock", 5, kOpenFile, only_argument("level")},
    {Op::unlink, "unlink", 2, kNamesFile, only_argument("keep-open")},
    {Op::link, "link", 3, kTwoNames},
    {Op::rename, "rename", 3, kTwoNames, only_argument("keep-open")},
    {Op::tmpfile, "tmpfile", 1, kNamesFile},
    {Op::save_handle, "save-handle", 2, kNamesFile | kPrivileged},
    {Op::open_handle, "open-handle", 3, kNamesFile | kPrivileged},
    {Op::symlink, "symlink", 1, 0, {nullptr, "length", nullptr, "byte"}},
    {Op::readlink, "readlink", 1, 0},
    {Op::mkdir, "mkdir", 4, 0, {"dir"}},
    {Op::rmdir, "rmdir", 2, 0, {"dir"}},
    {Op::rename_dir, "rename-dir", 4, 0, {"dir", nullptr, "from-dir"}},
    {Op::add_entry, "add-entry", 10, 0, {"index", nullptr, "new-inode"}},
    {Op::remove_entry, "remove-entry", 8, 0, {"index"}},
    {Op::list, "list", 12, 0, {nullptr, "buffer", "to-end"}},
    {Op::copy_range, "copy-range", 5, kRangeWrite | kHasSource, kCopyFields},
    {Op::clone, "clone", 4, kOpenFile | kWrites | kHasSource | kShares},
    {Op::clone_range, "clone-range", 6, kRangeWrite | kHasSource | kShares, kCopyFields},
    {Op::dedupe, "dedupe", 3, kOpenFile | kRange | kHasSource | kShares, kCopyFields},
    {Op::reflink, "reflink", 4, kTwoNames | kShares},
    {Op::defragment, "defragment", 4, kAttribute, {"offset", "length", "threshold", "partial"}},
    {Op::move_extents, "move-extents", 3, kAttribute, {"offset", "length", "goal"}},
    {Op::fill, "fill", 1, 0, {nullptr, "free", "in-pieces-of"}},
    {Op::disturb, "disturb", 0, 0},
    {Op::fail_reads, "fail-reads", 0, 0},
    {Op::power_cut, "power-cut", 0, kWholeLab, only_argument("lose-percent")},
    {Op::kill, "kill", 0, kFailoverStep, {nullptr, nullptr, "return", "noticed-by"}},
    {Op::remove_all, "remove-all", 0, kWholeLab},
    {Op::keep_all, "keep-all", 0, kWholeLab},
    {Op::next_program, "next-program", 0, kWholeLab},
    {Op::commit, "commit", 0, 0},
    {Op::slow_disks, "slow-disks", 0, kInternal | kWholeLab | kFailoverStep},
    {Op::announce_deaths, "announce-deaths", 0, kInternal | kWholeLab | kFailoverStep},
    {Op::await_replay, "await-replay", 0, kInternal | kWholeLab | kFailoverStep},
    {Op::heal_disks, "heal-disks", 0, kInternal | kWholeLab | kFailoverStep},
    {Op::lose_changes, "lose-changes", 0, kInternal | kFailoverStep},
    {Op::count_waiters, "count-waiters", 0, kInternal},
    {Op::open, "open", 0, kInternal | kNamesFile},
    {Op::aio_wait, "aio-wait", 0, kInternal},
    {Op::check_dirs, "check-dirs", 0, kInternal},
    {Op::stop_disturbing, "stop-disturbing", 0, kInternal},
    {Op::begin, "begin", 0, kInternal},
    {Op::end, "end", 0, kInternal},
    {Op::mount, "mount", 0, kInternal},
    {Op::umount, "umount", 0, kInternal},
    {Op::mark, "mark", 0, kInternal},
    {Op::quota, "quota", 0, kInternal, {"id", nullptr, "group"}},
    {Op::empty_volume, "empty-volume", 0, kInternal},
};

constexpr bool is_in_enum_order() {
  size_t position = 0;
  for (const FuzzOperationInfo& info : kFuzzOperations)
    if (static_cast<size_t>(info.kind) != position++) return false;
  return position == static_cast<size_t>(Op::empty_volume) + 1;
}
static_assert(is_in_enum_order());

constexpr std::array<int64_t FuzzOperation::*, 4> kOperationFields{
    &FuzzOperation::offset, &FuzzOperation::length, &FuzzOperation::argument, &FuzzOperation::byte};

/// In the order of FuzzWait, and of the constants in fuzz_return.
constexpr std::array<const char*, 4> kWaitNames{"none", "before-death", "in-outage", "in-replay"};
constexpr std::array<const char*, 3> kReturnNames{"after-recovery", "when-used", "at-once"};

std::string field_text(std::string_view name, int64_t value) {
  if (name == "return") return kReturnNames.at(static_cast<size_t>(value));
  if (name.ends_with("dir")) return kFuzzDirNames.at(static_cast<size_t>(value));
  if (name == "byte") return fmt::format("{:#04x}", value);
  return name == "mode" ? fmt::format("{:04o}", value) : std::to_string(value);
}

int position_in(std::span<const char* const> names, const std::string& name) {
  const auto found = std::find(names.begin(), names.end(), name);
  if (found == names.end()) fail(ErrorKind::input, "\"{}\": use one of {}", name, fmt::join(names, ", "));
  return static_cast<int>(found - names.begin());
}

int64_t parse_field(const std::string& name, const std::string& text) {
  if (name.ends_with("dir")) return position_in(kFuzzDirNames, text);
  if (name == "return") return position_in(kReturnNames, text);
  char* end = nullptr;
  const int64_t value = std::strtoll(text.c_str(), &end,
                                     name == "mode"           ? 8
                                     : text.starts_with("0x") ? 16
                                                              : 10);
  if (text.empty() || *end != '\0' || value < 0 || value > (int64_t{1} << 40))
    fail(ErrorKind::input, "{}={}: use a number from 0 to 2^40", name, text);
  return value;
}

void parse_setting(const std::string& word, FuzzOperation& operation) {
  const size_t sign = word.find('=');
  const std::string name = word.substr(0, sign);
  const std::string value = sign == std::string::npos ? "" : word.substr(sign + 1);
  const FuzzOperationInfo& info = info_of(operation.kind);
  for (size_t i = 0; i < info.fields.size(); ++i)
    if (info.fields[i] != nullptr && name == info.fields[i]) {
      operation.*kOperationFields[i] = parse_field(name, value);
      return;
    }
  if (name == "source" && operation.has(kHasSource))
    operation.source = position_in(kFuzzFileNames, value);
  else if (name == "pieces" && operation.writes_bytes())
    operation.pieces = parse_field(name, value);
  else if (name == "count")
    operation.count = parse_field(name, value);
  else if (name == "stride")
    operation.stride = parse_field(name, value);
  else if (name == "in" && !operation.is_for_whole_volume())
    operation.directory = static_cast<int>(std::min<int64_t>(parse_field(name, value), kMaxFuzzDirectories));
  else if (name == "wait" && !operation.is_for_whole_volume())
    operation.wait = static_cast<FuzzWait>(position_in(kWaitNames, value));
  else if (word == "&")
    operation.concurrent = true;
  else
    fail(ErrorKind::input, "{} has no setting \"{}\": see lab/docs/dev/fuzzer.md", info.name, name);
}

}  // namespace

std::span<const FuzzOperationInfo> fuzz_operations() {
  return kFuzzOperations;
}

const FuzzOperationInfo& info_of(Op kind) {
  return kFuzzOperations[static_cast<size_t>(kind)];
}

const FuzzOperationInfo* find_fuzz_operation(std::string_view name) {
  for (const FuzzOperationInfo& info : kFuzzOperations)
    if (name == info.name && (info.traits & kInternal) == 0) return &info;
  return nullptr;
}

std::string text_of(const FuzzOperation& operation) {
  const FuzzOperationInfo& info = info_of(operation.kind);
  std::string out =
      operation.has(kWholeLab) ? info.name : fmt::format("node{} {}", operation.node, info.name);
  if (operation.has(kNamesFile)) out += fmt::format(" {}", kFuzzFileNames.at(operation.file));
  if (operation.has(kHasSource)) out += fmt::format(" source={}", kFuzzFileNames.at(operation.source));
  for (size_t i = 0; i < info.fields.size(); ++i) {
    if (info.fields[i] == nullptr) continue;
    const std::string_view name = info.fields[i];
    const int64_t value = operation.*kOperationFields[i];
    if (value != 0 || i < 2 || name == "from" || name == "from-dir" || name == "mode")
      out += fmt::format(" {}={}", name, field_text(name, value));
  }
  if (operation.pieces > 1) out += fmt::format(" pieces={}", operation.pieces);
  if (operation.count > 1) out += fmt::format(" count={} stride={}", operation.count, operation.stride);
  if (operation.directory != 0) out += fmt::format(" in={}", operation.directory);
  if (operation.wait != FuzzWait::none)
    out += fmt::format(" wait={}", kWaitNames.at(static_cast<size_t>(operation.wait)));
  return operation.concurrent ? out + " &" : out;
}

FuzzOperation parse_fuzz_operation(std::string_view line) {
  const std::vector<std::string> words = split_words(line);
  auto word = words.begin();
  const auto next_word = [&] { return word == words.end() ? std::string() : *word++; };
  FuzzOperation out;
  std::string name = next_word();
  const bool has_node = name.starts_with("node");
  if (has_node) {
    out.node = parse_number<int>(name.substr(4)).value_or(0);
    name = next_word();
  }
  const FuzzOperationInfo* info = find_fuzz_operation(name);
  if (info == nullptr) fail(ErrorKind::input, "\"{}\" is not an operation: see lab/docs/dev/fuzzer.md", name);
  out.kind = info->kind;
  if (has_node == out.has(kWholeLab)) fail(ErrorKind::input, "write {}{}", has_node ? "" : "node1 ", name);
  if (out.has(kNamesFile)) out.file = position_in(kFuzzFileNames, next_word());
  while (word != words.end()) parse_setting(next_word(), out);
  if (const std::string error = operation_error(out); !error.empty()) fail(ErrorKind::input, "{}", error);
  return out;
}

std::string operation_error(const FuzzOperation& operation) {
  const Op kind = operation.kind;
  const bool is_indexed =
      kind == Op::set_xattr || kind == Op::remove_xattr || kind == Op::add_entry || kind == Op::remove_entry;
  if (operation.node < 1 || operation.node > kMaxFuzzNodes)
    return fmt::format("the node must be node1 to node{}", kMaxFuzzNodes);
  if (operation.directory >= kMaxFuzzDirectories)
    return fmt::format("in must be at most {}", kMaxFuzzDirectories - 1);
  if (kind == Op::kill && operation.byte > kMaxFuzzNodes)
    return fmt::format("noticed-by must be at most {}", kMaxFuzzNodes);
  if (operation.count < 1 || operation.count > 4000) return "count must be 1 to 4000";
  if (operation.pieces < 1 || operation.pieces > kMaxWritePieces)
    return fmt::format("pieces must be 1 to {}", kMaxWritePieces);
  if (operation.count > 1 && (operation.stride == 0 || !(operation.has(kRange) || is_indexed)))
    return "count needs a stride, and an operation with a range or an index";
  const bool is_splice = kind == Op::splice_write || kind == Op::splice_read;
  const int64_t min_length = kind == Op::list ? 300 : kind == Op::set_xattr || kind == Op::fill ? 0 : 1;
  const int64_t max_length = kind == Op::set_xattr ? 65536
                             : kind == Op::symlink ? 4095
                             : is_splice           ? 1 << 19
                                                   : kMaxCallLength;
  if (const char* name = info_of(kind).fields[1];
      name != nullptr && (operation.length < min_length || operation.length > max_length))
    return fmt::format("{} must be {} to {}", name, min_length, max_length);
  if (operation.has(kRange) &&
      operation.offset + (operation.count - 1) * operation.stride + operation.length > kFuzzMapBytes)
    return fmt::format("the range must end below {} MiB", kFuzzMapBytes >> 20);
  if (operation.has(kDirect) && (operation.offset | operation.length | operation.stride) % kSectorBytes != 0)
    return "direct I/O needs multiples of 512 bytes";
  if (operation.byte > 255 || operation.byte == kStaleByte || (kind == Op::symlink && operation.byte == 0))
    return "byte must be at most 0xff, not 0x6f (the stale data on the disk), and not 0 for a symlink";
  const int64_t max_argument = kind == Op::chmod                             ? 0777
                               : kind == Op::acl || kind == Op::default_acl  ? 6
                               : kind == Op::flock || kind == Op::fcntl_lock ? 2
                               : kind == Op::power_cut                       ? 100
                                                                             : INT32_MAX;
  if (operation.argument > max_argument)
    return fmt::format("{} must be at most {}", info_of(kind).fields[2],
                       field_text(info_of(kind).fields[2], max_argument));
  return "";
}

}  // namespace o2lab
