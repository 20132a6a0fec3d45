// SPDX-License-Identifier: GPL-2.0-or-later
// The directories of a failover program.
#include <algorithm>

#include "fuzz/failover_objects.h"
#include "fuzz/file_sketch.h"

namespace o2lab {

namespace {

/// The last change to the directory before the death.
enum class NameChange {
  // clang-format off
  create, link, unlink, rename, replace, orphan_of_victim, orphan_of_survivor, none,
  add_entries, remove_entries, mkdir, rename_dir, symlink,
  // clang-format on
};
constexpr int kNameChanges = static_cast<int>(NameChange::symlink) + 1;

class FailoverDirectory {
 public:
  FailoverDirectory(FailoverStages& stages, const FailoverCombination& combination, NameChange change)
      : stages_(stages),
        combination_(combination),
        change_(change),
        victim_(stages.any_of({stages.plan.victims.begin(), stages.plan.victims.end()})),
        writers_(stages.writers_of(combination)),
        files_(stages.volume) {}

  void add_file_names() {
    const bool removes = change_ >= NameChange::unlink && change_ <= NameChange::orphan_of_survivor;
    add(FailoverStages::create, combination_.master, {.kind = Op::list_files});
    // A node that has cached a removed name locks its inode, which would make the victim write in place.
    create(FailoverStages::cache, removes ? victim_ : combination_.master, kA);
    if (change_ == NameChange::replace) create(FailoverStages::cache, victim_, kB);
    for (const int node : stages_.nodes) {
      add(FailoverStages::share, node, {.kind = Op::list_files});
      if (!removes) add(FailoverStages::share, node, {.kind = Op::stat, .file = kA});
      if (change_ != NameChange::replace) add(FailoverStages::share, node, {.kind = Op::stat, .file = kB});
    }
    add_change_of_file_names();
    add_waiters_for_file_names();
    for (const int node : stages_.rereaders()) watch_file_names(FailoverStages::reread, node);
    int stage = FailoverStages::first_round;
    for (const int writer : writers_) {
      const int source = files_.exists(kA) ? kA : kB;
      if (files_.exists(source))
        add(stage++, writer, {.kind = Op::rename, .file = kA + kB - source, .source = source});
      else
        create(stage++, writer, kA);
      for (const int node : stages_.survivors)
        if (node != writer && writer != writers_.back()) watch_file_names(stage, node);
      ++stage;
    }
  }

  /// Enough long names to need several blocks and an index.
  void add_entries() {
    constexpr int64_t kLongNames = 3000, kCount = 24;
    const FuzzOperation list{.kind = Op::list, .length = kPageBytes, .argument = 1};
    const FuzzOperation many{.kind = Op::add_entry, .offset = kLongNames, .count = kCount, .stride = 1};
    add(FailoverStages::create, combination_.master, {.kind = Op::add_entry});
    if (change_ == NameChange::remove_entries) add(FailoverStages::cache, victim_, many);
    for (const int node : stages_.nodes) add(FailoverStages::share, node, list);
    add(FailoverStages::victim_change, victim_,
        change_ == NameChange::add_entries
            ? many
            : FuzzOperation{
                  .kind = Op::remove_entry, .offset = kLongNames, .count = kCount / 2, .stride = 2});
    // The victim has added or removed the entry of these waiters, so at most one of them may succeed.
    for (const int node : stages_.survivors)
      add_waiter(node, combination_.access == FailoverAccess::write
                           ? FuzzOperation{.kind = Op::add_entry, .offset = kLongNames}
                           : list);
    for (const int node : stages_.rereaders()) add(FailoverStages::reread, node, list);
    for (const int writer : writers_)
      add(FailoverStages::first_round, writer, {.kind = Op::add_entry, .offset = writer});
  }

