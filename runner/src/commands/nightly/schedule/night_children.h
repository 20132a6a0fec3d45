// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the commands of a nightly run as child processes, within its time budget and the resources of the
// host.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/fd.h"
#include "cli/o2lab_program.h"
#include "commands/nightly/schedule/night_tasks.h"
#include "run/shared_admission.h"

namespace o2lab {

struct ChildCommand {
  /// Who gets SIGTERM at the deadline.
  enum class Stop {
    group,
    leader,  ///< for o2lab, because a QEMU process that got the signal would look like a crashed node
    itself,  ///< the command gets the time left as --budget, and the signal only if it overruns that
  };
  std::vector<std::string> argv;
  std::map<std::string, std::string> env = {};
  Stop stop = Stop::group;
  fs::path log = {};  ///< empty: the output is inherited
  LabUse labs = LabUse::none;
};

struct ChildResult {
  int code = 0;
  std::string error = {};  ///< the error with which o2lab has ended, or else the exit status
  bool is_compile_error = false;
  bool has_fatal_error = true;  ///< false if o2lab has reached its normal end
  Duration took = {};
  /// `o2lab run` also exits with 2 if the set-up of a case has failed.
  bool is_result() const { return code == 0 || code == 1 || code == 4 || (code == 2 && !has_fatal_error); }
};

struct ChildJob {
  ChildCommand command;
  std::function<void(const ChildResult&)> on_end;
};

/// Thrown after a termination signal, when all children have ended.
struct NightInterrupted : std::exception {};

/// Each task of a night has a copy, with its own rank and deadline. The copies share the host.
class NightChildren {
 public:
  NightChildren(const StopFd& stop, int labs);

  ChildResult run(const ChildCommand& command);
  /// Starts each job as soon as the host has room for it, until `next` has no more or the time is up.
  void run_jobs(const std::function<std::optional<ChildJob>()>& next);

  bool has_time() const { return !is_cancelled() && (!deadline || HostClock::now() < *deadline); }
  int lab_count() const { return labs_; }
  NightTasks& tasks() const { return *tasks_; }
  [[nodiscard]] TaskLock lock(NightResource resource) const { return {*tasks_, resource, rank}; }

  std::optional<HostClock::time_point> deadline;
  int rank = 0;                    ///< the lowest rank gets labs and locks first
  std::string output_prefix;       ///< for each line of a child without a log
  bool has_low_priority = false;   ///< children run under nice(1)
  Duration time_without_lab = {};  ///< how long this task has only waited for room on the host
  std::function<bool()> is_cancelled = [] { return false; };  ///< true ends the children like the deadline
  std::function<void()> on_poll = [] {};             ///< called several times per second while a child runs
  std::function<void()> let_next_row_start = [] {};  ///< called when a child has got a lab

 private:
  ChildCommand with_budget_and_priority(ChildCommand command) const;

  const StopFd& stop_;
  int labs_;
  std::shared_ptr<NightTasks> tasks_;
  std::shared_ptr<SharedClaims> claims_;
};

/// Divides the time that is left to a task by `divisor` while the object exists.
class ShortenedDeadline {
 public:
  ShortenedDeadline(NightChildren& children, int divisor) : children_(children), end_(children.deadline) {
    if (end_) children.deadline = HostClock::now() + (*end_ - HostClock::now()) / divisor;
  }
  ~ShortenedDeadline() { children_.deadline = end_; }
  ShortenedDeadline(const ShortenedDeadline&) = delete;
  ShortenedDeadline& operator=(const ShortenedDeadline&) = delete;

 private:
  NightChildren& children_;
  std::optional<HostClock::time_point> end_;
};

}  // namespace o2lab
