// SPDX-License-Identifier: GPL-2.0-or-later
// One attempt at a case: cluster startup, the case body, the audits and the verdict.
#pragma once

#include <map>
#include <mutex>

#include "judge/audits/audit_table.h"
#include "judge/clock_lag.h"
#include "worker/case_bundle.h"
#include "worker/cluster_source.h"
#include "worker/live_cluster.h"

namespace o2lab {

/// Runs a case once, from starting its cluster to the verdict. Every command that runs a case uses this
/// class, wherever the cluster comes from.
class CaseAttempt {
 public:
  CaseAttempt(LabContext& lab, LiveCluster& live, CaseEvidence& evidence, CaseBundle& bundle,
              ClusterSource& source);
  ~CaseAttempt();
  CaseAttempt(const CaseAttempt&) = delete;
  CaseAttempt& operator=(const CaseAttempt&) = delete;

  /// Runs the case and never throws. If `replayed` is not null, a case with random faults uses that schedule
  /// instead of deriving one from the seed.
  CaseResult run(const RegisteredCase& test_case, const fs::path& case_dir, uint64_t seed,
                 const Schedule* replayed, const KnownBugPolicy& known_bugs);
  /// Returns the position of the attempt's first event in the event log.
  size_t first_event() const { return first_event_position_; }
  HostLag clock_lag() const;
  /// True if the attempt failed because a program on the host did, or because the lab could not start the
  /// nodes, although none of them has died or logged a kernel report.
  bool was_host_at_fault() const { return was_host_at_fault_; }

 private:
  /// Discards the node deaths, kernel reports and findings recorded so far. Everything from now on counts for
  /// the case.
  void reset_evidence();
  CaseResult begin_attempt(const RegisteredCase& test_case, uint64_t seed);
  /// Runs the audits, saves the state after a failure, and releases the nodes. Returns the heartbeat regions
  /// of the volumes. Never throws.
  std::map<int, HeartbeatRegion> audit_and_release_nodes(const CaseSpec& spec, const fs::path& case_dir,
                                                         bool brought_up);
  AuditContext audit_context(const CaseSpec& spec, const fs::path& case_dir);
  /// Audits a case that has not failed so far. `release` makes the nodes release the volumes. May throw.
  void audit_passed_case(const CaseSpec& spec, AuditContext& context, const std::function<void()>& release);
  /// Audits the nodes of a failed case. Returns true if its volumes may be audited once the nodes are off.
  bool audit_failed_case(const CaseSpec& spec, AuditContext& context, bool brought_up);
  /// Adds the UUID of each volume to the timeline, to map heartbeat regions to volumes. Call it while the
  /// disks exist.
  void record_volume_uuids();
  /// Determines the verdict and collects the artefacts. Call it after the last kernel report of the case has
  /// arrived. A `skip_reason` turns a pass into a skip.
  void decide_verdict(const CaseSpec& spec, const fs::path& case_dir,
                      const std::map<int, HeartbeatRegion>& regions, const std::string& skip_reason,
                      CaseResult& result);
  /// Runs `work` and records any exception.
  void run_and_record_errors(const std::function<void()>& work);
  /// Saves the memory, locks and blocked tasks of the nodes of a failed case. Only the first call has an
  /// effect, and it happens before the body's faults and locks are released. Thread-safe.
  void save_failure_state() noexcept;
  void wait_for_user(const CaseSpec& spec);

  LabContext& lab_;
  LiveCluster& live_cluster_;
  CaseEvidence& evidence_;
  CaseBundle& bundle_;
  ClusterSource& cluster_source_;
  size_t first_event_position_ = 0;
  bool was_host_at_fault_ = false;
  std::string missing_o2cb_events_;  ///< for the audits that run after the cluster has ended
  Duration initial_cpu_time_{};      ///< the CPU time of the nodes when the attempt started
  std::mutex failure_state_mutex_;   ///< needed because the case body may use several threads
  fs::path failure_state_dir_;       ///< the case directory; cleared once save_failure_state() has run
  /// When the body threw an error. Saving the state of the nodes delays its arrival by seconds.
  std::optional<TimePoint> thrown_at_;
};

}  // namespace o2lab
