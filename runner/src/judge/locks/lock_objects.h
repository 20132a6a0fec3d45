// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the objects of o2dlm and fs/dlm that nothing uses, in one dump of all nodes. A dump is not atomic,
// and timers free most objects, so only an object that stays unused is a leak; see leak_audit.cc.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "judge/locks/lock_audit.h"

namespace o2lab {

/// What a node has reported. leak_audit.cc has the names of the sections.
class LockObjectDump {
 public:
  /// Each section of `text` starts with a line "== NAME".
  explicit LockObjectDump(const std::string& text);

  /// Returns null if the node has not reported the section.
  const std::string* find(const std::string& name) const;
  /// Returns the sections named "PREFIX REST", by REST.
  std::map<std::string, std::string> with_prefix(const std::string& prefix) const;
  bool is_cut_off() const;
  /// Returns the names of the locks that OCFS2 or GFS2 has in a domain or lockspace, if they are known.
  std::optional<std::multiset<std::string>> file_system_locks(const std::string& lockspace) const;

  static constexpr size_t kMaxSectionBytes = 400000;

 private:
  std::map<std::string, std::string> sections_;
};

using LockObjectDumps = std::map<int, LockObjectDump>;  ///< by node

struct UnusedLockObjects {
  /// A key identifies an object across dumps. It changes if the object has been used in between.
  std::map<std::string, LockProblem> by_key = {};
  size_t lockspaces = 0, resources = 0;  ///< how many were checked, summed over the nodes
  std::string inconclusive_reason = {};  ///< empty if the dumps allow a verdict

  void add(const std::string& key, const std::string& kind, const std::string& detail) {
    by_key[key] = {kind, detail};
  }
  /// Adds the objects that a slab cache has beyond the `known` ones, if the node has reported the cache.
  void add_slab_surplus(int node, const LockObjectDump& dump, const std::string& cache, size_t known);
};

UnusedLockObjects find_unused_o2dlm_objects(const LockObjectDumps& dumps, const NodeNumbers& numbers = {});
UnusedLockObjects find_unused_dlm_objects(const LockObjectDumps& dumps);

}  // namespace o2lab
