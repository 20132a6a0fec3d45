// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/host/clock_check.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/files/temporary_dir.h"
#include "base/text/strings.h"
#include "base/time/pass_time.h"
#include "kernel/custom_kernels.h"
#include "worker/manual_lab.h"

namespace o2lab {

namespace {

/// The lab time that a loaded host may add to a command. It is half of a heartbeat period.
constexpr Duration kMaxCommandDelay = 1s;

/// The time of a node minus the time of the lab.
struct NodeClockOffset {
  Duration value{}, uncertainty = Duration::max();
};

NodeClockOffset measure_clock_offset(Node& node) {
  NodeClockOffset best;
  for (int i = 0; i < 3; ++i) {
    const CommandResult reply = node.run("o2work now", 30s);
    const Duration half = (reply.finished - reply.started) / 2;
    const TimePoint there = from_ns(std::stoll(split_words(reply.check().out).at(1)));
    if (half < best.uncertainty) best = {there - (reply.started + half), half};
  }
  return best;
}

class ClockChecker {
 public:
  ClockChecker(Cluster& cluster, WaitHub& hub)
      : cluster_(cluster), hub_(hub), last_cpu_(cluster.topology().vcpus - 1) {
    for (Node* node : cluster.nodes()) first_offsets_[node->number()] = measure_clock_offset(*node);
  }

  ClockCheck check_skipped_sleep() {
    constexpr Duration kSleep = 120s;
    const auto [lab, host] = time_on_last_cpu(fmt::format("sleep {}", kSleep / 1s));
    return {"skipped sleep", std::chrono::abs(lab - kSleep) < kMaxCommandDelay && host < kSleep / 4,
            fmt::format("a sleep of {} s took {:.2f} s on the lab's clock, and {:.2f} s on the host's",
                        kSleep / 1s, to_seconds(lab), to_seconds(host))};
  }

  ClockCheck check_busy_cpu() {
    constexpr Duration kWork = 200ms;
    const Duration host =
        time_on_last_cpu(fmt::format("timeout {} sha1sum /dev/zero || [ $? = 124 ]", to_seconds(kWork)))
            .second;
    return {"busy CPU", host >= kWork,
            fmt::format("computing for {} ms took {} ms on the host's clock", kWork / 1ms, host / 1ms)};
  }

  /// Two CPUs pass their time back and forth, with sleeps of up to 2 ms. A lost wakeup would wait for an
  /// unrelated timer.
  ClockCheck check_wakeups() {
    constexpr int kRounds = 300;
    constexpr const char* kPlayer = R"(for ((i = 0; i < $0; i++)); do
  read -t 0.00$((RANDOM % 2))$((RANDOM % 10)) <&3; (($1)) || echo ${EPOCHREALTIME/./}
  read sent; delays+=($((${EPOCHREALTIME/./} - sent))); ((!$1)) || echo ${EPOCHREALTIME/./}
done; printf "%s\n" ${delays[*]} >/run/delays$1)";
    const std::string output = cluster_.node(1).sh(
        fmt::format(
            "cd /run; mkfifo ball silence; exec 3<>silence; taskset -c 0 bash -c '{0}' {1} 0 <ball | taskset -c {2} bash -c '{0}' {1} 1 >ball; cat delays0 delays1",
            kPlayer, kRounds, last_cpu_),
        30s);
    std::multiset<Duration> delays;
    for (const std::string& word : split_words(output))
      delays.insert(parse_number<int64_t>(word).value_or(-1) * 1us);
    if (delays.empty()) return {"wakeups", false, "the node has reported none"};
    const Duration min = *delays.begin(), max = *delays.rbegin();
    return {"wakeups", min >= 0s && max < kMaxCommandDelay / 4,
            fmt::format("{} messages between the CPUs of a node took {} to {} us", delays.size(), min / 1us,
                        max / 1us)};
  }

