// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/unlock_sleeps.h"

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "kernel/sleep_module.h"

namespace o2lab {

namespace {

fs::path sleep_log_of(Lab& lab, const Node& node) {
  return lab.cluster().plan().log_dir / (node.name() + ".sleeps");
}

void append_to_sleep_log(Lab& lab, const Node& node, const std::string& text) {
  const fs::path file = sleep_log_of(lab, node);
  write_file(file, read_file_or_empty(file) + text);
}

/// o2net handles messages and keepalives in one thread, so many sleeps must fit into its idle timeout.
Duration default_longest_sleep(const Topology& topology) {
  return std::min<Duration>(512ms, topology.idle_timeout / 32);
}

void start_unlock_sleeps(Node& node, uint32_t seed, int64_t max_ms) {
  // The shell's own echo does not name the error.
  const CommandResult result = node.run(fmt::format("echo {} {} | cat >/proc/o2sleep", seed, max_ms));
  if (contains(result.err, "busy"))
    fail(ErrorKind::input, "fault unlock-sleep: {} has this fault already: heal it first", node.name());
  if (contains(result.err, "No such file"))
    fail(ErrorKind::input, "fault unlock-sleep: {} has no module of OCFS2, GFS2 or DLM: load one first",
         node.name());
  result.check();
}

/// Adds up the lines "3 of 40 calls slept at SITE".
uint64_t count_sleeps(const std::string& report) {
  uint64_t sum = 0;
  for (const std::string& line : split_lines(report))
    if (contains(line, " calls slept at "))
      sum += parse_number<uint64_t>(line.substr(0, line.find(' '))).value_or(0);
  return sum;
}

}  // namespace

Undo sleep_after_unlocks(Lab& lab, Node& node, std::optional<Duration> longest) {
  return lab.inject({.name = "unlock-sleep", .nodes = {node.number()}, .by = longest});
}

EndFault begin_unlock_sleeps(Lab& lab, Node& node, std::optional<Duration> longest) {
  if (!lab.topology().requirements.modules.contains(kSleepModule))
    fail(ErrorKind::input,
         "fault unlock-sleep: the nodes lack its module: add `# Modules: {0}`, or --modules {0}",
         kSleepModule);
  const auto seed = static_cast<uint32_t>(lab.seed() * 100 + static_cast<uint64_t>(node.number()));
  const int64_t max_ms = longest.value_or(default_longest_sleep(lab.topology())) / 1ms;
  start_unlock_sleeps(node, seed, max_ms);
  const nlohmann::json fields{{"seed", lab.seed()}, {"max_ms", max_ms}};
  lab.events().add(node.number(), event_type::kUnlockSleepOn, fields);
  append_to_sleep_log(lab, node, fmt::format("# --seed {}, at most {} ms\n", lab.seed(), max_ms));

  return [&lab, &node, fields, incarnation = node.incarnation()]() -> AffectedCount {
    AffectedCount sleeps;
    try {
      if (node.running() && node.incarnation() == incarnation) {
        const std::string report = node.sh("echo 0 0 >/proc/o2sleep && cat /proc/o2sleep");
        append_to_sleep_log(lab, node, report);
        sleeps = count_sleeps(report);
      }
      lab.events().add(node.number(), event_type::kUnlockSleepOff, fields);
    } catch (const Error& error) {
      // A node that no longer answers is what this fault looks for, and not an error of the lab.
      lab.events().add(node.number(), event_type::kFaultRemovalFailed, {{"error", error.what()}});
    }
    return sleeps;
  };
}

bool has_slept_in_lock_manager(Lab& lab, const Node& node) {
  static const Pattern site(R"([1-9]\d* of \d+ calls slept at \S+ \[(ocfs2_)?dlm\])");
  return site.find_first(read_file_or_empty(sleep_log_of(lab, node))).has_value();
}

}  // namespace o2lab
