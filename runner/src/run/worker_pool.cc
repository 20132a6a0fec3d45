// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/worker_pool.h"

#include <fmt/format.h>

#include "report/formats/terminal_text.h"
#include "report/outcome.h"
#include "report/write.h"

namespace o2lab {

void WorkerPool::enforce_budget() {
  if (!limits_.budget_end || HostClock::now() < *limits_.budget_end || !stop_reason().empty()) return;
  out_of_time_ = true;
  stop_.raise();
}

std::optional<Trial> WorkerPool::request_trial(Strategy& strategy, const Trial* last) {
  enforce_budget();
  if (!stop_reason().empty()) return std::nullopt;
  try {
    return strategy.next_trial(last);
  } catch (const Error& error) {
    fatal_error_ = error.what();
    return std::nullopt;
  }
}

void WorkerPool::deliver_result(Strategy& strategy, const Trial& trial, CaseResult result) {
  if (out_of_time_ && result.verdict == Verdict::skip) result.messages = {{kInterruptedByBudgetReason}};
  try {
    strategy.on_result(trial, result);
  } catch (const Error& error) {
    fatal_error_ = error.what();
  }
  std::fflush(stdout);
  has_failure_ = has_failure_ || result.failed();
  add(std::move(result));
}

void WorkerPool::add(CaseResult result) {
  const auto try_to_write = [](const auto& write) {
    try {
      write();
    } catch (const Error& error) {
      print_remark("{}", error.what());
    }
  };
  try_to_write([&] { write_case_reports(result, run_dir_); });
  // A case that is skipped because the run is unfinished stays out of the journal, so that a merge reports it
  // as lost.
  if (result.verdict != Verdict::skip || stop_reason().empty() || out_of_time_)
    try_to_write([&] { journal_.add(result); });
  result_.cases.push_back(std::move(result));
}

std::string WorkerPool::stop_reason() const {
  if (out_of_time_) return kNotStartedForBudgetReason;
  if (stop_.raised()) return "interrupted";
  if (!fatal_error_.empty()) return "infrastructure error: " + fatal_error_;
  return has_failure_ && limits_.stop_at_failure ? "a case has failed and the run ends at the first failure"
                                                 : "";
}

}  // namespace o2lab
