// SPDX-License-Identifier: GPL-2.0-or-later
// The DiskPath implementation: one nbdkit process per node and disk, with the o2lab filter.
#pragma once

#include <future>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/event_log.h"
#include "base/fd.h"
#include "base/process/process.h"
#include "disk/disk_path.h"

namespace o2lab {

/// Returns the path of the o2lab nbdkit filter, which is in the same directory as this program. Throws
/// ErrorKind::environment if the filter is missing.
fs::path nbdkit_filter_path();
/// Returns why the installed nbdkit cannot load the filter, with a remedy. Returns an empty string if the
/// filter loads.
std::string filter_load_error();

/// Client for the control socket of the filter in runner/nbdkit/ (filter.cc lists the commands). Not
/// thread-safe.
class FilterControl {
 public:
  /// Connects to the control socket. Throws ErrorKind::infra if no process listens there.
  explicit FilterControl(const fs::path& socket) : fd_(connect_unix(socket)) {}

  /// Sends a command and returns the answer without its "ok". Throws ErrorKind::infra when the answer is an
  /// error or does not arrive before `deadline`. After a timeout all further calls fail, because a late
  /// answer could be taken for that of the next command.
  std::string send_command(const std::string& command, Deadline deadline);

 private:
  std::string read_line(Deadline deadline);

  UniqueFd fd_;
};

/// A DiskPath that is an nbdkit process with the file plugin (nbdkit(1), nbdkit-file-plugin(1), 1.32).
///
/// Filters, starting at the client: the o2lab filter (runner/nbdkit/: faults and the log), then fua. So the
/// log has every request when it arrives, held or not, and its end with any injected error. fua=discard omits
/// the host's fdatasync: all paths share the host's page cache, which outlives QEMU and nbdkit, and a slow
/// host disk must not look like a slow heartbeat. (The page cache does not outlive a crash of the host.)
///
/// When nbdkit exits by itself, the event `disk_path_died` is logged at once.
class NbdkitDiskPath final : public DiskPath {
 public:
  struct Options {
    int node = 0;   ///< node number, from 1
    int disk = 0;   ///< index of the shared disk: 0 is "shared0", 1 is "shared1"
    fs::path file;  ///< the image file of the shared disk
    /// directory for nbdkit's unix sockets; its path must be short, because socket paths are limited to 107
    /// bytes
    fs::path sockets;
    fs::path log_file;  ///< log of the requests, appended to; empty: no log
    /// file to which nbdkit's output is appended; if empty, `log_file` with the suffix ".err"
    fs::path messages;
    fs::path clock_file{};        ///< file of the lab clock (base/time/lab_clock.h); empty: the host's clock
    uint32_t sector_bytes = 512;  ///< the sector size that the node sees
    std::vector<size_t> units{};  ///< the indexes in NodeSpec::disks of the devices that use this path
  };

  /// Starts nbdkit and returns when QEMU can connect. `log` may be null, and must outlive this object. Throws
  /// ErrorKind::environment if nbdkit is not installed or exits at once, and ErrorKind::infra if nbdkit is
  /// not ready within a minute.
  NbdkitDiskPath(Options options, EventLog* log);
  /// Ends nbdkit and removes its sockets. Requests held by a fault are lost.
  ~NbdkitDiskPath() override;
  NbdkitDiskPath(const NbdkitDiskPath&) = delete;
  NbdkitDiskPath& operator=(const NbdkitDiskPath&) = delete;

  int node() const override { return options_.node; }
  fs::path socket() const override { return socket_prefix_ + ".nbd"; }
  fs::path log_file() const override { return options_.log_file; }
  bool alive() override;
  /// Returns nbdkit's pid, so that the process can be killed after a crash of the runner (base/leftovers.h).
  pid_t pid() const { return process_->pid(); }
  /// Returns the largest number of requests that were held at once since the last rule was set. A request is
  /// logged before it is held, so the log does not show this.
  size_t most_held_requests();

  void hang() override;
  void release() override;
  int set(const DiskRule& rule, const std::string& range_name) override;
  void clear(int number) override;
  std::optional<uint64_t> affected_requests(int number) override;
  void bypass_holds(bool on) override;
  void heal() override;
  void lose_writes() override;
  void discard_all_writes() override;
  void watch_writes(const fs::path& socket) override;
  bool hung() const override;
  bool faulty() const override;

 private:
  /// Faults that are either on or off, each a rule for the whole disk.
  enum class OnOffFault { hang, lose_writes };

  fs::path control_socket() const { return socket_prefix_ + ".control"; }
  std::vector<std::string> nbdkit_command_line() const;
  void start_nbdkit();
  void stop_nbdkit(Duration grace);
  void start_and_monitor_nbdkit(std::promise<void> started) noexcept;
  void remove_files() const;
  void connect_control();
  /// Removes all faults. If `lose` is true, held and later writes are discarded.
  void clear_all_faults(bool lose);
  void lose_writes(bool on);
  void clear_custom_rules();
  /// Sends a command to the nbdkit filter and returns the reply. Throws ErrorKind::infra on failure. This
  /// method and the methods below require mutex_ to be locked.
  std::string send_command(const std::string& command);
  int set_rule(const DiskRule& rule);
  void clear_rule(int number);
  void set_on_off_fault(OnOffFault what, bool on, const DiskRule& rule, const EventType& event_on,
                        const EventType& event_off);
  size_t query_most_held_requests();
  void log_if_queue_full(const DiskRule& rule);
  void log_disk_event(const EventType& type, nlohmann::json fields = nlohmann::json::object());
  std::string last_nbdkit_message() const;

  struct Rule {
    DiskRule rule;
    nlohmann::json fields;  ///< the JSON fields of the events that log this rule; null for an OnOffFault
    bool bypassed = false;  ///< bypass_holds() has removed the rule from the filter
  };

  Options options_;
  std::string socket_prefix_;
  EventLog* log_;
  mutable std::mutex mutex_;
  std::optional<Process> process_;
  std::optional<FilterControl> control_;
  StopFd stop_;
  std::thread monitor_thread_;  // the parent thread of nbdkit, which exits when this thread ends
  std::map<int, Rule> rules_;
  std::map<OnOffFault, int> on_off_fault_rules_;  ///< the faults that are on, with their rule numbers
};

}  // namespace o2lab
