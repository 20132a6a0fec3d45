// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/failover_calls.h"

#include <algorithm>
#include <functional>
#include <map>

#include "fuzz/call_order.h"

namespace o2lab {

namespace {

/// Returns whether a child process of the executor can make the call.
bool can_wait(const FuzzOperation& one) {
  using enum Op;
  const Op kind = one.kind;
  return one.count == 1 && kind != close && kind != uring_write && kind != uring_read &&
         kind != splice_write && kind != splice_read && (kind != list || one.argument != 0);
}

/// Returns whether the call has no effect that outlasts its node.
bool leaves_no_trace(const FuzzOperation& one) {
  return one.only_inspects() || one.takes_lock() || one.kind == Op::close || one.kind == Op::list ||
         one.kind == Op::readlink;
}

class FailoverExpander {
 public:
  FailoverExpander(const FuzzVolume& volume, int64_t program_number)
      : nodes_(volume.nodes), program_number_(program_number) {}

  std::vector<FuzzCall> expand(std::span<const FuzzOperation> rest) {
    create_directories(rest);
    while (!rest.empty()) {
      if (rest.front().kind == Op::kill) {
        rest = add_failover(rest);
        continue;
      }
      add(rest.front());
      rest = rest.subspan(1);
    }
    if (mounted_.empty()) mount(1);
    for (const int node : mounted_)
      for (const auto& [number, directory] : directories_) check_everything(node, number);
    for (const int node : mounted_) emit({.node = node, .kind = Op::end, .argument = 1});
    return std::move(calls_);
  }

 private:
  using Stage = FuzzCall::Stage;

  struct Directory {
    int creator = 0;
    std::set<Op> kinds;
    unsigned used_files = 0;
    unsigned existing_files = 0;  ///< certainly exist, so that open() does not create them
    std::set<int> users, entered;
    std::set<int> unsynced_writers;
    std::set<std::pair<int, int>> open;  ///< node and file
    bool awaits_check = false;           ///< the model does not know yet what a death has left

    bool uses(Op first, Op last) const { return kinds.lower_bound(first) != kinds.upper_bound(last); }
  };

  void emit(const FuzzOperation& operation, Stage stage = Stage::whole, int ticket = 0) {
    FuzzCall& call = calls_.emplace_back(
        FuzzCall{.operation = operation, .group = group_, .stage = stage, .ticket = ticket});
    if (operation.kind == Op::check) call.operation.offset = kFuzzMapBytes;
    if (stage == Stage::whole) call.operation.wait = FuzzWait::none;
  }

  /// `parts` has the bits of begin_program() in images/workload/calls_volume.c.
  void enter(int node, int number, int64_t parts = 0) {
    constexpr int64_t kCommitFile = 16;
    if (directories_[number].entered.insert(node).second)
      emit({.node = node,
            .kind = Op::begin,
            .offset = program_number_,
            .argument = parts | (number == 0 ? kCommitFile : 0),
            .byte = node,
            .directory = number});
  }

  /// The first node that uses a directory creates it, and so becomes the master of its lock. All users enter
  /// it now, because a later lookup would make a victim write its changes in place.
  void create_directories(std::span<const FuzzOperation> operations) {
    directories_[0].creator = 1;
    for (const FuzzOperation& one : operations) {
      if (one.is_for_whole_volume()) continue;
      Directory& directory = directories_[one.directory];
      if (directory.creator == 0) directory.creator = one.node;
      directory.kinds.insert(one.kind);
      directory.used_files |= files_of(one);
      directory.users.insert(one.node);
    }
    for (int node = 1; node <= nodes_; ++node) {
      mounted_.insert(node);
      for (const auto& [number, directory] : directories_) {
        const int64_t parts =
            1 | (directory.used_files > 3 || directory.uses(Op::mkdir, Op::rename_dir) ? 2 : 0) |
            (directory.uses(Op::add_entry, Op::list) ? 4 : 0);
        if (number == 0 || directory.creator == node)
          enter(node, number, directory.creator == node ? parts : 0);
      }
      emit({.node = node, .kind = Op::syncfs});
    }
    for (const int node : mounted_)
      for (const auto& [number, directory] : directories_)
        if (directory.users.contains(node)) enter(node, number);
  }

