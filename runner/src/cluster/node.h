// SPDX-License-Identifier: GPL-2.0-or-later
// One virtual machine of the cluster. An "incarnation" of a node lasts from one power-on to the next death or
// power-off.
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
#include "base/node_numbers.h"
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

/// The configuration of a node, which stays the same across its reboots.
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
  fs::path runtime_dir;       ///< directory for sockets and fw_cfg files
  fs::path power_socket;      ///< the lab's power switch; empty: the node has no access
  fs::path console_log;       ///< receives the console output of all boots
  std::string extra_cmdline;  ///< appended to the kernel command line
  bool record = true;         ///< sample the guest's clock, to convert trace timestamps to host time
  std::vector<Disk> disks;
  fs::path cluster_socket;  ///< the socket of the node's cluster network interface
  bool cluster_listens = false;
  NodeNumbers numbers;  ///< translate the kernel's messages for the timeline
};

/// The files of a saved node.
struct SavedNode {
  /// The file that backs the guest's memory. If it is empty, the node boots and cannot be saved.
  fs::path memory;
  /// The device state that save() wrote. If it is empty, the node boots instead of being restored.
  fs::path devices;
};

/// Returns the QEMU configuration of a node, without its name and SSH port.
NodeSpec spec_of(const NodePlan& plan);

/// Describes how a node died or was powered off.
struct NodeGone {
  int node = 0;
  TimePoint at;
  bool by_host = false;               ///< the host called Node::power_off()
  bool by_watchdog = false;           ///< the node's watchdog device fired
  std::vector<KernelReport> reports;  ///< all kernel reports since the node's last boot
  std::string last_line;              ///< last console line
};

/// One node: its QEMU, console, trace stream and SSH, over any number of power-ons. All methods are
/// thread-safe.
class Node {
 public:
  /// The listener returns true to preserve the guest's memory for a dump, if QEMU still exists.
  using GoneListener = std::function<bool(const NodeGone&)>;
  using ReportListener = std::function<void(int node, const KernelReport&)>;

  Node(const NodeServices& services, NodePlan plan);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  /// Returns the N of nodeN. Topology::numbers has the number by which the cluster stack knows the node.
  int number() const { return plan_.number; }
  EventLog& events() const { return *services_.events; }
  std::string name() const { return fmt::format("node{}", plan_.number); }
  /// Returns the libvirt domain name of the node's current boot, o2lab-RUN-nodeN. From the second boot on,
  /// the number of the boot is appended.
  std::string domain_name() const;
  /// Set the listeners before the first power_on(). They are called on the reader thread.
  void on_gone(GoneListener listener) { gone_listener_ = std::move(listener); }
  void on_report(ReportListener listener) { report_listener_ = std::move(listener); }

  /// Starts QEMU and does not wait for the guest. The node must be off. A node restored from the files of
  /// save() must have the same plan, and stays paused until wake().
  void power_on(const SavedNode& saved = {});
  /// Returns the kernel that the node runs, or will boot next.
  const KernelBuild& kernel() const { return *plan_.kernel; }
  /// Sets the kernel for the next boot. Throws ErrorKind::infra if the node is running.
  void set_kernel(const KernelBuild& kernel);
  /// Sets the size of the growable disk with this serial number, for the running guest and for later boots.
  void grow_disk(const std::string& serial, uint64_t bytes);
  /// Saves the device state. The memory is already in the file given to power_on(). The node must be paused
  /// and have no RemoteProcess left. The next call must be power_off().
  void save(const fs::path& devices);
  /// Resumes a restored node and gives it the SSH keys and the wall clock time of this run. The next call
  /// must be wait_ready().
  void wake();
  /// Closes the SSH command connection. Call it before saving, or the restored node would keep waiting on the
  /// old connection.
  void disconnect();
  /// Waits for init's ready line on the console and connects by SSH. Fails immediately if QEMU exits. If the
  /// kernel panics, throws ErrorKind::kernel with the report.
  void wait_ready(Deadline deadline);
  /// Cuts the power and waits until QEMU is gone.
  void power_off();
  /// Cuts the power, and returns only when the hypervisor confirms that the node's QEMU has exited and so
  /// cannot write any more. The check also applies to a node that is already off.
  void fence();
  /// Returns whether the node is powered on and has not died.
  bool running() const;
  /// Returns whether the node is dead but its QEMU is stopped to preserve the guest's memory. The next
  /// power_on() or power_off() discards the memory.
  bool memory_kept() const { return memory_kept_; }
  /// Returns a file descriptor that becomes readable when the node next dies or is powered off.
  const StopFd& gone() const { return *incarnation_end_fds_.back(); }
  /// Returns the number of power-ons so far.
  int incarnation() const;
  /// Returns the time of the last power_on().
  TimePoint power_on_time() const { return power_on_time_; }
  TimePoint asked_at() const { return power_on_time(); }  ///< name in earlier releases

