// SPDX-License-Identifier: GPL-2.0-or-later
// The files and the locks of a failover program.
#include <algorithm>

#include "fuzz/failover_objects.h"

namespace o2lab {

namespace {

/// A small file fits into its inode. No file gets shorter than kMinFailoverFileBytes, so that the writes
/// after the death need not know the size.
constexpr int64_t kSmallFileBytes = 200, kLargeFileBytes = 9000, kMinFailoverFileBytes = 128;
constexpr int64_t kPatchBytes = 16;

/// Each node has its own part of the file, so that their writes commute.
FuzzOperation patch_of(int node) {
  return {.kind = Op::write, .offset = node * kPatchBytes, .length = kPatchBytes};
}

/// Returns a change that allocates and frees nothing, and so needs no lock that a victim may hold.
FuzzOperation draw_change_in_place(FuzzRandom& random, int64_t size) {
  const FuzzOperation changes[] = {{.kind = Op::write, .length = size},
                                   {.kind = Op::write, .offset = size, .length = kPatchBytes},
                                   {.kind = Op::chmod, .argument = 0640},
                                   {.kind = Op::set_mtime, .argument = 1'000'000'000}};
  return changes[random.below(std::ssize(changes))];
}

FuzzOperation draw_any_change(FuzzRandom& random, int64_t size) {
  const FuzzOperation changes[] = {{.kind = Op::write, .offset = size, .length = kLargeFileBytes},
                                   {.kind = Op::append, .length = kLargeFileBytes},
                                   {.kind = Op::truncate, .offset = kMinFailoverFileBytes},
                                   {.kind = Op::fallocate, .length = 2 * kLargeFileBytes},
                                   {.kind = Op::punch, .length = std::min(size, kPageBytes)},
                                   {.kind = Op::direct_write, .length = 3 * kPageBytes},
                                   {.kind = Op::mmap_write, .length = size},
                                   {.kind = Op::set_xattr, .length = 20},
                                   {.kind = Op::set_xattr, .length = 3000},
                                   {.kind = Op::acl, .argument = 4}};
  return random.one_in(3) ? draw_change_in_place(random, size) : changes[random.below(std::ssize(changes))];
}

class FailoverFile {
 public:
  FailoverFile(FailoverStages& stages, const FailoverCombination& combination)
      : stages_(stages),
        combination_(combination),
        size_(stages.random.pick({kSmallFileBytes, kLargeFileBytes})) {
    stages.add_new_file(FailoverStages::create, combination.master, 0, size_);
    has_it_open_.insert(combination.master);
    for (const int node : stages.nodes) {
      // A node without a copy has to find the master first.
      const bool writes_early = combination.access == FailoverAccess::write && !stages.dies(node);
      if (node != combination.master && (writes_early || stages.random.one_in(2)))
        add(FailoverStages::cache, node, {.kind = Op::read, .length = kLargeFileBytes});
    }
  }

  void add_committed_state() {
    const std::vector<int>& holders = combination_.holders;
    const int holder = holders.front();
    if (holders.size() > 1) {
      // The write takes the lock from all nodes that are not to share it.
      if (holders.size() < stages_.nodes.size()) add(FailoverStages::take, holder, patch_of(holder));
      for (const int node : holders)
        add(FailoverStages::share, node, {.kind = Op::read, .length = kLargeFileBytes});
    } else if (stages_.dies(holder)) {
      add(FailoverStages::victim_change, holder, draw_any_change(stages_.random, size_));
    } else {
      add(FailoverStages::survivor_change, holder, draw_change_in_place(stages_.random, size_));
      for (const int victim : stages_.plan.victims)
        if (stages_.random.one_in(2)) add_waiter(victim, check_by(victim), FuzzWait::before_death);
    }
    if (combination_.access == FailoverAccess::read) add_waiting_readers();
    if (combination_.access == FailoverAccess::write) add_waiting_writers();
  }

  void add_lost_change() {
    const FuzzOperation changes[] = {{.kind = Op::write, .length = size_},
                                     {.kind = Op::write, .offset = size_, .length = kLargeFileBytes},
                                     {.kind = Op::truncate, .offset = kMinFailoverFileBytes}};
    const int victim = *stages_.plan.victims.begin();
    add(FailoverStages::uncommitted_change, victim, changes[stages_.random.below(std::ssize(changes))]);
    has_it_open_.clear();
    if (combination_.access != FailoverAccess::none) add_waiting_readers();
  }

  void add_use_after_recovery() {
    std::erase_if(has_it_open_, [&](int node) { return stages_.dies(node); });
    for (const int node : stages_.rereaders()) add(FailoverStages::reread, node, check_by(node));
    const bool has_comeback = stages_.plan.victims_return && !stages_.survivors.empty();
    const std::vector<int> writers = stages_.writers_of(combination_);
    int stage = FailoverStages::first_round;
    for (const int writer : writers) {
      add(stage++, writer, patch_of(writer));
      // The checks at the end of every program watch the last write.
      for (const int node : stages_.survivors)
        if (node != writer && (writer != writers.back() || has_comeback)) add(stage, node, check_by(node));
      ++stage;
    }
    for (const int victim : stages_.plan.victims)
      if (has_comeback && stages_.random.one_in(3)) add(FailoverStages::comeback, victim, patch_of(victim));
  }

 private:
  void add(int stage, int node, const FuzzOperation& one) {
    if (one.has(op_trait::kUsesDescriptor)) has_it_open_.insert(node);
    stages_.add(stage, node, one);
  }

  void add_waiter(int node, FuzzOperation one, FuzzWait when) {
    one.wait = when;
    add(FailoverStages::wait, node, one);
  }

  /// A lookup could refresh what the node has cached.
  FuzzOperation check_by(int node) const {
    return {.kind = Op::check, .argument = has_it_open_.contains(node) ? 1 : 0};
  }

  void add_waiting_readers() {
    for (const int node : stages_.survivors) add_waiter(node, check_by(node), stages_.any_wait());
  }

  void add_waiting_writers() {
    const int writer = stages_.writers_of(combination_).front();
    const FuzzOperation alone[] = {{.kind = Op::append, .length = kPatchBytes},
                                   {.kind = Op::truncate, .offset = kMinFailoverFileBytes},
                                   {.kind = Op::set_xattr, .offset = 1, .length = 20}};
    if (stages_.random.one_in(2)) {
      const FuzzOperation& one = alone[stages_.random.below(std::ssize(alone))];
      return add_waiter(writer, one, stages_.any_wait());
    }
    for (const int node : stages_.survivors) add_waiter(node, patch_of(node), stages_.any_wait());
  }

  FailoverStages& stages_;
  const FailoverCombination& combination_;
  const int64_t size_;
  std::set<int> has_it_open_;
};

}  // namespace

void add_failover_file(FailoverStages& stages, const FailoverCombination& combination) {
  FailoverFile file(stages, combination);
  file.add_committed_state();
  file.add_use_after_recovery();
}

void add_failover_file_with_lost_change(FailoverStages& stages, const FailoverCombination& combination) {
  FailoverFile file(stages, combination);
  file.add_lost_change();
  file.add_use_after_recovery();
}

void add_failover_lock(FailoverStages& stages, const FailoverCombination& combination) {
  constexpr int64_t kUnlock = 0, kShared = 1, kExclusive = 2;
  // o2cb has no cluster-wide fcntl locks.
  const Op kind = !stages.volume.is_ocfs2() && stages.random.one_in(4) ? Op::fcntl_lock : Op::flock;
  const auto lock = [&](int stage, int node, int64_t level, FuzzWait when = FuzzWait::none) {
    stages.add(stage, node, {.kind = kind, .argument = level, .wait = when});
  };
  const std::vector<int>& holders = combination.holders;
  const bool is_shared = holders.size() > 1;
  lock(FailoverStages::first_lock, combination.master, kShared);
  for (const int node : stages.nodes) lock(FailoverStages::cache, node, kUnlock);
  for (const int node : holders) lock(FailoverStages::share, node, is_shared ? kShared : kExclusive);
  if (stages.survivors.empty()) return lock(FailoverStages::reread, stages.nodes.front(), kExclusive);
  // A victim that shares the lock dies in a conversion.
  if (!std::ranges::all_of(holders, [&](int node) { return stages.dies(node); }))
    for (const int victim : stages.plan.victims)
      if (stages.random.percent(70)) lock(FailoverStages::wait, victim, kExclusive, FuzzWait::before_death);
  const std::vector<int> writers = stages.writers_of(combination);
  if (combination.access != FailoverAccess::none)
    lock(FailoverStages::wait, holders == std::vector{writers.front()} ? writers.back() : writers.front(),
         combination.access == FailoverAccess::read && !is_shared ? kShared : kExclusive, stages.any_wait());
  // These requests do not wait. Each must fail if another node has kept its lock.
  int stage = FailoverStages::first_round;
  for (const int writer : writers) lock(std::exchange(stage, stage + 2), writer, kExclusive);
  for (const int victim : stages.plan.victims)
    if (stages.plan.victims_return) lock(FailoverStages::comeback, victim, kExclusive);
}

}  // namespace o2lab
