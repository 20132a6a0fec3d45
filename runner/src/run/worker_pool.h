// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/error.h"
#include "report/journal.h"
#include "run/activity_line.h"
#include "run/strategy.h"

namespace o2lab {

/// Default time limit of a trial: 20 times what the longest case takes on a slow host. A lab that exceeds it
/// hangs.
inline constexpr Duration kLongestTrial = std::chrono::hours(1);

/// The processes of a run. Each has a lab of its own: nodes, network, disks and libvirt. This process has
/// none and must be single-threaded, because it forks.
class WorkerPool {
 public:
  struct Limits {
    int labs = 1;                      ///< at the same time
    int first_lab = 1;                 ///< number of the first one; numbers are never reused
    Duration longest = kLongestTrial;  ///< of a trial; a lab that exceeds it is killed. 0: no limit
    bool stop_at_failure = false;      ///< start no further trial after a failure
    bool quiet = false;                ///< do not show what the labs are doing
  };
  /// Main function of the process of a lab, like serve_trials().
  using Main = std::function<int(int number, int fd)>;

  /// Starts the first lab and waits until it is ready; throws its error if it fails. The others start when
  /// there is a trial for them.
  WorkerPool(Main main, fs::path run_dir, const Limits& limits, const StopFd& stop);
  ~WorkerPool();
  WorkerPool(const WorkerPool&) = delete;
  WorkerPool& operator=(const WorkerPool&) = delete;

  /// Gives trials to free labs and passes their results on, until `enough` holds, or nothing runs and the
  /// question has no further trial.
  void work(Strategy& strategy, const std::function<bool()>& enough = {});
  /// Waits for the running trials and ends the labs.
  void finish(Strategy& strategy);
  /// Adds a result to the run, its folder and the journal. work() does so for each trial.
  void add(CaseResult result);

  /// Host, kernel, accelerator and so on as reported by the first lab, and the results so far.
  RunResult& result() { return result_; }
  const fs::path& run_dir() const { return run_dir_; }
  /// Writes nothing until a question that can be resumed sets it.
  Journal& journal() { return journal_; }
  /// Why no further trial starts (interrupted, a broken lab, …); empty if there is no problem.
  std::string stopped() const;
  bool interrupted() const { return stop_.raised(); }
  /// Why the host cannot go on; empty if it can.
  const std::string& broken() const { return broken_; }
  /// Why the timeline of a lab is incomplete; empty if all are complete.
  const std::string& unwritten() const { return unwritten_; }

 private:
  struct Lab;
  Lab& start_lab();
  /// Asks for a trial for `lab`, or if that is null for a new lab. Returns whether there was one.
  bool give(Lab* lab);
  void dispatch();
  /// Waits up to 1 s for messages from the labs or a stop, and handles them.
  void listen();
  /// Kills labs that exceed the time limit or do not react to a stop.
  void end_stuck();
  void message(Lab& lab, const nlohmann::json& said);
  void pass_on_stderr(Lab& lab);
  void ended(Lab& lab, CaseResult result);
  void lost(Lab& lab);
  bool busy() const;
  /// "Suite.Case for 83 s, …", with a single lab also its current step.
  std::string at_work() const;

  const Main main_;
  const fs::path run_dir_;
  const Limits limits_;
  const StopFd& stop_;
  Strategy* strategy_ = nullptr;
  RunResult result_;
  Journal journal_;
  ActivityLine line_;
  std::vector<std::unique_ptr<Lab>> labs_;
  std::string broken_, unwritten_;
  std::optional<Error> first_error_;
  bool ready_ = false, failed_ = false, closing_ = false;
  int started_ = 0;
  std::optional<TimePoint> stopped_at_;
  double runner_cpu_ = 0, qemu_cpu_ = 0;
};

}  // namespace o2lab
