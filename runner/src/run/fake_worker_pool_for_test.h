// SPDX-License-Identifier: GPL-2.0-or-later
// A worker pool without processes or nodes, for the unit tests of strategies.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "base/files/temporary_dir.h"
#include "caseapi/case_spec.h"
#include "judge/results_for_test.h"
#include "run/worker_pool.h"

namespace o2lab {

/// Takes the result of each trial from a script.
class FakeWorkerPool final : public WorkerPool {
 public:
  /// Returns the result of a trial. The pool fills in the name of the case, the kernel and the seed.
  using Script = std::function<CaseResult(const Trial&)>;
  /// Which of the running trials ends next.
  enum class Order { oldest_first, newest_first };

  FakeWorkerPool(fs::path run_dir, const Limits& limits, const StopFd& stop, Script script, Order order)
      : WorkerPool(std::move(run_dir), limits, stop),
        script_(std::move(script)),
        order_(order),
        last_(static_cast<size_t>(limits.workers)) {}

  void run_until(Strategy& strategy, const std::function<bool()>& is_done) override {
    while (!is_done()) {
      for (size_t worker = 0; worker < last_.size(); ++worker)
        if (std::ranges::count(running_, worker, &Running::worker) == 0 && !assign_trial(strategy, worker))
          break;
      if (running_.empty()) return;
      assign_trial(strategy, end_one_trial(strategy));
    }
  }
  void finish(Strategy& strategy) override {
    while (!running_.empty()) end_one_trial(strategy);
  }

  /// Runs all trials of the strategy and returns its conclusion. Does not call Strategy::on_start().
  Strategy::Conclusion run_to_end(Strategy& strategy) {
    run(strategy);
    finish(strategy);
    EXPECT_EQ(fatal_error(), "");
    return strategy.conclude(*this);
  }
  /// Returns all trials in the order in which they started.
  const std::vector<Trial>& trials() const { return trials_; }
  /// Returns one field of each of trials().
  template <class T>
  std::vector<T> each(T Trial::*field) const {
    std::vector<T> values;
    for (const Trial& trial : trials_) values.push_back(trial.*field);
    return values;
  }

 private:
  struct Running {
    size_t worker;
    Trial trial;
  };

  bool assign_trial(Strategy& strategy, size_t worker) {
    constexpr size_t kMaxTrials = 1000;
    if (trials_.size() == kMaxTrials) fatal_error_ = "the strategy does not stop";
    const std::optional<Trial> trial = request_trial(strategy, last_[worker] ? &*last_[worker] : nullptr);
    if (!trial) return false;
    trials_.push_back(*trial);
    running_.push_back({worker, *trial});
    return true;
  }

  /// Returns the worker that has become idle.
  size_t end_one_trial(Strategy& strategy) {
    const auto at = order_ == Order::oldest_first ? running_.begin() : running_.end() - 1;
    const auto [worker, trial] = *at;
    running_.erase(at);
    last_[worker] = trial;
    CaseResult result = script_(trial);
    const size_t dot = trial.test.find('.');
    result.suite = trial.test.substr(0, dot);
    result.name = trial.as.empty() ? trial.test.substr(dot + 1) : trial.as;
    result.flavour = trial.kernel;
    result.seed = result_.seed + trial.repetition;
    result.lab = static_cast<int>(worker) + 1;
    deliver_result(strategy, trial, std::move(result));
    return worker;
  }

  const Script script_;
  const Order order_;
  std::vector<std::optional<Trial>> last_;  ///< the previous trial of each worker
  std::vector<Running> running_;
  std::vector<Trial> trials_;
};

/// A fixture with a temporary directory, a fake pool and some results for scripts.
class StrategyTest : public testing::Test {
 protected:
  using Order = FakeWorkerPool::Order;

  FakeWorkerPool& make_pool(FakeWorkerPool::Script script, const WorkerPool::Limits& limits = {},
                            Order order = Order::oldest_first) {
    fs::create_directories(run_dir_);
    return pool_.emplace(run_dir_, limits, stop_, std::move(script), order);
  }
  /// Returns the case Fake.`name`, which is not registered with the program.
  static RegisteredCase fake_case(const std::string& name) {
    RegisteredCase one;
    one.spec.suite = "Fake";
    one.spec.name = name;
    one.spec.file = "fake.cc";
    return one;
  }
  static CaseResult passed() { return recorded("Fake.Any"); }
  /// Returns a failure with the text "waited 20 s for node2 to mount".
  static CaseResult timed_out() { return recorded("Fake.Any", record_timeout); }
  static CaseResult kernel_warning() { return recorded("Fake.Any", record_warning); }
  static CaseResult skipped_by_its_body() {
    CaseResult result;
    result.verdict = Verdict::skip;
    result.dir = "cases/Fake.Any";
    result.messages.push_back({"the program mounted nothing", "", 0});
    return result;
  }
  static CaseResult infrastructure_error() {
    CaseResult result;
    result.verdict = Verdict::error;
    result.failure = FailureClass::infra;
    result.messages.push_back({"no space", "", 0});
    return result;
  }

  const TemporaryDir dir_{testing::TempDir()};
  const fs::path run_dir_ = dir_.path() / "run";
  StopFd stop_;
  std::optional<FakeWorkerPool> pool_;
};

}  // namespace o2lab
