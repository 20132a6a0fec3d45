// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which time is wrong on one node: its wall clock jumps, its clocks drift, or it gets too little CPU
// time.
#include <gtest/gtest.h>

#include "caseapi/lab.h"

namespace o2lab {
namespace node_clock_cases {

/// Returns the wall clock time of `node` at its last heartbeat. The kernel uses that time as the heartbeat
/// sequence number.
int64_t wall_time_of_last_heartbeat(Lab& lab, int node) {
  for (const HeartbeatBlock& block : lab.read_heartbeat(lab.heartbeat_region()))
    if (block.slot == node) return static_cast<int64_t>(block.sequence);
  return 0;
}

void expect_clock_jump_in_heartbeat(Lab& lab, std::chrono::seconds by) {
  lab.wait_heartbeat_write(lab.node(3));
  lab.wait_heartbeat_write(lab.node(3));
  // Both heartbeat blocks were written within seconds of each other, so a large difference is the clock step.
  const int64_t ahead = wall_time_of_last_heartbeat(lab, 3) - wall_time_of_last_heartbeat(lab, 1);
  EXPECT_LT(std::abs(ahead - by.count()), 1800) << "the heartbeat does not show the step: " << ahead << " s";
}

/// Makes the wall clock of node 3 jump by `by` under load. Then waits long enough to see a wrong down event
/// or quorum decision, if the jump causes one.
void expect_clock_step_harmless(Lab& lab, std::chrono::seconds by) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  const auto other = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(5, 60s);
  const size_t before = lab.events().position();
  {
    const Undo step = lab.step_clock(lab.node(3), by);
    if (lab.has_disk_heartbeat()) expect_clock_jump_in_heartbeat(lab, by);
    const auto now = [&](int node) { return std::stoll(lab.node(node).sh("date +%s")); };
    EXPECT_LT(std::abs(now(3) - now(1) - by.count()), 1800) << "the clock of node 3 was not stepped";
    lab.let_pass("time for a down event or a quorum decision", time_to_detect_and_fence(lab));
    writer->wait_for(5, 60s);
  }
  if (lab.has_disk_heartbeat()) lab.wait_heartbeat_write(lab.node(3));
  lab.let_pass("time for a down event after the clock is set back", lab.stack().bounds().dead_latest);
  writer->wait_for(5, 60s);
  other->wait_for(5, 60s);
  expect_all_alive(lab, before);
  writer->stop();
  other->stop();
  lab.check_appended(lab.node(2), *writer);
}

LAB_CASE(
    NodeClock, AnHourForwardFencesNobody, Nightly(),
    Guards("a wall clock that jumps one hour ahead and back does not stop heartbeat and fences no node")) {
  expect_clock_step_harmless(lab, 1h);
}

LAB_CASE(
    NodeClock, AnHourBackwardFencesNobody, Nightly(),
    Guards(
        "a wall clock that jumps one hour back and ahead again does not stop heartbeat and fences no node")) {
  expect_clock_step_harmless(lab, -1h);
}

/// Returns the rate of the clock of node 3 relative to the clock of the host.
double node_to_host_clock_ratio(Lab& lab) {
  const auto read_clocks = [&] {
    long long ns = 0;
    const TimePoint before = Clock::now();
    EXPECT_EQ(std::sscanf(lab.node(3).sh("o2work now").c_str(), "now %lld", &ns), 1);
    return std::pair{before + (Clock::now() - before) / 2, from_ns(ns)};
  };
  const auto [host_begin, guest_begin] = read_clocks();
  lab.let_pass("measure the clock rate of node 3", 20s);
  const auto [host_end, guest_end] = read_clocks();
  return to_seconds(guest_end - guest_begin) / to_seconds(host_end - host_begin);
}

/// Makes the clocks of node 3 run `percent` too fast. Then waits long enough to see a wrong down event or
/// quorum decision, if the drift causes one.
void expect_drift_harmless(Lab& lab, int percent) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  const size_t before = lab.events().position();
  const Undo drift = lab.drift_clock(lab.node(3), percent);
  const double rate_error = node_to_host_clock_ratio(lab) - 1;
  EXPECT_GT(rate_error * percent, 0.03 * std::abs(percent)) << "the clock did not drift";
  lab.let_pass("time for a down event or a quorum decision", time_to_detect_and_fence(lab));
  writer->wait_for(10, 60s);
  expect_all_alive(lab, before);
  writer->stop();
  lab.check_appended(lab.node(1), *writer);
}

LAB_CASE(NodeClock, TenPercentFastFencesNobody, Nightly(),
         Guards("a node whose clocks run 10 % fast is neither declared dead nor fenced")) {
  expect_drift_harmless(lab, 10);
}

LAB_CASE(NodeClock, TenPercentSlowFencesNobody, Nightly(),
         Guards("a node whose clocks run 10 % slow is neither declared dead nor fenced")) {
  expect_drift_harmless(lab, -10);
}

LAB_CASE(NodeClock, AFifthOfACpuFencesNobody, Nightly(), RealTime(),
         Guards("a node limited to 20 % of its CPU time is neither declared dead nor fenced")) {
  const auto writer = lab.append(lab.node(3), "/mnt/log3");
  const auto other = lab.append(lab.node(1), "/mnt/log1");
  writer->wait_for(5, 60s);
  const size_t before = lab.events().position();
  {
    const Undo slow = lab.slow_cpu(lab.node(3), 20);
    const auto busy = lab.node(3).start("while :; do :; done");
    const Duration used = lab.node(3).cpu_time();
    const TimePoint begun = Clock::now();
    lab.let_pass("node 3 is slow", time_to_detect_and_fence(lab));
    EXPECT_LT(to_seconds(lab.node(3).cpu_time() - used), 0.5 * to_seconds(Clock::now() - begun))
        << "the CPU limit had no effect";
    writer->wait_for(5, 120s);
  }
  writer->wait_for(5, 60s);
  other->wait_for(5, 60s);
  expect_all_alive(lab, before);
  writer->stop();
  lab.check_appended(lab.node(1), *writer);
}

}  // namespace node_clock_cases
}  // namespace o2lab
