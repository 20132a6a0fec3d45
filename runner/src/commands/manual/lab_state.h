// SPDX-License-Identifier: GPL-2.0-or-later
// Determines the state of the nodes of a running lab, for `o2lab status` and the other interactive commands.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "worker/lab_record.h"
#include "worker/node_exec.h"

namespace o2lab {

/// State of a node of a running lab.
struct NodeState {
  /// A `silent` node is powered on, but does not answer SSH.
  enum class Status { on, off, silent };
  Status status = Status::on;
  std::string reason;                ///< why the node is off or silent
  std::vector<std::string> reports;  ///< titles of the node's kernel reports (oops, WARN, …)
  std::string cause = {};            ///< cause of the node's death in one word; empty if unknown
};
const char* name_of(NodeState::Status status);

/// Reads the states from the lab's event log. A node that the log does not mention is on.
std::map<int, NodeState> node_states_from_events(const fs::path& events);
/// Reads the states from the event log, and checks which nodes answer SSH. The nodes of a running case are
/// not contacted.
std::map<int, NodeState> node_states(const LabRecord& lab);

/// Returns the command that boots this node again. Returns an empty string for the lab of a running case,
/// which accepts no manual faults. `lab_option` is the value of --lab.
std::string power_on_command(const LabRecord& lab, int node, const std::string& lab_option);
/// Returns a message for each node that is off: "node3 is off (quorum): build/o2lab fault power-on node3".
std::map<int, std::string> node_off_messages(const LabRecord& lab, const std::string& lab_option);
/// If the node is off, prints its message from node_off_messages() on stderr and returns true.
bool report_if_off(const LabRecord& lab, int node, const std::string& lab_option);

/// Returns one line for each kernel report, up to a limit per node.
std::vector<std::string> kernel_report_lines(const std::map<int, NodeState>& states);

/// Returns how to reach this node by SSH.
SshTarget ssh_target(const LabRecord& lab, const LabRecord::NodeEntry& node);

}  // namespace o2lab
