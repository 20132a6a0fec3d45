// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/xfstests_strategy.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/text/user_text.h"
#include "bugs/kernel_bugs.h"
#include "cli/builds/case_requirements.h"
#include "cli/builds/prepare_run.h"
#include "judge/excuse.h"
#include "kernel/kernel_ref.h"
#include "report/formats/terminal_text.h"
#include "xfstests/shipped_baseline.h"
#include "xfstests/summary.h"
#include "xfstests/unpatched_comparison.h"

namespace o2lab {

namespace {

/// The values of Trial::side for the second run of a test, for a run on the unpatched kernel, and for the
/// partner of that run on the kernel under test.
constexpr int kXfstestRerun = 1, kXfstestUnpatched = 2, kXfstestPaired = 3;

/// Returns nothing without --baseline unpatched.
std::optional<std::string> compared_kernel_of(const RunArguments& options) {
  if (!options.compares_with_unpatched) return std::nullopt;
  return KernelRef(options.run.flavour).base().name() + "@none";
}

}  // namespace

std::optional<std::string> NamedBaseline::known_failure(const CaseResult& result) const {
  const XfstestName test = split_xfstest_name(result.name);
  const std::optional<XfstestOutcome> outcome = outcome_of_xfstest(result);
  if (!outcome || !is_failure_in_baseline(outcomes, test, *outcome)) return std::nullopt;
  return fmt::format("{} ({})", outcomes.at(test).note, name);
}

NamedBaseline load_xfstests_baseline(const RunArguments& options) {
  const std::string& given = options.xfstests_baseline;
  if (!given.empty())
    return {given, parse_xfstests_baseline(read_user_text_file(given, size_limit::kConfiguration), given)};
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

void prepare_unpatched_comparison(const RunArguments& options, const StopFd& stop) {
  RunOptions unpatched = options.run;
  unpatched.flavour = compared_kernel_of(options).value();
  if (!has_patches(load_kernel(options.run.repository, options.run.flavour)))
    fail(ErrorKind::input, "--baseline unpatched: the kernel {} has no patches: omit the option",
         kernel_name_for_users(options.run.flavour));
  std::vector<const RegisteredCase*> cases;
  for (const RegisteredCase* one : cases_selected_by(options)) {
    const XfstestName name = split_xfstest_name(one->spec.name), other = mainline_counterpart_of(name);
    if (find_case(case_name_of_xfstest(other)) == nullptr)
      fail(ErrorKind::input, "--baseline unpatched: {0} is compared with {1}: use -c {1},{0}",
           name.configuration, other.configuration);
    if (other == name) cases.push_back(one);
  }
  if (options.resume_dir.empty()) build_for_cases(unpatched, cases, stop);
  build_layers_for_cases(unpatched, cases, stop);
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
  if (arguments_.compares_with_unpatched) run_due_tests_unpatched(pool);
}

void XfstestsStrategy::run_due_tests_unpatched(WorkerPool& pool) {
  const std::string kernel = compared_kernel_of(arguments_).value();
  // --resume would take a result with the number of a round for a result of that round.
  const auto first_repetition = static_cast<unsigned>(round_count()) + 1;
  // The due tests stay the same if the pool has stopped, or if their runs have no outcome.
  for (DueXfstests due, last; (due = UnpatchedComparison(pool.result().cases, kernel).due_tests()) != last;
       last = due) {
    for (const auto& [name, runs] : due.own)
      reruns_.push_back({.test = case_name_of_xfstest(name),
                         .repetition = first_repetition + runs,
                         .known_red = true,
                         .side = kXfstestPaired,
                         .label = "rerun"});
    for (const auto& [name, runs] : due.unpatched)
      reruns_.push_back({.test = case_name_of_xfstest(name),
                         .repetition = first_repetition + runs,
                         .kernel = kernel,
                         .known_red = true,
                         .side = kXfstestUnpatched,
                         .label = "unpatched"});
    pool.run(*this);
  }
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
  if (trial.side == kXfstestUnpatched) {
    result.flavour = trial.kernel;  // a result from a dead worker has no kernel yet
    if (result.verdict == Verdict::fail)
      excuse_failure(result, {Excuse::Kind::foreseen, "this is the run on the unpatched kernel"});
    return print_remark("{} on the unpatched kernel: {}", trial.test, name_of(result.verdict));
  }
  if (const std::optional<std::string> known = baseline_.known_failure(result))
    excuse_failure(result, {Excuse::Kind::foreseen, *known});
  if (trial.side == kXfstestRerun || trial.side == kXfstestPaired) {
    expected_.apply_to_result(result, run_dir());
    print_remark(
        "{} {}: {}", trial.test,
        trial.side == kXfstestRerun ? "differs from the baseline; second run" : "on the kernel under test",
        name_of(result.verdict));
    return;
  }
  rerun_if_different(result);
  RunStrategy::on_result(trial, result);
}

Strategy::Conclusion XfstestsStrategy::conclude(WorkerPool& pool) {
  Conclusion out = RunStrategy::conclude(pool);
  RunResult& run = pool.result();
  const UnpatchedComparison comparison(run.cases, compared_kernel_of(arguments_));
  // The history and the exit code are about the kernel under test.
  run.cases = comparison.own_results();
  for (CaseResult& result : run.cases)
    if (result.expected.empty() && comparison.fails_alike_unpatched(result))
      excuse_failure(result, {Excuse::Kind::accepted, "the unpatched kernel fails in the same way"});
  if (arguments_.compares_with_unpatched && run.unfinished.empty() && comparison.due_tests() != DueXfstests())
    run.unfinished = "results on the unpatched kernel are missing";
  XfstestsBaseline outcomes = comparison.outcomes();
  // Many tests probe the feature that they test, and skip themselves if it is broken. The shipped baseline
  // may be from a kernel with other options.
  const bool has_own_baseline = !arguments_.xfstests_baseline.empty();
  if (const std::vector<std::string> skipped =
          newly_skipped_xfstests(run.cases, has_own_baseline ? baseline_.outcomes : outcomes);
      !skipped.empty())
    out.remark = run.unmet.emplace_back(fmt::format("{}: these tests are newly skipped: {}",
                                                    has_own_baseline ? "--baseline" : "--baseline unpatched",
                                                    fmt::join(skipped, " ")));
  outcomes.insert(baseline_.outcomes.begin(), baseline_.outcomes.end());
  const std::string kernel = describe(load_kernel(arguments_.run.repository, arguments_.run.flavour));
  const std::string summary =
      fmt::format("xfstests on {}\nBaseline: {}{}\n{}", kernel,
                  arguments_.compares_with_unpatched ? "runs on the unpatched kernel, and " : "",
                  baseline_.name, xfstests_summary(run.cases, outcomes));
  out.files["xfstests.txt"] = summary;
  out.files["xfstests.tsv"] = format_xfstests_baseline(
      with_unstable_entries(outcomes_of_xfstests(run.cases), baseline_.outcomes), kernel);
  out.text = "\n" + summary;
  return out;
}

}  // namespace o2lab
