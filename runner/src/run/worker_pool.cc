// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/worker_pool.h"

#include <fmt/format.h>

#include "report/write.h"

namespace o2lab {

std::optional<Trial> WorkerPool::request_trial(Strategy& strategy, const Trial* last) {
  if (!stop_reason().empty()) return std::nullopt;
  try {
    return strategy.next_trial(last);
  } catch (const Error& error) {
    fatal_error_ = error.what();
    return std::nullopt;
  }
}

void WorkerPool::deliver_result(Strategy& strategy, const Trial& trial, CaseResult result) {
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
      fmt::print(stderr, "o2lab: {}\n", error.what());
    }
  };
  try_to_write([&] { write_case_reports(result, run_dir_); });
  // A case that is skipped because the run has stopped stays out of the journal, so that --resume runs it.
  if (result.verdict != Verdict::skip || stop_reason().empty()) try_to_write([&] { journal_.add(result); });
  result_.cases.push_back(std::move(result));
}

std::string WorkerPool::stop_reason() const {
  if (stop_.raised()) return "interrupted";
  if (!fatal_error_.empty()) return "infrastructure error: " + fatal_error_;
  return has_failure_ && limits_.stop_at_failure ? "a case has failed and the run ends at the first failure"
                                                 : "";
}

}  // namespace o2lab
