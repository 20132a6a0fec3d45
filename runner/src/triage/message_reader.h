// SPDX-License-Identifier: GPL-2.0-or-later
// Interprets the messages of the kernel and of cluster daemons about links, members, fences and recoveries.
#pragma once

#include <bitset>
#include <set>

#include "triage/log_event.h"

namespace o2lab {

/// Follows one boot of one node.
class ClusterMessageReader {
 public:
  std::optional<MessageMeaning> read(std::string_view message);

 private:
  std::optional<MessageMeaning> describe_step(const FailoverEvent& step);
  void follow_recovery_master(std::string_view message);
  void follow_connection(std::string_view message);

  std::bitset<256> has_departed_;  ///< after an unmount or an eviction, a closed connection is no outage
  std::set<std::string> domains_with_other_master_;
  bool has_fence_reason_ = false, has_eviction_ = false;
  std::bitset<256> is_connection_idle_;  ///< by node number
};

/// Returns the number of the logging node, if the message has it.
std::optional<int> own_node_number_in(std::string_view message);
/// Pacemaker fences a node by its name, and the other layers know it by its number.
std::optional<std::pair<std::string, int>> node_name_and_number_in(std::string_view message);

}  // namespace o2lab