  void add_subdirectories() {
    constexpr int64_t kX = 0, kY = 1, kXInX = 2;
    add(FailoverStages::create, combination_.master, {.kind = Op::list_files});
    if (change_ == NameChange::rename_dir)
      add(FailoverStages::cache, victim_, {.kind = Op::mkdir, .offset = kY});
    add(FailoverStages::victim_change, victim_,
        change_ == NameChange::mkdir ? FuzzOperation{.kind = Op::mkdir, .offset = kX}
                                     : FuzzOperation{.kind = Op::rename_dir, .offset = kX, .argument = kY});
    if (!stages_.survivors.empty()) add_waiter(writers_.front(), {.kind = Op::mkdir, .offset = kXInX});
    add(FailoverStages::first_round, writers_.back(), {.kind = Op::rename_dir, .offset = kY, .argument = kX});
  }

  void add_symlink() {
    add(FailoverStages::create, combination_.master, {.kind = Op::readlink});
    add(FailoverStages::victim_change, victim_, {.kind = Op::symlink, .length = 200});
    for (const int node : stages_.survivors) add_waiter(node, {.kind = Op::readlink});
  }

 private:
  static constexpr int kA = 0, kB = 1;
  static constexpr int64_t kFileBytes = 5000;

  void add(int stage, int node, const FuzzOperation& one) {
    files_.apply(one);
    stages_.add(stage, node, one);
  }

  void create(int stage, int node, int file) {
    stages_.add_new_file(stage, node, file, kFileBytes);
    files_.apply({.kind = Op::write, .file = file});
  }

  void add_waiter(int node, FuzzOperation one) {
    one.wait = stages_.any_wait();
    // A file that a survivor removes while the victim still has it open waits for the next orphan scan.
    if ((one.kind == Op::unlink || one.kind == Op::rename) && one.wait == FuzzWait::before_death)
      one.wait = FuzzWait::in_outage;
    add(FailoverStages::wait, node, one);
  }

  void add_change_of_file_names() {
    constexpr int kStage = FailoverStages::victim_change;
    switch (change_) {
      case NameChange::create:
        return create(kStage, victim_, kB);
      case NameChange::link:
        return add(kStage, victim_, {.kind = Op::link, .file = kB, .source = kA});
      case NameChange::unlink:
        return add(kStage, victim_, {.kind = Op::unlink, .file = kA});
      case NameChange::rename:
      case NameChange::replace:
        return add(kStage, victim_, {.kind = Op::rename, .file = kB, .source = kA});
      case NameChange::orphan_of_survivor:
        for (const int node : stages_.survivors) {
          add(FailoverStages::share, node, {.kind = Op::read, .file = kA, .length = kFileBytes});
          add(FailoverStages::reread, node, {.kind = Op::check, .file = kA, .argument = 1});
        }
        [[fallthrough]];
      case NameChange::orphan_of_victim:
        return add(kStage, victim_, {.kind = Op::unlink, .file = kA, .argument = 1});
      default:
        return;
    }
  }

  void add_waiters_for_file_names() {
    if (combination_.access == FailoverAccess::write) {
      const FuzzOperation changes[] = {{.kind = Op::link, .file = kA, .source = kB},
                                       {.kind = Op::rename, .file = kA, .source = kB},
                                       {.kind = Op::unlink, .file = kB}};
      add_waiter(writers_.front(), changes[stages_.random.below(std::ssize(changes))]);
    } else if (combination_.access == FailoverAccess::read) {
      for (const int node : stages_.survivors) {
        add_waiter(node, {.kind = Op::list_files});
        add_waiter(node, {.kind = Op::check, .file = kB});
      }
    }
  }

  void watch_file_names(int stage, int node) {
    for (const int file : {kA, kB}) add(stage, node, {.kind = Op::stat, .file = file});
  }

  FailoverStages& stages_;
  const FailoverCombination& combination_;
  const NameChange change_;
  const int victim_;
  const std::vector<int> writers_;
  FuzzFileSketch files_;
};

}  // namespace

void add_failover_directory(FailoverStages& stages, const FailoverCombination& combination, int variant) {
  const auto change = static_cast<NameChange>(variant % kNameChanges);
  FailoverDirectory directory(stages, combination, change);
  if (change <= NameChange::none)
    directory.add_file_names();
  else if (change <= NameChange::remove_entries)
    directory.add_entries();
  else if (change <= NameChange::rename_dir)
    directory.add_subdirectories();
  else
    directory.add_symlink();
}

}  // namespace o2lab