  /// Runs a shell command and returns its stdout. If the command fails, throws ErrorKind::check with the
  /// node, command, exit status and stderr.
  std::string sh(const std::string& command, Duration limit = 30s);
  /// Runs a shell command. The caller must check its exit status.
  CommandResult run(const std::string& command, Duration limit = 30s);
  /// Starts a long-running command on its own connection; `line` is called for each line of its stdout.
  std::unique_ptr<RemoteProcess> start(const std::string& command, RemoteShell::LineCallback line = {});

  /// Sends the command `what` (images/init/order.h) to the guest's init through the trace port, which needs
  /// neither network nor SSH. Returns when init has executed it or the node has died. Throws ErrorKind::check
  /// with the errno if the command failed.
  void run_init_command(const std::string& what);
  void order(const std::string& what) { run_init_command(what); }  ///< name in earlier releases

  /// Completes and delivers the kernel reports that have received no new console line for a while.
  void flush_reports();
  /// Called when the hypervisor reports that the guest has shut down or reset. The node then counts as dead,
  /// even if a hung disk path keeps QEMU from exiting.
  void guest_ended(TimePoint at);
  /// Called when the hypervisor reports that the watchdog has fired and paused the guest. The node then
  /// counts as dead.
  void watchdog_fired(TimePoint at);

  /// Pauses the node until resume().
  void suspend();
  /// Like suspend(), but stops the QEMU process, so that the guest's clocks go on.
  void freeze();
  void resume();
  /// Returns whether suspend() or freeze() has paused the node.
  bool suspended() const { return suspended_; }
  /// Returns whether freeze() has paused the node. Its QEMU then answers no request of libvirt.
  bool frozen() const { return frozen_ && running(); }
  /// Resumes a running node after suspend() or a SIGSTOP of its QEMU. Returns whether it was suspended.
  bool resume_if_paused();
  bool let_run() { return resume_if_paused(); }  ///< name in earlier releases

  Domain& domain();
  /// Returns the CPU time that the node's QEMU processes have used so far, summed over all boots.
  Duration cpu_time() const;
  uint16_t ssh_port() const { return ssh_port_.number(); }
  const NodePlan& plan() const { return plan_; }

 private:
  NodeSpec spec() const;
  void cut_power();  ///< destroys the domain; the caller must hold power_mutex_
  /// Throws ErrorKind::kernel if there is a fatal kernel report. Call with mutex_ locked.
  void fail_if_kernel_failed() const;
  void handle_console_line(const StampedLine& line);
  void handle_console_closed(TimePoint at);
  void set_line_probes();
  void handle_trace_line(const StampedLine& line);
  /// Stores `line` and returns true if it is init's reply to run_init_command().
  bool take_init_reply(const TraceLine& line);
  /// Stops sampling the guest's clock and adds the result to the timeline.
  void stop_clock_sampling();
  void handle_kernel_report(const KernelReport& report);
  /// Returns whether the guest kernel has reached the end of panic().
  bool guest_has_halted() const;
  /// Marks the node as dead after its guest has halted while QEMU still runs. Kills QEMU, or only stops QEMU
  /// if the on_gone() listener wants a memory dump.
  void mark_halted_guest_dead(TimePoint at);
  /// Marks the node as dead. `qemu` is the PID of QEMU if the guest has halted, and 0 otherwise.
  void mark_dead(TimePoint at, pid_t qemu = 0);

  NodeServices services_;
  NodePlan plan_;
  TcpPort ssh_port_;
  GoneListener gone_listener_;
  ReportListener report_listener_;
  std::mutex power_mutex_;  // serialises power_on and power_off; never locked by a reader
  mutable std::mutex mutex_;
  // One descriptor per boot of the node, raised when that boot ends. Old entries stay, because RemoteProcess
  // objects refer to them.
  std::vector<std::unique_ptr<StopFd>> incarnation_end_fds_;
  std::unique_ptr<LineSource> console_;
  std::unique_ptr<LineSource> trace_;
  std::shared_ptr<ClockPinger> clock_pinger_;  // per incarnation; the reader loop calls it
  std::unique_ptr<Domain> domain_;
  std::unique_ptr<SshConnection> ssh_;
  std::optional<KernelReportParser> kernel_report_parser_;  // on the reader thread only
  std::vector<KernelReport> reports_since_boot_;
  std::string last_console_line_;
  int init_command_count_ = 0;                     // commands sent to init so far
  std::map<std::string, std::string> init_reply_;  // fields of init's last reply
  std::atomic<bool> suspended_ = false, frozen_ = false;
  std::atomic<bool> memory_kept_ = false;
  bool running_ = false;
  bool saw_ready_line_ = false;
  bool stopped_by_host_ = false;
  bool stopped_by_watchdog_ = false;
  int incarnation_ = 0;
  TimePoint power_on_time_;
  Duration earlier_incarnations_cpu_time_ = Duration::zero();
};

}  // namespace o2lab
