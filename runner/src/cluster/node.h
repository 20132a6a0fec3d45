// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/event_log.h"
#include "base/fd.h"
#include "base/wait.h"
#include "cluster/tcp_port.h"
#include "console/clock_pinger.h"
#include "console/kernel_report.h"
#include "console/line_source.h"
#include "console/reader_loop.h"
#include "kernel/builds.h"
#include "ssh/keys.h"
#include "ssh/ssh_connection.h"
#include "vm/hypervisor.h"

namespace o2lab {

/// Services that all nodes of a lab share. They must outlive the nodes.
struct NodeServices {
  EventLog* events = nullptr;
  WaitHub* hub = nullptr;
  Hypervisor* hypervisor = nullptr;
  ReaderLoop* readers = nullptr;
  const RunKeys* keys = nullptr;
};

/// The configuration of a node, the same for all its incarnations.
struct NodePlan {
  int number = 1;
  std::string run_id;
  const KernelBuild* kernel = nullptr;
  const ImageBuild* image = nullptr;
  unsigned memory_mib = 256;
  unsigned vcpus = 1;
  bool watchdog = false;
  Accel accel = Accel::tcg;
  NodeClock clock;
  fs::path runtime_dir;       ///< sockets and fw_cfg files
  fs::path power_socket;      ///< socket of the lab's power switch; empty: the node has no access to it
  fs::path console_log;       ///< all console output of all incarnations
  std::string extra_cmdline;  ///< appended to the kernel command line
  bool record = true;  ///< false: the guest's clock, which gives trace events their host time, is not sampled
  std::vector<Disk> disks;
  fs::path cluster_socket;  ///< see NodeSpec
  bool cluster_listens = false;
};

/// The files of a saved node.
struct SavedNode {
  fs::path memory;   ///< empty: the node boots and cannot be saved
  fs::path devices;  ///< written by save(); empty: the node boots with its memory in that file, so that it
                     ///< can be saved
};

/// The QEMU configuration of a node, all but its name and its SSH port.
NodeSpec spec_of(const NodePlan& plan);

/// The end of one incarnation.
struct NodeGone {
  int node = 0;
  TimePoint at;
  bool by_host = false;               ///< power_off() ended it
  bool by_watchdog = false;           ///< its watchdog fired
  std::vector<KernelReport> reports;  ///< all reports of the kernel in this incarnation
  std::string last_line;              ///< last console line
};

/// One node: its QEMU, console, trace stream and SSH, over any number of power-ons. All methods are
/// thread-safe.
class Node {
 public:
  /// Returns whether to keep the memory of the node, if it still exists.
  using GoneListener = std::function<bool(const NodeGone&)>;
  using ReportListener = std::function<void(int node, const KernelReport&)>;

  Node(const NodeServices& services, NodePlan plan);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  int number() const { return plan_.number; }
  std::string name() const { return fmt::format("node{}", plan_.number); }
  /// The hypervisor's name for this incarnation: o2lab-RUN-nodeN, from the second on with its number
  /// appended.
  std::string domain_name() const;
  /// Set before the first power_on(); called on the reader thread.
  void on_gone(GoneListener listener) { gone_listener_ = std::move(listener); }
  void on_report(ReportListener listener) { report_listener_ = std::move(listener); }

  /// Starts QEMU and does not wait for the guest. The node must be off. A node that is restored from files of
  /// save() stays paused until wake(); the plan must be the same.
  void power_on(const SavedNode& saved = {});
  /// The kernel that it runs, or boots next.
  const KernelBuild& kernel() const { return *plan_.kernel; }
  /// Sets the kernel for the next boot. Throws infra when the node is not off.
  void set_kernel(const KernelBuild& kernel);
  /// Saves the device state; the memory is already in the file that the node was powered on with. The node
  /// must be paused, and every RemoteProcess of it gone. power_off() must be next.
  void save(const fs::path& devices);
  /// Resumes a restored node, with the keys and the time of this run. wait_ready() must be next.
  void wake();
  /// Closes the SSH connection for commands, as a saved node would wait for more data from it.
  void disconnect();
  /// Waits for the ready line and opens SSH. Fails at once when QEMU exits or the kernel panics (Error kernel
  /// with the report).
  void wait_ready(Deadline deadline);
  /// Cuts the power and waits until QEMU is gone.
  void power_off();
  /// As power_off(), but returns only when the hypervisor confirms that this node has no QEMU, so that no
  /// more writes can come from it. Also checks that for a node that is already off.
  void fence();
  /// Powered on and not gone.
  bool running() const;
  /// The node is gone, but its QEMU is stopped with the guest's memory until the next power_on() or
  /// power_off().
  bool memory_kept() const { return memory_kept_; }
  /// Becomes readable when this incarnation ends.
  const StopFd& gone() const { return *gone_.back(); }
  /// Number of power-ons so far.
  int incarnation() const;
  TimePoint asked_at() const { return asked_at_; }

