// SPDX-License-Identifier: GPL-2.0-or-later
// The strategy of `o2lab sweep`: records each scenario, runs its points, and repeats the first point of each
// distinct failure.
#pragma once

#include <deque>

#include "bugs/expected_failures.h"
#include "caseapi/case_spec.h"
#include "kernel/builds.h"
#include "run/activity_line.h"
#include "run/strategy.h"
#include "sweep/failed_batches.h"
#include "sweep/point_order.h"
#include "sweep/point_queue.h"
#include "sweep/sweep_state.h"
#include "worker/run_options.h"

namespace o2lab {

class SweepStrategy : public Strategy {
 public:
  struct Options {
    std::vector<CaseSpec> scenarios;
    KernelBuild kernel = {};
    ExpectedFailures known = {};
    std::optional<SweepPosition> position = {};
    bool only_lists = false;  ///< print the points instead of running them
    std::FILE* out = stdout;
    /// Those of SweepSettings::functions whose parks matter most. Empty: all.
    std::vector<std::string> main_functions = {};
    CallDistances distances = {};  ///< from the change in `main_functions`
    /// These are recorded only after the first points of the other scenarios, unless those have missed one of
    /// `main_functions`.
    std::set<std::string> later_scenarios = {};
    bool prints_remaining_time = true;  ///< false if the sweep is not meant to run all its points
  };
  SweepStrategy(const RunOptions& run, SweepState state, Options options);

  void on_start(WorkerPool& pool) override;
  void run(WorkerPool& pool) override;
  std::optional<Trial> next_trial(const Trial* last) override;
  void on_result(const Trial& trial, CaseResult& result) override;
  Conclusion conclude(WorkerPool& pool) override;

 protected:
  const SweepState& state() const { return state_; }
  bool is_recording_next() const { return !tasks_.empty() && tasks_.front().kind == Task::Kind::record; }
  std::string progress_text() const;
  /// Marks the failure as expected and returns the IDs of the bugs, if known bugs explain it.
  std::string excuse_known_bugs(const SweepPoint& point, CaseResult& result) const;
  /// Gets each failure as if it were the first of its finding. The default repeats those that are.
  virtual void on_failure(const SweepFinding& finding, bool is_new);
  /// Stores this form of the finding with the same cause, and rewrites its folder.
  void replace_finding(const SweepFinding& finding);

 private:
  static constexpr int kMaxRecordings = 3;
  static constexpr ptrdiff_t kPointsBeforeLaterScenarios = 100;
  struct Task {
    enum class Kind { record, points, repeat } kind;
    size_t index = 0;  ///< of the scenario or the finding
    std::vector<size_t> batch = {};
  };

  void drop_repeated_resets();
  void queue_recordings(bool of_later_scenarios);
  bool has_reached_all_main_functions() const;
  void queue_points();
  void save_state(bool is_final);
  void on_recording(const CaseSpec& scenario, const nlohmann::json& output, CaseResult& result);
  void on_batch(const std::vector<size_t>& batch, const nlohmann::json& output, CaseResult& result);
  /// `earlier_points` have run on the same nodes.
  void on_point(SweepPoint& point, CaseResult& result, const std::vector<SweepPoint>& earlier_points = {});
  /// Returns whether the point is now the first of its finding. `reached_in_batch` is set if the audits of
  /// a batch have failed.
  bool add_failure(SweepPoint& point, CaseResult& result, const std::vector<SweepPoint>& earlier_points = {},
                   const std::optional<std::vector<SweepPoint>>& reached_in_batch = {});
  /// Can remove findings, so no task may follow.
  void excuse_explained_batches();
  void on_repetition(SweepFinding& finding, const CaseResult& result);
  const CaseSpec& scenario_of(const SweepPoint& point) const;
  void write_folder(const SweepFinding& finding) const;

  const RunOptions& run_;
  SweepState state_;
  Options options_;
  fs::path run_dir_;
  std::deque<Task> tasks_;  ///< these go before the points
  PointQueue queue_{state_};
  FailedBatches failed_batches_{state_.findings};
  ptrdiff_t points_to_start_ = 0;
  HostClock::time_point next_save_at_;
  HostClock::time_point points_started_at_;
  ptrdiff_t points_done_at_start_ = 0;  ///< before --resume
  std::map<unsigned, Task> running_;    ///< by Trial::repetition
  unsigned trial_count_ = 0;
  int errors_in_a_row_ = 0;
  std::map<std::string, int> excused_recordings_;  ///< by scenario
  std::set<std::string> reached_functions_;        ///< by the recordings of this process
  bool has_unusable_scenario_ = false;
  WorkerPool* pool_ = nullptr;
  ActivityLine status_line_;
};

}  // namespace o2lab
