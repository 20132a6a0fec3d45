// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/case_audits.h"

#include <fmt/ranges.h>

#include "cluster/stack.h"
#include "judge/audit.h"
#include "judge/dlm_audit.h"
#include "judge/fence_audit.h"
#include "judge/fence_order_audit.h"
#include "judge/node_event_audit.h"
#include "judge/sbd_record.h"
#include "judge/silence_audit.h"
#include "judge/timeline.h"

namespace o2lab {

FailureClass late_class(const std::string& audit) {
  return audit == "fsck_clean" || audit == "acknowledged_writes_present" ||
                 audit == "same_content_on_every_node"
             ? FailureClass::kernel
             : FailureClass::expectation;
}

void CaseAudits::make(const std::string& name, const std::function<void(AuditResult&)>& look) {
  AuditResult result;
  result.name = name;
  const TimePoint begun = Clock::now();
  try {
    look(result);
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::check && error.kind() != ErrorKind::timeout) throw;
    result.findings.emplace_back(error.what());
    result.timed_out = error.kind() == ErrorKind::timeout;
  }
  result.took = Clock::now() - begun;
  keep(std::move(result), FailureClass::kernel);
}

void CaseAudits::keep(AuditResult result, FailureClass as) {
  const TimePoint now = Clock::now();
  // A finding without a time of its own counts from the start of its audit.
  result.wrong_since.resize(result.findings.size(), now - result.took);
  nlohmann::json fields = {
      {"name", result.name}, {"looked_at", result.looked_at}, {"findings", result.findings}};
  for (const TimePoint since : result.wrong_since) fields["wrong_for_ns"].push_back((now - since).count());
  lab_.events().add(0, "judge", "audit", std::move(fields));
  evidence_.record.audit(std::move(result), as);
}

std::vector<Event> CaseAudits::timeline(const std::function<bool(const Event&)>& wanted) const {
  return lab_.events().since(begun_, wanted);
}

void CaseAudits::skip(const std::string& name, const std::string& why) {
  make(name, [&](AuditResult& result) {
    result.outcome = AuditResult::Outcome::skip;
    result.looked_at = why;
  });
}

void CaseAudits::skip_rest(const std::string& why) {
  for (const char* name :
       {"membership_views_agree", kDeathsAreHeard, kJournalsReplayed, "same_content_on_every_node",
        "acknowledged_writes_present", "no_lock_resource_left", "fsck_clean", kDeletedFilesGone})
    if (!evidence_.record.has_audit(name)) skip(name, why);
}

void CaseAudits::deaths_heard(AuditResult& result, WaitHub& hub, Deadline until) {
  result.looked_at = "what the survivors heard";
  // In user mode a node learns of a death from the program that changes the region's links.
  if (stack_named(stack_in(spec_)).o2cb != HeartbeatMode::disk) {
    result.outcome = AuditResult::Outcome::skip;
    return;
  }
  hub.wait("every survivor to hear of every death", until, [&] {
    result.findings = unheard_deaths(timeline(is_membership_event));
    return Seen{result.findings.empty(), fmt::format("{}", fmt::join(result.findings, "; "))};
  });
}

void CaseAudits::after_success(const std::function<void()>& release) {
  evidence_.record.set_step("audit");
  live_.cluster().heal();
  if (spec_.ready == Ready::booted) return skip_rest("the case runs no cluster");
  if (!spec_.umount) return skip_rest("the case leaves its nodes as they are");
  ask_nodes();
  // The console line of kmemleak does not say whose memory leaked; the audit does.
  evidence_.record.only_note_reports("kmemleak: ");
  audit_leaks(live_.cluster(), lab_.hub());
  release();
  evidence_.record.set_step("audit");
  fsck();
  evidence_.record.set_step("");
}

