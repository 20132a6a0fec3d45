// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <mutex>

#include "judge/audits.h"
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

  /// Never throws. `replayed`: the fault schedule to repeat, for a case that chooses its faults at random;
  /// null: choose them by the seed.
  CaseResult run(const RegisteredCase& wanted, const fs::path& case_dir, uint64_t seed,
                 const Schedule* replayed);
  /// Position of the attempt's first event in the event log.
  size_t begun() const { return begun_; }
  /// How far the nodes fell behind because the lab clock ran faster than they could.
  Duration behind() const;

 private:
  /// Forgets what came before; what follows counts for the case.
  void begin_evidence();
  CaseResult begin(const RegisteredCase& wanted, uint64_t seed);
  /// Runs the audits, saves the state after a failure, and releases the nodes. Returns the heartbeat regions
  /// of the volumes. Never throws.
  std::map<int, HeartbeatRegion> end(const CaseSpec& spec, const fs::path& case_dir, bool brought_up);
  AuditContext scene_of(const CaseSpec& spec, const fs::path& case_dir);
  /// Audits a case that has not failed. `release` makes the nodes release the volumes. Throws.
  void audit_passed(const CaseSpec& spec, AuditContext& context, const std::function<void()>& release);
  /// Audits the nodes of a failed case. Returns true if its volumes may be audited once the nodes are off.
  bool audit_failed(const CaseSpec& spec, AuditContext& context, bool brought_up);
  /// Records on the timeline which heartbeat region belongs to which volume. Call it while the disks exist.
  void note_regions();
  /// Determines the verdict and collects the artefacts. Call it when all reports of the case are in.
  void conclude(const CaseSpec& spec, const fs::path& case_dir, const std::map<int, HeartbeatRegion>& regions,
                CaseResult& result);
  /// Runs `work` and records any exception.
  void recording_errors(const std::function<void()>& work);
  /// Saves the memory, the locks and the blocked tasks of the nodes of a failed case. Does so only once,
  /// before anything that the body holds is released. Thread-safe.
  void keep_state() noexcept;
  void wait_for_user(const CaseSpec& spec);

  LabContext& lab_;
  LiveCluster& live_;
  CaseEvidence& evidence_;
  CaseBundle& bundle_;
  ClusterSource& source_;
  size_t begun_ = 0;
  Duration behind_{};       ///< LabClock::behind() at the start
  std::mutex state_mutex_;  ///< the body may use several threads
  fs::path state_dir_;      ///< folder of the case; empty once the state is saved
};

}  // namespace o2lab
