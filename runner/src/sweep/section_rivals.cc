// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/section_rivals.h"

#include <algorithm>

#include "base/time/lab_clock.h"
#include "bugs/kernel_bugs.h"
#include "caseapi/trigger_engine.h"
#include "judge/notice_interrupt.h"

namespace o2lab {

std::string read_status_command(Lab& lab) {
  std::string files = "/sys/kernel/config/cluster/*/*/*/* /sys/kernel/config/dlm/cluster/*/*/* ";
  if (lab.has_o2cb())
    files += fmt::format("o2net/* o2hb/* o2hb/*/* o2dlm/*/{} ",
                         avoid_known_bug(lab, "dlm-state-after-domain") ? "[!d]*" : "*");
  else
    files += "dlm/* dlm/comms/*/* /sys/kernel/dlm/*/* ";
  if (lab.topology().file_system == "gfs2")
    files += fmt::format("gfs2/*/{} /sys/fs/gfs2/*/* /sys/fs/gfs2/*/lock_module/*",
                         avoid_known_bug(lab, "gfs2-glockfd-crashes") ? "gl*s" : "gl*");
  else
    files += fmt::format("ocfs2/*/{}", avoid_known_bug(lab, "fs-state-after-recovery") ? "[!f]*" : "*");
  // Files come and go, and some cannot be read.
  return fmt::format("cd /sys/kernel/debug; cat {} 2>&- || :", files);
}

SectionRivals::SectionRivals(Lab& lab, NodeJobs& jobs, bool uses_shared_lock)
    : lab_(lab),
      jobs_(jobs),
      uses_shared_lock_(uses_shared_lock),
      stalls_(lab.triggers().section_stalls()),
      read_status_(stalls_.empty() ? "" : read_status_command(lab)) {
  if (!stalls_.empty()) thread_ = std::jthread([this](const std::stop_token& stop) { accompany(stop); });
}

bool SectionRivals::has_stalled() const {
  return std::ranges::any_of(stalls_, &TriggeredFault::has_fired);
}

bool SectionRivals::is_stalled() const {
  return std::ranges::any_of(stalls_,
                             [](const TriggeredFault& one) { return one.has_fired() && !one.is_over(); });
}

void SectionRivals::extend_stall(Duration time) {
  const TimePoint wanted = Clock::now() + time;
  for (TimePoint old = release_at_; old < wanted && !release_at_.compare_exchange_weak(old, wanted);) {
  }
}

void SectionRivals::accompany(const std::stop_token& stop) {
  const BusyScope busy;
  TriggerEngine& triggers = lab_.triggers();
  triggers.wait_at_most(24h, [&] { return stop.stop_requested() || is_stalled(); });
  if (!is_stalled()) return;
  extend_stall();
  try {
    const auto stall = std::ranges::find_if(stalls_, &TriggeredFault::has_fired);
    jobs_.start(stall->wait(0s), "read the status files", "status", read_status_, NodeJobs::Order::at_once);
    for (const int node : uses_shared_lock_ ? NodeSet{1, 2} : NodeSet())
      jobs_.start(node, "use a shared lock", "rival", "read x </mnt/log || :; echo >>/mnt/log",
                  NodeJobs::Order::at_once);
  } catch (const std::exception& error) {
    notice_interrupt(lab_.record());
    if (!lab_.record().failed())
      lab_.record().fail(FailureClass::expectation, fmt::format("cannot start a rival: {}", error.what()));
  }
  triggers.wait_at_most(
      24h, [&] { return stop.stop_requested() || !is_stalled() || Clock::now() >= release_at_.load(); });
  // After a failure, the state of the nodes is saved with the stall in force.
  if (!stop.stop_requested()) std::ranges::for_each(stalls_, &TriggeredFault::release);
}

void SectionRivals::finish() {
  lab_.wait_until("the end of the hold or park", 30min, [&] { return PredicateResult{!is_stalled(), ""}; });
  thread_ = {};
  std::ranges::for_each(stalls_, &TriggeredFault::release);
}

}  // namespace o2lab
