// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bench/bench_rounds.h"

#include <signal.h>

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "base/error.h"
#include "base/strings.h"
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

bool is_ready_line(const Event& event) {
  return event.is(event_type::kConsoleLine) && contains(event.fields.value("text", ""), "o2lab: ready node=");
}

/// Parses the number of seconds that follows `mark` in `text`. Returns zero if `mark` is absent.
Duration guest_time(const std::string& text, const std::string& mark) {
  const size_t at = text.find(mark);
  const double seconds = at == std::string::npos ? 0 : std::strtod(text.c_str() + at + mark.size(), nullptr);
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

}  // namespace

Cluster& BenchBootRounds::boot_nodes(int nodes, double& seconds) {
  const size_t since = lab_.context().events().position();
  Cluster& cluster = boot_until_answered(lab_, nodes, seconds);
  const TimePoint answered = Clock::now();
  if (nodes == 1) record_stages(cluster.node(1), since, answered);
  return cluster;
}

double BenchBootRounds::time_kill(Node& node) {
  const pid_t pid = node.domain().pid();
  if (pid <= 0) fail(ErrorKind::infra, "{}: the pid of its QEMU process is unknown", node.name());
  std::optional<TimePoint> killed_at;
  try {
    lab_.context().hub().wait("the death of a QEMU to be noticed", Deadline::in(10s), [&] {
      if (!killed_at) {
        killed_at = Clock::now();
        ::kill(pid, SIGKILL);
      }
      return Seen{false, "not noticed yet"};
    });
  } catch (const Error& error) {
    if (stop_.raised() || !killed_at || error.kind() == ErrorKind::timeout) throw;
  }
  return to_seconds(Clock::now() - *killed_at);
}

double BenchBootRounds::time_panic() {
  CaseSpec spec = booted_spec(1);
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

void BenchBootRounds::record_stages(Node& node, size_t since, TimePoint answered) {
  EventLog& events = lab_.context().events();
  const auto record = [&](Stage& stage, std::optional<TimePoint> at) {
    if (at) stage.at.push_back(to_seconds(*at - node.asked_at()));
  };
  record(started_, first_event_time(events, since, event_type::kDomainStarted));
  const std::vector<Event> ready = events.since(since, is_ready_line);
  if (!ready.empty()) {
    // The node's "o2lab: ready" console line reports the guest's uptime as "boot=SECONDS". Subtracting that
    // uptime from the line's arrival time gives the host time at which dmesg timestamps are zero.
    const std::string text = ready[0].fields.value("text", "");
    const TimePoint zero = ready[0].at - guest_time(text, "boot=");
    record(kernel_, zero);
    const std::string init = node.run("dmesg | grep ' as init process'").out;
    if (!init.empty()) record(init_, zero + guest_time(init, "["));
    record(ready_, ready[0].at);
  }
  record(connected_, first_event_time(events, since, event_type::kSshReady));
  record(answered_, answered);
}

void BenchBootRounds::warm_up() {
  Node& node = lab_.boot(booted_spec(1)).node(1);
  bare_.cmdline = bare_cmdline(node.sh("cat /proc/cmdline"));
  time_kill(node);
  boot_bare(bare_, stop_);
}

std::string BenchBootRounds::run_round() {
  double bare = 0, one = 0, three = 0, exit = 0;
  // The baseline VM and the lab node take turns to boot first, so that a drift in host speed favours neither.
  const auto boot_one = [&] { exit = time_kill(boot_nodes(1, one).node(1)); };
  if (round_++ % 2 == 0) {
    bare = to_seconds(boot_bare(bare_, stop_));
    boot_one();
  } else {
    boot_one();
    bare = to_seconds(boot_bare(bare_, stop_));
  }
  boot_nodes(3, three);
  const double panic = time_panic();
  bare_boot_.at.push_back(bare);
  boot_.values.push_back(one / bare);
  together_.values.push_back(three / one);
  exit_.values.push_back(exit);
  panic_.values.push_back(panic);
  return fmt::format(
      "bare {:.2f} s, one node {:.2f} s ({:.2f}), three {:.2f} s ({:.2f}), panic noticed after {:.3f} s, killed QEMU after {:.3f} s",
      bare, one, one / bare, three, three / one, panic, exit);
}

std::string BenchBootRounds::stages() const {
  std::string out = "median seconds since the node was requested (in brackets: since the previous stage)\n";
  double before = 0;
  for (const Stage* stage : {&started_, &kernel_, &init_, &ready_, &connected_, &answered_}) {
    if (stage->at.empty()) continue;
    const double at = median(stage->at);
    out += fmt::format("  {:<34} {:>6.3f} ({:+.3f})\n", stage->name, at, at - before);
    before = at;
  }
  if (!bare_boot_.at.empty())
    out += fmt::format("  {:<34} {:>6.3f}\n", bare_boot_.name, median(bare_boot_.at));
  return out;
}

}  // namespace o2lab
