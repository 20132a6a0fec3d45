// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/probe.h"

#include <fmt/format.h>

#include <map>
#include <sstream>

#include "base/case_skipped.h"
#include "base/error.h"
#include "base/shell_words.h"
#include "base/text/strings.h"
#include "kernel/build_record.h"
#include "kernel/kernel_abilities.h"
#include "stack/config_calls.h"

namespace o2lab {

namespace {

constexpr const char* kProbeDebugfsDir = "/sys/kernel/debug/o2probe";

/// Parses a line of the form SEQ TIME_NS up|down NODE UUID|- GLOBAL DEPTH COMM:PID PRIORITY.
ProbeEvent parse_probe_event_line(const std::string& line) {
  ProbeEvent event;
  std::istringstream in(line);
  std::string what, rest;
  int global = 0;
  in >> event.sequence >> event.time_ns >> what >> event.node >> event.region >> global >> event.depth >>
      event.task >> event.priority;
  const bool is_complete = !in.fail() && !(in >> rest);
  const bool is_global = event.region == Probe::kAllRegions;
  if (!is_complete || (what != "up" && what != "down") || (global != 0) != is_global)
    fail(ErrorKind::check, "o2probe: what is \"{}\" among its events?", line);
  event.up = what == "up";
  return event;
}

}  // namespace

std::string text_of(const ProbeEvent& event) {
  return fmt::format("{} {} {}", event.region == Probe::kAllRegions ? "global" : event.region, event.node,
                     event.up ? "up" : "down");
}

std::string text_of(const std::vector<ProbeEvent>& events) {
  std::string out;
  for (const ProbeEvent& event : events) out += (out.empty() ? "" : ", ") + text_of(event);
  return out;
}

std::vector<ProbeEvent> parse_probe_events(const std::string& text) {
  std::vector<ProbeEvent> out;
  for (const std::string& line : split_lines(text)) {
    if (line.rfind("# lost", 0) == 0) fail(ErrorKind::check, "o2probe: {}: its list is full", line);
    out.push_back(parse_probe_event_line(line));
  }
  return out;
}

std::string event_order_error(const std::vector<ProbeEvent>& events) {
  std::map<std::string, bool> last;
  uint64_t expected = events.empty() ? 0 : events.front().sequence;
  for (const ProbeEvent& event : events) {
    const std::string description =
        fmt::format("event {}, priority {}: {}", event.sequence, event.priority, text_of(event));
    if (event.sequence != expected++) return description + ": some are missing before it";
    if (event.depth != 1) return fmt::format("{}: while {} more were called", description, event.depth - 1);
    bool& was_up = last[fmt::format("{} {} {}", event.region, event.priority, event.node)];
    if (was_up == event.up) return description + (event.up ? ": it was up" : ": it was not up");
    was_up = event.up;
  }
  return {};
}

Probe::Probe(Node& node) : node_(node) {
  if (!abilities_of(node.kernel()).has_test_module)
    throw CaseSkipped(
        build_record_of(node.kernel()).is_binary
            ? "needs the test module o2probe, which a binary kernel lacks: use the kernel's source tree, or patched@none instead of debian"
            : "needs the test module o2probe, which did not compile for this source: use --kernel patched for this case");
  node_.sh("modprobe o2probe");
}

Probe::~Probe() {
  try {
    // Unload the module even after a failed case, because it keeps the cluster modules from being unloaded.
    node_.run("[ ! -d /sys/module/o2probe ] || rmmod o2probe");
  } catch (const std::exception&) {
    // The node is down, so there is no module to unload.
  }
}

std::string Probe::write(const std::string& file, const std::string& text) {
  return without_line_end(
      node_.sh(fmt::format("o2work call write {}/{} {}", kProbeDebugfsDir, file, shell_quoted(text))));
}

std::string Probe::register_callbacks(const std::string& region, int priority, const char* how) {
  return write("register", fmt::format("{} {}{}", region, priority, how));
}

std::string Probe::remove(const std::string& region, int priority) {
  return write("unregister", fmt::format("{} {}", region, priority));
}

void Probe::delay(Duration time) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
  node_.sh(fmt::format("echo {} > {}/delay_ms", ms, kProbeDebugfsDir));
}

std::vector<ProbeEvent> Probe::events() {
  return parse_probe_events(node_.sh(fmt::format("cat {}/events", kProbeDebugfsDir)));
}

std::vector<ProbeEvent> Probe::new_events() {
  std::vector<ProbeEvent> out;
  for (ProbeEvent& event : events())
    if (event.sequence > last_sequence_) out.push_back(std::move(event));
  if (!out.empty()) last_sequence_ = out.back().sequence;
  return out;
}

std::string Probe::query(const std::string& file, const std::string& request) {
  // The result must be read from the descriptor that the request was written to. A separate write comes
  // first, because the shell cannot report the errno.
  return without_line_end(node_.sh(
      fmt::format("r=$(o2work call write {0}/{1} {2})\n"
                  "if [ \"$r\" = ok ]; then exec 3<>{0}/{1} && echo {2} >&3 && cat <&3; else echo $r; fi",
                  kProbeDebugfsDir, file, shell_quoted(request))));
}

std::string Probe::live_nodes_in_region(const std::string& region) {
  return query("map", region);
}

std::string Probe::status(const std::string& region, int node) {
  return query("status", fmt::format("{} {}", region, node));
}

std::string Probe::backend(const std::string& request) {
  return write("backend", request);
}

std::string Probe::unload() {
  const CommandResult result = node_.run("rmmod o2probe");
  return result.ok() ? "ok" : without_line_end(result.err);
}

}  // namespace o2lab
