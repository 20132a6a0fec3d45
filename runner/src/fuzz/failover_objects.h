// SPDX-License-Identifier: GPL-2.0-or-later
// The parts from which failover_generator.cc builds a program: the objects, and the stages that they share.
#pragma once

#include <map>

#include "fuzz/failover_generator.h"

namespace o2lab {

/// What the survivors do with an object while its recovery is due.
enum class FailoverAccess { none, read, write };

/// The state in which an object meets the death.
struct FailoverCombination {
  int master = 0;  ///< the node that creates the object, and so becomes the master of its lock
  /// One holder has the lock exclusively, and several share it.
  std::vector<int> holders;
  FailoverAccess access = FailoverAccess::none;
  int first_writer = 0;  ///< the position in FailoverStages::users() of the node that writes first afterwards
};

/// Collects the operations of all objects. A stage ends for all objects before the next one begins, because a
/// victim writes its whole journal in place as soon as another node needs one of its changes.
class FailoverStages {
 public:
  enum Stage {
    // clang-format off
    create, first_lock, cache, take, share, victim_change, commit, uncommitted_change, survivor_change,
    death, wait, reread,
    first_round,  ///< each round has one stage for the writes, and one in which the other nodes read
    comeback = first_round + 2 * kMaxFuzzNodes,
    // clang-format on
  };

  FailoverStages(FuzzRandom& source, const FuzzVolume& format, const FailoverPlan& deaths);

  bool dies(int node) const { return plan.victims.contains(node); }
  /// Returns the nodes that use the objects first after the death: the survivors, or else all nodes.
  const std::vector<int>& users() const { return survivors.empty() ? nodes : survivors; }
  /// Returns the writer of each round. If nobody has survived, no cache needs a second round.
  std::vector<int> writers_of(const FailoverCombination& combination) const;
  /// Returns the users that read everything before the first write.
  std::vector<int> rereaders() const;
  int any_of(const std::vector<int>& candidates) {
    return candidates.at(random.below(std::ssize(candidates)));
  }
  FuzzWait any_wait() { return static_cast<FuzzWait>(1 + random.below(3)); }

  /// Selects the directory and the file of the following operations.
  void begin_object(int directory, int file);
  /// `one.file` counts from the object's file. Gives a write its own byte.
  void add(int stage, int node, FuzzOperation one);
  /// Adds the creation of a file. With quotas, the file belongs to a user.
  void add_new_file(int stage, int node, int file, int64_t size);
  FailoverProgram finish();

  FuzzRandom& random;
  const FuzzVolume& volume;
  const FailoverPlan& plan;
  std::vector<int> nodes, survivors;  ///< both begin with FailoverPlan::first

 private:
  std::map<int, std::vector<FuzzOperation>> stages_;
  std::vector<std::string> descriptions_;  ///< of each object, what happens to it up to the recovery
  int directory_ = 0, file_ = 0;
  int64_t byte_count_ = 0;
};

/// Each adds the whole life of one object. A directory needs all file names for itself.
void add_failover_file(FailoverStages& stages, const FailoverCombination& combination);
void add_failover_file_with_lost_change(FailoverStages& stages, const FailoverCombination& combination);
void add_failover_lock(FailoverStages& stages, const FailoverCombination& combination);
void add_failover_directory(FailoverStages& stages, const FailoverCombination& combination, int variant);

}  // namespace o2lab
