// SPDX-License-Identifier: GPL-2.0-or-later
// Determines the state of the nodes of a running lab, for `o2lab status` and the other interactive commands.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "worker/lab_record.h"
#include "worker/node_exec.h"

namespace o2lab {

struct NodeMount {
  std::string device, directory, type;
  bool read_only = false;
};
/// Returns the OCFS2 and GFS2 mounts in the text of /proc/mounts.
std::vector<NodeMount> parse_cluster_mounts(const std::string& text);

/// State of a node of a running lab.
struct NodeState {
  /// An `unresponsive` node is powered on, but does not answer SSH. A `stopped` node waits for gdb.
  enum class Status { on, off, unresponsive, stopped };
  Status status = Status::on;
  std::string status_reason;                      ///< why the node is off or unresponsive
  std::vector<std::string> kernel_report_titles;  ///< titles of the node's kernel reports (oops, WARN, …)
  std::string death_cause = {};                   ///< cause of the node's death in one word; empty if unknown
  /// the mounted cluster file systems; unknown unless the node has answered SSH
  std::optional<std::vector<NodeMount>> mounts = {};
};
const char* name_of(NodeState::Status status);

/// Returns the state of each node, by node number, according to the lab's event log. A node that the log does
/// not mention counts as powered on.
std::map<int, NodeState> node_states_from_events(const fs::path& events);
/// Returns the state of each node according to the event log, and also probes each powered-on node over SSH.
/// The probe is skipped while a test case is running on the lab.
std::map<int, NodeState> node_states(const LabRecord& lab);

/// Returns the o2lab command line that powers this node on again. Returns an empty string while a test case
/// is running on the lab, because the lab then accepts no `o2lab fault` commands. `lab_option` is the value
/// of --lab.
std::string power_on_command(const LabRecord& lab, int node, const std::string& lab_option);
/// Returns a message for each powered-off node, with the cause and the command that restarts the node: "node3
/// is off (quorum): build/o2lab fault power-on node3".
std::map<int, std::string> powered_off_node_messages(const LabRecord& lab, const std::string& lab_option);
/// If the node is powered off, prints the cause and the restart command on stderr and returns true.
bool report_if_node_powered_off(const LabRecord& lab, int node, const std::string& lab_option);

/// If gdb has stopped the lab, prints that and waits until the lab runs again or ends. Returns false if
/// `limit` passes first.
bool wait_while_stopped_by_gdb(const LabRecord& lab, std::optional<Duration> limit = {});

/// Returns one line with the title of each kernel report (oops, WARN, …), for at most five reports per node.
std::vector<std::string> kernel_report_lines(const std::map<int, NodeState>& states);

/// Returns how to reach this node by SSH.
SshTarget ssh_target(const LabRecord& lab, const LabRecord::NodeEntry& node);

}  // namespace o2lab
