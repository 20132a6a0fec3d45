// SPDX-License-Identifier: GPL-2.0-or-later
// Combines overlapping network faults into one policy per link.
#pragma once

#include <functional>
#include <list>
#include <utility>
#include <vector>

#include "net/link_policy.h"

namespace o2lab {

/// The active network faults. If several affect the same link, a fault that drops every frame (a cut cable)
/// takes precedence; otherwise the most recent fault does. When a fault ends, the policy is recomputed from
/// the remaining ones. Cuts of single corosync links add to each other and to the other faults.
class LinkFaults {
 public:
  /// Directed links, each as {from, to}.
  using Links = std::vector<std::pair<int, int>>;
  /// `set` is called whenever the policy of a link changes. It receives a default LinkPolicy when the last
  /// fault of the link has ended.
  explicit LinkFaults(std::function<void(int from, int to, const LinkPolicy&)> set) : set_(std::move(set)) {}

  /// Starts a fault on `links` and returns the id to pass to end(). begin() and end() let exceptions from the
  /// constructor's `set` callback propagate.
  size_t begin(const Links& links, const LinkPolicy& policy);
  void end(size_t fault);

 private:
  struct Fault {
    size_t id = 0;
    Links links;
    LinkPolicy policy;
  };
  void update_link_policies(const Links& links) const;

  std::function<void(int, int, const LinkPolicy&)> set_;
  std::list<Fault> faults_;  ///< the active faults, oldest first
  size_t next_fault_id_ = 0;
};

}  // namespace o2lab
