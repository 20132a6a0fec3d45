// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <string>
#include <vector>

#include "worker/lab_record.h"
#include "worker/node_exec.h"

namespace o2lab {

/// State of a node of a running lab.
struct NodeState {
  enum class Is { on, off, silent };
  Is is = Is::on;
  std::string why;                   ///< reason, if it is off or silent
  std::vector<std::string> reports;  ///< titles of its kernel reports
  std::string cause = {};            ///< of its death, in one word; empty if it is unknown
};
const char* name_of(NodeState::Is is);

/// Reads the states from the timeline of the lab. A node that it does not mention is on.
std::map<int, NodeState> told_states(const fs::path& events);
/// The same, but if the lab is open to the user, also checks which nodes do not answer SSH. Nodes of a
/// running case are not contacted.
std::map<int, NodeState> node_states(const LabRecord& lab);

/// The command that boots this node again; empty in the lab of a running case, which takes no faults.
/// `given`: --lab as the user gave it.
std::string way_back(const LabRecord& lab, int node, const std::string& given);
/// For each node that is off: "node3 is off (quorum): build/o2lab fault power-on node3".
std::map<int, std::string> off_lines(const LabRecord& lab, const std::string& given);
/// Prints that line on stderr if this node is off, and returns whether it is.
bool say_if_off(const LabRecord& lab, int node, const std::string& given);

/// Returns a line for each report, with a limit per node.
std::vector<std::string> report_lines(const std::map<int, NodeState>& states);

/// Returns how to reach this node by SSH.
SshTarget ssh_target(const LabRecord& lab, const LabRecord::NodeEntry& node);

}  // namespace o2lab