  /// The lab boots a dead node for its mount.
  void mount(int node, bool at_once = false) {
    if (!mounted_.insert(node).second) return;
    emit({.node = node, .kind = Op::mount, .offset = at_once ? 1 : 0});
    if (at_once) return;
    enter(node, 0);
    check_what_was_left(node);
  }

  void open_files(const FuzzOperation& one) {
    Directory& directory = directories_.at(one.directory);
    enter(one.node, one.directory);
    for (int file = 0; file < kFuzzFiles && one.has(op_trait::kUsesDescriptor); ++file) {
      const unsigned bit = 1U << file;
      if ((files_of(one) & bit) == 0 || !directory.open.insert({one.node, file}).second) continue;
      emit({.node = one.node, .kind = Op::open, .file = file, .directory = one.directory});
      if ((directory.existing_files & bit) == 0) directory.unsynced_writers.insert(one.node);
      directory.existing_files |= bit;
    }
  }

  void close_file(int node, int number, int file) {
    Directory& directory = directories_.at(number);
    if (directory.open.erase({node, file}) > 0)
      emit({.node = node,
            .kind = Op::close,
            .file = file,
            .argument = directory.unsynced_writers.contains(node) ? 1 : 0,
            .directory = number});
  }

  /// Records the effects of a call that has been made.
  void finish(const FuzzOperation& one) {
    Directory& directory = directories_.at(one.directory);
    if (!leaves_no_trace(one)) directory.unsynced_writers.insert(one.node);
    if (one.kind != Op::unlink && one.kind != Op::rename) return;
    directory.existing_files &= ~files_of(one);
    // Later operations on a removed name use a new file, unless the program keeps the old one open.
    for (int node = 1; node <= nodes_ && one.argument == 0; ++node) {
      close_file(node, one.directory, one.file);
      if (one.kind == Op::rename) close_file(node, one.directory, one.source);
    }
  }

  void add(const FuzzOperation& operation) {
    mount(operation.node);
    if (operation.is_for_whole_volume()) {
      emit(operation);
      for (auto& [number, directory] : directories_) directory.unsynced_writers.erase(operation.node);
      return;
    }
    if (operation.kind == Op::close) return close_file(operation.node, operation.directory, operation.file);
    open_files(operation);
    for (const FuzzOperation& call : unroll(operation)) emit(call);
    finish(operation);
  }

  bool may_wait_beside(const FuzzOperation& a, const FuzzOperation& b) const {
    if (a.directory != b.directory) return true;
    if (a.takes_lock() != b.takes_lock()) return true;
    const bool has_links = directories_.at(a.directory).uses(Op::link, Op::rename);
    const bool shares_name = (files_of(a) & files_of(b)) != 0;
    // O_DIRECT and O_APPEND are flags of the descriptor, and a listing has one position.
    if (a.node == b.node && ((shares_name && uses_only_descriptors(a) && uses_only_descriptors(b)) ||
                             (a.kind == Op::list && b.kind == Op::list)))
      return false;
    if (!has_links && !shares_name && a.has(op_trait::kNamesFile) && b.has(op_trait::kNamesFile)) return true;
    return (leaves_no_trace(a) && leaves_no_trace(b) && !a.takes_lock()) ||
           calls_commute(a, b, {.has_links = has_links, .crashes = true});
  }

  /// The operations around one death, or around several at the same time.
  struct Failover {
    std::set<int> victims;
    FuzzOperation step;                  ///< the first kill, with a bit for each victim in `offset`
    std::vector<FuzzOperation> waiters;  ///< of the survivors, by ticket
    std::vector<FuzzOperation> doomed;   ///< the calls in which the victims die
    std::vector<FuzzOperation> later;    ///< could not wait beside the others
  };

