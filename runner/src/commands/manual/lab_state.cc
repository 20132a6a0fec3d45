// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/manual/lab_state.h"

#include <algorithm>
#include <fstream>
#include <nlohmann/json.hpp>
#include <set>

#include "base/error.h"
#include "base/event_log.h"
#include "base/installed.h"
#include "base/side_by_side.h"
#include "console/kernel_report.h"
#include "ssh/ssh_connection.h"
#include "worker/manual_faults.h"

namespace o2lab {

namespace {

constexpr Duration kAnswerLimit = 5s;

const std::set<std::string>& names_of_faults() {
  static const std::set<std::string> names = [] {
    std::set<std::string> out;
    for (int kind = 0; kind <= static_cast<int>(ReportKind::restart); ++kind)
      if (is_fault(static_cast<ReportKind>(kind))) out.insert(name_of(static_cast<ReportKind>(kind)));
    return out;
  }();
  return names;
}

/// Returns false for lines that cannot change a state. Most lines are console text and trace events; parsing
/// all of them would take seconds.
bool may_tell(const std::string& line) {
  for (const char* source : {R"("source":"lab")", R"("source":"judge")", R"("source":"case")"})
    if (line.find(source) != std::string::npos) return true;
  return line.find(R"("source":"console")") != std::string::npos &&
         line.find(R"("kind":"line")") == std::string::npos;
}

void take(const Event& event, NodeState& state) {
  const nlohmann::json& fields = event.fields;
  if (event.is(event_type::kPowerOn)) {
    state.is = NodeState::Is::on;
    state.why.clear();
    state.cause.clear();
  } else if (event.is(event_type::kNodeGone)) {
    state.is = NodeState::Is::off;
    if (state.why.empty()) state.why = fields.value("last_line", "");
  } else if (event.is(event_type::kDeath)) {
    state.cause = fields.value("cause", "");
    state.why = fmt::format("{}: {}", state.cause, fields.value("detail", ""));
  } else if (event.source == event_source::kConsole && names_of_faults().count(event.kind) != 0) {
    state.reports.push_back(fields.value("title", event.kind));
  }
}

}  // namespace

const char* name_of(NodeState::Is is) {
  return is == NodeState::Is::on ? "on" : is == NodeState::Is::off ? "off" : "silent";
}

std::map<int, NodeState> told_states(const fs::path& events) {
  std::map<int, NodeState> out;
  std::ifstream in(events);
  for (std::string line; std::getline(in, line);) {
    if (!may_tell(line)) continue;
    const auto parsed = nlohmann::json::parse(line, nullptr, false);
    if (!parsed.is_object()) continue;
    const Event event{{},
                      parsed.value("node", 0),
                      parsed.value("source", ""),
                      parsed.value("kind", ""),
                      parsed.value("fields", nlohmann::json::object())};
    // Earlier events belong to other nodes: those that made the checkpoint, or those of the last case.
    if (event.is(event_type::kCheckpointMade) || event.is(event_type::kNoCheckpoint) ||
        event.is(event_type::kCaseStarted))
      out.clear();
    if (event.node > 0) take(event, out[event.node]);
  }
  return out;
}

std::map<int, NodeState> node_states(const LabRecord& lab) {
  std::map<int, NodeState> out = told_states(lab.events);
  for (const auto& node : lab.nodes) out[node.number];
  if (!lab.by_hand && !lab.kept) return out;
  side_by_side(lab.nodes.size(), [&](size_t index) {
    NodeState& state = out.at(lab.nodes[index].number);
    if (state.is != NodeState::Is::on) return;
    const StopFd never;
    const Deadline deadline = Deadline::in(kAnswerLimit);
    try {
      SshConnection::connect(ssh_target(lab, lab.nodes[index]), deadline, never)->run("true", deadline);
    } catch (const Error& error) {
      state.is = NodeState::Is::silent;
      state.why = error.kind() == ErrorKind::timeout ? fmt::format("no answer within {}", human(kAnswerLimit))
                                                     : error.what();
    }
  });
  return out;
}

std::string way_back(const LabRecord& lab, int node, const std::string& given) {
  if (!lab.by_hand && !lab.kept) return "";
  return Caller{typed_program(), given}.command(fmt::format("fault power-on node{}", node));
}

std::map<int, std::string> off_lines(const LabRecord& lab, const std::string& given) {
  std::map<int, std::string> out;
  for (const auto& [node, state] : told_states(lab.events)) {
    if (state.is != NodeState::Is::off) continue;
    const std::string back = way_back(lab, node, given);
    out[node] = fmt::format("node{} is off{}{}", node, state.cause.empty() ? "" : " (" + state.cause + ")",
                            back.empty() ? "" : ": " + back);
  }
  return out;
}

bool say_if_off(const LabRecord& lab, int node, const std::string& given) {
  const std::map<int, std::string> off = off_lines(lab, given);
  const auto found = off.find(node);
  if (found != off.end()) fmt::print(stderr, "o2lab: {}\n", found->second);
  return found != off.end();
}

std::vector<std::string> report_lines(const std::map<int, NodeState>& states) {
  constexpr size_t kShown = 5;
  std::vector<std::string> out;
  for (const auto& [node, state] : states) {
    const size_t count = state.reports.size();
    for (size_t i = 0; i < std::min(count, kShown); ++i)
      out.push_back(fmt::format("node{} reported: {}", node, state.reports[i]));
    if (count > kShown) out.push_back(fmt::format("node{} reported: and {} more", node, count - kShown));
  }
  return out;
}

SshTarget ssh_target(const LabRecord& lab, const LabRecord::NodeEntry& node) {
  SshTarget target;
  target.node = fmt::format("node{}", node.number);
  target.number = node.number;
  target.port = node.ssh_port;
  target.private_key = lab.user_key;
  target.host_public_key = lab.host_public;
  return target;
}

}  // namespace o2lab
