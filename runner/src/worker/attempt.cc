// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/attempt.h"

#include <poll.h>

#include <algorithm>
#include <cctype>
#include <set>
#include <thread>

#include "base/files/installed.h"
#include "base/process/signals.h"
#include "caseapi/lab.h"
#include "caseapi/settings.h"
#include "caseapi/shipped_cases.h"
#include "cluster/node_requirements.h"
#include "fault/fault_effect.h"
#include "judge/audits/audit_checks.h"
#include "judge/case_skip.h"
#include "judge/clock_lag.h"
#include "judge/failure/failure_signature.h"
#include "judge/failure/finding_id.h"
#include "judge/fence_oracle.h"
#include "judge/locks/lock_state.h"
#include "judge/notice_interrupt.h"
#include "judge/setup_failure.h"
#include "reproducer/reproducer_file.h"
#include "stack/mkfs_command.h"
#include "stack/o2cb_events.h"
#include "worker/artefacts.h"
#include "worker/lab_control.h"
#include "worker/mutant_switch.h"
#include "worker/race_checks.h"
#include "worker/report_filters.h"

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

/// Returns the suite name in snake_case, for the field "family" of results.
std::string snake_case_suite_name(const CaseSpec& spec) {
  std::string out;
  for (const char c : spec.suite) {
    const auto letter = static_cast<unsigned char>(c);
    if (std::isupper(letter) != 0 && !out.empty()) out += '_';
    out += static_cast<char>(std::tolower(letter));
  }
  return out;
}

Verdict verdict_of(const CaseRecord& record, FailureClass failure) {
  if (record.was_interrupted()) return Verdict::skip;
  if (failure == FailureClass::none) return Verdict::pass;
  return failure == FailureClass::infra ? Verdict::error : Verdict::fail;
}

