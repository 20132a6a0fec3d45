// SPDX-License-Identifier: GPL-2.0-or-later
// A new audit is a file NAME_audit.cc with one function, and a row in kAudits.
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

void views_agree(AuditContext& context, AuditResult& result) {
  audit_views(result, *context.cluster, *context.hub, context.settled());
}

void deaths_heard(AuditContext& context, AuditResult& result) {
  result.looked_at = "what the survivors heard";
  // In user mode a node learns of a death from the program that changes the region's links.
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

void journals_replayed(AuditContext& context, AuditResult& result) {
  context.had_death =
      !context.timeline([](const Event& event) { return event.is(event_type::kDeath); }).empty();
  audit_journals(result, *context.cluster, *context.hub, context.settled(), context.recovered);
  // Where nobody has a volume mounted any more, a node that died may have left its journal.
  if (!context.had_death)
    for (int volume = 0; volume < context.topology.volumes; ++volume) context.recovered.insert(volume);
}

void same_content(AuditContext& context, AuditResult& result) {
  audit_contents(result, *context.cluster, *context.hub, context.within(60s), context.within(120s).left());
}

void acknowledged_present(AuditContext& context, AuditResult& result) {
  audit_acknowledged(result, *context.cluster, context.record.acked(), context.within(60s));
}

void no_lock_resource(AuditContext& context, AuditResult& result) {
  audit_lock_resources(result, *context.cluster, *context.hub);
}

void no_write_after_fence(AuditContext& context, AuditResult& result) {
  std::vector<std::string> gaps;
  context.disks =
      read_disk_record(context.case_dir, context.topology.nodes, std::max(context.topology.volumes, 1), gaps);
  const std::vector<Event> all = on_host_clock(context.timeline(any_event));
  result = audit_writes_after_fence(all, context.disks, context.regions);
  for (std::string& gap : heartbeats_without_writes(all, context.disks)) gaps.push_back(std::move(gap));
  for (const std::string& gap : gaps) result.looked_at += "; " + gap;
  // The missing part of the recording may contain the forbidden write.
  if (!gaps.empty() && result.findings.empty()) result.outcome = AuditResult::Outcome::skip;
}

void down_was_silent(AuditContext& context, AuditResult& result) {
  const auto all =
      on_host_clock(context.timeline([](const Event& event) { return event.source != event_source::kSsh; }));
  result = audit_silence(all, context.disks, context.regions);
}

void node_events_alternate(AuditContext& context, AuditResult& result) {
  result = audit_node_events(context.timeline(is_membership_event));
}

void add_sbd_events(AuditContext& context) {
  // sbd runs only on nodes with a watchdog.
  if (context.topology.watchdog)
    for (const Event& event : sbd_events(context.disks, Clock::now())) context.events.add(event);
}

void fence_before_locks(AuditContext& context, AuditResult& result) {
  add_sbd_events(context);
  result = audit_fence_before_locks(context.timeline(any_event));
}

void fence_before_down(AuditContext& context, AuditResult& result) {
  add_sbd_events(context);
  result = audit_fence_order(on_host_clock(context.timeline(any_event)));
}

void host_is_clean(AuditContext& context, AuditResult& result) {
  audit_host(result, context.runtime_dir, context.case_dir);
}

using When = Audit::When;

// After a failure acknowledged writes come first: they must be there at any time, while views take time to
// agree.
// clang-format off
constexpr Audit kAudits[] = {
    {.name = "membership_views_agree", .when = When::mounted, .look = views_agree, .after_failure = 4},
    {.name = kDeathsAreHeard, .when = When::mounted, .look = deaths_heard, .after_failure = 3},
    {.name = kJournalsReplayed, .when = When::mounted, .look = journals_replayed},
    {.name = "same_content_on_every_node", .when = When::mounted, .look = same_content, .after_failure = 2, .of_data = true},
    {.name = "acknowledged_writes_present", .when = When::mounted, .look = acknowledged_present, .after_failure = 1, .of_data = true},
    {.name = "no_lock_resource_left", .when = When::unmounted, .look = no_lock_resource},
    {.name = "no_hidden_kernel_report", .when = When::unmounted, .look = audit_taint},
    {.name = "fsck_clean", .when = When::released, .look = audit_fsck, .after_failure = 5, .of_data = true},
    {.name = kDeletedFilesGone, .when = When::released, .look = audit_deleted_files, .of_data = true},
    {.name = kNoWriteAfterFence, .when = When::ended, .look = no_write_after_fence},
    {.name = kDownWasSilent, .when = When::ended, .look = down_was_silent, .applies = has_disk_heartbeat},
    {.name = kNodeEventsAlternate, .when = When::ended, .look = node_events_alternate},
    {.name = kFenceBeforeLocks, .when = When::ended, .look = fence_before_locks, .applies = has_no_o2cb},
    {.name = kFenceBeforeDown, .when = When::ended, .look = fence_before_down, .applies = has_o2cb_and_fence_device},
    {.name = "host_is_clean", .when = When::ended, .look = host_is_clean, .applies = has_no_cluster},
};
// clang-format on

}  // namespace