  /// The model learns from a check by name what a death has left of unsynced changes, so no other call can
  /// wait in such a directory.
  void sort_waiters(std::span<const FuzzOperation> operations, Failover& failover) {
    for (const FuzzOperation& one : operations)
      if (failover.victims.contains(one.node) && can_wait(one) && leaves_no_trace(one) &&
          std::ssize(failover.doomed) < kMaxFuzzTickets) {
        open_files(one);
        failover.doomed.emplace_back(one).wait = FuzzWait::before_death;
      }
    for (auto& [number, directory] : directories_)
      for (const int node : failover.victims)
        if (directory.unsynced_writers.erase(node) > 0) directory.awaits_check = true;
    for (const FuzzOperation& one : operations) {
      if (failover.victims.contains(one.node)) continue;
      const bool is_allowed =
          mounted_.contains(one.node) && can_wait(one) && std::ssize(failover.waiters) < kMaxFuzzTickets &&
          (!directories_.at(one.directory).awaits_check || (one.kind == Op::check && one.argument == 0)) &&
          std::ranges::all_of(failover.waiters,
                              [&](const FuzzOperation& other) { return may_wait_beside(one, other); });
      if (is_allowed) open_files(one);
      (is_allowed ? failover.waiters : failover.later).push_back(one);
    }
  }

  /// Lets the nodes make their calls of `emit_calls` at the same time.
  void add_group(const std::function<void()>& emit_calls) {
    group_ = ++group_count_;
    emit_calls();
    group_ = 0;
  }

  void start_waiters(const std::vector<FuzzOperation>& waiters, FuzzWait when) {
    add_group([&] {
      for (int ticket = 0; ticket < std::ssize(waiters); ++ticket)
        if (waiters[ticket].wait == when) emit(waiters[ticket], Stage::start, ticket);
    });
  }

  /// A request for a lock may go on waiting for a survivor. It must do so exactly until that unlocks.
  void join_waiters(const std::vector<FuzzOperation>& waiters) {
    add_group([&] {
      for (int ticket = 0; ticket < std::ssize(waiters); ++ticket)
        if (!waiters[ticket].takes_lock()) emit(waiters[ticket], Stage::join, ticket);
    });
    for (int ticket = 0; ticket < std::ssize(waiters); ++ticket) {
      const FuzzOperation& one = waiters[ticket];
      if (!one.takes_lock()) continue;
      emit(one, Stage::peek, ticket);
      const Directory& directory = directories_.at(one.directory);
      for (const auto& [node, file] : directory.open)
        if (file == one.file ? node != one.node : directory.uses(Op::link, Op::rename))
          emit({.node = node, .kind = one.kind, .file = file, .directory = one.directory});
      emit(one, Stage::join, ticket);
    }
    for (const FuzzOperation& one : waiters) finish(one);
  }

  void add_deaths(const Failover& failover) {
    for (const int node : failover.victims) {
      FuzzOperation kill = failover.step;
      kill.node = node;
      emit(kill);
      mounted_.erase(node);
      for (auto& [number, directory] : directories_) {
        directory.entered.erase(node);
        std::erase_if(directory.open, [&](const auto& file) { return file.first == node; });
      }
    }
    for (auto& [number, directory] : directories_) {
      if (!directory.awaits_check) continue;
      emit({.kind = Op::lose_changes, .offset = failover.step.offset, .directory = number});
      directory.existing_files = 0;
    }
  }

