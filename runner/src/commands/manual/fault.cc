// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab fault, heal, faults: inject faults into a running lab by hand, as cases do.
#include <fmt/format.h>

#include <cmath>
#include <cstdlib>

#include "base/error.h"
#include "base/installed.h"
#include "cli/command.h"
#include "commands/manual/lab_state.h"
#include "fault/fault_request.h"
#include "worker/lab_control.h"
#include "worker/lab_record.h"

namespace o2lab {

namespace {

struct FaultOptions {
  FaultRequest fault;
  std::vector<std::string> nodes;
  int fault_number = 0;  ///< to heal; 0: all
  std::string lab;
};

/// Parses "50ms", "10 s", "2min" or "1h"; without a unit, seconds. Empty if it is invalid.
std::optional<Duration> duration_in(const std::string& text) {
  char* end = nullptr;
  const double number = std::strtod(text.c_str(), &end);
  if (end == text.c_str() || !std::isfinite(number)) return {};
  while (*end == ' ') ++end;
  const std::string unit = end;
  const double seconds = unit.empty() || unit == "s"    ? 1
                         : unit == "ms"                 ? 0.001
                         : unit == "min" || unit == "m" ? 60
                         : unit == "h"                  ? 3600
                                                        : 0;
  if (seconds == 0 || std::abs(number * seconds) > 1e8) return {};
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(number * seconds));
}

void add_duration(Args& args, const char* name, std::optional<Duration>& out, const char* help) {
  args.add_with<std::string>(
      name,
      [name, &out](const std::string& text) {
        out = duration_in(text);
        if (!out) fail(ErrorKind::input, "{} {}: use a time such as 50ms, 10s or 2min", name, text);
      },
      help);
}

std::vector<std::string> send_to_lab(const FaultOptions& options, nlohmann::json request) {
  request["program"] = typed_program();
  request["lab"] = options.lab;
  return ask_lab(find_lab(options.lab, repository_root()).user_key.parent_path(), request);
}

int print(const std::vector<std::string>& lines, const char* none) {
  for (const std::string& line : lines) fmt::print("{}\n", line);
  if (lines.empty()) fmt::print("{}\n", none);
  return 0;
}

std::string kinds_text() {
  std::string out;
  for (const FaultKind& kind : fault_kinds()) out += fmt::format("  {:<18} {}\n", kind.name, kind.does);
  return out;
}

int run_fault(const FaultOptions& options) {
  const LabRecord lab = find_lab(options.lab, repository_root());
  FaultRequest request = options.fault;
  for (const std::string& name : options.nodes) request.nodes.push_back(find_node(lab, name).number);
  check(request);
  return print(send_to_lab(options, {{"fault", request}}), "");
}

int run_heal(const FaultOptions& options) {
  print(send_to_lab(options, {{"heal", options.fault_number}}), "no fault holds");
  for (const auto& [node, line] : off_lines(find_lab(options.lab, repository_root()), options.lab))
    fmt::print("{}\n", line);
  return 0;
}

int run_faults(const FaultOptions& options) {
  return print(send_to_lab(options, {{"faults", true}}), "no fault holds");
}

}  // namespace

int fault_command(Args& args) {
  FaultOptions options;
  FaultRequest& own = options.fault;
  args.add("WHAT", own.what, "See below").required();
  args.add("NODE", options.nodes,
           "node1, node2, …; of a link fault the node, then its peers (default: all others)");
  add_duration(args, "--by", own.by, "How long a delay is, or by how much the clock is stepped: 50ms, -1h");
  add_duration(args, "--jitter", own.jitter, "Give or take, at random");
  add_duration(args, "--for", own.lasts, "End the fault after this time: 10s");
  args.add("--percent", own.percent, "Share of frames, CPU time or lost writes, or clock speed");
  args.add("--rate", own.rate, "Bytes a second: 64K").is_size();
  args.add("--left", own.left_mib, "MiB of memory that the node keeps").from(1, 1 << 20);
  args.flag("--one-way", own.one_way, "Only frames that the node sends");
  args.flag("--reads", own.reads, "Only reads");
  args.flag("--writes", own.writes, "Only writes, trims and zeroes");
  args.flag("--heartbeat", own.heartbeat, "Only the heartbeat region");
  args.flag("--data", own.data, "All but the heartbeat region");
  args.add("--volume", own.volume, "Which shared disk, from 0").from(0, 3);
  args.add("--cause", own.cause, "Of expect-death: quorum, disk_timeout, panic, …");
  args.flag("--one-of", own.one_of, "Of expect-death: exactly one of the nodes dies");
  args.add("--audit", own.audit, "Of expect-audit: fsck_clean, same_content_on_every_node, …");
  args.add("--text", own.text, "Of expect-report and expect-audit: part of the report or finding");
  args.flag("--no-mount", own.no_mount, "Of power-on and reset: only boot the node and set o2cb up");
  add_lab_option(args, options.lab);
  args.footer("WHAT:\n" + kinds_text() +
              "\nEach call prints how to take the fault back.\n\n"
              "  o2lab fault cut node3                         from all others\n"
              "  o2lab fault delay node1 node2 --by 200ms --one-way\n"
              "  o2lab fault disk-hang node2 --writes --heartbeat --for 30s\n"
              "  o2lab heal                                    all is as before");
  if (!args.parse()) return 0;
  return run_fault(options);
}

int heal_command(Args& args) {
  FaultOptions options;
  args.add("NUMBER", options.fault_number, "As `o2lab faults` lists it; default: all").from(1, 1 << 30);
  add_lab_option(args, options.lab);
  if (!args.parse()) return 0;
  return run_heal(options);
}

int faults_command(Args& args) {
  FaultOptions options;
  add_lab_option(args, options.lab);
  if (!args.parse()) return 0;
  return run_faults(options);
}

}  // namespace o2lab
