// SPDX-License-Identifier: GPL-2.0-or-later
// The audits that end every case: the table in audits.cc, and the rounds in which its rows run.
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
#include "judge/audit.h"
#include "judge/case_record.h"
#include "judge/disk_record.h"

namespace o2lab {

/// All that an audit may look at.
struct AuditContext {
  CaseRecord& record;
  EventLog& events;
  size_t begun;  ///< position of the attempt's first event
  WaitHub* hub;
  Cluster* cluster;   ///< null where there is none any more
  Topology topology;  ///< with the nodes and volumes of the case
  fs::path runtime_dir, case_dir;
  std::map<int, HeartbeatRegion> regions = {};  ///< by volume; known once the nodes have ended
  std::optional<Deadline> late = {};            ///< after a failure: when the running audit must be over

  // What audits leave for later ones.
  std::set<int> recovered = {};  ///< volumes that can have no journal to replay once unmounted
  bool had_death = false;        ///< before the volumes were unmounted
  std::vector<VolumeFaults> volume_faults = {};  ///< what fsck found, for each volume
  DiskRecord disks = {};

  /// The deadline of an audit that may take `usual` when the case has not failed.
  Deadline within(Duration usual) const { return late ? *late : Deadline::in(usual); }
  /// The same for one that waits until the cluster has noticed every death.
  Deadline settled() const { return within(topology.dead_latest() + 60s); }
  /// Events of the attempt so far.
  std::vector<Event> timeline(const std::function<bool(const Event&)>& wanted) const {
    return events.since(begun, wanted);
  }
};

/// All that the program knows of an audit.
struct Audit {
  enum class When {
    mounted,    ///< the body is over and its faults are healed
    unmounted,  ///< the nodes still run
    released,   ///< no node uses the volumes: the host may read them
    ended,      ///< after every attempt, also a failed one: all records are complete
  };
  const char* name;  ///< verdict.json has it, and cases expect findings by it
  When when;
  /// Says what it checked and what it found. The message of a check or timeout error is a finding, too.
  void (*look)(AuditContext&, AuditResult&);
  int after_failure = 0;  ///< its turn, from 1, in the short round after a failure; 0: it is skipped then
  bool of_data = false;   ///< it finds lost or damaged data, for which no step of a case is an excuse
  bool (*applies)(const AuditContext&) =
      nullptr;  ///< null: always; else verdict.json lists it only where it does
};

/// In the order in which they run.
std::span<const Audit> all_audits();
/// Audit::of_data by the name of the audit.
bool is_about_data(const std::string& audit);
/// What a finding of this audit says about a case that had failed before: findings other than lost data may
/// follow from the first failure.
FailureClass late_class(const std::string& audit);

/// Runs the audits of this moment, and adds their results to record and timeline. Throws what an audit throws
/// other than check and timeout errors.
void run_audits(AuditContext& context, Audit::When when);
/// Lists those audits of nodes and volumes as skipped that have not run.
void skip_audits(AuditContext& context, const std::string& why);
/// The short round after a failure, which unmounts nothing: `when` is mounted, then released. Never throws.
void run_late_audits(AuditContext& context, Audit::When when);

}  // namespace o2lab
