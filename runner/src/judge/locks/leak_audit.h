// SPDX-License-Identifier: GPL-2.0-or-later
// The audit lock_objects_released. An unmount frees all objects of a lock manager by force, so the audit runs
// before it: it drops the caches, lets the timers expire, and reports the objects that stay unused.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "judge/audits/audit_table.h"
#include "judge/locks/lock_objects.h"

namespace o2lab {

/// Decides from a series of dumps which unused objects have leaked.
class LeakTracker {
 public:
  void add(const UnusedLockObjects& dump, TimePoint now);
  /// True if the last dump had no unused object, or if there is a leak and no object is still in doubt.
  bool has_verdict() const;
  /// Returns one leak of each kind.
  std::vector<LockProblem> leaks() const;

 private:
  struct Suspect {
    LockProblem problem;
    TimePoint since;
    int dumps = 0;  ///< how many consecutive dumps had the object
    bool has_leaked = false;
  };
  std::map<std::string, Suspect> suspects_;
  bool is_conclusive_ = false;
};

struct LockLeakSearch {
  std::vector<LockProblem> leaks;  ///< one of each kind
  size_t resources = 0;            ///< how many are left on all nodes
  std::string skip_reason;         ///< empty if the search has a verdict
  bool is_undecided = false;       ///< the nodes have objects that could not be judged
};

/// Lets the timers expire, and waits until every unused object is freed or has leaked. Drops no caches.
LockLeakSearch search_lock_leaks(Cluster& cluster, WaitHub& hub);

void audit_lock_objects(AuditContext& context, AuditResult& result);

}  // namespace o2lab
