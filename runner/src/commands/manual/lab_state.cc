// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/manual/lab_state.h"

#include <algorithm>
#include <fstream>
#include <nlohmann/json.hpp>
#include <set>

#include "base/error.h"
#include "base/event_log.h"
#include "base/files/installed.h"
#include "base/parallel.h"
#include "base/process/process.h"
#include "base/text/strings.h"
#include "base/time/clock_stop.h"
#include "base/wait.h"
#include "console/kernel_report.h"
#include "ssh/ssh_connection.h"
#include "worker/manual_faults.h"

namespace o2lab {

namespace {

constexpr Duration kSshProbeTimeout = 5s;

const std::set<std::string>& kernel_error_report_kinds() {
  static const std::set<std::string> names = [] {
    std::set<std::string> out;
    for (int kind = 0; kind <= static_cast<int>(ReportKind::restart); ++kind)
      if (is_fault(static_cast<ReportKind>(kind))) out.insert(name_of(static_cast<ReportKind>(kind)));
    return out;
  }();
  return names;
}

/// A quick filter for lines of events.jsonl: returns false if the line cannot change a node's state. Most
/// lines are console text and trace events, and parsing all of them as JSON would take seconds.
bool event_line_may_change_node_state(const std::string& line) {
  for (const char* source : {R"("source":"lab")", R"("source":"judge")", R"("source":"case")"})
    if (contains(line, source)) return true;
  return contains(line, R"("source":"console")") && !contains(line, R"("kind":"line")");
}

void apply_event(const Event& event, NodeState& state) {
  const nlohmann::json& fields = event.fields;
  if (event.is(event_type::kPowerOn)) {
    state.status = NodeState::Status::on;
    state.status_reason.clear();
    state.death_cause.clear();
  } else if (event.is(event_type::kNodeGone)) {
    state.status = NodeState::Status::off;
    if (state.status_reason.empty()) state.status_reason = fields.value("last_line", "");
  } else if (event.is(event_type::kNodeDied)) {
    state.death_cause = fields.value("cause", "");
    state.status_reason = fmt::format("{}: {}", state.death_cause, fields.value("detail", ""));
  } else if (event.source == event_source::kConsole && kernel_error_report_kinds().count(event.kind) != 0) {
    state.kernel_report_titles.push_back(fields.value("title", event.kind));
  }
}

}  // namespace

const char* name_of(NodeState::Status status) {
  switch (status) {
    case NodeState::Status::on:
      return "on";
    case NodeState::Status::off:
      return "off";
    case NodeState::Status::unresponsive:
      return "silent";
    case NodeState::Status::stopped:
      return "stopped";
  }
  return "";
}

std::vector<NodeMount> parse_cluster_mounts(const std::string& text) {
  std::vector<NodeMount> out;
  for (const std::string& line : split_lines(text)) {
    const std::vector<std::string> fields = split_words(line);
    if (fields.size() >= 4 && (fields[2] == "ocfs2" || fields[2] == "gfs2"))
      out.push_back({fields[0], fields[1], fields[2], split_at(fields[3], ',').front() == "ro"});
  }
  return out;
}

std::map<int, NodeState> node_states_from_events(const fs::path& events) {
  std::map<int, NodeState> out;
  std::ifstream in(events);
  for (std::string line; std::getline(in, line);) {
    if (!event_line_may_change_node_state(line)) continue;
    const auto parsed = nlohmann::json::parse(line, nullptr, false);
    if (!parsed.is_object()) continue;
    const Event event{{},
                      parsed.value("node", 0),
                      parsed.value("source", ""),
                      parsed.value("kind", ""),
                      parsed.value("fields", nlohmann::json::object())};
    // The states collected so far are discarded at these events. They describe earlier VMs, which either
    // created the checkpoint or ran the previous case.
    if (event.is(event_type::kCheckpointMade) || event.is(event_type::kNoCheckpoint) ||
        event.is(event_type::kCaseStarted))
      out.clear();
    if (event.node > 0) apply_event(event, out[event.node]);
  }
  return out;
}

std::map<int, NodeState> node_states(const LabRecord& lab) {
  std::map<int, NodeState> out = node_states_from_events(lab.timeline_file);
  for (const auto& node : lab.nodes) out[node.number];
  if (!lab.is_interactive()) return out;
  run_in_parallel(lab.nodes.size(), [&](size_t index) {
    NodeState& state = out.at(lab.nodes[index].number);
    if (state.status != NodeState::Status::on) return;
    if (lab_clock_is_stopped(lab.runtime_dir())) {
      state.status = NodeState::Status::stopped;
      return;
    }
    const StopFd never;
    const Deadline deadline = Deadline::in(kSshProbeTimeout);
    try {
      state.mounts =
          parse_cluster_mounts(SshConnection::connect(ssh_target(lab, lab.nodes[index]), deadline, never)
                                   ->run("cat /proc/mounts", deadline)
                                   .out);
    } catch (const Error& error) {
      state.status = NodeState::Status::unresponsive;
      state.status_reason = error.kind() == ErrorKind::timeout
                                ? fmt::format("no answer within {}", human(kSshProbeTimeout))
                                : error.what();
    }
  });
  return out;
}

std::string power_on_command(const LabRecord& lab, int node, const std::string& lab_option) {
  if (!lab.is_interactive()) return "";
  return UserInvocation{invoked_program_name(), lab_option}.command(
      fmt::format("fault power-on node{}", node));
}

std::map<int, std::string> powered_off_node_messages(const LabRecord& lab, const std::string& lab_option) {
  std::map<int, std::string> out;
  for (const auto& [node, state] : node_states_from_events(lab.timeline_file)) {
    if (state.status != NodeState::Status::off) continue;
    const std::string command = power_on_command(lab, node, lab_option);
    out[node] = fmt::format("node{} is off{}{}", node,
                            state.death_cause.empty() ? "" : " (" + state.death_cause + ")",
                            command.empty() ? "" : ": " + command);
  }
  return out;
}

bool report_if_node_powered_off(const LabRecord& lab, int node, const std::string& lab_option) {
  const std::map<int, std::string> off = powered_off_node_messages(lab, lab_option);
  const auto found = off.find(node);
  if (found != off.end()) fmt::print(stderr, "o2lab: {}\n", found->second);
  return found != off.end();
}

bool wait_while_stopped_by_gdb(const LabRecord& lab, std::optional<Duration> limit) {
  if (!lab_clock_is_stopped(lab.runtime_dir())) return true;
  fmt::print(stderr, "o2lab: gdb has stopped the lab: waiting until it continues\n");
  const Deadline deadline = Deadline::in(limit.value_or(24h * 365));
  try {
    WaitHub().wait(
        "gdb to continue", deadline,
        [&] {
          return PredicateResult{
              !lab_clock_is_stopped(lab.runtime_dir()) || !process_is_running(lab.pid, lab.start_time), ""};
        },
        kStoppedClockPollInterval);
  } catch (const Error&) {
    return false;
  }
  return true;
}

std::vector<std::string> kernel_report_lines(const std::map<int, NodeState>& states) {
  constexpr size_t kMaxReportsPerNode = 5;
  std::vector<std::string> out;
  for (const auto& [node, state] : states) {
    const size_t count = state.kernel_report_titles.size();
    for (size_t i = 0; i < std::min(count, kMaxReportsPerNode); ++i)
      out.push_back(fmt::format("node{} reported: {}", node, state.kernel_report_titles[i]));
    if (count > kMaxReportsPerNode)
      out.push_back(fmt::format("node{} reported: and {} more", node, count - kMaxReportsPerNode));
  }
  return out;
}

SshTarget ssh_target(const LabRecord& lab, const LabRecord::NodeEntry& node) {
  SshTarget target;
  target.node = fmt::format("node{}", node.number);
  target.number = node.number;
  target.port = node.ssh_port;
  target.private_key = lab.ssh_user_key_file;
  target.host_public_key = lab.ssh_host_public_key;
  return target;
}

}  // namespace o2lab
