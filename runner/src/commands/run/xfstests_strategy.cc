// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/xfstests_strategy.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/user_text.h"
#include "bugs/kernel_bugs.h"
#include "xfstests/shipped_baseline.h"
#include "xfstests/summary.h"

namespace o2lab {

namespace {

/// The value of Trial::side for the second run of a test.
constexpr int kXfstestRerun = 1;

}  // namespace

std::optional<std::string> NamedBaseline::known_failure(const CaseResult& result) const {
  const XfstestName test = split_xfstest_name(result.name);
  const std::optional<XfstestOutcome> outcome = outcome_of_xfstest(result);
  if (!outcome || !is_failure_in_baseline(outcomes, test, *outcome)) return std::nullopt;
  return fmt::format("{} ({})", outcomes.at(test).note, name);
}

NamedBaseline load_xfstests_baseline(const RunArguments& options) {
  const std::string& given = options.xfstests_baseline;
  if (!given.empty()) return {given, parse_xfstests_baseline(read_user_text_file(given), given)};
  const fs::path& repository = options.run.repository;
  const KernelBugs bugs =
      bugs_of_kernel(load_kernel(repository, options.run.flavour), repository, options.run.known_bugs);
  std::set<std::string> ids;
  for (const Bug& bug : bugs.possible) ids.insert(bug.id);
  const ShippedXfstestsBaselines shipped(repository);
  const XfstestsBaseline outcomes = shipped.for_kernel_with(ids);
  if (outcomes == shipped.patched()) return {kPatchedXfstestsBaseline, outcomes};
  return {
      fmt::format("{}{}", kUnpatchedXfstestsBaseline, bugs.fixed.empty() ? "" : ", without the fixed bugs"),
      outcomes};
}

XfstestsStrategy::XfstestsStrategy(const RunArguments& options, const ExpectedFailures& expected,
                                   const NamedBaseline& baseline, ResumeState earlier,
                                   const WorkerPool::Limits& limits, Rounds::Fits fits)
    : RunStrategy(options, expected, std::move(earlier), limits, std::move(fits)),
      arguments_(options),
      expected_(expected),
      baseline_(baseline) {}

void XfstestsStrategy::on_start(WorkerPool& pool) {
  RunStrategy::on_start(pool);
  // The results from before --resume may include a difference whose second run was cut short.
  const std::vector<CaseResult>& earlier = pool.result().cases;
  for (const CaseResult& result : earlier)
    if (std::ranges::count(earlier, result.name, &CaseResult::name) == 1) rerun_if_different(result);
}

void XfstestsStrategy::rerun_if_different(const CaseResult& result) {
  const std::optional<XfstestOutcome> outcome = outcome_of_xfstest(result);
  if (round_count() == 1 && outcome &&
      is_difference(change_from_baseline(baseline_.outcomes, split_xfstest_name(result.name), *outcome)))
    reruns_.push_back({.test = result.full_name(), .repetition = 1, .side = kXfstestRerun, .label = "rerun"});
}

void XfstestsStrategy::run(WorkerPool& pool) {
  RunStrategy::run(pool);
  // GoogleTest has waited only for the first result of each test.
  has_finished_first_runs_ = true;
  pool.run(*this);
}

std::optional<Trial> XfstestsStrategy::next_trial(const Trial* last) {
  std::optional<Trial> trial;
  if (!reruns_.empty()) {
    trial = reruns_.front();
    reruns_.pop_front();
  } else if (!has_finished_first_runs_) {
    trial = RunStrategy::next_trial(last);
  }
  // A retry on a slower clock would discard the failure of an unstable test.
  if (trial) trial->keeps_clock = true;
  return trial;
}

void XfstestsStrategy::on_result(const Trial& trial, CaseResult& result) {
  if (const std::optional<std::string> known = baseline_.known_failure(result)) result.expected = *known;
  if (trial.side == kXfstestRerun) {
    expected_.apply_to_result(result, run_dir());
    fmt::print(stderr, "o2lab: {} differs from the baseline; second run: {}\n", trial.test,
               name_of(result.verdict));
    return;
  }
  rerun_if_different(result);
  RunStrategy::on_result(trial, result);
}

Strategy::Conclusion XfstestsStrategy::conclude(WorkerPool& pool) {
  Conclusion out = RunStrategy::conclude(pool);
  RunResult& run = pool.result();
  // Many tests probe the feature that they test, and skip themselves if it is broken. The shipped baseline
  // may be from a kernel with other options.
  if (const std::vector<std::string> skipped = newly_skipped_xfstests(run.cases, baseline_.outcomes);
      !skipped.empty() && !arguments_.xfstests_baseline.empty())
    out.remark = run.unmet.emplace_back(
        fmt::format("--baseline: these tests are newly skipped: {}", fmt::join(skipped, " ")));
  const std::string kernel = describe(load_kernel(arguments_.run.repository, arguments_.run.flavour));
  const std::string summary = fmt::format("xfstests on {}\nBaseline: {}\n{}", kernel, baseline_.name,
                                          xfstests_summary(run.cases, baseline_.outcomes));
  out.files["xfstests.txt"] = summary;
  out.files["xfstests.tsv"] = format_xfstests_baseline(outcomes_of_xfstests(run.cases), kernel);
  out.text = "\n" + summary;
  return out;
}

}  // namespace o2lab
