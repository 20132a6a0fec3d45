// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/calls.h"

#include <algorithm>
#include <charconv>

#include "base/error.h"
#include "fuzz/call_order.h"
#include "fuzz/failover_calls.h"

namespace o2lab {

namespace {

using namespace op_trait;

bool is_aio(Op kind) {
  return kind == Op::aio_write || kind == Op::held_write;
}

class Expander {
 public:
  Expander(const std::vector<FuzzOperation>& operations, const FuzzVolume& volume, int64_t directory)
      : operations_(operations), nodes_(volume.nodes), directory_(directory) {
    for (const FuzzOperation& one : operations) {
      kinds_.insert(one.kind);
      used_files_ |= files_of(one);
      if (one.kind != Op::disturb && !one.has(kWholeLab)) working_nodes_.insert(last_node_ = one.node);
      if (one.kind == Op::truncate && one.offset > kFuzzMapBytes) huge_files_ |= files_of(one);
    }
    if (huge_files_ != 0 && (uses(Op::link, Op::rename) || uses(Op::clone) || uses(Op::reflink)))
      huge_files_ = used_files_;
  }

  std::vector<FuzzCall> expand() {
    // A handle from an earlier program or volume would give findings that new nodes cannot reproduce.
    const int64_t forget_handles = uses(Op::open_handle) ? 8 : 0;
    const int64_t parts = 1 | (used_files_ > 3 || uses(Op::mkdir, Op::rename_dir) ? 2 : 0) |
                          (uses(Op::add_entry, Op::list) ? 4 : 0);
    emit({.kind = Op::begin, .offset = directory_, .argument = parts | forget_handles});
    if (crashes()) emit({.kind = Op::syncfs});
    for (int node = 2; node <= nodes_; ++node)
      emit({.node = node, .kind = Op::begin, .offset = directory_, .argument = forget_handles});
    for (std::span<const FuzzOperation> rest = operations_; !rest.empty();) {
      const std::span<const FuzzOperation> group = first_group(rest);
      group.size() > 1 ? add_concurrently(group) : add(group.front());
      rest = rest.subspan(group.size());
    }
    settle();
    check_everything(last_node_);
    if (nodes_ == 1) for_each_file(1, Op::evict);
    check_everything(last_node_ % nodes_ + 1);
    // fsck reports preallocated space past EOF as damage, and a full volume is of no use to the next program.
    const bool removes =
        !uses(Op::keep_all) && (uses(Op::remove_all) || uses(Op::preallocate) || uses(Op::fill));
    for (int node = nodes_; node >= 1; --node)
      emit({.node = node, .kind = Op::end, .argument = node > 1 ? 0 : removes ? 2 : 1});
    return std::move(calls_);
  }

 private:
  bool uses(Op first, Op last) const { return kinds_.lower_bound(first) != kinds_.upper_bound(last); }
  bool uses(Op kind) const { return kinds_.contains(kind); }
  bool crashes() const { return uses(Op::power_cut, Op::kill); }
  void emit(FuzzOperation operation, int group = 0) {
    // Reading gigabytes of zeros would take minutes.
    if (operation.kind == Op::check)
      operation.offset = (huge_files_ & files_of(operation)) != 0 ? 256 << 10 : kFuzzMapBytes;
    calls_.push_back({operation, group});
  }
  void enter_directory(int node) { emit({.node = node, .kind = Op::begin, .offset = directory_}); }

  bool commute(const FuzzOperation& a, const FuzzOperation& b) const {
    return calls_commute(a, b, {.has_links = uses(Op::link, Op::rename), .crashes = crashes()});
  }

  void open_files(const FuzzOperation& operation, int group) {
    for (int file = 0; file < kFuzzFiles && operation.has(kUsesDescriptor); ++file)
      if ((files_of(operation) >> file & 1U) != 0 && open_.insert({operation.node, file}).second)
        emit({.node = operation.node, .kind = Op::open, .file = file}, group);
  }

  void close_file(int node, int file) {
    if (open_.erase({node, file}) > 0) emit({.node = node, .kind = Op::close, .file = file});
  }

  void for_each_file(int node, Op kind) {
    for (int file = 0; file < kFuzzFiles; ++file)
      if ((used_files_ >> file & 1U) != 0) emit({.node = node, .kind = kind, .file = file});
  }

  void wait_for_aio() {
    for (int node = 1; node <= nodes_; ++node)
      if (std::ranges::count(in_flight_, node, &FuzzOperation::node) > 0)
        emit({.node = node, .kind = Op::aio_wait});
    in_flight_.clear();
  }

