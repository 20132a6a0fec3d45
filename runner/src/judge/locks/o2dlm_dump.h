// SPDX-License-Identifier: GPL-2.0-or-later
// Parses the files dlm_state and locking_state of o2dlm. Their formats are in fs/ocfs2/dlm/dlmdebug.c.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/node_numbers.h"

namespace o2lab {

struct DumpedLock {
  int queue = 0, mode = 0, node = 0;
  long long cookie = 0;
  bool is_held() const { return queue != 2 && mode > 0; }  ///< granted or converting, and not NL
};

struct DumpedResource {
  int master = 0;
  unsigned state = 0;
  long long last_used = 0;  ///< when it was last put on the purge list, in jiffies
  int is_on_purge_list = 0, inflight_locks = 0, reserved_callbacks = 0;
  std::set<int> referring_nodes = {};  ///< the reference map of the master
  std::vector<DumpedLock> locks = {};

  bool has_lock(const DumpedLock& lock) const;
};

/// One domain, as one node sees it.
struct DomainDump {
  std::string name = {};  ///< "Domain: UUID"
  int node = 0;
  size_t resource_count = 0;  ///< the allocated resources; `resources` lacks those that are purged or cut off
  size_t mle_count = 0;       ///< the allocated master list entries
  size_t resources_ever = 0, mles_ever = 0;
  bool has_cut_resource = false;  ///< the kernel prints at most a page for each resource
  std::set<int> members = {}, recovering = {};
  std::multimap<std::string, DumpedResource> resources = {};  ///< debugfs shortens some names
};

/// `text` has both files of each domain of one node, dlm_state first.
std::vector<DomainDump> parse_lock_dump(const std::string& text, const NodeNumbers& numbers = {});

}  // namespace o2lab