void CaseAudits::ask_nodes() {
  Cluster& cluster = live_.cluster();
  WaitHub& hub = lab_.hub();
  const Duration settle = cluster.topology().dead_latest() + 60s;
  make("membership_views_agree",
       [&](AuditResult& result) { audit_views(result, cluster, hub, Deadline::in(settle)); });
  make(kDeathsAreHeard, [&](AuditResult& result) { deaths_heard(result, hub, Deadline::in(settle)); });
  make(kJournalsReplayed,
       [&](AuditResult& result) { audit_journals(result, cluster, hub, Deadline::in(settle), recovered_); });
  // Where nobody has a volume mounted any more, a node that died may have left its journal.
  if (timeline([](const Event& event) { return event.is("judge", "death"); }).empty())
    for (int volume = 0; volume < spec_.volumes; ++volume) recovered_.insert(volume);
  make("same_content_on_every_node",
       [&](AuditResult& result) { audit_contents(result, cluster, hub, Deadline::in(60s), 120s); });
  make("acknowledged_writes_present", [&](AuditResult& result) {
    audit_acknowledged(result, cluster, evidence_.record.acked(), Deadline::in(60s));
  });
  unmount_all(cluster);
  make("no_lock_resource_left", [&](AuditResult& result) { audit_lock_resources(result, cluster, hub); });
}

void CaseAudits::fsck() {
  std::vector<VolumeFaults> volumes;
  make("fsck_clean", [&](AuditResult& result) {
    result.looked_at = fmt::format("{} volumes", spec_.volumes);
    for (int volume = 0; volume < spec_.volumes; ++volume) {
      volumes.push_back(check_volume(live_.cluster().disk(volume).path()));
      if (!volumes.back().damage.empty()) result.findings.push_back(volumes.back().damage);
      const std::set<int>& dirty = volumes.back().dirty_journals;
      if (!dirty.empty() && recovered_.count(volume) > 0)
        result.findings.push_back(fmt::format(
            "volume {}: the journals of slots {} need a replay, although its nodes have unmounted it", volume,
            fmt::join(dirty, " ")));
    }
  });
  make(kDeletedFilesGone, [&](AuditResult& result) {
    result.looked_at = fmt::format("orphan directories of {} volumes", volumes.size());
    for (const VolumeFaults& one : volumes)
      if (!one.orphans.empty()) result.findings.push_back("deleted files keep their space: " + one.orphans);
  });
}

void CaseAudits::note_regions() {
  if (!live_.is_up()) return;
  try {
    for (int volume = 0; volume < live_.cluster().plan().volumes; ++volume)
      lab_.events().add(0, "lab", "volume", {{"volume", volume}, {"region", live_.o2cb().uuid(volume)}});
  } catch (const Error& error) {
    lab_.events().add(0, "lab", "volumes_unknown", {{"error", error.what()}});
  }
}

void CaseAudits::of_record(const fs::path& case_dir, const std::map<int, HeartbeatRegion>& regions) {
  if (evidence_.record.was_interrupted()) return;
  const auto everything = [](const Event&) { return true; };
  try {
    DiskRecord record;
    make(kNoWriteAfterFence, [&](AuditResult& result) {
      std::vector<std::string> gaps;
      record = read_disk_record(case_dir, spec_.nodes, std::max(spec_.volumes, 1), gaps);
      const std::vector<Event> all = on_host_clock(timeline(everything));
      result = audit_writes_after_fence(all, record, regions);
      for (std::string& gap : heartbeats_without_writes(all, record)) gaps.push_back(std::move(gap));
      for (const std::string& gap : gaps) result.looked_at += "; " + gap;
      // The missing part of the recording may contain the forbidden write.
      if (!gaps.empty() && result.findings.empty()) result.outcome = AuditResult::Outcome::skip;
    });
    if (stack_named(stack_in(spec_)).o2cb == HeartbeatMode::disk)
      make(kDownWasSilent, [&](AuditResult& result) {
        result =
            audit_silence(on_host_clock(timeline([](const Event& event) { return event.source != "ssh"; })),
                          record, regions);
      });
    make(kNodeEventsAlternate,
         [&](AuditResult& result) { result = audit_node_events(timeline(is_membership_event)); });
    const Topology topology = lab_.topology_for(spec_);
    // sbd runs only on nodes with a watchdog.
    if (topology.watchdog)
      for (const Event& event : sbd_events(record, Clock::now())) lab_.events().add(event);
    if (!stack_of(topology).o2cb)
      make(kFenceBeforeLocks,
           [&](AuditResult& result) { result = audit_fence_before_locks(timeline(everything)); });
    else if (topology.host_power || topology.watchdog)
      make(kFenceBeforeDown,
           [&](AuditResult& result) { result = audit_fence_order(on_host_clock(timeline(everything))); });
    if (live_.is_up()) return;
    make("host_is_clean", [&](AuditResult& result) { audit_host(result, lab_.runtime_dir(), case_dir); });
  } catch (const Error& error) {
    lab_.record(error, evidence_.record);
  }
}