  /// Ends everything that runs in the background.
  void settle() {
    wait_for_aio();
    for (const int node : std::exchange(disturbers_, {})) {
      emit({.node = node, .kind = Op::stop_disturbing});
      // A read that races with a direct write may cache the old data, also on a local file system.
      if (uses(Op::direct_write, Op::held_write)) for_each_file(node, Op::evict);
    }
  }

  bool may_overlap(const FuzzOperation& a, const FuzzOperation& b) const {
    constexpr int64_t kMaxPairs = 10000;
    if (is_aio(a.kind) || is_aio(b.kind) || a.count * b.count > kMaxPairs) return false;
    const std::vector<FuzzOperation> firsts = unroll(a), seconds = unroll(b);
    for (const FuzzOperation& first : firsts)
      for (const FuzzOperation& second : seconds)
        if (!commute(first, second)) return false;
    return true;
  }

  /// Returns the first operations if they run at the same time on several nodes, and otherwise only one.
  std::span<const FuzzOperation> first_group(std::span<const FuzzOperation> all) const {
    size_t size = 1;
    const auto overlaps_next = [&](const FuzzOperation& one) { return may_overlap(one, all[size]); };
    while (size < all.size() && all[size - 1].concurrent &&
           std::ranges::all_of(all.first(size), overlaps_next))
      ++size;
    const auto is_elsewhere = [&](const FuzzOperation& one) { return one.node != all.front().node; };
    return all.first(std::ranges::any_of(all.first(size), is_elsewhere) ? size : 1);
  }

  void add_concurrently(std::span<const FuzzOperation> group) {
    wait_for_aio();
    ++groups_;
    for (const FuzzOperation& one : group) open_files(one, groups_);
    ++groups_;
    for (const FuzzOperation& one : group)
      for (const FuzzOperation& call : unroll(one)) emit(call, groups_);
  }

  void add(const FuzzOperation& operation) {
    if (operation.kind == Op::remove_all || operation.kind == Op::keep_all) return;
    if (operation.kind == Op::remount) return add_remount(operation);
    if (operation.kind == Op::power_cut || operation.kind == Op::kill) return add_crash(operation);
    if (operation.kind == Op::disturb) {
      if (!working_nodes_.contains(operation.node) && disturbers_.insert(operation.node).second)
        emit({.node = operation.node, .kind = Op::disturb});
      return;
    }
    for (FuzzOperation& call : unroll(operation)) {
      constexpr size_t kMaxInFlight = 32;
      if (in_flight_.size() == kMaxInFlight ||
          !std::ranges::all_of(in_flight_, [&](const FuzzOperation& write) { return commute(write, call); }))
        wait_for_aio();
      if (call.kind == Op::close) open_.erase({call.node, call.file});
      open_files(call, 0);
      emit(call);
      if (is_aio(call.kind)) in_flight_.push_back(call);
    }
    // Later operations on a removed name use a new file, unless the program keeps the old one open.
    if ((operation.kind == Op::unlink || operation.kind == Op::rename) && operation.argument == 0)
      for (int node = 1; node <= nodes_; ++node) {
        close_file(node, operation.file);
        if (operation.kind == Op::rename) close_file(node, operation.source);
      }
  }

  void add_remount(const FuzzOperation& operation) {
    settle();
    const int first = operation.argument != 0 ? 1 : operation.node;
    const int last = operation.argument != 0 ? nodes_ : operation.node;
    std::erase_if(open_, [&](const auto& file) { return file.first >= first && file.first <= last; });
    for (int node = first; node <= last; ++node) emit({.node = node, .kind = Op::umount});
    for (int node = first; node <= last; ++node) {
      emit({.node = node, .kind = Op::mount});
      enter_directory(node);
    }
  }

  /// The call of a crash leaves the crashed nodes unmounted. The model learns from the checks that follow
  /// which of the allowed states the volume is in.
  void add_crash(const FuzzOperation& operation) {
    settle();
    const auto crashed = [&](int node) { return operation.kind == Op::power_cut || node == operation.node; };
    for (int node = 1; node <= nodes_; ++node)
      for (int file = 0; file < kFuzzFiles && !crashed(node); ++file) close_file(node, file);
    open_.clear();
    emit({.node = operation.node, .kind = operation.kind, .argument = operation.argument});
    for (int node = 1; node <= nodes_; ++node) {
      if (!crashed(node)) continue;
      emit({.node = node, .kind = Op::mount});
      enter_directory(node);
    }
    const int checker = operation.kind == Op::kill ? operation.node % nodes_ + 1 : 1;
    for_each_file(checker, Op::check);
    if (uses(Op::default_acl)) emit({.node = checker, .kind = Op::default_acl});
    for (int node = 1; node <= nodes_; ++node) emit({.node = node, .kind = Op::syncfs});
  }

