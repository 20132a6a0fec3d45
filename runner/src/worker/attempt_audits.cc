// SPDX-License-Identifier: GPL-2.0-or-later
// The steps of a CaseAttempt after the body of the case: the audits, and saving the nodes' state after a
// failure.
#include <poll.h>

#include "base/files/installed.h"
#include "base/process/signals.h"
#include "caseapi/lab.h"
#include "judge/audits/audit_checks.h"
#include "judge/locks/lock_state.h"
#include "judge/setup_failure.h"
#include "stack/mkfs_command.h"
#include "worker/attempt.h"
#include "worker/lab_control.h"
#include "worker/mutant_switch.h"
#include "worker/race_checks.h"

namespace o2lab {

namespace {

/// Returns why the nodes and volumes of this case are not audited, or an empty string if they are.
std::string no_audit_reason(const CaseSpec& spec) {
  if (spec.ready == Ready::booted) return "the case runs no cluster";
  return spec.umount ? "" : "the case does not unmount its volumes";
}

}  // namespace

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