  /// Runs a command that must succeed and returns its stdout. Throws check with node, command, status and
  /// stderr otherwise.
  std::string sh(const std::string& command, Duration limit = 30s);
  /// Runs a command; the caller checks its status.
  CommandResult run(const std::string& command, Duration limit = 30s);
  /// Starts a long-running command on its own connection; `line` is called for each line of its stdout.
  std::unique_ptr<RemoteProcess> start(const std::string& command, RemoteShell::LineCallback line = {});

  /// Makes init carry out `what` (images/init/order.h), without network or SSH. Returns when that is done or
  /// the node is gone; throws check with the errno when it failed.
  void order(const std::string& what);

  /// Ends reports that got no new line for a while, so that they count.
  void flush_reports();
  /// Called when the hypervisor reports that the guest has shut down or reset. The node then counts as gone,
  /// even if QEMU cannot end because its disk path hangs.
  void guest_ended(TimePoint at);
  /// Called when the hypervisor reports that the guest's watchdog has fired and paused it. The node then
  /// counts as gone.
  void watchdog_fired(TimePoint at);

  /// Pauses the node until resume().
  void suspend();
  void resume();
  /// Whether suspend() has paused it.
  bool suspended() const { return suspended_; }
  /// Resumes a running node after suspend() or a SIGSTOP of its QEMU. Returns whether it was suspended.
  bool let_run();

  Domain& domain();
  /// CPU time of all QEMUs of this node so far.
  Duration cpu_time() const;
  uint16_t ssh_port() const { return ssh_port_.number(); }
  const NodePlan& plan() const { return plan_; }

 private:
  NodeSpec spec() const;
  void cut_power();  ///< call with power_mutex_ locked
  /// Throws kernel with the report if the kernel has failed. Call with mutex_ locked.
  void fail_if_kernel_failed() const;
  void console_line(const StampedLine& line);
  void console_closed(TimePoint at);
  void trace_line(const StampedLine& line);
  /// True when it is init's answer to an order.
  bool take_answer(const TraceLine& line);
  /// Stops sampling the guest's clock and adds the result to the timeline.
  void end_clock();
  void handle(const KernelReport& report);
  /// Whether the kernel has reached the end of panic().
  bool halted() const;
  /// Ends a node whose guest has halted while its QEMU still runs. Kills QEMU, or stops it if the memory is
  /// wanted.
  void end_halted(TimePoint at);
  /// `qemu`: PID of the QEMU of a guest that has halted, else 0.
  void end(TimePoint at, pid_t qemu = 0);

  NodeServices services_;
  NodePlan plan_;
  TcpPort ssh_port_;
  GoneListener gone_listener_;
  ReportListener report_listener_;
  std::mutex power_mutex_;  // serialises power_on and power_off; never locked by a reader
  mutable std::mutex mutex_;
  std::vector<std::unique_ptr<StopFd>>
      gone_;  // one per incarnation; never removed, as remote processes refer to theirs
  std::unique_ptr<LineSource> console_;
  std::unique_ptr<LineSource> trace_;
  std::shared_ptr<ClockPinger> clock_;  // of this incarnation; called by the reader loop
  std::unique_ptr<Domain> domain_;
  std::unique_ptr<SshConnection> ssh_;
  std::optional<KernelReportParser> parser_;  // on the reader thread only
  std::vector<KernelReport> reports_;
  std::string last_line_;
  int orders_ = 0;                             // number of orders so far
  std::map<std::string, std::string> answer_;  // fields of the last answer
  std::atomic<bool> suspended_ = false;
  std::atomic<bool> memory_kept_ = false;
  bool running_ = false;
  bool ready_line_ = false;
  bool by_host_ = false;
  bool by_watchdog_ = false;
  int incarnation_ = 0;
  TimePoint asked_at_;
  Duration past_cpu_ = Duration::zero();
};

}  // namespace o2lab
