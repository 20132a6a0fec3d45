// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/event_log.h"
#include "base/leftovers.h"
#include "base/wait.h"
#include "caseapi/case_spec.h"
#include "cluster/cluster.h"
#include "console/reader_loop.h"
#include "judge/case_record.h"
#include "kernel/builds.h"
#include "ssh/keys.h"
#include "vm/node_clock.h"
#include "worker/run_options.h"

namespace o2lab {

/// Returns a name for a new run directory: UTC start time and four random hex digits.
std::string new_run_id();

/// What all cases of a lab share: folders, keys, builds, the hypervisor and the timeline.
class LabContext {
 public:
  using MakeHypervisor = std::function<std::unique_ptr<Hypervisor>(const fs::path& runtime_dir)>;

  /// Finds the builds, probes KVM and creates the run directory. Throws an input or environment error before
  /// anything is started. `stop` is raised by Ctrl-C and similar signals; it ends a running wait at once.
  /// `make`: creates the hypervisor; empty: libvirt.
  LabContext(const RunOptions& options, const StopFd& stop, const MakeHypervisor& make = {});
  /// The cluster must have been destroyed before.
  ~LabContext();
  LabContext(const LabContext&) = delete;
  LabContext& operator=(const LabContext&) = delete;

  const RunOptions& options() const { return options_; }
  /// The results so far, including cases; for the reports.
  RunResult& result() { return result_; }
  const RunResult& result() const { return result_; }
  /// ID of this lab for commands in other terminals (--lab).
  std::string id() const;
  const fs::path& run_dir() const { return run_dir_; }
  const fs::path& runtime_dir() const { return runtime_dir_; }
  fs::path events_file() const;
  EventLog& events() { return *events_; }
  WaitHub& hub() { return hub_; }
  /// Sets the listener for domain events, which is called on a thread of the hypervisor. Empty: none; it is
  /// not called after this returns.
  void on_domain_event(Hypervisor::Listener listener);
  LeftoverRecord* leftovers() { return leftovers_.get(); }
  const RunKeys& keys() const { return keys_; }
  Accel accel() const { return accel_; }
  NodeServices services() { return {events_.get(), &hub_, hypervisor_.get(), readers_.get(), &keys_}; }

  const KernelBuild& kernel(const std::string& flavour);
  const ImageBuild& image(const std::string& flavour);
  Topology topology_for(const CaseSpec& spec) const;
  /// `record`: see ClusterPlan.
  ClusterPlan plan_of(const CaseSpec& spec, const fs::path& log_dir, bool record = true);

  /// Speed of the clock unless a case asks for another.
  const Pace& usual_pace() const { return usual_pace_; }
  /// Sets the clock for the next cluster. No cluster may be up.
  void set_clock(const Pace& wanted);
  /// Null: the nodes use the host's clock.
  const LabClock* clock() const { return clock_.get(); }
  /// Time since the lab was created, by the host's clock.
  Duration on_the_wall() const { return HostClock::now() - began_; }

  bool interrupted() const { return stop_.raised(); }
  /// Why no further case can run (a problem of the host); empty if cases can run.
  const std::string& broken() const { return broken_; }
  /// Marks the lab as broken if the disk is nearly full. Failures on a full disk vary, and none is the
  /// kernel's fault.
  void check_space();
  /// Adds an error to the record of the running case. An environment error ends the run.
  void record(const Error& error, CaseRecord& record);

 private:
  const RunOptions options_;
  const StopFd& stop_;
  const HostClock::time_point began_ = HostClock::now();
  RunResult result_;
  fs::path run_dir_, runtime_dir_;
  std::unique_ptr<LeftoverRecord> leftovers_;
  std::unique_ptr<EventLog> events_;
  WaitHub hub_;
  Accel accel_ = Accel::tcg;
  std::unique_ptr<LabClock> clock_;
  Pace usual_pace_;
  Pace pace_;  ///< of clock_
  std::vector<std::unique_ptr<ImageBuild>> images_;
  std::vector<std::unique_ptr<KernelBuild>> kernels_;
  RunKeys keys_;
  std::unique_ptr<ReaderLoop> readers_;
  std::mutex listener_mutex_;
  Hypervisor::Listener domain_listener_;
  std::unique_ptr<Hypervisor> hypervisor_;
  std::string broken_;
};

}  // namespace o2lab
