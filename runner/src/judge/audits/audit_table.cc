// SPDX-License-Identifier: GPL-2.0-or-later
// The table of audits and the functions that run it. To add an audit, write a file NAME_audit.cc with one
// function and add a row to kAudits.
#include "judge/audits/audit_table.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "judge/audits/audit_checks.h"
#include "judge/audits/node_event_audit.h"
#include "judge/audits/rejoin_audit.h"
#include "judge/dlm/dlm_audit.h"
#include "judge/dlm/dlm_traffic_audit.h"
#include "judge/dlm/dlm_wait_audit.h"
#include "judge/events/timeline.h"
#include "judge/failure/finding_id.h"
#include "judge/fence_order_audit.h"
#include "judge/fencing/fence_audit.h"
#include "judge/fencing/sbd_record.h"
#include "judge/fencing/silence_audit.h"
#include "judge/locks/leak_audit.h"
#include "judge/volume/image_baseline.h"
#include "stack/stack.h"

namespace o2lab {

void audit_taint(AuditContext& context, AuditResult& result);
void audit_lock_state(AuditContext& context, AuditResult& result);
void audit_fsck(AuditContext& context, AuditResult& result);
void audit_deleted_files(AuditContext& context, AuditResult& result);

namespace {

bool accept_any_event(const Event&) {
  return true;
}

bool has_disk_heartbeat(const AuditContext& context) {
  return stack_of(context.topology).o2cb == HeartbeatMode::disk;
}

bool has_o2dlm(const AuditContext& context) {
  return stack_of(context.topology).o2cb.has_value();
}
bool has_no_o2cb(const AuditContext& context) {
  return !stack_of(context.topology).o2cb;
}

bool has_o2cb_and_fence_device(const AuditContext& context) {
  return !has_no_o2cb(context) && (context.topology.host_power || context.topology.watchdog);
}

bool is_race_case(const AuditContext& context) {
  return context.looks_for_races;
}

bool has_no_cluster(const AuditContext& context) {
  return context.cluster == nullptr;
}

void check_membership_views_agree(AuditContext& context, AuditResult& result) {
  audit_membership_views_agree(result, *context.cluster, *context.wait_hub, context.settle_deadline());
}

void check_survivors_noticed_node_deaths(AuditContext& context, AuditResult& result) {
  result.looked_at = "what the survivors heard";
  // Without disk heartbeat (in user mode), a node learns of a death only when userspace removes the dead
  // node's membership link in configfs.
  if (!has_disk_heartbeat(context)) {
    result.outcome = AuditResult::Outcome::skip;
    return;
  }
  context.wait_hub->wait("every survivor to hear of every death", context.settle_deadline(), [&] {
    result.findings = unnoticed_deaths(context.timeline(is_membership_event));
    return PredicateResult{result.findings.empty(), fmt::format("{}", fmt::join(result.findings, "; "))};
  });
  if (const std::string gap = node_events_incomplete_reason(context.timeline(is_membership_event));
      !gap.empty()) {
    result.outcome = AuditResult::Outcome::skip;
    result.looked_at += "; " + gap;
  }
}

void check_journals_replayed(AuditContext& context, AuditResult& result) {
  context.any_node_died =
      !context.timeline([](const Event& event) { return event.is(event_type::kNodeDied); }).empty();
  audit_journals_replayed(result, *context.cluster, *context.wait_hub, context.settle_deadline(),
                          context.volumes_expected_clean);
  // On a volume that is no longer mounted anywhere, a dead node may have left a dirty journal.
  if (!context.any_node_died)
    for (int volume = 0; volume < context.topology.volumes; ++volume)
      context.volumes_expected_clean.insert(volume);
}

/// Returns the deadline for reading what the case has written. A longer case leaves more to read.
Deadline reading_deadline(const AuditContext& context, Duration minimum) {
  const std::vector<Event> starts =
      context.timeline([](const Event& event) { return event.is(event_type::kCaseStarted); });
  const Duration case_time = starts.empty() ? Duration::zero() : Clock::now() - starts.front().at;
  return context.deadline_in(std::max(minimum, case_time / 2));
}

void check_same_content(AuditContext& context, AuditResult& result) {
  const bool omits_image = is_image_too_large_to_read(context);
  if (omits_image)
    result.missing_evidence = "the volume from the image has too many files or too much data to read";
  audit_file_contents_agree(result, *context.cluster, *context.wait_hub, context.deadline_in(60s),
                            reading_deadline(context, 120s).left(), omits_image ? "/mnt" : "");
}

void check_acknowledged_writes(AuditContext& context, AuditResult& result) {
  audit_acknowledged_writes(result, *context.cluster, context.record.acked(), reading_deadline(context, 60s));
}

void check_no_lock_resources(AuditContext& context, AuditResult& result) {
  audit_no_lock_resources_left(result, *context.cluster, *context.wait_hub);
}

void check_no_write_after_fence(AuditContext& context, AuditResult& result) {
  std::vector<std::string> gaps;
  context.recorded_disk_requests = read_disk_request_logs(context.case_dir, context.topology.nodes,
                                                          std::max(context.topology.volumes, 1), gaps);
  const std::vector<Event> all = convert_event_times_to_host_clock(context.timeline(accept_any_event));
  result = audit_writes_after_fence(all, context.recorded_disk_requests, context.heartbeat_regions);
  for (std::string& gap : heartbeats_missing_from_disk_log(all, context.recorded_disk_requests))
    gaps.push_back(std::move(gap));
  for (const std::string& gap : gaps) result.looked_at += "; " + gap;
  // An incomplete disk request log cannot prove a pass, because the missing part may contain a write by a
  // fenced node.
  if (!gaps.empty() && result.findings.empty()) result.outcome = AuditResult::Outcome::skip;
}

void check_down_nodes_stopped_heartbeating(AuditContext& context, AuditResult& result) {
  const auto all = convert_event_times_to_host_clock(
      context.timeline([](const Event& event) { return event.source != event_source::kSsh; }));
  result =
      audit_down_nodes_stopped_heartbeating(all, context.recorded_disk_requests, context.heartbeat_regions);
}

void check_node_up_down_events_alternate(AuditContext& context, AuditResult& result) {
  result = audit_up_down_events_alternate(context.timeline(is_membership_event));
}

void add_sbd_events(AuditContext& context) {
  // sbd runs only on nodes with a watchdog.
  if (context.topology.watchdog)
    for (const Event& event : sbd_events(context.recorded_disk_requests, Clock::now()))
      context.events.add(event);
}

void check_fence_precedes_lock_recovery(AuditContext& context, AuditResult& result) {
  add_sbd_events(context);
  result = audit_fence_before_lock_recovery(context.timeline(accept_any_event));
}

void check_fence_precedes_down_event(AuditContext& context, AuditResult& result) {
  add_sbd_events(context);
  result = audit_fence_order(convert_event_times_to_host_clock(context.timeline(accept_any_event)));
}

/// Runs `audit` on the capture of the case.
AuditResult audit_capture(const AuditContext& context,
                          const std::function<AuditResult(const fs::path&, const DlmTraffic&)>& audit) {
  const fs::path capture = context.case_dir / "network.pcapng";
  if (std::error_code ignored; !fs::exists(capture, ignored))
    return {.name = "",
            .outcome = AuditResult::Outcome::skip,
            .looked_at = "the network was not recorded",
            .findings = {}};
  AuditResult out =
      audit(capture, [&](const auto& visit) { read_dlm_capture(capture, visit, context.topology.numbers); });
  if (!context.timeline([](const Event& event) { return event.is(event_type::kCaptureFailed); }).empty()) {
    out.missing_evidence = "the capture is incomplete";
    if (out.findings.empty()) out.outcome = AuditResult::Outcome::skip;
  }
  return out;
}

void check_dlm_needs_no_timeout(AuditContext& context, AuditResult& result) {
  // A crash or a hang makes the other nodes wait.
  if (context.record.failed()) {
    result = {.name = "",
              .outcome = AuditResult::Outcome::skip,
              .looked_at = "the case had already failed",
              .findings = {}};
    return;
  }
  result = audit_capture(context, [&](const fs::path& capture, const DlmTraffic& traffic) {
    return audit_dlm_waits(context.timeline(accept_any_event), traffic,
                           [&] { return read_signs_of_life(capture); });
  });
}

void check_dlm_follows_its_protocol(AuditContext& context, AuditResult& result) {
  const auto is_boot_or_fault = [](const Event& event) {
    return event.is(event_type::kPowerOn) || event.source == event_source::kFault;
  };
  result = audit_capture(context, [&](const fs::path&, const DlmTraffic& traffic) {
    return audit_dlm_traffic(traffic, context.timeline(is_boot_or_fault));
  });
}

void check_host_is_clean(AuditContext& context, AuditResult& result) {
  audit_host_cleanup(result, context.runtime_dir, context.case_dir);
}

using When = Audit::When;

/// A mount can replay old data or bring back old locks, so the checks of the survivors are repeated.
void check_rejoin(AuditContext& context, AuditResult& result) {
  audit_rejoin(context, result);
  if (result.outcome == AuditResult::Outcome::skip) return;
  const auto repeat = [&](void (*check)(AuditContext&, AuditResult&)) {
    AuditResult again;
    check(context, again);
    result.findings.insert(result.findings.end(), again.findings.begin(), again.findings.end());
    if (result.missing_evidence.empty()) result.missing_evidence = again.missing_evidence;
  };
  repeat(check_acknowledged_writes);
  repeat(check_same_content);
  if (has_o2dlm(context)) repeat(audit_lock_state);
}

// After a failure, acknowledged writes are checked first. They must be present at any time, whereas the
// membership views need time to converge.
// clang-format off
constexpr Audit kAudits[] = {
    {.name = "membership_views_agree", .when = When::mounted, .run = check_membership_views_agree, .order_after_failure = 4},
    {.name = kDeathsAreNoticed, .when = When::mounted, .run = check_survivors_noticed_node_deaths, .order_after_failure = 3, .reads_o2cb_events = true},
    {.name = kJournalsReplayedAuditName, .when = When::mounted, .run = check_journals_replayed},
    {.name = "same_content_on_every_node", .when = When::mounted, .run = check_same_content, .order_after_failure = 2, .checks_data = true},
    {.name = "acknowledged_writes_present", .when = When::mounted, .run = check_acknowledged_writes, .order_after_failure = 1, .checks_data = true},
    {.name = "lock_state_agrees", .when = When::mounted, .run = audit_lock_state, .applies = has_o2dlm},
    {.name = "dead_nodes_rejoin", .when = When::mounted, .run = check_rejoin, .checks_data = true, .applies = expects_rejoin},
    {.name = "lock_objects_released", .when = When::mounted, .run = audit_lock_objects, .applies = is_race_case},
    {.name = "no_lock_resource_left", .when = When::unmounted, .run = check_no_lock_resources},
    {.name = "no_hidden_kernel_report", .when = When::unmounted, .run = audit_taint},
    {.name = "fsck_clean", .when = When::released, .run = audit_fsck, .order_after_failure = 5, .checks_data = true},
    {.name = kDeletedFilesAuditName, .when = When::released, .run = audit_deleted_files, .checks_data = true},
    {.name = kNoWriteAfterFenceAuditName, .when = When::ended, .run = check_no_write_after_fence},
    {.name = kDownNodeStoppedHeartbeatAuditName, .when = When::ended, .run = check_down_nodes_stopped_heartbeating, .applies = has_disk_heartbeat, .reads_o2cb_events = true},
    {.name = kUpDownEventsAlternateAuditName, .when = When::ended, .run = check_node_up_down_events_alternate, .reads_o2cb_events = true},
    {.name = kFenceBeforeLockRecoveryAuditName, .when = When::ended, .run = check_fence_precedes_lock_recovery, .applies = has_no_o2cb},
    {.name = kDlmWaitAuditName, .when = When::ended, .run = check_dlm_needs_no_timeout, .applies = has_no_o2cb},
    {.name = kDlmTrafficAuditName, .when = When::ended, .run = check_dlm_follows_its_protocol, .applies = has_no_o2cb},
    {.name = kFenceBeforeDown, .when = When::ended, .run = check_fence_precedes_down_event, .applies = has_o2cb_and_fence_device},
    {.name = "host_is_clean", .when = When::ended, .run = check_host_is_clean, .applies = has_no_cluster},
};
// clang-format on

}  // namespace

std::span<const Audit> all_audits() {
  return kAudits;
}

namespace {

bool applies(const Audit& audit, const AuditContext& context) {
  return audit.applies == nullptr || audit.applies(context);
}

/// Returns true if this audit examines the nodes or the volumes and has not recorded a result yet.
bool is_pending(const Audit& audit, const AuditContext& context) {
  return audit.when != Audit::When::ended && applies(audit, context) && !context.record.has_audit(audit.name);
}

void record_audit_result(AuditContext& context, const Audit& audit, AuditResult result,
                         FailureClass failure_class) {
  const TimePoint now = Clock::now();
  result.name = audit.name;
  // A finding without its own timestamp gets the start time of its audit.
  result.wrong_since.resize(result.findings.size(), now - result.took);
  nlohmann::json fields = {
      {"name", result.name}, {"looked_at", result.looked_at}, {"findings", result.findings}};
  for (const TimePoint since : result.wrong_since) fields["wrong_for_ns"].push_back((now - since).count());
  context.events.add(0, event_type::kAudit, std::move(fields));
  context.record.audit(std::move(result), failure_class);
}

void skip_audit(AuditContext& context, const Audit& audit, const std::string& reason) {
  AuditResult result;
  result.outcome = AuditResult::Outcome::skip;
  result.looked_at = reason;
  // A rejoin that has ended the case must not hide what was found before it.
  if (audit.run == audit_deleted_files)
    for (const auto& [volume, earlier] : context.unrecovered_before_rejoin)
      if (!earlier.orphans.empty() &&
          !has_only_original_orphans(earlier.orphans, check_original_image(context, volume).orphans))
        result.findings.push_back(kOrphansHeading + earlier.orphans);
  record_audit_result(context, audit, std::move(result), FailureClass::kernel);
}

}  // namespace

bool is_data_audit(const std::string& audit) {
  return std::ranges::any_of(all_audits(),
                             [&](const Audit& one) { return one.checks_data && audit == one.name; });
}

FailureClass class_after_failure(const std::string& audit) {
  return is_data_audit(audit) ? FailureClass::kernel : FailureClass::expectation;
}

void run_audits(AuditContext& context, Audit::When when) {
  for (const Audit& audit : all_audits()) {
    if (audit.when != when || !applies(audit, context)) continue;
    AuditResult result;
    const TimePoint begun = Clock::now();
    try {
      audit.run(context, result);
    } catch (const Error& error) {
      if (error.kind() != ErrorKind::check && error.kind() != ErrorKind::timeout) throw;
      result.findings.emplace_back(error.what());
      result.timed_out = error.kind() == ErrorKind::timeout;
    }
    if (audit.reads_o2cb_events && !context.missing_o2cb_events.empty())
      result.missing_evidence = context.missing_o2cb_events;
    result.took = Clock::now() - begun;
    record_audit_result(context, audit, std::move(result), FailureClass::kernel);
  }
}

void skip_audits(AuditContext& context, const std::string& reason) {
  for (const Audit& audit : all_audits())
    if (is_pending(audit, context)) skip_audit(context, audit, reason);
}

void run_audits_after_case_failure(AuditContext& context, Audit::When when) {
  const bool volumes_released = when == Audit::When::released;
  std::multimap<int, const Audit*> ordered;
  for (const Audit& audit : all_audits())
    if (audit.order_after_failure > 0 && (audit.when == Audit::When::released) == volumes_released &&
        is_pending(audit, context))
      ordered.emplace(audit.order_after_failure, &audit);
  const Deadline all = Deadline::in(volumes_released ? kLateFsckTimeout : kLateQueriesTimeout);
  for (const auto& entry : ordered) {
    const Audit& audit = *entry.second;
    const auto check = [&](AuditResult& result, Deadline until) {
      context.late_deadline = until;
      audit.run(context, result);
    };
    record_audit_result(context, audit,
                        run_audit_after_failure(audit.name, all, check,
                                                volumes_released ? kLateFsckTimeout : kLateAuditTimeout),
                        class_after_failure(audit.name));
  }
  context.late_deadline.reset();
  for (const Audit& audit : all_audits())
    if (audit.order_after_failure == 0 && is_pending(audit, context))
      skip_audit(context, audit, "after the failure: nothing was unmounted");
}

}  // namespace o2lab
