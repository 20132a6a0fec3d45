// SPDX-License-Identifier: GPL-2.0-or-later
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
#include "base/process.h"
#include "disk/disk_path.h"

namespace o2lab {

/// Path of the o2lab nbdkit filter, which is in the folder of the program, even if that was rebuilt while it
/// runs. Throws environment when the filter is missing.
fs::path filter_module();
/// Why the installed nbdkit does not load that filter, with the remedy; empty if it does.
std::string filter_problem();

/// Client for the control socket of the filter in runner/nbdkit/ (filter.cc lists the commands). Not
/// thread-safe.
class FilterControl {
 public:
  /// Throws infra when nobody listens.
  explicit FilterControl(const fs::path& socket) : fd_(connect_unix(socket)) {}

  /// Sends a command and returns the answer without its "ok". Throws infra when the answer is an error or
  /// does not arrive before `deadline`. After a timeout all further calls fail, because a late answer could
  /// be taken for that of the next command.
  std::string ask(const std::string& command, Deadline deadline);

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
    int node = 0;           ///< from 1
    int disk = 0;           ///< 0 is "shared0", 1 "shared1"
    fs::path file;          ///< SharedDisk::path()
    fs::path sockets;       ///< short folder of this lab, see make_runtime_dir()
    fs::path log_file;      ///< log of the requests, appended to; empty: no log
    fs::path messages;      ///< nbdkit's messages, appended to; empty: `log_file` with ".err" appended
    fs::path clock_file{};  ///< file of the lab clock (base/lab_clock.h); empty: the host's clock
  };

  /// Returns when QEMU can connect. `log` outlives the path; may be null. Throws environment when nbdkit is
  /// not installed or exits at its start, with its last message, and infra when it is not ready within a
  /// minute.
  NbdkitDiskPath(Options options, EventLog* log);
  /// Ends nbdkit and removes its sockets. Requests held by a fault are lost.
  ~NbdkitDiskPath() override;
  NbdkitDiskPath(const NbdkitDiskPath&) = delete;
  NbdkitDiskPath& operator=(const NbdkitDiskPath&) = delete;

  int node() const override { return options_.node; }
  fs::path socket() const override { return stem_ + ".nbd"; }
  fs::path log_file() const override { return options_.log_file; }
  bool alive() override;
  /// For the record of processes to end after a crash (base/leftovers.h).
  pid_t pid() const { return process_->pid(); }

  void hang() override;
  void release() override;
  int set(const DiskRule& rule, const std::string& of) override;
  void clear(int number) override;
  void lift(bool on) override;
  void heal() override;
  void lose_writes() override;
  void drop() override;
  bool hung() const override;
  bool faulty() const override;

 private:
  /// Faults that are either on or off, each a rule for the whole disk.
  enum class Standing { hang, lose_writes };

  fs::path control_socket() const { return stem_ + ".control"; }
  std::vector<std::string> command() const;
  void start();
  void end(Duration grace);
  void keep(std::promise<void> started) noexcept;
  void remove_files() const;
  void connect_control();
  /// Removes all faults. `lose` first decides whether held and later writes are lost.
  void end_faults(bool lose);
  void lose_writes(bool on);
  void clear_all_but_standing();
  /// Call this and the following methods with mutex_ locked. Throws infra naming the node.
  std::string ask(const std::string& command);
  int set_rule(const DiskRule& rule);
  void clear_rule(int number);
  void turn(Standing what, bool on, const DiskRule& rule, const EventType& event_on,
            const EventType& event_off);
  void note_if_full(const DiskRule& rule);
  void event(const EventType& type, nlohmann::json fields = nlohmann::json::object());
  std::string last_words() const;

  struct Rule {
    DiskRule rule;
    nlohmann::json fields;  ///< fields of its events; null for a Standing fault
  };

  Options options_;
  std::string stem_;
  EventLog* log_;
  mutable std::mutex mutex_;
  std::optional<Process> process_;
  std::optional<FilterControl> control_;
  StopFd stop_;
  std::thread keeper_;  // nbdkit ends with this thread
  std::map<int, Rule> rules_;
  std::map<Standing, int> standing_;  ///< the faults that are on, with their rule numbers
};

}  // namespace o2lab
