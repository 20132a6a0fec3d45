// SPDX-License-Identifier: GPL-2.0-or-later
// The table of audits and the functions that run it. To add an audit, write a file NAME_audit.cc with one
// function and add a row to kAudits.
#include "judge/audits.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "judge/audit.h"
#include "judge/dlm_audit.h"
#include "judge/fence_audit.h"
#include "judge/fence_order_audit.h"
#include "judge/node_event_audit.h"
#include "judge/sbd_record.h"
#include "judge/silence_audit.h"
#include "judge/timeline.h"
#include "stack/stack.h"

namespace o2lab {

void audit_taint(AuditContext& context, AuditResult& result);
void audit_fsck(AuditContext& context, AuditResult& result);
void audit_deleted_files(AuditContext& context, AuditResult& result);

namespace {

bool any_event(const Event&) {
  return true;
}

bool has_disk_heartbeat(const AuditContext& context) {
  return stack_of(context.topology).o2cb == HeartbeatMode::disk;
}

bool has_no_o2cb(const AuditContext& context) {
  return !stack_of(context.topology).o2cb;
}

bool has_o2cb_and_fence_device(const AuditContext& context) {
  return !has_no_o2cb(context) && (context.topology.host_power || context.topology.watchdog);
}

bool has_no_cluster(const AuditContext& context) {
  return context.cluster == nullptr;
}

void check_views_agree(AuditContext& context, AuditResult& result) {
  audit_views(result, *context.cluster, *context.hub, context.settled());
}

void check_deaths_noticed(AuditContext& context, AuditResult& result) {
  result.looked_at = "what the survivors heard";
  // Without disk heartbeat (in user mode), a node learns of a death only when userspace removes the dead
  // node's membership link in configfs.
  if (!has_disk_heartbeat(context)) {
    result.outcome = AuditResult::Outcome::skip;
    return;
  }
  context.hub->wait("every survivor to hear of every death", context.settled(), [&] {
    result.findings = unheard_deaths(context.timeline(is_membership_event));
    return Seen{result.findings.empty(), fmt::format("{}", fmt::join(result.findings, "; "))};
  });
  if (const std::string gap = gap_in_node_events(context.timeline(is_membership_event)); !gap.empty()) {
    result.outcome = AuditResult::Outcome::skip;
    result.looked_at += "; " + gap;
  }
}

void check_journals_replayed(AuditContext& context, AuditResult& result) {
  context.had_death =
      !context.timeline([](const Event& event) { return event.is(event_type::kDeath); }).empty();
  audit_journals(result, *context.cluster, *context.hub, context.settled(), context.recovered);
  // On a volume that is no longer mounted anywhere, a dead node may have left a dirty journal.
  if (!context.had_death)
    for (int volume = 0; volume < context.topology.volumes; ++volume) context.recovered.insert(volume);
}

void check_same_content(AuditContext& context, AuditResult& result) {
  audit_contents(result, *context.cluster, *context.hub, context.within(60s), context.within(120s).left());
}

void check_acknowledged_writes(AuditContext& context, AuditResult& result) {
  audit_acknowledged(result, *context.cluster, context.record.acked(), context.within(60s));
}

void check_no_lock_resources(AuditContext& context, AuditResult& result) {
  audit_lock_resources(result, *context.cluster, *context.hub);
}

void check_no_write_after_fence(AuditContext& context, AuditResult& result) {
  std::vector<std::string> gaps;
  context.disks =
      read_disk_record(context.case_dir, context.topology.nodes, std::max(context.topology.volumes, 1), gaps);
  const std::vector<Event> all = on_host_clock(context.timeline(any_event));
  result = audit_writes_after_fence(all, context.disks, context.regions);
  for (std::string& gap : heartbeats_without_writes(all, context.disks)) gaps.push_back(std::move(gap));
  for (const std::string& gap : gaps) result.looked_at += "; " + gap;
  // An incomplete disk request log cannot prove a pass, because the missing part may contain a write by a
  // fenced node.
  if (!gaps.empty() && result.findings.empty()) result.outcome = AuditResult::Outcome::skip;
}

void check_down_nodes_were_silent(AuditContext& context, AuditResult& result) {
  const auto all =
      on_host_clock(context.timeline([](const Event& event) { return event.source != event_source::kSsh; }));
  result = audit_silence(all, context.disks, context.regions);
}

void check_node_events_alternate(AuditContext& context, AuditResult& result) {
  result = audit_node_events(context.timeline(is_membership_event));
}

void add_sbd_events(AuditContext& context) {
  // sbd runs only on nodes with a watchdog.
  if (context.topology.watchdog)
    for (const Event& event : sbd_events(context.disks, Clock::now())) context.events.add(event);
}

void check_fence_before_locks(AuditContext& context, AuditResult& result) {
  add_sbd_events(context);
  result = audit_fence_before_locks(context.timeline(any_event));
}

void check_fence_before_down(AuditContext& context, AuditResult& result) {
  add_sbd_events(context);
  result = audit_fence_order(on_host_clock(context.timeline(any_event)));
}

void check_host_is_clean(AuditContext& context, AuditResult& result) {
  audit_host(result, context.runtime_dir, context.case_dir);
}

using When = Audit::When;

// After a failure, acknowledged writes are checked first. They must be present at any time, whereas the
// membership views need time to converge.
// clang-format off
constexpr Audit kAudits[] = {
    {.name = "membership_views_agree", .when = When::mounted, .look = check_views_agree, .after_failure = 4},
    {.name = kDeathsAreHeard, .when = When::mounted, .look = check_deaths_noticed, .after_failure = 3},
    {.name = kJournalsReplayed, .when = When::mounted, .look = check_journals_replayed},
    {.name = "same_content_on_every_node", .when = When::mounted, .look = check_same_content, .after_failure = 2, .of_data = true},
    {.name = "acknowledged_writes_present", .when = When::mounted, .look = check_acknowledged_writes, .after_failure = 1, .of_data = true},
    {.name = "no_lock_resource_left", .when = When::unmounted, .look = check_no_lock_resources},
    {.name = "no_hidden_kernel_report", .when = When::unmounted, .look = audit_taint},
    {.name = "fsck_clean", .when = When::released, .look = audit_fsck, .after_failure = 5, .of_data = true},
    {.name = kDeletedFilesGone, .when = When::released, .look = audit_deleted_files, .of_data = true},
    {.name = kNoWriteAfterFence, .when = When::ended, .look = check_no_write_after_fence},
    {.name = kDownWasSilent, .when = When::ended, .look = check_down_nodes_were_silent, .applies = has_disk_heartbeat},
    {.name = kNodeEventsAlternate, .when = When::ended, .look = check_node_events_alternate},
    {.name = kFenceBeforeLocks, .when = When::ended, .look = check_fence_before_locks, .applies = has_no_o2cb},
    {.name = kFenceBeforeDown, .when = When::ended, .look = check_fence_before_down, .applies = has_o2cb_and_fence_device},
    {.name = "host_is_clean", .when = When::ended, .look = check_host_is_clean, .applies = has_no_cluster},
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
  record_audit_result(context, audit, std::move(result), FailureClass::kernel);
}

}  // namespace

bool is_about_data(const std::string& audit) {
  return std::ranges::any_of(all_audits(),
                             [&](const Audit& one) { return one.of_data && audit == one.name; });
}

FailureClass late_class(const std::string& audit) {
  return is_about_data(audit) ? FailureClass::kernel : FailureClass::expectation;
}

void run_audits(AuditContext& context, Audit::When when) {
  for (const Audit& audit : all_audits()) {
    if (audit.when != when || !applies(audit, context)) continue;
    AuditResult result;
    const TimePoint begun = Clock::now();
    try {
      audit.look(context, result);
    } catch (const Error& error) {
      if (error.kind() != ErrorKind::check && error.kind() != ErrorKind::timeout) throw;
      result.findings.emplace_back(error.what());
      result.timed_out = error.kind() == ErrorKind::timeout;
    }
    result.took = Clock::now() - begun;
    record_audit_result(context, audit, std::move(result), FailureClass::kernel);
  }
}

void skip_audits(AuditContext& context, const std::string& reason) {
  for (const Audit& audit : all_audits())
    if (is_pending(audit, context)) skip_audit(context, audit, reason);
}

void run_late_audits(AuditContext& context, Audit::When when) {
  const bool volumes_released = when == Audit::When::released;
  std::multimap<int, const Audit*> ordered;
  for (const Audit& audit : all_audits())
    if (audit.after_failure > 0 && (audit.when == Audit::When::released) == volumes_released &&
        is_pending(audit, context))
      ordered.emplace(audit.after_failure, &audit);
  const Deadline all = Deadline::in(volumes_released ? kLateFsck : kLateAsking);
  for (const auto& entry : ordered) {
    const Audit& audit = *entry.second;
    const auto check = [&](AuditResult& result, Deadline until) {
      context.late = until;
      audit.look(context, result);
    };
    record_audit_result(context, audit,
                        make_late_audit(audit.name, all, check, volumes_released ? kLateFsck : kLateEach),
                        late_class(audit.name));
  }
  context.late.reset();
  for (const Audit& audit : all_audits())
    if (audit.after_failure == 0 && is_pending(audit, context))
      skip_audit(context, audit, "after the failure: nothing was unmounted");
}

}  // namespace o2lab
