// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the commands of a nightly run as child processes, within its time budget.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"

namespace o2lab {

struct ChildCommand {
  /// Who gets SIGTERM at the deadline.
  enum class Stop {
    group,
    leader,  ///< for o2lab, because a QEMU process that got the signal would look like a crashed node
    itself,  ///< the command has a --budget, and gets the signal only if it overruns that
  };
  std::vector<std::string> argv;
  std::map<std::string, std::string> env = {};
  Stop stop = Stop::group;
  fs::path log = {};  ///< empty: the output is inherited
};

struct ChildResult {
  int code = 0;
  std::string error = {};  ///< the error with which o2lab has ended, or else the exit status
  bool is_compile_error = false;
  bool has_fatal_error = true;  ///< false if o2lab has reached its normal end
  /// `o2lab run` also exits with 2 if the set-up of a case has failed.
  bool is_result() const { return code == 0 || code == 1 || code == 4 || (code == 2 && !has_fatal_error); }
};

struct ChildJob {
  ChildCommand command;
  std::function<void(const ChildResult&)> on_end;
};

/// Thrown after a termination signal, when all children have ended.
struct NightInterrupted : std::exception {};

/// Returns $O2LAB, or else this program.
const std::string& o2lab_program();

class NightChildren {
 public:
  explicit NightChildren(const StopFd& stop) : stop_(stop) {}

  ChildResult run(const ChildCommand& command);
  /// Keeps up to `max_running` jobs running, until `next` has no more or the time is up.
  void run_jobs(int max_running, const std::function<std::optional<ChildJob>()>& next);

  bool has_time() const { return !deadline || HostClock::now() < *deadline; }
  /// Returns the time left as a value of --budget.
  std::string budget_left() const;

  std::optional<HostClock::time_point> deadline;
  std::function<void()> on_poll = [] {};  ///< called several times per second while a child runs

 private:
  const StopFd& stop_;
};

}  // namespace o2lab
