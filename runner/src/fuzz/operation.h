// SPDX-License-Identifier: GPL-2.0-or-later
// The operations from which the fuzzer builds programs, and their text form.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace o2lab {

/// In the order of the table in operation.cc. Within a group, the simpler operations come first.
enum class Op {
  // clang-format off
  write, read, stat, check, list_files, close, evict, fsync, syncfs, drop_caches, remount,
  truncate, open_truncate, append, uring_write, splice_write, mmap_write,
  direct_write, direct_append, aio_write, held_write,
  uring_read, splice_read, mmap_read, direct_read, seek_data, fiemap,
  fallocate, preallocate, punch,
  set_mtime, chmod, chown, acl, default_acl, access, set_xattr, remove_xattr, immutable, journal_data,
  flock, fcntl_lock,
  unlink, link, rename, tmpfile, save_handle, open_handle, symlink, readlink,
  mkdir, rmdir, rename_dir, add_entry, remove_entry, list,
  copy_range, clone, clone_range, dedupe, reflink, defragment, move_extents,
  fill, disturb, fail_reads, power_cut, kill, remove_all, keep_all, next_program, commit,
  // Only expand_program() and the targets make these.
  slow_disks, announce_deaths, await_replay, heal_disks, lose_changes, count_waiters,
  open, aio_wait, check_dirs, stop_disturbing, begin, end, mount, umount, mark, quota, empty_volume,
  // clang-format on
};

/// The properties of an operation, as bits.
namespace op_trait {
inline constexpr unsigned kNamesFile = 1U << 0U;
inline constexpr unsigned kUsesDescriptor = 1U << 1U;  ///< the node opens, and creates, the file on first use
inline constexpr unsigned kHasSource = 1U << 2U;
inline constexpr unsigned kRange = 1U << 3U;  ///< `offset` and `length` are a range of the file
inline constexpr unsigned kWrites = 1U << 4U;
inline constexpr unsigned kReads = 1U << 5U;
inline constexpr unsigned kDirect = 1U << 6U;
inline constexpr unsigned kKeepsData = 1U << 7U;      ///< neither changes nor reports data or size
inline constexpr unsigned kShares = 1U << 8U;         ///< needs reference counts
inline constexpr unsigned kWholeLab = 1U << 9U;       ///< belongs to no node
inline constexpr unsigned kPrivileged = 1U << 10U;    ///< needs root
inline constexpr unsigned kInternal = 1U << 11U;      ///< not part of programs
inline constexpr unsigned kFailoverStep = 1U << 12U;  ///< the target carries it out, not a node
}  // namespace op_trait

struct FuzzOperationInfo {
  Op kind;
  const char* name;
  int weight;  ///< relative frequency in random programs
  unsigned traits;
  /// The names of `offset`, `length`, `argument` and `byte` in the text form; null if the field is unused.
  std::array<const char*, 4> fields = {};
};

std::span<const FuzzOperationInfo> fuzz_operations();
const FuzzOperationInfo& info_of(Op kind);
/// Returns null for an unknown or internal name.
const FuzzOperationInfo* find_fuzz_operation(std::string_view name);

// These must match images/workload/calls*.c.
inline constexpr int kFuzzFiles = 4;
inline constexpr std::array<const char*, kFuzzFiles> kFuzzFileNames{"a", "b", "s/c", "s/d"};
inline constexpr std::array<const char*, 6> kFuzzDirNames{"x", "y", "x/x", "y/x", "x/x/x", "s/x"};
inline constexpr int64_t kMaxCallLength = 4 << 20;
inline constexpr int64_t kFuzzMapBytes = 32 << 20;
inline constexpr size_t kMaxCallValues = 16000;
inline constexpr int64_t kFuzzTestUser = 1000;
inline constexpr int kMaxFuzzDirectories = 256;
inline constexpr int kMaxFuzzTickets = 1024;

inline constexpr int kMaxFuzzNodes = 5;
inline constexpr int64_t kMaxWritePieces = 2048;
inline constexpr int64_t kSectorBytes = 512;
inline constexpr int64_t kPageBytes = 4096;
/// The disk is filled with this byte before it is formatted. No operation writes it.
inline constexpr int kStaleByte = 0x6f;

/// When an operation that follows a kill begins, so that it waits across the death.
enum class FuzzWait { none, before_death, in_outage, in_replay };

/// The `argument` of a kill: when its node mounts the volume again.
namespace fuzz_return {
inline constexpr int64_t kAfterRecovery = 0;
inline constexpr int64_t kWhenUsed = 1;
inline constexpr int64_t kAtOnce = 2;
}  // namespace fuzz_return

struct FuzzOperation {
  int node = 1;
  Op kind = Op::write;
  int file = 0;
  int source = 0;
  int64_t offset = 0;
  int64_t length = 0;
  int64_t argument = 0;
  int64_t byte = 0;
  /// A write consists of this many equal parts. The byte increases from part to part, so that data is noticed
  /// that has moved within the write.
  int64_t pieces = 1;
  /// A bulk step runs `count` times and adds `stride` to the offset each time.
  int64_t count = 1;
  int64_t stride = 0;
  /// Runs at the same time as the next operation, if that is on another node and the two commute. Several
  /// such operations in a row form one group.
  bool concurrent = false;
  /// Each numbered directory has its own files, and its own model.
  int directory = 0;
  FuzzWait wait = FuzzWait::none;

  bool has(unsigned trait) const { return (info_of(kind).traits & trait) != 0; }
  bool writes_bytes() const { return has(op_trait::kWrites) && info_of(kind).fields[3] != nullptr; }
  bool only_inspects() const { return has(op_trait::kReads) || (kind >= Op::stat && kind <= Op::list_files); }
  bool takes_lock() const { return kind == Op::flock || kind == Op::fcntl_lock; }
  /// Returns whether the operation concerns all directories of its program.
  bool is_for_whole_volume() const {
    return has(op_trait::kWholeLab) || (kind >= Op::syncfs && kind <= Op::remount) || kind == Op::kill ||
           kind == Op::commit || kind == Op::mount || kind == Op::umount;
  }
  /// Returns whether the operation makes its program a failover program (fuzz/failover_calls.h).
  bool needs_failover_program() const {
    return directory != 0 || wait != FuzzWait::none || kind == Op::commit ||
           (kind == Op::kill && (argument != 0 || byte != 0));
  }
  bool operator==(const FuzzOperation&) const = default;
};

/// Returns the number of pieces that gives each `unit` bytes of a write their own contents. A piece is a
/// little shorter than a unit, so that the 256 byte values do not repeat after a power of two.
inline int64_t pieces_per_unit(int64_t length, int64_t unit) {
  return length / (unit - 3) + 1;
}

/// Returns a line such as "node1 write a offset=0 length=5120 byte=0x61".
std::string text_of(const FuzzOperation& operation);
/// Parses the output of text_of(). Throws ErrorKind::input.
FuzzOperation parse_fuzz_operation(std::string_view line);
/// Returns why a correct file system could fail the operation in a way that the model does not expect, or an
/// empty string.
std::string operation_error(const FuzzOperation& operation);

}  // namespace o2lab