std::string CaseAudits::nobody_to_ask(bool brought_up) const {
  if (lab_.interrupted()) return "the run was interrupted";
  if (spec_.ready == Ready::booted) return "the case runs no cluster";
  if (!spec_.umount) return "the case leaves its nodes as they are";
  CaseResult so_far;
  evidence_.record.into(so_far);
  if (so_far.failure == FailureClass::infra) return "the lab itself had failed";
  if (!brought_up || !live_.is_up()) return "the nodes were never brought up";
  if (lab_.options().keep) return "--keep left the nodes to whoever looked at them";
  return {};
}

bool CaseAudits::after_failure(bool brought_up) {
  if (const std::string why = nobody_to_ask(brought_up); !why.empty()) {
    skip_rest(why);
    return false;
  }
  evidence_.record.set_step("audit after the failure");
  Cluster& cluster = live_.cluster();
  // The lab's own hub would end every wait because the case has failed.
  WaitHub hub;
  const WaitHub::Guard stops = hub.add_interrupt([this]() -> std::optional<Error> {
    if (lab_.interrupted()) return Error(ErrorKind::infra, "interrupted");
    return std::nullopt;
  });
  const Deadline all = Deadline::in(kLateAsking);
  const auto make_late = [&](const char* name, const std::function<void(AuditResult&, Deadline)>& look) {
    if (!evidence_.record.has_audit(name)) keep(make_late_audit(name, all, look), late_class(name));
  };
  try {
    cluster.heal();
  } catch (const Error& error) {
    lab_.record(error, evidence_.record);
  }
  // Acknowledged writes first: they must be there at any time, while membership views take time to agree.
  make_late("acknowledged_writes_present", [&](AuditResult& result, Deadline until) {
    audit_acknowledged(result, cluster, evidence_.record.acked(), until);
  });
  make_late("same_content_on_every_node", [&](AuditResult& result, Deadline until) {
    audit_contents(result, cluster, hub, until, until.left());
  });
  make_late(kDeathsAreHeard, [&](AuditResult& result, Deadline until) { deaths_heard(result, hub, until); });
  make_late("membership_views_agree",
            [&](AuditResult& result, Deadline until) { audit_views(result, cluster, hub, until); });
  for (const char* name : {kJournalsReplayed, "no_lock_resource_left", kDeletedFilesGone})
    if (!evidence_.record.has_audit(name)) skip(name, "after the failure: nothing was unmounted");
  return !evidence_.record.has_audit("fsck_clean");
}

void CaseAudits::after_failure_fsck() {
  const Deadline all = Deadline::in(kLateFsck);
  keep(make_late_audit(
           "fsck_clean", all,
           [&](AuditResult& result, Deadline until) {
             result.looked_at = fmt::format("{} volumes, as the crash left them", spec_.volumes);
             for (int volume = 0; volume < spec_.volumes; ++volume) {
               const SharedDisk& disk = live_.cluster().disk(volume);
               // A case that ended normally would have formatted this volume again.
               if (is_sbd_disk(disk.path()))
                 result.looked_at += fmt::format("; volume {} is a disk of sbd", volume);
               else
                 audit_crashed_volume(disk, until);
             }
           },
           kLateFsck),
       late_class("fsck_clean"));
  evidence_.record.set_step("");
}

}  // namespace o2lab