std::span<const Audit> all_audits() {
  return kAudits;
}

// The rounds know no audit by name.

namespace {

bool applies(const Audit& audit, const AuditContext& context) {
  return audit.applies == nullptr || audit.applies(context);
}

/// True for an audit of nodes or volumes that has no result yet.
bool is_open(const Audit& audit, const AuditContext& context) {
  return audit.when != Audit::When::ended && applies(audit, context) && !context.record.has_audit(audit.name);
}

void keep_result(AuditContext& context, const Audit& audit, AuditResult result, FailureClass as) {
  const TimePoint now = Clock::now();
  result.name = audit.name;
  // A finding without a time of its own counts from the start of its audit.
  result.wrong_since.resize(result.findings.size(), now - result.took);
  nlohmann::json fields = {
      {"name", result.name}, {"looked_at", result.looked_at}, {"findings", result.findings}};
  for (const TimePoint since : result.wrong_since) fields["wrong_for_ns"].push_back((now - since).count());
  context.events.add(0, event_type::kAudit, std::move(fields));
  context.record.audit(std::move(result), as);
}

void skip_audit(AuditContext& context, const Audit& audit, const std::string& why) {
  AuditResult result;
  result.outcome = AuditResult::Outcome::skip;
  result.looked_at = why;
  keep_result(context, audit, std::move(result), FailureClass::kernel);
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
    keep_result(context, audit, std::move(result), FailureClass::kernel);
  }
}

void skip_audits(AuditContext& context, const std::string& why) {
  for (const Audit& audit : all_audits())
    if (is_open(audit, context)) skip_audit(context, audit, why);
}

void run_late_audits(AuditContext& context, Audit::When when) {
  const bool of_volumes = when == Audit::When::released;
  std::multimap<int, const Audit*> turns;
  for (const Audit& audit : all_audits())
    if (audit.after_failure > 0 && (audit.when == Audit::When::released) == of_volumes &&
        is_open(audit, context))
      turns.emplace(audit.after_failure, &audit);
  const Deadline all = Deadline::in(of_volumes ? kLateFsck : kLateAsking);
  for (const auto& turn : turns) {
    const Audit& audit = *turn.second;
    const auto look = [&](AuditResult& result, Deadline until) {
      context.late = until;
      audit.look(context, result);
    };
    keep_result(context, audit, make_late_audit(audit.name, all, look, of_volumes ? kLateFsck : kLateEach),
                late_class(audit.name));
  }
  context.late.reset();
  for (const Audit& audit : all_audits())
    if (audit.after_failure == 0 && is_open(audit, context))
      skip_audit(context, audit, "after the failure: nothing was unmounted");
}

}  // namespace o2lab
