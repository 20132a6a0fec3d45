// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/extras.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/text/parse_json.h"
#include "report/merge/clock_offset.h"
#include "suite/test_result.h"

namespace o2lab {
namespace {

/// Collects from a heartbeat.json, by node, the times of the heartbeat writes that reached the disk. The file
/// either has a "writes" array per node with times in "t_ns", or is a flat list of writes with times in
/// "asked_ns".
void add_heartbeat_writes(const nlohmann::json& in, int node, int number,
                          std::map<int, std::vector<TimePoint>>& out) {
  if (!in.is_array()) return;
  for (const auto& one : in) {
    if (!one.is_object()) continue;
    if (one.contains("error") || (one.contains("latency_ns") && one["latency_ns"].is_null())) continue;
    const int writer = one.value("node", node);
    const int slot = one.value("number", one.value("node", number));
    if (one.contains("writes")) add_heartbeat_writes(one["writes"], writer, slot, out);
    for (const char* key : {"t_ns", "asked_ns"})
      if (writer > 0 && one.contains(key) && one[key].is_number_integer() && one.value("slot", slot) == slot)
        out[writer].push_back(from_ns(one[key].get<int64_t>()));
  }
}

}  // namespace

void collect_heartbeats_and_console_logs(const RunResult& run, const fs::path& run_dir,
                                         ReportExtras& extras) {
  for (const CaseResult& c : run.cases) {
    if (is_external_suite_test(c)) continue;  // a test of an external suite has no files of its own
    const fs::path dir = run_dir / c.folder();
    for (int node = 1; c.failed() && node <= c.nodes; ++node)
      extras.console_log_paths[c.folder()][node] = dir / fmt::format("node{}.console", node);
    try {
      auto& beats = extras.heartbeats[c.folder()];
      add_heartbeat_writes(try_parse_json(read_file_or_empty(dir / "heartbeat.json")), 0, 0, beats);
      for (auto& [node, times] : beats) {
        for (TimePoint& at : times) at += case_files_clock_offset(run, c.folder());
        std::sort(times.begin(), times.end());
      }
    } catch (const nlohmann::json::exception&) {
      continue;  // another version wrote heartbeat.json; build the report without it
    }
  }
}

std::optional<PatchTestSummary> read_patch_test_summary(const fs::path& run_dir) {
  try {
    const nlohmann::json in = try_parse_json(read_file_or_empty(run_dir / "try.json"));
    return PatchTestSummary{in.at("text"), in.at("exit"), in.at("posting").at("patches").size()};
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

}  // namespace o2lab
