// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/omission_strategy.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/strings.h"
#include "history/stored_runs.h"
#include "judge/excuse.h"
#include "report/formats/terminal_text.h"
#include "run/worker_pool.h"

namespace o2lab {

namespace {

/// Removes the omitted steps from the metrics of `result`, and returns their names.
std::vector<std::string> take_omitted_steps(CaseResult& result) {
  std::vector<std::string> steps;
  for (const auto& [name, value] : result.facts)
    if (name.starts_with(kOmittedStepPrefix)) steps.push_back(name.substr(kOmittedStepPrefix.size()));
  for (const std::string& step : steps) result.facts.erase(std::string(kOmittedStepPrefix) + step);
  return steps;
}

}  // namespace

OmissionStrategy::OmissionStrategy(const std::vector<std::string>& cases, const ExpectedFailures& expected,
                                   int max_trials)
    : expected_failures_(expected), max_trials_(max_trials) {
  for (const std::string& name : cases) queue_.push_back({.test = name});
}

void OmissionStrategy::on_start(WorkerPool& pool) {
  Strategy::on_start(pool);
  run_dir_ = pool.run_dir();
}

std::optional<Trial> OmissionStrategy::next_trial(const Trial*) {
  if (queue_.empty()) return std::nullopt;
  Trial trial = std::move(queue_.front());
  queue_.pop_front();
  return trial;
}

void OmissionStrategy::on_result(const Trial& trial, CaseResult& result) {
  const std::vector<std::string> steps = take_omitted_steps(result);
  if (!trial.restored_step.empty()) {
    // A trial that has not reached the step says nothing about it.
    if (result.has_verdict() && std::ranges::count(steps, trial.restored_step) > 0)
      judge_restored_step(trial, result);
    return;
  }
  expected_failures_.apply_to_result(result, run_dir_);
  omitted_steps_ += static_cast<int>(steps.size());
  // If the case fails without the step, its failure with the step proves nothing.
  if (result.verdict == Verdict::fail || result.verdict == Verdict::error) return;
  for (size_t i = 0; i < steps.size(); ++i)
    queue_.push_back({.test = trial.test,
                      .as = fmt::format("{}/omitted_{}", result.name, i + 1),
                      .known_red = true,
                      .label = steps[i],
                      .keeps_clock = true,
                      .restored_step = steps[i]});
}

void OmissionStrategy::judge_restored_step(const Trial& trial, CaseResult& result) {
  const std::string line =
      fmt::format("{} with {}: {}\n", trial.test, trial.restored_step,
                  result.verdict == Verdict::pass ? "passes" : first_line(result.reason()));
  print_wrapped(stderr, "o2lab: {}", line);
  outcomes_ += line;
  if (result.verdict == Verdict::fail) {
    ++failing_steps_;
    excuse_failure(result, {Excuse::Kind::foreseen, "the case omits " + trial.restored_step});
  } else if (trial.side + 1 < max_trials_) {
    // The seed stays, because the steps of a case may depend on it.
    Trial& again = queue_.emplace_back(trial);
    ++again.side;
    again.is_independent = true;
  } else {
    ++passing_steps_;
    mark_case_failed(result, "omitted, but passes on this kernel: " + trial.restored_step);
  }
}

Strategy::Conclusion OmissionStrategy::conclude(WorkerPool& pool) {
  const int untested = omitted_steps_ - failing_steps_ - passing_steps_;
  if (pool.result().unfinished.empty() && (untested > 0 || !queue_.empty()))
    pool.result().unfinished = "not all omitted steps have a verdict";
  return {.files = {{kOmissionsFileName, outcomes_}},
          .text = fmt::format("omitted steps: {} fail, {} pass, {} have no verdict\n", failing_steps_,
                              passing_steps_, untested)};
}

}  // namespace o2lab
