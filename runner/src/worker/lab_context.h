// SPDX-License-Identifier: GPL-2.0-or-later
// The resources of a worker that outlive a single case.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"
#include "base/leftovers.h"
#include "base/time/clock_stop.h"
#include "base/wait.h"
#include "caseapi/case_spec.h"
#include "cluster/cluster.h"
#include "console/reader_loop.h"
#include "judge/case_record.h"
#include "kernel/builds.h"
#include "kernel/layers.h"
#include "ssh/keys.h"
#include "vm/node_clock.h"
#include "worker/run_options.h"

namespace o2lab {

/// Returns a name for a new run directory: UTC start time and four random hex digits.
std::string new_run_id();

/// The resources that all cases of a worker share: directories, SSH keys, builds, the hypervisor and the
/// timeline.
class LabContext {
 public:
  using MakeHypervisor = std::function<std::unique_ptr<Hypervisor>(const fs::path& runtime_dir)>;

  /// Finds the builds, probes KVM and creates the run directory. Throws ErrorKind::input or
  /// ErrorKind::environment before anything is started. Ctrl-C and similar signals raise `stop`, which aborts
  /// any wait. `make` creates the hypervisor; if `make` is empty, libvirt is used.
  LabContext(const RunOptions& options, const StopFd& stop, const MakeHypervisor& make = {});
  /// The lab's Cluster must be destroyed before this LabContext, because the nodes use its services.
  ~LabContext();
  LabContext(const LabContext&) = delete;
  LabContext& operator=(const LabContext&) = delete;

  const RunOptions& options() const { return options_; }
  /// Returns the run's results so far, for the reports.
  RunResult& result() { return result_; }
  const RunResult& result() const { return result_; }
  /// Returns the ID by which other commands address this lab (--lab).
  std::string id() const;
  const fs::path& run_dir() const { return run_dir_; }
  const fs::path& runtime_dir() const { return runtime_dir_; }
  fs::path events_file() const;
  EventLog& events() { return *events_; }
  WaitHub& hub() { return hub_; }
  /// Sets the listener for domain events, which is called on a thread of the hypervisor. An empty listener
  /// removes the old one, which is not called after this function returns.
  void on_domain_event(Hypervisor::Listener listener);
  LeftoverRecord* leftover_record() { return leftovers_.get(); }
  const RunKeys& keys() const { return keys_; }
  /// Returns the accelerator of the current or next cluster.
  Accel accel() const { return accel_; }
  /// Returns the accelerator and the clock of the current or next cluster, which runs this case.
  AccelAndClock accel_and_clock(const CaseSpec& spec) const;
  /// Returns the accelerator on which the case should run.
  Accel accel_for(const CaseSpec& spec) const;
  NodeServices services() { return {events_.get(), &hub_, hypervisor_.get(), readers_.get(), &keys_}; }

  const KernelBuild& kernel(const std::string& flavour);
  const ImageBuild& image(const std::string& flavour);
  Topology topology_for(const CaseSpec& spec) const;
  /// Returns the plan of the cluster that the case needs. `record` enables the recording of network frames,
  /// disk requests and trace events.
  ClusterPlan cluster_plan_for(const CaseSpec& spec, const fs::path& log_dir, bool record = true);

  /// Returns the speed of the lab clock on this accelerator, unless a case overrides it.
  ClockSpeed default_clock_pace(Accel accel) const;
  /// Sets the accelerator and the speed of the lab clock for the next cluster. No cluster may be running.
  void set_accel_and_clock(Accel accel, const ClockSpeed& wanted);
  /// Returns LayerBuilder::directories() for the layers that a case has used on these kernels.
  std::map<fs::path, fs::path> layer_directories(const Topology& topology,
                                                 const std::vector<const KernelBuild*>& kernels);

  /// Returns the lab clock, or null if the nodes use the host's clock.
  const LabClock* clock() const { return clock_.get(); }
  /// Returns the real time that has passed since this object was created.
  Duration wall_time_elapsed() const { return HostClock::now() - created_at_; }

  bool interrupted() const { return stop_.raised(); }
  /// Returns the host problem that prevents further cases from running, or an empty string if there is none.
  const std::string& unusable_reason() const { return unusable_reason_; }
  /// Marks the lab as unusable if the disk is nearly full. A full disk causes all kinds of failures that must
  /// not be blamed on the kernel.
  void check_free_disk_space();
  /// Adds an error to the record of the running case. An error of ErrorKind::environment also ends the run.
  void record_error(const Error& error, CaseRecord& record, std::optional<TimePoint> at = {});

 private:
  /// Replaces the kernels and the image of the plan by builds with the required modules and packages.
  void add_required_layers(ClusterPlan& plan);

  const RunOptions options_;
  const StopFd& stop_;
  const HostClock::time_point created_at_ = HostClock::now();
  RunResult result_;
  fs::path run_dir_, runtime_dir_;
  std::unique_ptr<LeftoverRecord> leftovers_;
  std::unique_ptr<EventLog> events_;
  WaitHub hub_;
  Accel accel_ = Accel::tcg;
  bool kvm_skips_time_ = false;
  std::optional<StoppableClock> stoppable_clock_;
  std::unique_ptr<LabClock> clock_;
  ClockSpeed clock_speed_;  ///< the speed of clock_
  std::vector<std::unique_ptr<ImageBuild>> images_;
  std::vector<std::unique_ptr<KernelBuild>> kernels_;
  LayerBuilder layers_{options_.repository, stop_, stderr};
  RunKeys keys_;
  std::unique_ptr<ReaderLoop> readers_;
  std::mutex listener_mutex_;
  Hypervisor::Listener domain_listener_;
  std::unique_ptr<Hypervisor> hypervisor_;
  std::string unusable_reason_;
};

}  // namespace o2lab
