// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the audits at the end of a case. Each audit is a row of the table in audit_table.cc and belongs to one
// phase of the teardown.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "cluster/cluster.h"
#include "cluster/heartbeat_block.h"
#include "judge/audits/audit_checks.h"
#include "judge/case_record.h"
#include "judge/fencing/disk_record.h"

namespace o2lab {

/// The state that an audit can examine.
struct AuditContext {
  CaseRecord& record;
  EventLog& events;
  size_t first_event;  ///< index in the event log of the first event of this attempt at the case
  WaitHub* wait_hub;
  Cluster* cluster;   ///< null if the cluster no longer exists
  Topology topology;  ///< the topology, with the case's own number of nodes and volumes
  fs::path runtime_dir, case_dir;
  /// The location of the heartbeat region of each volume. It is filled in after the nodes have stopped.
  std::map<int, HeartbeatRegion> heartbeat_regions = {};
  std::optional<Deadline> late_deadline =
      {};  ///< deadline of the running audit; set only after the case has failed
  std::string missing_o2cb_events = {};  ///< why a node cannot trace o2cb; empty if all can
  bool looks_for_races = false;          ///< the case gets the audits that are too costly for all cases

  // The following fields are set by earlier audits and read by later audits.
  std::set<int> volumes_expected_clean =
      {};                      ///< volumes that must have no dirty journal once they are unmounted
  bool any_node_died = false;  ///< a node died before the volumes were unmounted
  std::vector<VolumeCheckResult> fsck_results = {};  ///< what fsck found, for each volume
  DiskRecord recorded_disk_requests = {};
  /// By volume, the orphans and dirty journals that the survivors had left in the slots of other nodes.
  std::map<int, VolumeCheckResult> unrecovered_before_rejoin = {};

  /// Returns the deadline for an audit, which is normally `usual` from now. After the case has failed,
  /// returns the shorter deadline `late_deadline` instead.
  Deadline deadline_in(Duration usual) const { return late_deadline ? *late_deadline : Deadline::in(usual); }
  /// Returns the deadline of an audit that waits until the cluster has noticed every death.
  Deadline settle_deadline() const { return deadline_in(topology.dead_latest() + 60s); }
  /// Returns the events of the current attempt at the case for which `wanted` returns true.
  std::vector<Event> timeline(const std::function<bool(const Event&)>& wanted) const {
    return events.since(first_event, wanted);
  }
};

/// One row of the table of audits.
struct Audit {
  enum class When {
    mounted,    ///< the case body has ended and its faults are healed; the volumes are still mounted
    unmounted,  ///< the volumes are unmounted and the nodes still run
    released,   ///< no node uses the volumes any more, so the host may read the disk images
    ended,      ///< the attempt has ended, successfully or not, and all logs are complete
  };
  const char* name;  ///< identifies the audit in verdict.json and in the expectations of cases
  When when;
  /// Runs the audit, and records what was checked and found. If the function throws ErrorKind::check or
  /// ErrorKind::timeout, the message also becomes a finding.
  void (*run)(AuditContext&, AuditResult&);
  /// After a case has failed, only a few audits run. This is the position of the audit among them, counted
  /// from 1. With 0, the audit does not run after a failure.
  int order_after_failure = 0;
  /// True if the audit detects lost or damaged data. Such a finding is never attributed to an earlier failure
  /// of the case.
  bool checks_data = false;
  /// Returns whether the audit applies; null means always. verdict.json lists only the audits that apply.
  bool (*applies)(const AuditContext&) = nullptr;
  bool reads_o2cb_events = false;
};

/// Returns all audits in the order in which they run.
std::span<const Audit> all_audits();
/// Returns true if the audit with this name detects lost or damaged data.
bool is_data_audit(const std::string& audit);
/// Returns the failure class for a finding of this audit in a case that has already failed. Only data loss is
/// blamed on the kernel, because other findings may be consequences of the first failure.
FailureClass class_after_failure(const std::string& audit);

/// Runs the audits of the teardown phase `when`, and adds their results to the case record and the event log.
/// Exceptions of ErrorKind::check and ErrorKind::timeout become findings. Other exceptions propagate.
void run_audits(AuditContext& context, Audit::When when);
/// Records every audit of nodes or volumes that has not run yet as skipped.
void skip_audits(AuditContext& context, const std::string& reason);
/// Runs the reduced set of audits for a case that has already failed, without unmounting anything. Call it
/// with When::mounted and then with When::released. Never throws.
void run_audits_after_case_failure(AuditContext& context, Audit::When when);

}  // namespace o2lab
