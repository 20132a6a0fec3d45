// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/clock_lag.h"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include "base/text/pattern.h"
#include "base/text/strings.h"
#include "cluster/topology.h"
#include "judge/dlm/dlm_wait_audit.h"
#include "judge/fencing/silence_audit.h"

namespace o2lab {

namespace {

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

bool is_lockup(const CaseKernelReport& report) {
  return report.kind.ends_with("_lockup") || report.kind == "hung_task" || report.kind == "rcu_stall";
}

/// A node that spins on a starved CPU lags too, so the host must have taken nearly all of the time.
ExplainingLag lag_to_lock_up(const CaseKernelReport& report) {
  constexpr int kDefaultSeconds = 20;
  static const Pattern length("(?:for more than |stuck for )([0-9]+) ?s");
  const auto match = length.find_first(report.text.substr(0, 300));
  const Duration time = 1s * parse_number<int>(match ? match->groups.at(1) : "").value_or(kDefaultSeconds);
  return {time * 9 / 10, time};
}

/// Returns nothing if no timing can cause the finding.
std::optional<ExplainingLag> lag_to_cause(const CaseResult& result, const Finding& finding) {
  if (finding.explaining_lag) return finding.explaining_lag;
  if (finding.kind == FindingKind::kernel_report)
    for (const CaseKernelReport& report : result.kernel_reports)
      if (report.title == finding.seen && is_lockup(report)) return lag_to_lock_up(report);
  if (finding.kind == FindingKind::kernel_report || finding.kind == FindingKind::death ||
      finding.audit == kDownNodeStoppedHeartbeatAuditName)
    return lag_to_lose_member(result);
  if (finding.audit == kDlmWaitAuditName) return lag_to_exhaust(kMaxDlmPause);
  if (const auto metric = result.facts.find(kHangMetric);
      metric != result.facts.end() && &finding == &result.messages.front())
    return lag_to_exhaust(std::chrono::round<Duration>(metric->second * 1s));
  return std::nullopt;
}

/// Returns the lag that explains the finding as text, or an empty string.
std::string proof_against_host(const CaseResult& result, const Finding& finding, const HostLag& lag) {
  std::optional<ExplainingLag> needed = lag_to_cause(result, finding);
  TimePoint at = finding.at.value_or(result.ended);
  for (const AuditResult& audit : result.audits)
    if (audit.timed_out && audit.name == finding.audit) {
      needed = lag_to_exhaust(audit.took);
      at += audit.took;  // the finding has the time at which the audit began
    }
  if (!needed) return "";
  // These findings have the time at which a heartbeat or a death was due.
  if (finding.audit == kDownNodeStoppedHeartbeatAuditName || finding.kind == FindingKind::missing_death) {
    at += needed->length;
    needed->window += needed->length;
  }
  const Duration seen = lag.between(at - needed->window, at);
  if (seen == 0s || seen < needed->length) return "";
  return fmt::format("the host delayed its nodes for {} of the last {}", human(seen), human(needed->window));
}

/// The case goes on after an interval outside its bounds. Any other failure ends it, and may have
/// consequences.
bool is_explained_by_lag(const CaseResult& result, const HostLag& lag) {
  bool has_ended = false;
  for (const Finding& finding : result.messages) {
    if (finding.kind == FindingKind::note) continue;
    const bool needs_proof = !has_ended || finding.kind == FindingKind::kernel_report;
    if (finding.of_data || (needs_proof && proof_against_host(result, finding, lag).empty())) return false;
    has_ended = has_ended || finding.kind != FindingKind::interval;
  }
  return true;
}

}  // namespace

bool has_lasting_lockup(const CaseResult& result) {
  std::set<int> nodes;
  for (const CaseKernelReport& report : result.kernel_reports)
    if (is_lockup(report) && report_caused_case_failure(result, report) && !nodes.insert(report.node).second)
      return true;
  return !nodes.empty() && (std::ranges::count(result.messages, FindingKind::timeout, &Finding::kind) > 0 ||
                            std::ranges::any_of(result.audits, &AuditResult::timed_out));
}

bool has_definite_kernel_bug_report(const CaseResult& result) {
  return std::any_of(result.kernel_reports.begin(), result.kernel_reports.end(),
                     [&](const CaseKernelReport& report) {
                       return shows_kernel_bug(report) && report_caused_case_failure(result, report);
                     });
}

bool had_failed_before(const CaseResult& result, const Finding& host_failure) {
  // A node may notice the death of its disk's server before the runner does.
  constexpr Duration kMaxDetectionDelay = 5s;
  return host_failure.at && std::ranges::any_of(result.messages, [&](const Finding& one) {
           // The time of an audit's finding is the start of the audits.
           return one.failure != FailureClass::none && one.kind != FindingKind::audit && one.at &&
                  *one.at + kMaxDetectionDelay < *host_failure.at;
         });
}

Duration HostLag::between(TimePoint from, TimePoint to) const {
  std::vector<LagPeriod> sorted = periods;
  std::ranges::sort(sorted, {}, &LagPeriod::from);
  Duration sum = at_unknown_times;
  TimePoint counted = from;
  for (const LagPeriod& period : sorted)
    if (const TimePoint begin = std::max(period.from, counted), end = std::min(period.to, to); begin < end) {
      sum += end - begin;
      counted = end;
    }
  return std::min(sum, to - from);
}

HostLag host_lag_of(const LabClock* clock, Accel accel, Duration cpu) {
  if (clock == nullptr) return {};
  // With KVM and a constant rate, the lab clock also runs faster while the guest computes.
  return {clock->lag_periods(), accel == Accel::kvm ? cpu * (clock->clock_speed().busy_factor - 1) : 0s};
}

ExplainingLag lag_to_miss_bounds(Duration measured, Duration lower, Duration upper) {
  // An event seems early if the host has delayed the last heartbeat or message before the fault.
  return {std::max(measured - upper, lower - measured), std::max(measured, upper)};
}

ExplainingLag lag_to_exhaust(Duration timeout) {
  return {timeout / 2, timeout};
}

ExplainingLag lag_to_lose_member(const CaseResult& result) {
  Duration timeout = Topology().token;
  if (const auto token = result.facts.find(kTokenMetric); token != result.facts.end())
    timeout = std::chrono::round<Duration>(token->second * 1s);
  if (const auto& cluster = result.cluster; cluster && cluster->other_stack.empty())
    timeout =
        std::min<Duration>(cluster->idle_timeout, cluster->heartbeat_period * (cluster->dead_threshold - 1));
  // The last sign of life may be 2 s old. A fence for the quorum comes up to two more timeouts later.
  return {std::max<Duration>(timeout - 2s, timeout / 2), 3 * timeout};
}

std::string clock_lag_reason(const CaseResult& result, ClockSpeed pace, const HostLag& lag) {
  const bool failed = result.verdict == Verdict::fail || result.verdict == Verdict::error;
  if (!failed || pace.is_real_time() || result.messages.empty() || has_lasting_lockup(result)) return {};
  // On a constant clock, a spinning kernel causes lag by itself.
  for (const CaseKernelReport& report : result.kernel_reports)
    if (cannot_be_caused_by_slow_node(result, report) ||
        (pace.is_constant() && is_lockup(report) && report_caused_case_failure(result, report)))
      return {};
  if (!is_explained_by_lag(result, lag)) return {};
  const std::string proof = proof_against_host(result, result.messages.front(), lag);
  return proof.empty() ? "" : fmt::format("with --clock {}, {}: {}", text_of(pace), proof, result.reason());
}

}  // namespace o2lab