  void check_everything(int node) {
    for_each_file(node, Op::check);
    for (int file = 0; file < kFuzzFiles && uses(Op::unlink, Op::rename); ++file)
      if (open_.contains({node, file})) emit({.node = node, .kind = Op::check, .file = file, .argument = 1});
    if (uses(Op::unlink, Op::tmpfile) || uses(Op::reflink)) emit({.node = node, .kind = Op::list_files});
    // The first call finishes a listing that the program has left open.
    for (int64_t mode = uses(Op::list) ? 1 : 2; mode <= 2 && uses(Op::add_entry, Op::list); ++mode)
      emit({.node = node, .kind = Op::list, .length = kPageBytes, .argument = mode});
    if (uses(Op::mkdir, Op::rename_dir)) emit({.node = node, .kind = Op::check_dirs});
    if (uses(Op::symlink)) emit({.node = node, .kind = Op::readlink});
  }

  const std::vector<FuzzOperation>& operations_;
  const int nodes_;
  const int64_t directory_;
  std::set<Op> kinds_;
  unsigned used_files_ = 0, huge_files_ = 0;
  std::set<int> working_nodes_, disturbers_;
  int last_node_ = 1;
  std::set<std::pair<int, int>> open_;  ///< node and file
  std::vector<FuzzOperation> in_flight_;
  int groups_ = 0;
  std::vector<FuzzCall> calls_;
};

}  // namespace

std::vector<FuzzCall> expand_program(const std::vector<FuzzOperation>& operations, const FuzzVolume& volume,
                                     int64_t directory) {
  if (std::ranges::any_of(operations, &FuzzOperation::needs_failover_program))
    return expand_failover_program(operations, volume, directory);
  return Expander(operations, volume, directory).expand();
}

std::string executor_line(const FuzzCall& call) {
  const FuzzOperation& one = call.operation;
  // Entering a directory takes its cluster lock, which would make another node give up its changes.
  const bool has_own_place = one.kind == Op::commit || one.kind == Op::count_waiters;
  const bool enters = !has_own_place && one.kind != Op::begin && one.kind != Op::close &&
                      (!uses_only_descriptors(one) || one.kind == Op::move_extents);
  const std::string prefix =
      one.directory != 0 || call.stage != FuzzCall::Stage::whole || has_own_place
          ? fmt::format("@{} {:d} {} {} ", one.directory, enters, static_cast<int>(call.stage), call.ticket)
          : "";
  return fmt::format("{}{} {} {} {} {} {} {} {}\n", prefix, info_of(one.kind).name, one.file, one.source,
                     one.offset, one.length, one.argument, one.byte,
                     one.pieces > 1 ? std::to_string(one.pieces) : call.text);
}

std::span<const FuzzCall> first_batch(std::span<const FuzzCall> calls) {
  const auto involves_lab = [](const FuzzCall& call) {
    const Op kind = call.operation.kind;
    return kind == Op::held_write || (kind >= Op::fail_reads && kind <= Op::kill) || kind == Op::mount ||
           kind == Op::umount || call.operation.has(op_trait::kFailoverStep);
  };
  const FuzzCall& first = calls.front();
  size_t size = 1;
  while (!involves_lab(first) && size < calls.size() && !involves_lab(calls[size]) &&
         calls[size].operation.kind != Op::aio_wait && calls[size].group == first.group &&
         (first.group != 0 || calls[size].operation.node == first.operation.node))
    ++size;
  return calls.first(size);
}

std::optional<FuzzCallResult> FuzzResultParser::feed(std::string_view line) {
  const bool continued = line.ends_with(" \\");
  const char* end = line.data() + line.size() - (continued ? 2 : 0);
  for (const char* at = line.data(); at < end; at += at < end ? 1 : 0) {
    const auto [next, error] = std::from_chars(at, end, numbers_.emplace_back());
    if (error != std::errc()) fail(ErrorKind::infra, "o2work calls printed an invalid line: {}", line);
    at = next;
  }
  if (continued) return std::nullopt;
  const std::vector<int64_t> numbers = std::exchange(numbers_, {});
  if (numbers.size() < 2) fail(ErrorKind::infra, "o2work calls printed an invalid line: {}", line);
  return FuzzCallResult{static_cast<int>(numbers[0]), numbers[1], {numbers.begin() + 2, numbers.end()}};
}

}  // namespace o2lab
