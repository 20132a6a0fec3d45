// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab fault, heal, faults: inject faults into a running lab by hand, as cases do.
#include <fmt/format.h>

#include <cmath>
#include <cstdlib>

#include "base/error.h"
#include "base/installed.h"
#include "cli/commands.h"
#include "cli/lab_state.h"
#include "run/lab_control.h"
#include "run/lab_record.h"

namespace o2lab {

namespace {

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

void add_duration(CLI::App& command, const char* name, std::optional<Duration>& out, const char* help) {
  command.add_option_function<std::string>(
      name,
      [name, &out](const std::string& text) {
        out = duration_in(text);
        if (!out) fail(ErrorKind::input, "{} {}: use a time such as 50ms, 10s or 2min", name, text);
      },
      help);
}

std::vector<std::string> ask(const Options& options, nlohmann::json request) {
  request["program"] = typed_program();
  request["lab"] = options.lab;
  return ask_lab(find_lab(options.lab, options.run.repository).user_key.parent_path(), request);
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

int run_fault(const Options& options) {
  const LabRecord lab = find_lab(options.lab, options.run.repository);
  FaultRequest request = options.fault;
  for (const std::string& name : options.patterns) request.nodes.push_back(find_node(lab, name).number);
  check(request);
  return print(ask(options, {{"fault", request}}), "");
}

int run_heal(const Options& options) {
  print(ask(options, {{"heal", options.fault_number}}), "no fault holds");
  for (const auto& [node, line] : off_lines(find_lab(options.lab, options.run.repository), options.lab))
    fmt::print("{}\n", line);
  return 0;
}

int run_faults(const Options& options) {
  return print(ask(options, {{"faults", true}}), "no fault holds");
}

}  // namespace

void declare_fault(CLI::App& app, Options& options, Chosen& chosen) {
  FaultRequest& own = options.fault;
  CLI::App* fault = app.add_subcommand("fault", "Break a node, a link or a disk path of a running lab");
  fault->add_option("WHAT", own.what, "See below")->required();
  fault->add_option("NODE", options.patterns,
                    "node1, node2, …; of a link fault the node, then its peers "
                    "(default: all others)");
  add_duration(*fault, "--by", own.by, "How long a delay is, or by how much the clock is stepped: 50ms, -1h");
  add_duration(*fault, "--jitter", own.jitter, "Give or take, at random");
  add_duration(*fault, "--for", own.lasts, "End the fault after this time: 10s");
  fault->add_option("--percent", own.percent, "Share of frames, CPU time or lost writes, or clock speed");
  fault->add_option("--rate", own.rate, "Bytes a second: 64K")->transform(CLI::AsSizeValue(false));
  fault->add_option("--left", own.left_mib, "MiB of memory that the node keeps")
      ->check(CLI::Range(1, 1 << 20));
  fault->add_flag("--one-way", own.one_way, "Only frames that the node sends");
  fault->add_flag("--reads", own.reads, "Only reads");
  fault->add_flag("--writes", own.writes, "Only writes, trims and zeroes");
  fault->add_flag("--heartbeat", own.heartbeat, "Only the heartbeat region");
  fault->add_flag("--data", own.data, "All but the heartbeat region");
  fault->add_option("--volume", own.volume, "Which shared disk, from 0")->check(CLI::Range(0, 3));
  fault->add_option("--cause", own.cause, "Of expect-death: quorum, disk_timeout, panic, …");
  fault->add_flag("--no-mount", own.no_mount, "Of power-on and reset: only boot the node and set o2cb up");
  add_lab_option(*fault, options);
  fault->footer("WHAT:\n" + kinds_text() +
                "\nEach call prints how to take the fault back.\n\n"
                "  o2lab fault cut node3                         from all others\n"
                "  o2lab fault delay node1 node2 --by 200ms --one-way\n"
                "  o2lab fault disk-hang node2 --writes --heartbeat --for 30s\n"
                "  o2lab heal                                    all is as before");
  fault->callback([&chosen] { chosen.plain = run_fault; });

  CLI::App* heal = app.add_subcommand("heal", "Take faults back: one by its number, or all");
  heal->add_option("NUMBER", options.fault_number, "As `o2lab faults` lists it; default: all")
      ->check(CLI::Range(1, 1 << 30));
  add_lab_option(*heal, options);
  heal->callback([&chosen] { chosen.plain = run_heal; });

  CLI::App* faults = app.add_subcommand("faults", "The faults that hold in a running lab");
  add_lab_option(*faults, options);
  faults->callback([&chosen] { chosen.plain = run_faults; });
}

}  // namespace o2lab
