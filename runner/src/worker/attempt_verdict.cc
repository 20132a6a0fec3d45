// SPDX-License-Identifier: GPL-2.0-or-later
// Decides the verdict of a CaseAttempt, and whether the kernel, the case or the host has caused a failure.
#include <algorithm>
#include <set>

#include "caseapi/settings.h"
#include "caseapi/shipped_cases.h"
#include "fault/fault_effect.h"
#include "judge/failure/failure_signature.h"
#include "judge/failure/finding_id.h"
#include "judge/fence_oracle.h"
#include "judge/setup_failure.h"
#include "reproducer/reproducer_file.h"
#include "worker/artefacts.h"
#include "worker/attempt.h"

namespace o2lab {

namespace {

/// Returns the events in which the nbdkit process of a running node died. nbdkit may also abort when it
/// replies to a QEMU that has exited (see Cluster::power_on()). Those deaths are left out, because they must
/// not change the verdict.
std::vector<Event> disk_path_deaths(const EventLog& events, size_t first_event) {
  std::set<int> off;
  return events.since(first_event, [&](const Event& event) {
    if (event.is(event_type::kPowerOn)) off.erase(event.node);
    if (event.is(event_type::kPowerOff) || event.is(event_type::kNodeGone)) off.insert(event.node);
    return event.is(event_type::kDiskPathDied) && off.count(event.node) == 0;
  });
}

/// Returns a finding if libvirt or an nbdkit process has died. The nodes fail as a result, but the cause is
/// the infrastructure.
std::optional<Finding> infrastructure_failure_finding(LabContext& lab, size_t first_event) {
  Finding finding{"the connection to libvirt has ended, and with it the nodes: was its daemon restarted?"};
  finding.kind = FindingKind::lab;
  if (lab.services().hypervisor->was_disconnected()) return finding;
  if (const std::string error = take_clock_error(); !error.empty()) {
    finding.text = fmt::format("a QEMU could not follow the lab clock: {}: use --clock real", error);
    return finding;
  }
  const std::vector<Event> died = disk_path_deaths(lab.events(), first_event);
  if (died.empty()) return {};
  finding.text = fmt::format("the program that serves node{} its disk has died: {}{}", died[0].node,
                             died[0].fields.value("how", ""), died[0].fields.value("said", ""));
  finding.nodes = {died[0].node};
  finding.at = died[0].at;
  return finding;
}

/// Returns what a node did that can have broken the set-up, such as its SSH connection; empty if there is
/// nothing. These events need not be findings: an OOM kill is no fault, and deaths are tolerated while the
/// state of a failure is saved.
std::string sign_of_kernel_fault(const EventLog& events, size_t first_event, const CaseResult& result) {
  if (!result.kernel_reports.empty()) {
    const CaseKernelReport& report = result.kernel_reports.front();
    return fmt::format("node {} has reported: {}", report.node, report.title);
  }
  std::set<int> booted;
  const std::vector<Event> signs = events.since(first_event, [&](const Event& event) {
    if (event.is(event_type::kSshReady)) booted.insert(event.node);
    if (event.is(event_type::kNodeDied)) {
      // A silent reset looks like a crash of QEMU. Before a node has answered, the latter is more likely.
      const std::string cause = event.fields.value("cause", "");
      return cause != name_of(Cause::host_power) &&
             (cause != name_of(Cause::unknown) || booted.contains(event.node));
    }
    return event.is(event_source::kConsole, name_of(ReportKind::oom_kill));
  });
  if (signs.empty()) return {};
  const Event& first = signs.front();
  return first.is(event_type::kNodeDied)
             ? fmt::format("node {} has died by {}", first.node, first.fields.value("cause", ""))
             : fmt::format("node {} has reported: {}", first.node, first.fields.value("title", ""));
}

Verdict verdict_of(const CaseRecord& record, FailureClass failure) {
  if (record.was_interrupted()) return Verdict::skip;
  if (failure == FailureClass::none) return Verdict::pass;
  return failure == FailureClass::infra ? Verdict::error : Verdict::fail;
}

/// Returns whether a failure before the body of the case says nothing about the kernel. The plain set-up of a
/// C++ case is known to work, so it fails on a kernel that cannot mount. A script has not reached its steps
/// then.
bool has_setup_of_user(const CaseSpec& spec, const Topology& topology) {
  const auto changes_volume = [](const SettingValue& value) {
    const char* key = find_setting(value.name)->toml_key;
    return key != nullptr && std::string_view(key).starts_with("disk.");
  };
  return is_case_file(spec.file) || std::ranges::any_of(spec.settings, changes_volume) ||
         topology.requirements.mount != spec.requirements.mount || topology.format != spec.format;
}

/// Turns a failed step of the set-up into a setup finding. A kernel report or a death remains a failure.
void reclassify_as_setup_failure(CaseResult& result) {
  if (result.failure != FailureClass::expectation && result.failure != FailureClass::timeout) return;
  Finding& first = result.messages.front();
  first.kind = FindingKind::setup;
  if (result.failure == FailureClass::timeout) first.seen = name_of(ErrorKind::timeout);
  result.failure = first.failure = FailureClass::infra;
}

/// A shipped case would pass without having tested what it names. The cases of users must keep passing.
void record_missed_faults(const CaseSpec& spec, const std::vector<MissedFault>& faults, CaseRecord& record) {
  const bool fails = is_shipped_case(spec) && !record.failed();
  for (const MissedFault& missed : faults) {
    if (!fails) {
      record.warn({missed.message});
      continue;
    }
    Finding finding{
        .text = missed.message, .kind = default_finding_kind(FailureClass::expectation), .at = missed.ended};
    // A node that the host has starved makes no request during a short fault.
    finding.explaining_lag = lag_to_exhaust(std::max<Duration>(missed.lasted, 1s));
    record.fail(FailureClass::expectation, std::move(finding));
  }
}

}  // namespace

void CaseAttempt::decide_verdict(const CaseSpec& spec, const fs::path& case_dir,
                                 const std::map<int, HeartbeatRegion>& regions,
                                 const std::string& skip_reason, CaseResult& result) {
  CaseRecord& record = evidence_.record;
  record.copy_to(result);
  // The steps that should have caused the expected events have not run.
  const bool ignores_expectations = is_setup_failure(result);
  for (const Finding& violation : evidence_.oracle.verdict())
    if (!ignores_expectations || violation.kind != FindingKind::missing_death)
      record.fail(FailureClass::kernel, violation);
  AuditContext context = audit_context(spec, case_dir);
  context.heartbeat_regions = regions;
  if (!record.was_interrupted()) run_and_record_errors([&] { run_audits(context, Audit::When::ended); });
  if (!ignores_expectations)
    for (const Finding& missing : record.unmet_expectations())
      record.fail(FailureClass::expectation, missing);
  if (!record.failed())
    for (const Finding& lost : record.lost_lines()) record.fail(FailureClass::infra, lost);
  if (skip_reason.empty() && !record.was_interrupted())
    record_missed_faults(spec, missed_faults(lab_.events(), first_event_position_), record);
  if (record.failed() && result.cluster && !result.cluster->other_stack.empty())
    record.add_metric(kTokenMetric, to_seconds(lab_.topology_for(spec).token));
  result.ended = Clock::now();
  record.copy_to(result);
  // A wait that a death has aborted reports only the text of that finding.
  for (const Finding& violation : evidence_.oracle.verdict())
    for (Finding& one : result.messages)
      if (one.text.starts_with(violation.text))
        one.explaining_lag = violation.explaining_lag.value_or(lag_to_lose_member(result));
  const std::optional<Finding> infra_failure = infrastructure_failure_finding(lab_, first_event_position_);
  if (result.failure != FailureClass::none) {
    lab_.check_free_disk_space();
    // A failure of libvirt or nbdkit makes the result an infrastructure error, unless the kernel has reported
    // a fault that a lost disk or node cannot cause.
    const bool lab_is_to_blame =
        ((infra_failure && !had_failed_before(result, *infra_failure)) || !lab_.unusable_reason().empty()) &&
        !has_definite_kernel_bug_report(result);
    was_host_at_fault_ = lab_is_to_blame;
    if (infra_failure)
      result.messages.insert(lab_is_to_blame ? result.messages.begin() : result.messages.end(),
                             *infra_failure);
    if (lab_is_to_blame) result.failure = FailureClass::infra;
  }
  const auto starts_body = [](const Event& event) { return event.is(event_type::kCaseBodyStarted); };
  if (lab_.events().since(first_event_position_, starts_body).empty()) {
    if (result.failure == FailureClass::infra && !was_host_at_fault_) {
      const std::string sign = sign_of_kernel_fault(lab_.events(), first_event_position_, result);
      was_host_at_fault_ = sign.empty();
      if (!sign.empty()) result.messages.push_back({"the kernel may be the cause, because " + sign});
    }
    if (has_setup_of_user(spec, context.topology)) reclassify_as_setup_failure(result);
  }
  result.verdict = verdict_of(record, result.failure);
  if (result.verdict == Verdict::pass && !skip_reason.empty()) {
    result.verdict = Verdict::skip;
    result.messages = {{skip_reason}};
  }
  // The kernel's messages have the numbers, and the findings have the names of the nodes.
  if (result.verdict == Verdict::fail && result.cluster && !result.cluster->shape.empty())
    result.messages.push_back({"shape " + result.cluster->shape});
  if (const std::string title = syzbot_title_of(result); !title.empty() && is_reproducer(spec.file))
    result.messages.push_back({"syzbot's title: " + title});
  lab_.events().add(0, event_type::kCaseEnded,
                    {{"case", spec.suite + "." + spec.name}, {"verdict", name_of(result.verdict)}});
  try {
    complete_case_result(lab_.run_dir(), case_dir, context.timeline([](const Event&) { return true; }),
                         regions, result);
  } catch (const std::exception& error) {
    result.messages.push_back({fmt::format("artefacts: {}", error.what())});
  }
}

}  // namespace o2lab
