// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_rounds.h"

#include <signal.h>

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "base/error.h"
#include "base/text/strings.h"
#include "commands/bench/bench_boot.h"

namespace o2lab {

namespace {

constexpr const char* kPanicLine = "Kernel panic - not syncing";

/// Returns the time of the first event of this type whose text contains `text`.
std::optional<TimePoint> first_event_time(EventLog& events, size_t since, const EventType& type,
                                          const char* text = "") {
  const std::vector<Event> found = events.since(since, [&](const Event& event) {
    return event.is(type) && contains(event.fields.value("text", ""), text);
  });
  if (found.empty()) return std::nullopt;
  return found.front().at;
}

bool is_node_ready_console_line(const Event& event) {
  return event.is(event_type::kConsoleLine) && contains(event.fields.value("text", ""), "o2lab: ready node=");
}

/// Parses the number of seconds that follows `mark` in `text`. Returns zero if `mark` is absent.
Duration parse_seconds_after_marker(const std::string& text, const std::string& mark) {
  const size_t at = text.find(mark);
  const double seconds = at == std::string::npos ? 0 : std::strtod(text.c_str() + at + mark.size(), nullptr);
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

}  // namespace

Cluster& BootBenchmark::boot_nodes(int nodes, double& seconds) {
  const size_t since = lab_.context().events().position();
  Cluster& cluster = boot_nodes_and_time_first_command(lab_, nodes, seconds);
  const TimePoint answered = Clock::now();
  if (nodes == 1) record_boot_stages(cluster.node(1), since, answered);
  return cluster;
}

double BootBenchmark::time_kill_detection(Node& node) {
  const pid_t pid = node.domain().pid();
  if (pid <= 0) fail(ErrorKind::infra, "{}: the pid of its QEMU process is unknown", node.name());
  std::optional<TimePoint> killed_at;
  try {
    lab_.context().hub().wait("the death of a QEMU to be noticed", Deadline::in(10s), [&] {
      if (!killed_at) {
        killed_at = Clock::now();
        ::kill(pid, SIGKILL);
      }
      return PredicateResult{false, "not noticed yet"};
    });
  } catch (const Error& error) {
    if (stop_.raised() || !killed_at || error.kind() == ErrorKind::timeout) throw;
  }
  return to_seconds(Clock::now() - *killed_at);
}

double BootBenchmark::time_panic_detection() {
  CaseSpec spec = boot_only_case_spec(1);
  // This overrides the node's normal init= and causes a panic, because the kernel uses the last init= on its
  // command line (init_setup() in init/main.c).
  spec.extra_cmdline = "init=/nonexistent";
  const size_t since = lab_.context().events().position();
  try {
    lab_.boot(spec);
  } catch (const Error& error) {
    const TimePoint verdict = Clock::now();
    const std::optional<TimePoint> line =
        first_event_time(lab_.context().events(), since, event_type::kConsoleLine, kPanicLine);
    const bool mentions_panic = contains(error.what(), "panic: ");
    if (stop_.raised() || error.kind() != ErrorKind::kernel || !line || !mentions_panic) throw;
    return to_seconds(verdict - *line);
  }
  fail(ErrorKind::infra,
       "cannot time panic detection: a node booted with init=/nonexistent came up instead of panicking");
}

void BootBenchmark::record_boot_stages(Node& node, size_t since, TimePoint answered) {
  EventLog& events = lab_.context().events();
  const auto record = [&](BootStage& stage, std::optional<TimePoint> at) {
    if (at) stage.seconds_since_request.push_back(to_seconds(*at - node.power_on_time()));
  };
  record(qemu_started_, first_event_time(events, since, event_type::kDomainStarted));
  const std::vector<Event> ready = events.since(since, is_node_ready_console_line);
  if (!ready.empty()) {
    // The node's "o2lab: ready" console line reports the guest's uptime as "boot=SECONDS". Subtracting that
    // uptime from the line's arrival time gives the host time at which dmesg timestamps are zero.
    const std::string text = ready[0].fields.value("text", "");
    const TimePoint zero = ready[0].at - parse_seconds_after_marker(text, "boot=");
    record(kernel_started_, zero);
    const std::string init = node.run("dmesg | grep ' as init process'").out;
    if (!init.empty()) record(init_started_, zero + parse_seconds_after_marker(init, "["));
    record(sshd_listening_, ready[0].at);
  }
  record(ssh_connected_, first_event_time(events, since, event_type::kSshReady));
  record(first_command_done_, answered);
}

void BootBenchmark::warm_up() {
  Node& node = lab_.boot(boot_only_case_spec(1)).node(1);
  baseline_spec_.cmdline = baseline_kernel_cmdline(node.sh("cat /proc/cmdline"));
  time_kill_detection(node);
  time_baseline_boot(baseline_spec_, stop_);
}

std::string BootBenchmark::run_round() {
  double bare = 0, one = 0, three = 0, exit = 0;
  // The baseline VM and the lab node take turns to boot first, so that a drift in host speed favours neither.
  const auto boot_one = [&] { exit = time_kill_detection(boot_nodes(1, one).node(1)); };
  if (round_index_++ % 2 == 0) {
    bare = to_seconds(time_baseline_boot(baseline_spec_, stop_));
    boot_one();
  } else {
    boot_one();
    bare = to_seconds(time_baseline_boot(baseline_spec_, stop_));
  }
  boot_nodes(3, three);
  const double panic = time_panic_detection();
  baseline_booted_.seconds_since_request.push_back(bare);
  node_to_baseline_ratio_.values.push_back(one / bare);
  three_nodes_to_one_ratio_.values.push_back(three / one);
  qemu_exit_detection_time_.values.push_back(exit);
  panic_detection_time_.values.push_back(panic);
  return fmt::format(
      "bare {:.2f} s, one node {:.2f} s ({:.2f}), three {:.2f} s ({:.2f}), panic noticed after {:.3f} s, killed QEMU after {:.3f} s",
      bare, one, one / bare, three, three / one, panic, exit);
}

std::string BootBenchmark::format_boot_stage_times() const {
  std::string out = "median seconds since the node was requested (in brackets: since the previous stage)\n";
  double before = 0;
  for (const BootStage* stage : {&qemu_started_, &kernel_started_, &init_started_, &sshd_listening_,
                                 &ssh_connected_, &first_command_done_}) {
    if (stage->seconds_since_request.empty()) continue;
    const double at = median(stage->seconds_since_request);
    out += fmt::format("  {:<34} {:>6.3f} ({:+.3f})\n", stage->name, at, at - before);
    before = at;
  }
  if (!baseline_booted_.seconds_since_request.empty())
    out += fmt::format("  {:<34} {:>6.3f}\n", baseline_booted_.name,
                       median(baseline_booted_.seconds_since_request));
  return out;
}

}  // namespace o2lab
