// SPDX-License-Identifier: GPL-2.0-or-later
// `o2lab status` lists the running labs with their kernel, nodes, mounts and active faults.
#include <fmt/format.h>

#include "base/error.h"
#include "base/shell_words.h"
#include "base/text/valid_text.h"
#include "cli/command.h"
#include "commands/manual/lab_state.h"
#include "worker/lab_control.h"

namespace o2lab {

namespace {

/// What `o2lab status` has found out about one lab.
struct LabStatus {
  LabRecord lab;
  UserInvocation caller;
  std::map<int, NodeState> nodes;
  std::optional<std::vector<std::string>> faults = {};  ///< unknown while a case runs, and after an error
  std::string faults_error = {};
};

LabStatus query_lab_status(const LabRecord& lab, const std::string& lab_option) {
  LabStatus out{lab, {invoked_program_name(), lab_option}, node_states(lab)};
  if (!lab.is_interactive()) return out;
  try {
    out.faults = send_lab_request(
        lab.runtime_dir(), {{"faults", true}, {"program", out.caller.program}, {"lab", lab_option}}, 3s);
  } catch (const Error& error) {
    out.faults_error = error.what();
  }
  return out;
}

std::string ssh_login_command(const LabRecord& lab, int node) {
  return shell_line({"ssh", "-F", ssh_config(lab).native(), fmt::format("node{}", node)});
}

/// Returns the command to log in to the node, or why that is not possible.
std::string node_status_text(const LabRecord& lab, int node, const NodeState& state) {
  switch (state.status) {
    case NodeState::Status::on:
      return ssh_login_command(lab, node);
    case NodeState::Status::off:
      return "off: " + state.status_reason;
    case NodeState::Status::unresponsive:
      return "does not answer SSH: " + state.status_reason;
    case NodeState::Status::stopped:
      return "stopped by gdb";
  }
  return {};
}

std::vector<std::string> node_detail_lines(const LabStatus& status, int node) {
  const NodeState& state = status.nodes.at(node);
  std::vector<std::string> out;
  if (state.mounts) {
    for (const NodeMount& mount : *state.mounts)
      out.push_back(fmt::format("mounted: {} on {} ({}, {})", mount.device, mount.directory, mount.type,
                                mount.read_only ? "read-only" : "read-write"));
    if (state.mounts->empty()) out.emplace_back("mounted: nothing");
  }
  if (state.status == NodeState::Status::off || state.status == NodeState::Status::unresponsive)
    out.push_back("its console: " + status.caller.command(fmt::format("console node{}", node)));
  const std::string restart_command = power_on_command(status.lab, node, status.caller.lab);
  if (state.status == NodeState::Status::off && !restart_command.empty())
    out.push_back("to restart: " + restart_command);
  return out;
}

std::string lab_status_text(const LabStatus& status) {
  const LabRecord& lab = status.lab;
  std::string out =
      fmt::format("{}  {}  since {}  pid {}\n  {}\n{}", lab.id, lab.activity, lab.started_wall_time, lab.pid,
                  lab.run_dir.native(), describe_lab_setup(lab));
  if (!belongs_to_checkout(lab, repository_root()))
    out += fmt::format("  started from the checkout {}\n", lab.repository.native());
  for (const auto& entry : lab.nodes) {
    const int node = entry.number;
    out += fmt::format("  node{}  {}\n", node, node_status_text(lab, node, status.nodes.at(node)));
    for (const std::string& line : node_detail_lines(status, node)) out += fmt::format("         {}\n", line);
  }
  for (const std::string& line : kernel_report_lines(status.nodes)) out += fmt::format("  {}\n", line);
  if (status.faults) {
    for (const std::string& line : *status.faults) out += fmt::format("  fault {}\n", line);
    if (status.faults->empty()) out += "  no active faults\n";
  }
  if (!status.faults_error.empty()) out += fmt::format("  active faults unknown: {}\n", status.faults_error);
  return out;
}

nlohmann::ordered_json mounts_json(const NodeState& state) {
  if (!state.mounts) return nullptr;
  nlohmann::ordered_json out = nlohmann::ordered_json::array();
  for (const NodeMount& mount : *state.mounts)
    out.push_back({{"device", mount.device},
                   {"directory", mount.directory},
                   {"type", mount.type},
                   {"read_only", mount.read_only}});
  return out;
}

nlohmann::ordered_json lab_status_json(const LabStatus& status) {
  const LabRecord& lab = status.lab;
  nlohmann::ordered_json nodes = nlohmann::ordered_json::array();
  for (const auto& node : lab.nodes) {
    const NodeState& state = status.nodes.at(node.number);
    nodes.push_back({{"name", fmt::format("node{}", node.number)},
                     {"ssh_port", node.ssh_port},
                     {"ssh", ssh_login_command(lab, node.number)},
                     {"state", name_of(state.status)},
                     {"why", state.status_reason},
                     {"reports", state.kernel_report_titles},
                     {"mounts", mounts_json(state)}});
  }
  return {{"id", lab.id},
          {"what", lab.activity},
          {"kernel", lab.kernel},
          {"cluster", lab.cluster_description},
          {"started", lab.started_wall_time},
          {"run_dir", lab.run_dir.native()},
          {"nodes", nodes},
          {"faults", status.faults ? nlohmann::ordered_json(*status.faults) : nlohmann::ordered_json()}};
}

}  // namespace

int status_command(Args& args) {
  bool json = false;
  std::string id;
  args.add_flag("--json", json, "Print JSON");
  args.add("--lab", id, "Show only the lab with this ID").shows_type("ID");
  args.set_help_footer("  o2lab status\n  o2lab status --json | jq '.[].faults'");
  if (!args.parse()) return 0;
  nlohmann::ordered_json out = nlohmann::ordered_json::array();
  std::string text;
  const std::vector<LabRecord> labs = running_labs();
  for (const LabRecord& lab : id.empty() ? labs : std::vector{find_lab(id, repository_root())}) {
    const bool needs_id = labs.size() > 1 || !belongs_to_checkout(lab, repository_root());
    const LabStatus status = query_lab_status(lab, needs_id ? lab.id : "");
    text += lab_status_text(status);
    out.push_back(lab_status_json(status));
  }
  if (text.empty()) text = "no lab runs\n";
  fmt::print("{}", json ? json_text(out, 2) + "\n" : text);
  return 0;
}

}  // namespace o2lab