  /// Returns the operations after the kills at the start of `rest` and after their waiters.
  std::span<const FuzzOperation> add_failover(std::span<const FuzzOperation> rest) {
    const int64_t comes_back = rest.front().argument;
    Failover failover{.victims = {}, .step = rest.front(), .waiters = {}, .doomed = {}, .later = {}};
    failover.step.argument = std::max(comes_back, fuzz_return::kWhenUsed);
    failover.step.concurrent = false;
    for (bool goes_on = true; goes_on && !rest.empty() && rest.front().kind == Op::kill;
         rest = rest.subspan(1)) {
      mount(rest.front().node);
      failover.victims.insert(rest.front().node);
      failover.step.offset |= int64_t{1} << rest.front().node;
      goes_on = rest.front().concurrent;
    }
    const auto waiter_count =
        static_cast<size_t>(std::ranges::find(rest, FuzzWait::none, &FuzzOperation::wait) - rest.begin());
    sort_waiters(rest.first(waiter_count), failover);
    for (const auto& [number, directory] : directories_)
      for (int node = 1; node <= nodes_ && directory.awaits_check; ++node)
        for (int file = 0; file < kFuzzFiles && !failover.victims.contains(node); ++file)
          close_file(node, number, file);
    const auto emit_step = [&](Op kind) {
      emit({.kind = kind, .offset = failover.step.offset, .byte = failover.step.byte});
    };
    const bool has_survivors = mounted_.size() > failover.victims.size();
    if (has_survivors) emit_step(Op::slow_disks);
    start_waiters(failover.waiters, FuzzWait::before_death);
    start_waiters(failover.doomed, FuzzWait::before_death);
    add_deaths(failover);
    start_waiters(failover.waiters, FuzzWait::in_outage);
    emit_step(Op::announce_deaths);
    const bool returns_at_once = comes_back == fuzz_return::kAtOnce;
    if (has_survivors && !returns_at_once) emit_step(Op::await_replay);
    start_waiters(failover.waiters, FuzzWait::in_replay);
    for (const int node : mounted_) emit({.node = node, .kind = Op::count_waiters});
    for (const int node : returns_at_once ? failover.victims : std::set<int>()) mount(node, true);
    if (has_survivors) emit_step(Op::heal_disks);
    join_waiters(failover.waiters);
    for (const int node : mounted_) enter(node, 0);
    if (!mounted_.empty()) check_what_was_left(*mounted_.begin());
    for (const int node : comes_back == fuzz_return::kAfterRecovery ? failover.victims : std::set<int>())
      mount(node);
    for (const FuzzOperation& one : failover.later) add(one);
    rest = rest.subspan(waiter_count);
    // The model takes all that it has found after a death for durable.
    if (std::ranges::count(rest, Op::kill, &FuzzOperation::kind) > 0)
      for (const int node : mounted_) add({.node = node, .kind = Op::syncfs});
    return rest;
  }

  void check_files(int node, int number) {
    const Directory& directory = directories_.at(number);
    enter(node, number);
    for (int file = 0; file < kFuzzFiles; ++file)
      if ((directory.used_files >> file & 1U) != 0)
        emit({.node = node, .kind = Op::check, .file = file, .directory = number});
  }

  void check_what_was_left(int node) {
    for (auto& [number, directory] : directories_) {
      if (!std::exchange(directory.awaits_check, false)) continue;
      check_files(node, number);
      if (directory.kinds.contains(Op::default_acl))
        add({.node = node, .kind = Op::default_acl, .directory = number});
    }
  }

  void check_everything(int node, int number) {
    const Directory& directory = directories_.at(number);
    const auto check = [&](FuzzOperation one) {
      one.node = node;
      one.directory = number;
      emit(one);
    };
    check_files(node, number);
    for (int file = 0; file < kFuzzFiles && directory.uses(Op::unlink, Op::rename); ++file)
      if (directory.open.contains({node, file})) check({.kind = Op::check, .file = file, .argument = 1});
    if (directory.uses(Op::unlink, Op::tmpfile)) check({.kind = Op::list_files});
    // The first call finishes a listing that the program has left open.
    for (int64_t mode = 1; mode <= 2 && directory.uses(Op::add_entry, Op::list); ++mode)
      check({.kind = Op::list, .length = kPageBytes, .argument = mode});
    if (directory.uses(Op::mkdir, Op::rename_dir)) check({.kind = Op::check_dirs});
    if (directory.kinds.contains(Op::symlink)) check({.kind = Op::readlink});
  }

  const int nodes_;
  const int64_t program_number_;
  std::map<int, Directory> directories_;
  std::set<int> mounted_;
  int group_ = 0, group_count_ = 0;
  std::vector<FuzzCall> calls_;
};

}  // namespace

std::vector<FuzzCall> expand_failover_program(const std::vector<FuzzOperation>& operations,
                                              const FuzzVolume& volume, int64_t program_number) {
  return FailoverExpander(volume, program_number).expand(operations);
}

std::set<int> victims_of(const FuzzOperation& step) {
  std::set<int> out;
  for (int node = 1; node <= kMaxFuzzNodes; ++node)
    if ((step.offset >> node & 1) != 0) out.insert(node);
  return out;
}

}  // namespace o2lab