/// Returns why the nodes and volumes of this case are not audited, or an empty string if they are.
std::string no_audit_reason(const CaseSpec& spec) {
  if (spec.ready == Ready::booted) return "the case runs no cluster";
  return spec.umount ? "" : "the case does not unmount its volumes";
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

void warn_of_ineffective_requirements(const CaseSpec& spec, Cluster& cluster, CaseRecord& record) {
  for (const std::string& warning : requirement_warnings(cluster)) record.warn({warning});
  const std::string options = cluster.topology().requirements.mount_options();
  if (!options.empty() && spec.ready != Ready::mounted && spec.ready != Ready::managed)
    record.warn({fmt::format(
        "the case starts with unmounted volumes: its own mount commands do not get the options {}",
        options)});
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

CaseAttempt::CaseAttempt(LabContext& lab, LiveCluster& live, CaseEvidence& evidence, CaseBundle& bundle,
                         ClusterSource& source)
    : lab_(lab), live_cluster_(live), evidence_(evidence), bundle_(bundle), cluster_source_(source) {
  lab_.hub().on_before_release([this, case_thread = std::this_thread::get_id()] {
    if (std::uncaught_exceptions() > 0 && std::this_thread::get_id() == case_thread && !thrown_at_)
      thrown_at_ = Clock::now();
    if (std::uncaught_exceptions() > 0 || evidence_.record.failed()) save_failure_state();
  });
}

CaseAttempt::~CaseAttempt() {
  lab_.hub().on_before_release({});
}

void CaseAttempt::reset_evidence() {
  evidence_.reset();
  first_event_position_ = lab_.events().position();
  initial_cpu_time_ = live_cluster_.qemu_cpu_time();
}

CaseResult CaseAttempt::begin_attempt(const RegisteredCase& test_case, uint64_t seed) {
  const CaseSpec& spec = test_case.spec;
  const RunOptions& options = lab_.options();
  CaseResult result;
  result.suite = spec.suite;
  result.name = spec.name;
  result.family = snake_case_suite_name(spec);
  result.guards = spec.guards;
  result.nodes = spec.nodes;
  result.flavour = effective_flavour(spec, options.flavour);
  result.lab = options.lab_number_in_run;
  result.seed = seed;
  result.started = Clock::now();
  lab_.events().add(0, event_type::kCaseStarted, {{"case", test_case.full_name()}});
  return result;
}

HostLag CaseAttempt::clock_lag() const {
  return host_lag_of(lab_.clock(), lab_.accel(), live_cluster_.qemu_cpu_time() - initial_cpu_time_);
}

void CaseAttempt::run_and_record_errors(const std::function<void()>& work) {
  try {
    work();
  } catch (const Error& error) {
    lab_.record_error(error, evidence_.record, std::exchange(thrown_at_, {}));
  } catch (const std::exception& error) {
    notice_interrupt(evidence_.record);
    evidence_.record.fail(FailureClass::infra, error.what());
  }
}

CaseResult CaseAttempt::run(const RegisteredCase& test_case, const fs::path& case_dir, uint64_t seed,
                            const Schedule* replayed, const KnownBugPolicy& known_bugs) {
  const CaseSpec& spec = test_case.spec;
  reset_evidence();
  live_cluster_.ignore_reports(damaged_image_filter(spec, evidence_.record));
  const TimePoint requested_at = Clock::now();
  const bool ready = cluster_source_.prepare_for_case(spec);
  if (ready) reset_evidence();
  CaseResult result = begin_attempt(test_case, seed);
  if (!ready) result.started = requested_at;
  const Duration cpu_before = live_cluster_.qemu_cpu_time();
  bool brought_up = false;
  missing_o2cb_events_.clear();
  std::string skip_reason;
  CaseSpec audited = spec;
  if (!tests_mutants(result.flavour)) failure_state_dir_ = case_dir;
  run_and_record_errors([&] {
    const Topology topology = lab_.topology_for(spec);
    result.cluster = cluster_settings(topology, spec.nodes);
    result.kernels = kernels_in(spec, topology, lab_.options().flavour);
    std::map<int, const KernelBuild*> others;
    for (const auto& [node, name] : result.kernels) others[node] = &lab_.kernel(name);
    result.kernel_description = describe(lab_.kernel(result.flavour), others);
    if (!ready) return;
    result.checkpoint = cluster_source_.bring_up(spec, case_dir, seed);
    brought_up = true;
    if (spec.ready != Ready::booted)
      missing_o2cb_events_ = missing_o2cb_events_reason(live_cluster_.cluster().plan());
    warn_of_ineffective_requirements(spec, live_cluster_.cluster(), evidence_.record);
    Lab lab(spec, live_cluster_.cluster(), live_cluster_.o2cb(), lab_.hub(), lab_.events(), evidence_.oracle,
            evidence_.record, lab_.options().no_faults, seed, replayed, &known_bugs);
    // The filter starts only now, so that no checkpoint is saved with lockdep switched off.
    if (auto filter = known_lockdep_filter(test_case, lab)) live_cluster_.ignore_reports(std::move(filter));
    evidence_.record.set_step("");
    lab_.events().add(0, event_type::kCaseBodyStarted);
    try {
      test_case.body(lab);
      skip_reason = lockdep_reproducer_skip_reason(test_case, lab);
    } catch (const CaseNotApplicable& skipped) {
      skip_reason = skipped.what();
      audited.umount = false;
    } catch (const CaseSkipped& skipped) {
      skip_reason = skipped.what();
    }
    evidence_.record.set_step("");
  });
  lab_.events().add(0, event_type::kAuditsStarted);
  const std::map<int, HeartbeatRegion> regions = audit_and_release_nodes(audited, case_dir, brought_up);
  run_and_record_errors([&] { cluster_source_.end_case(case_dir); });
  if (brought_up)
    result.add_metric("node_cpu_seconds", to_seconds(live_cluster_.qemu_cpu_time() - cpu_before));
  decide_verdict(spec, case_dir, regions, skip_reason, result);
  return result;
}

AuditContext CaseAttempt::audit_context(const CaseSpec& spec, const fs::path& case_dir) {
  Topology topology;
  try {
    topology = lab_.topology_for(spec);
  } catch (const Error&) {
    // The exception needs no handling, because the attempt has already been recorded as failed with this
    // error.
  }
  topology.nodes = spec.nodes;
  topology.volumes = spec.volumes;
  Cluster* cluster = live_cluster_.is_up() ? &live_cluster_.cluster() : nullptr;
  if (cluster != nullptr) topology.hz = cluster->topology().hz;
  AuditContext out{evidence_.record, lab_.events(), first_event_position_, &lab_.hub(),
                   cluster,          topology,      lab_.runtime_dir(),    case_dir};
  out.missing_o2cb_events = missing_o2cb_events_;
  out.looks_for_races = looks_for_races(spec);
  return out;
}

void CaseAttempt::audit_passed_case(const CaseSpec& spec, AuditContext& context,
                                    const std::function<void()>& release) {
  context.record.set_step("audit");
  live_cluster_.cluster().heal();
  if (const std::string reason = no_audit_reason(spec); !reason.empty()) return skip_audits(context, reason);
  run_audits(context, Audit::When::mounted);
  wait_for_gfs2_deletes(live_cluster_.cluster(), lab_.hub());
  unmount_all(live_cluster_.cluster());
  run_audits(context, Audit::When::unmounted);
  // kmemleak's console line does not identify the leaking code, so leave the verdict to the leak audit.
  context.record.tolerate_reports("kmemleak: ");
  audit_kernel_memory_leaks(live_cluster_.cluster(), lab_.hub());
  release();
  context.record.set_step("audit");
  run_audits(context, Audit::When::released);
  context.record.set_step("");
}

bool CaseAttempt::audit_failed_case(const CaseSpec& spec, AuditContext& context, bool brought_up) {
  const auto skip_reason = [&]() -> std::string {
    if (lab_.interrupted()) return "the run was interrupted";
    if (tests_mutants(lab_.options().flavour)) return "a mutant is on";
    if (std::string reason = no_audit_reason(spec); !reason.empty()) return reason;
    CaseResult so_far;
    context.record.copy_to(so_far);
    if (is_setup_failure(so_far)) return "the set-up of the case failed";
    if (so_far.failure == FailureClass::infra) return "an infrastructure error occurred";
    if (!brought_up || !live_cluster_.is_up()) return "the nodes were never brought up";
    return lab_.options().keep_failed_nodes ? "--keep leaves the nodes untouched for inspection" : "";
  };
  if (const std::string reason = skip_reason(); !reason.empty()) {
    skip_audits(context, reason);
    return false;
  }
  context.record.set_step("audit after the failure");
  run_and_record_errors([&] { live_cluster_.cluster().heal(); });
  // Wait on a separate WaitHub, because the lab's hub aborts every wait once the case has failed.
  WaitHub hub;
  const WaitHub::Guard stops = hub.add_interrupt([this]() -> std::optional<Error> {
    if (lab_.interrupted()) return Error(ErrorKind::infra, "interrupted");
    return std::nullopt;
  });
  AuditContext late = context;
  late.wait_hub = &hub;
  run_audits_after_case_failure(late, Audit::When::mounted);
  return true;
}

void CaseAttempt::record_volume_uuids() {
  if (!live_cluster_.is_up()) return;
  try {
    for (int volume = 0; volume < live_cluster_.cluster().plan().volumes; ++volume)
      lab_.events().add(
          0, event_type::kVolumeUuid,
          {{"volume", volume},
           {"region", live_cluster_.o2cb().uuid(volume)},
           {"from_image", volume == 0 && !live_cluster_.cluster().topology().requirements.disk_image.empty()},
           {"gfs2_name", gfs2_name_of(live_cluster_.cluster().topology(), volume)}});
  } catch (const Error& error) {
    lab_.events().add(0, event_type::kVolumeUuidsUnreadable, {{"error", error.what()}});
  }
}

std::map<int, HeartbeatRegion> CaseAttempt::audit_and_release_nodes(const CaseSpec& spec,
                                                                    const fs::path& case_dir,
                                                                    bool brought_up) {
  CaseRecord& record = evidence_.record;
  AuditContext context = audit_context(spec, case_dir);
  bool released = false;
  const auto release = [&] {
    if (!std::exchange(released, true)) cluster_source_.release_volumes(spec);
  };
  if (!record.failed()) run_and_record_errors([&] { audit_passed_case(spec, context, release); });
  // Check the host's free disk space now, while the case's disk images still exist. The images may be what
  // fills the file system.
  if (record.failed()) lab_.check_free_disk_space();
  const bool saves_state = record.failed() && live_cluster_.is_up() && !lab_.interrupted();
  if (saves_state) save_failure_state();
  failure_state_dir_.clear();
  if (record.failed() && lab_.options().keep_failed_nodes && !lab_.interrupted() && live_cluster_.is_up())
    wait_for_user(spec);
  std::map<int, HeartbeatRegion> regions = live_cluster_.heartbeat_regions();
  record_volume_uuids();
  const bool fsck_follows = record.failed() && audit_failed_case(spec, context, brought_up);
  release();
  if (saves_state) bundle_.save_volumes(live_cluster_.cluster());
  if (fsck_follows) {
    run_audits_after_case_failure(context, Audit::When::released);
    record.set_step("");
  }
  return regions;
}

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

void CaseAttempt::save_failure_state() noexcept {
  try {
    const std::lock_guard lock(failure_state_mutex_);
    const fs::path dir = std::exchange(failure_state_dir_, {});
    if (dir.empty() || !live_cluster_.is_up() || lab_.interrupted()) return;
    Cluster& cluster = live_cluster_.cluster();
    const TimePoint begun = Clock::now();
    evidence_.oracle.tolerate_deaths(Duration::zero());
    // Dump the memory first. The queries that follow may crash a node, and a node with a hung disk soon
    // fences itself.
    const TimePoint paused_at = Clock::now();
    bundle_.save_memory(cluster);
    evidence_.oracle.tolerate_deaths(Clock::now() - paused_at);
    const std::map<std::string, std::string> missing_files = save_lock_state(cluster, dir);
    bundle_.record_missing(cluster, missing_files);
    lab_.events().add(0, event_type::kNodeStateSaved,
                      {{"seconds", to_seconds(Clock::now() - begun)}, {"lacking", missing_files}});
  } catch (const std::exception& error) {
    lab_.events().add(0, event_type::kNodeStateSaveFailed, {{"error", error.what()}});
  }
}

void CaseAttempt::wait_for_user(const CaseSpec& spec) {
  live_cluster_.publish(spec, true);
  Lab lab(spec, live_cluster_.cluster(), live_cluster_.o2cb(), lab_.hub(), lab_.events(), evidence_.oracle,
          evidence_.record);
  const LabControl control(lab_.runtime_dir(), lab);
  std::string shell_commands;
  for (const Node* node : live_cluster_.cluster().running_nodes())
    shell_commands +=
        fmt::format("  {} shell node{} --lab {}\n", invoked_program_name(), node->number(), lab_.id());
  CaseResult so_far;
  evidence_.record.copy_to(so_far);
  fmt::print(stderr,
             "\n{}.{} failed and --keep was given: {}\nNodes that still run:\n{}Ctrl-C ends the run.\n",
             spec.suite, spec.name, so_far.reason(), shell_commands.empty() ? "  none\n" : shell_commands);
  if (lab_.options().on_keep) lab_.options().on_keep();
  // The hub of the lab would end this wait at a kernel report or a node's death, which the user wants to
  // inspect. Without an idle wait, the clock also does not fast-forward while the user works.
  for (pollfd signalled{stop_signal_fd(), POLLIN, 0}; !lab_.interrupted(); ::poll(&signalled, 1, 200))
    for (Node* node : live_cluster_.cluster().running_nodes()) node->flush_reports();
}

}  // namespace o2lab
