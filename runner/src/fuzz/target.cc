// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/target.h"

#include <fmt/ranges.h>

#include <cstring>

#include "fuzz/model.h"

namespace o2lab {

namespace {

constexpr int64_t kMinFreePercent = 50;

void append_findings(std::vector<FuzzFinding>& all, const std::vector<FuzzFinding>& more) {
  all.insert(all.end(), more.begin(), more.end());
}

std::string result_text(const FuzzOperation& call, const FuzzCallResult& result) {
  if (result.error != 0) return std::strerror(result.error);
  const auto data_text = [](const ObservedData& data) {
    constexpr size_t kMaxRuns = 12;
    std::string out = fmt::format("{} bytes", data.length);
    for (size_t i = 0; i < data.runs.size() && i < kMaxRuns; ++i)
      out += fmt::format("{} {}*{:02x}", i == 0 ? ":" : "", data.runs[i].end - data.runs[i].offset,
                         data.runs[i].byte);
    return data.runs.size() > kMaxRuns ? out + " ..." : out;
  };
  if (call.has(op_trait::kReads)) return data_text(parse_observed_data(0, result.values));
  if (call.kind == Op::count_waiters) return std::to_string(result.values.at(0));
  if (call.kind != Op::check && call.kind != Op::stat) return "ok";
  const ObservedFile file(result.values);
  return fmt::format("size {}, links {}{}", file.size, file.links,
                     file.is_complete ? ", " + data_text(file.data) : "");
}

}  // namespace

std::string trace_line(const FuzzOperation& call, const FuzzCallResult* result) {
  return fmt::format("{} -> {}\n", text_of(call),
                     result != nullptr ? result_text(call, *result) : "no result");
}

std::vector<FuzzFinding> FuzzRunner::run_on_new_volume(const FuzzProgram& program, bool check) {
  std::vector<FuzzFinding> out = finish_volume(false);
  if (is_usable()) append_findings(out, run(program));
  append_findings(out, finish_volume(check));
  return out;
}

bool FuzzRunner::can_reuse(const FuzzVolume& volume) const {
  return is_mounted_ && is_usable() && !is_used_up_ && volume == history_.volume;
}

std::vector<FuzzFinding> FuzzRunner::run(const FuzzProgram& program) {
  std::vector<FuzzFinding> out;
  // A failover program may leave nodes down, so it has a volume of its own.
  if (!can_reuse(program.volume) || program.is_failover()) {
    out = finish_volume(false);
    if (!is_usable()) return out;
    history_ = {program.volume};
    calls_.clear();
    results_.clear();
    ++volume_count_;
    directory_count_ = 0;
    is_used_up_ = may_be_damaged_ = false;
    const std::vector<FuzzFinding> failures = target_.start_volume(program.volume);
    append_findings(out, failures);
    is_mounted_ = failures.empty();
    if (!is_mounted_) return out;
  }
  for (const std::vector<FuzzOperation>& part : split_into_parts(program.operations)) {
    append_part(history_.operations, part);
    calls_ = expand_program(part, program.volume, ++directory_count_);
    results_.clear();
    const std::vector<FuzzFinding> failures = target_.run(calls_, results_);
    call_count_ += std::ssize(results_);
    for (size_t i = 0; i < results_.size(); ++i) count_success(calls_[i], results_[i]);
    // A kernel report comes first, because wrong results often follow from it.
    append_findings(out, failures);
    append_findings(out, judge_trace(calls_, results_, program.volume, target_.is_stand_in()));
    const bool has_ended = failures.empty() && results_.size() == calls_.size() &&
                           results_.front().error == 0 && results_.back().error == 0;
    may_be_damaged_ = may_be_damaged_ || !failures.empty() || program.contains(Op::fail_reads);
    is_used_up_ = !has_ended || may_be_damaged_ || program.is_failover() ||
                  results_.back().values.at(0) < kMinFreePercent;
    if (!failures.empty()) break;
  }
  return out;
}

void FuzzRunner::count_success(const FuzzCall& call, const FuzzCallResult& result) {
  if (result.error != 0 || call.stage == FuzzCall::Stage::start || call.stage == FuzzCall::Stage::peek)
    return;
  const Op kind = call.operation.kind;
  successes_[info_of(kind == Op::held_write && !result.was_held ? Op::aio_write : kind).name] +=
      kind == Op::count_waiters ? result.values.at(0) : 1;
}

std::vector<FuzzFinding> FuzzRunner::finish_volume(bool check) {
  return std::exchange(is_mounted_, false) && is_usable() ? target_.finish_volume(check && !may_be_damaged_)
                                                          : std::vector<FuzzFinding>();
}

std::string FuzzRunner::last_trace() const {
  std::string out;
  for (size_t i = 0; i < calls_.size() && i <= results_.size(); ++i) {
    const FuzzOperation& call = calls_[i].operation;
    const bool has_result = i < results_.size();
    if (has_result && results_[i].error == 0 && (call.kind == Op::begin || call.kind == Op::end)) continue;
    if (has_result && calls_[i].stage == FuzzCall::Stage::start)
      out += text_of(call) + " -> started\n";
    else
      out += trace_line(call, has_result ? &results_[i] : nullptr);
  }
  return out;
}

}  // namespace o2lab
