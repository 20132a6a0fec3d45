// SPDX-License-Identifier: GPL-2.0-or-later
// The lab's end of ScriptLink: serves `sleep` and `wait_for_death`, adds the commands on nodes to the
// timeline, and decides when the lab's clock may fast-forward.
#pragma once

#include <sys/types.h>

#include <functional>
#include <list>
#include <map>
#include <optional>

#include "base/event_log.h"
#include "base/time/clock_deadline.h"
#include "base/time/lab_clock.h"
#include "worker/json_lines.h"

namespace o2lab {

/// A script counts as idle only while it waits for the lab and none of its processes runs. Otherwise the few
/// milliseconds between `node1 write` and `fault kill node1` would become seconds, in which the journal
/// commits. All methods must be called on one thread, inside a BusyScope.
class ScriptMonitor {
 public:
  /// Returns the one of these nodes that has died, or nothing while the script must wait. An error of
  /// ErrorKind::input goes to the script; any other ends serve().
  using FindDeath = std::function<std::optional<int>(const std::vector<int>&)>;

  ScriptMonitor(fs::path socket, EventLog& events, FindDeath find_death);
  ~ScriptMonitor();
  ScriptMonitor(const ScriptMonitor&) = delete;
  ScriptMonitor& operator=(const ScriptMonitor&) = delete;

  const fs::path& socket() const { return socket_path_; }
  /// Waits briefly for messages of the script, whose bash is the process `script`, and handles them.
  void serve(pid_t script);

  struct MissingProgram {
    int node = 0;
    std::string command;
    TimePoint at;
    bool was_ignored = false;  ///< the shell of the node went on, so the script could not handle the failure
    bool failed_last_command = false;  ///< it failed a command, and no other command has started since
  };
  const std::map<std::string, MissingProgram>& missing_programs() const { return missing_programs_; }
  /// Declares that further commands only clean up, so that their missing programs decide nothing.
  void begin_cleanup() { is_cleaning_up_ = true; }

 private:
  struct Client {
    explicit Client(UniqueFd fd) : socket(std::move(fd)), lines(socket.get()) {}
    UniqueFd socket;
    JsonLines lines;
    bool is_waiting = false;
    int node = 0;
    std::string command;
    TimePoint started;
    nlohmann::json outcome = {{"status", "unfinished"}};
    std::optional<TimePoint> wake_at;
    std::optional<ClockDeadline> clock_deadline;
    std::vector<int> awaited_deaths;
  };
  void note_activity();
  bool read_messages(Client& client);
  void reply_if_due(Client& client);
  void log_command(const Client& client);

  const fs::path socket_path_;
  const UniqueFd listener_;
  EventLog& events_;
  const FindDeath find_death_;
  std::list<Client> clients_;
  std::map<std::string, MissingProgram> missing_programs_;
  bool is_cleaning_up_ = false;
  int logged_commands_ = 0;
  HostClock::time_point last_activity_;
  std::optional<IdleScope> idle_;
};

}  // namespace o2lab
