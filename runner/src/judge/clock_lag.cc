// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/clock_lag.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/pattern.h"
#include "base/strings.h"

namespace o2lab {

namespace {

/// The nodes may lag behind the accelerated lab clock by this much without affecting a verdict, because the
/// time limits of cases include a margin for busy hosts.
constexpr Duration kMaxHarmlessClockLag = 300ms;

/// A time limit has a margin of at least a tenth, so a shorter lag cannot make a wait expire.
constexpr double kMaxHangPerLag = 10;

/// Returns true if the panic was caused by a timeout or was requested.
bool is_timeout_panic(const std::string& title) {
  // These titles come from kernel/watchdog.c, hung_task.c and rcu/tree_stall.h, from a timer that never
  // ticked, and from an init that exited. sbd and Pacemaker panic a node through sysrq.
  constexpr std::array<std::string_view, 8> reasons{"lockup", "LOCKUP",    "hung_task", "RCU Stall",
                                                    "timer",  "kill init", "sysrq",     "NMI"};
  return std::any_of(reasons.begin(), reasons.end(),
                     [&](std::string_view reason) { return contains(title, reason); });
}

/// Returns true for reports that show a kernel bug regardless of timing or hardware faults.
bool shows_kernel_bug(const CaseKernelReport& report) {
  constexpr std::array<std::string_view, 8> kinds{"warning",      "bug",   "oops",  "lockdep",
                                                  "atomic_sleep", "kasan", "ubsan", "memory_leak"};
  return std::find(kinds.begin(), kinds.end(), report.kind) != kinds.end();
}

/// Returns true if the report failed the case. The result also stores reports that the case provoked on
/// purpose.
bool report_caused_case_failure(const CaseResult& result, const CaseKernelReport& report) {
  return std::any_of(result.messages.begin(), result.messages.end(), [&](const Finding& finding) {
    return finding.kind == FindingKind::kernel_report && finding.seen == report.title;
  });
}

/// True for kernel reports that a slow node cannot cause.
bool cannot_be_caused_by_slow_node(const CaseResult& result, const CaseKernelReport& report) {
  return shows_kernel_bug(report) ||
         (report_caused_case_failure(result, report) &&
          (report.kind == "ocfs2_error" || (report.kind == "panic" && !is_timeout_panic(report.title))));
}

/// Returns the length of the hang that has failed the case first; zero for any other failure.
double seconds_of_hang(const CaseResult& result) {
  if (const auto metric = result.facts.find(kHangMetric); metric != result.facts.end()) return metric->second;
  if (result.messages.empty()) return 0;
  const Finding& first = result.messages.front();
  for (const AuditResult& audit : result.audits)
    if (audit.timed_out && audit.name == first.audit) return to_seconds(audit.took);
  static const Pattern length("(?:for more than |stuck for )([0-9]+) ?s");
  for (const CaseKernelReport& report : result.kernel_reports)
    if (const auto match = length.find_first(report.text.substr(0, 300)); match && report.title == first.seen)
      return parse_number<double>(match->groups.at(1)).value_or(0);
  return 0;
}

}  // namespace

bool has_definite_kernel_bug_report(const CaseResult& result) {
  return std::any_of(result.kernel_reports.begin(), result.kernel_reports.end(),
                     [&](const CaseKernelReport& report) {
                       return shows_kernel_bug(report) && report_caused_case_failure(result, report);
                     });
}

Duration total_clock_lag(const LabClock* clock, Accel accel, Duration cpu) {
  if (clock == nullptr) return Duration::zero();
  // With KVM and a constant rate, the lab clock also runs faster while the guest
  // computes, and that extra time counts as lag.
  return clock->total_lag() +
         (accel == Accel::kvm ? cpu * (clock->clock_speed().busy_factor - 1) : Duration::zero());
}

std::string clock_lag_reason(const CaseResult& result, ClockSpeed pace, Duration lag) {
  const bool failed = result.verdict == Verdict::fail || result.verdict == Verdict::error;
  if (!failed || pace.is_real_time() || lag < kMaxHarmlessClockLag ||
      seconds_of_hang(result) > kMaxHangPerLag * to_seconds(lag) ||
      std::any_of(result.messages.begin(), result.messages.end(),
                  [](const Finding& finding) { return finding.of_data; }) ||
      std::any_of(
          result.kernel_reports.begin(), result.kernel_reports.end(),
          [&](const CaseKernelReport& report) { return cannot_be_caused_by_slow_node(result, report); }))
    return {};
  // Unless a time limit has expired, a check of a script is as final as in real time. A retry would sit
  // through the kernel's timeouts, and could hide a rare bug.
  if (!pace.is_constant() && !result.facts.contains(kHangMetric) && !result.messages.empty() &&
      result.messages.front().kind == FindingKind::check && result.messages.front().file.ends_with(".sh"))
    return {};
  return fmt::format("with --clock {}, its nodes were {} late in total: {}", text_of(pace), human(lag),
                     result.reason());
}

}  // namespace o2lab
