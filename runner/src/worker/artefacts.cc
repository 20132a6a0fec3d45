// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/artefacts.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "caseapi/servers.h"
#include "cluster/cluster.h"
#include "disk/disk_log.h"
#include "judge/events/case_incidents.h"
#include "judge/events/node_lines.h"
#include "judge/events/timeline.h"
#include "judge/failure/failure_evidence.h"
#include "judge/failure/headline.h"
#include "judge/heartbeat_record.h"
#include "judge/locks/lock_state.h"
#include "report/events/case_log.h"
#include "report/formats/json.h"
#include "report/html/message_chart.h"

namespace o2lab {

namespace {

/// Returns the console lines that have a printk timestamp, such as "[   12.345678] …".
std::string printk_lines(const std::string& console) {
  std::string out;
  for (std::string line : split_lines(console)) {
    line.erase(std::remove(line.begin(), line.end(), '\r'), line.end());
    const size_t close = line.find(']');
    if (line.rfind('[', 0) == 0 && close != std::string::npos &&
        line.find_first_not_of("[ .0123456789") == close)
      out += line + "\n";
  }
  return out;
}

/// Returns the decoded heartbeat writes of all nodes to all volumes.
nlohmann::ordered_json all_heartbeat_writes(const fs::path& case_dir, int nodes,
                                            const std::map<int, HeartbeatRegion>& regions) {
  // A heartbeat takes 2 s of sleep plus the time for its reads and writes.
  constexpr Duration kMaxHeartbeatGap = Topology::heartbeat_period + 1s;
  nlohmann::ordered_json out = nlohmann::ordered_json::array();
  for (const auto& [volume, region] : regions)
    for (int node = 1; node <= nodes; ++node) {
      DiskLog log(case_dir / disk_log_name(node, volume));
      log.refresh();
      out.push_back(
          heartbeat_json(node, volume, region, heartbeat_writes(log.requests(), region), kMaxHeartbeatGap));
    }
  return out;
}

std::vector<Event> events_for_message_chart(const std::vector<Event>& events) {
  std::vector<Event> out;
  std::ranges::copy_if(events, std::back_inserter(out), [](const Event& event) {
    return event.node != 0 && !event.is(event_type::kConsoleLine);
  });
  return out;
}

void collect_artefacts(const fs::path& run_dir, const fs::path& case_dir, int nodes,
                       const std::map<int, HeartbeatRegion>& regions, CaseResult& result) {
  const auto list = [&](const std::string& label, const std::string& file) {
    if (fs::exists(case_dir / file))
      result.artefacts.push_back({label, fs::relative(case_dir / file, run_dir).native()});
  };
  list("log of all nodes", kCaseLogFileName);
  const CaseKernelReport* failing = failing_report_of(result);
  int relevant_node = failing != nullptr ? failing->node : 1;
  if (relevant_node < 1 || relevant_node > nodes) relevant_node = 1;
  for (int node = 1; node <= nodes; ++node) {
    const std::string stem = fmt::format("node{}", node);
    const std::string console = read_file_or_empty(case_dir / (stem + ".console"));
    if (console.empty()) continue;
    write_file(case_dir / (stem + ".dmesg"), printk_lines(console));
    list(stem + " console", stem + ".console");
    list(stem + " dmesg", stem + ".dmesg");
    list(stem + " locks", lock_state_file_name(node));
    list(stem + " sleeps", stem + ".sleeps");
    list(stem + " Pacemaker", stem + ".pacemaker.log");
    list(stem + " corosync", stem + ".corosync.log");
    list(stem + " journal", stem + ".journal");
    if (node == relevant_node && result.failed()) result.console_tail = console_tail_of(console);
  }
  if (!regions.empty()) {
    write_file(case_dir / "heartbeat.json",
               json_text(all_heartbeat_writes(case_dir, nodes, regions), 0) + "\n");
    list("heartbeat writes", "heartbeat.json");
  }
  list("network", "network.pcapng");
  list("messages as text", kMessageChartText);
  list("steps", "servers.log");
  list("script", "steps.sh");
  list("the session as a script case", kSessionScriptName);
  list("output of the script", "steps.log");
  list("reproducer", "repro.c");
  list("reproducer", "repro.syz");
  list("output of the program", "program.log");
  list("history of the workload", "history.log");
  for (int volume = 0; volume < 4; ++volume)
    for (int node = 1; node <= nodes; ++node)
      list(fmt::format("node{} disk log", node), disk_log_name(node, volume));
  for (const char* report : {"verdict", "timing"})  // written once the result is complete
    result.artefacts.push_back(
        {report, (fs::relative(case_dir, run_dir) / (std::string(report) + ".json")).native()});
}

}  // namespace

std::string console_tail_of(const std::string& console) {
  constexpr size_t kMaxBytes = 4000;
  std::string text;
  for (const std::string& line : split_lines(console))
    if (!is_noise_of_lab(line)) text += line + "\n";
  if (text.size() > kMaxBytes) text.erase(0, text.find('\n', text.size() - kMaxBytes) + 1);
  return text;
}

void complete_case_result(const fs::path& run_dir, const fs::path& case_dir, std::vector<Event> events,
                          const std::map<int, HeartbeatRegion>& regions, CaseResult& result) {
  events = convert_event_times_to_host_clock(std::move(events));
  if (result.verdict == Verdict::fail)
    write_message_chart(case_dir, result, events_for_message_chart(events));
  add_failure_evidence(result, events, case_dir);
  write_file(case_dir / kCaseLogFileName, case_log_text(result, events));
  collect_artefacts(run_dir, case_dir, result.nodes > 0 ? result.nodes : kMaxDebianServers, regions, result);
  result.incidents = find_incidents(events, result.started);
}

}  // namespace o2lab