  /// Consecutive timers are on different nodes, and are set in the reverse of the order in which they expire.
  ClockCheck check_timer_order() {
    constexpr int kTimers = 8, kSecondsApart = 2;
    std::map<int, std::string> commands;
    for (int timer = kTimers; timer > 0; --timer)
      commands[1 + timer % 2] += fmt::format("taskset -c {0} sh -c 'sleep {1}; echo {1}' & ",
                                             timer / 2 % 2 * last_cpu_, timer * kSecondsApart);
    std::vector<std::unique_ptr<RemoteProcess>> processes;
    processes.reserve(commands.size());
    for (const auto& [node, command] : commands)
      processes.push_back(cluster_.node(node).start(command + "wait"));
    std::multimap<TimePoint, int> expired;
    Duration max_error{};
    for (const std::unique_ptr<RemoteProcess>& process : processes) {
      const TimePoint started = process->wait(Deadline::in(60s)).started;
      for (const StampedLine& line : process->lines()) {
        const int seconds = parse_number<int>(line.text).value_or(0);
        expired.emplace(line.at, seconds);
        max_error = std::max(max_error, std::chrono::abs(line.at - started - seconds * 1s));
      }
    }
    const bool in_order = std::ranges::is_sorted(expired, {}, [](const auto& one) { return one.second; });
    return {"order of timers", expired.size() == kTimers && in_order && max_error < kMaxCommandDelay,
            fmt::format("{} of {} timers on two nodes expired {}, with an error of at most {} ms",
                        expired.size(), kTimers, in_order ? "in order" : "out of order", max_error / 1ms)};
  }

  ClockCheck check_agreement() {
    constexpr Duration kMaxDrift = 50ms;
    bool passed = true;
    std::vector<std::string> drifts;
    for (const auto& [node, first] : first_offsets_) {
      const NodeClockOffset now = measure_clock_offset(cluster_.node(node));
      const Duration drift = now.value - first.value;
      passed = passed && std::chrono::abs(drift) < kMaxDrift + first.uncertainty + now.uncertainty;
      drifts.push_back(fmt::format("node{} {:+} ms", node, drift / 1ms));
    }
    return {"clocks of nodes", passed,
            fmt::format("drift from the lab's clock: {}", fmt::join(drifts, ", "))};
  }

  /// Checkpoints and gdb also depend on a clock that stands still in a stopped guest.
  ClockCheck check_pause() {
    Node& node = cluster_.node(2);
    const NodeClockOffset before = measure_clock_offset(node);
    node.suspend();
    const TimePoint paused_at = Clock::now();
    sleep_interruptibly_until(hub_, "the end of the pause", paused_at + 10s);
    const Duration paused = Clock::now() - paused_at;
    node.resume();
    const Duration missed = before.value - measure_clock_offset(node).value;
    return {"paused node", std::chrono::abs(missed - paused) < kMaxCommandDelay,
            fmt::format("its clock stood still for {:.2f} s in a pause of {:.2f} s", to_seconds(missed),
                        to_seconds(paused))};
  }

 private:
  /// Returns the duration of the command on the lab's clock and on the host's.
  std::pair<Duration, Duration> time_on_last_cpu(const std::string& command) {
    const HostClock::time_point began = HostClock::now();
    const CommandResult result =
        cluster_.node(1).run(fmt::format("taskset -c {} {}", last_cpu_, command), 150s);
    return {result.check().finished - result.started, HostClock::now() - began};
  }

  Cluster& cluster_;
  WaitHub& hub_;
  int last_cpu_;
  std::map<int, NodeClockOffset> first_offsets_;
};

}  // namespace

std::vector<ClockCheck> check_clock_under_kvm(RunOptions options, const StopFd& stop) {
  const TemporaryDir results(fs::temp_directory_path());
  options.results_dir = results.path();
  options.accel = Accel::kvm;
  options.clock = parse_clock_speed("auto");
  options.kvm_may_skip_time = true;
  const BusyScope at_work;
  ManualLab lab(options, stop);
  CaseSpec spec;
  spec.suite = "doctor";
  spec.nodes = 2;
  spec.ready = Ready::booted;
  if (too_many_cpus_reason(lab.context().kernel(options.flavour), 2).empty()) spec.requirements.cpus = 2;
  std::vector<ClockCheck> out;
  try {
    ClockChecker checker(lab.restore(spec), lab.context().hub());
    for (const auto check :
         {&ClockChecker::check_busy_cpu, &ClockChecker::check_wakeups, &ClockChecker::check_skipped_sleep,
          &ClockChecker::check_timer_order, &ClockChecker::check_agreement, &ClockChecker::check_pause})
      out.push_back((checker.*check)());
  } catch (const Error& error) {
    if (stop.raised() || error.kind() == ErrorKind::environment) throw;
    const std::string cause = take_clock_error();
    out.push_back({"nodes under KVM", false, cause.empty() ? first_line(error.what()) : cause});
  }
  return out;
}

}  // namespace o2lab
