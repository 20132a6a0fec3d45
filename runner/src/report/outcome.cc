// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/outcome.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <set>

#include "judge/setup_failure.h"
#include "report/conclusion.h"
#include "report/formats/json.h"
#include "report/request_options.h"
#include "report/text/summary_line.h"
#include "suite/test_result.h"

namespace o2lab {
namespace {

/// The journal does not record why a run did not end, so this message lists the possible reasons.
constexpr const char* kUnfinishedRunExplanation = "it was stopped or killed, or is still running";

/// Returns the JSON array that says for each case whether its failure rate is below the limit given with
/// --rate. `statistics` is RunResult::statistics, or the entry of one merged run in it. Returns an empty
/// array if --rate was not given.
nlohmann::json failure_rate_decisions(const nlohmann::json& statistics) {
  const auto question = statistics.find("question");
  return question != statistics.end() && question->contains("rate") ? question->at("cases")
                                                                    : nlohmann::json::array();
}

bool is_below_failure_rate_limit(const nlohmann::json& answer) {
  return answer.at("answer") == name_of(RateEstimator::Decision::below);
}

/// Returns the cases whose failure rate was shown to be below the limit given with --rate. Each element holds
/// the leg name (empty unless the run was merged) and the full name of the case.
std::set<std::pair<std::string, std::string>> cases_below_failure_rate_limit(const RunResult& run) {
  std::set<std::pair<std::string, std::string>> out;
  const auto add = [&](const nlohmann::json& statistics, const std::string& leg) {
    for (const nlohmann::json& answer : failure_rate_decisions(statistics))
      if (is_below_failure_rate_limit(answer)) out.emplace(leg, answer.at("case"));
  };
  add(run.statistics, "");
  if (run.statistics.contains("parts"))
    for (const nlohmann::json& part : run.statistics["parts"]) add(part, part.at("leg"));
  return out;
}

ptrdiff_t count_verdicts(const RunResult& run) {
  return std::ranges::count_if(
      run.cases, [](const CaseResult& one) { return one.has_verdict() && !is_external_suite_test(one); });
}

}  // namespace

bool is_skipped_for_budget(const CaseResult& result) {
  if (result.verdict != Verdict::skip || result.messages.empty()) return false;
  const std::string& reason = result.messages.front().text;
  return reason == kNotStartedForBudgetReason || reason == kInterruptedByBudgetReason;
}

bool is_skipped_by_end_of_run(const CaseResult& result, const RunResult& run) {
  if (result.verdict != Verdict::skip || result.messages.empty()) return false;
  const std::string& reason = result.messages.front().text;
  return is_skipped_for_budget(result) || reason == "interrupted" || reason == run.unfinished;
}

void store_rate_result(RunResult& run, const RateEstimator& question) {
  run.answers = question.summary_lines();
  run.statistics["question"] = question.json();
}

std::vector<std::string> unmet_pass_conditions(const RunResult& run, bool no_skips) {
  std::vector<std::string> out;
  const ptrdiff_t skipped = std::ranges::count_if(run.cases, [](const CaseResult& one) {
    return one.verdict == Verdict::skip && !is_external_suite_test(one);
  });
  if (no_skips && skipped > 0)
    out.push_back(fmt::format("--no-skips: {} of the cases did not run; the summary says why", skipped));
  for (const nlohmann::json& answer : failure_rate_decisions(run.statistics))
    if (!is_below_failure_rate_limit(answer))
      out.push_back(fmt::format("--rate: the failure rate of {} was not shown to be below {} %",
                                answer.at("case").get<std::string>(),
                                percent(run.statistics["question"]["rate"])));
  return out;
}

RunResult run_from_journal(const Journal& journal) {
  RunResult run = journal.run();
  const RunCompletionOptions options = parse_completion_options(journal.request());
  for (const CaseResult& one : run.cases)
    run.duration = std::max<Duration>(run.duration, one.ended - run.started);
  // The cases end in lab time, which may be far ahead of the moment at which they were recorded.
  if (struct stat file{}; ::stat((journal.run_dir() / Journal::kFileName).c_str(), &file) == 0) {
    const Duration written = file.st_mtim.tv_sec * 1s + Duration(file.st_mtim.tv_nsec - run.wall_offset);
    run.duration = std::clamp(written - run.started.time_since_epoch(), Duration::zero(), run.duration);
  }
  if (options.round_count_depends_on_results()) run.statistics["sampling"] = "outcome";
  if (options.rate_estimation) {
    RateEstimator question(*options.rate_estimation);
    for (const CaseResult& one : run.cases)
      if (one.verdict != Verdict::skip) question.add(one);
    store_rate_result(run, question);
  }
  if (!journal.is_run_finished()) run.unfinished = kUnfinishedRunExplanation;
  run.unmet = unmet_pass_conditions(run, options.fail_on_skipped_cases);
  return run;
}

RunResult read_run(const fs::path& run_dir) {
  std::error_code error;
  if (!fs::exists(run_dir / Journal::kFileName, error)) {
    RunResult run = read_results(run_dir);
    // Earlier o2lab releases did not mark an interrupted run as unfinished. They only skipped the running
    // cases with the reason "interrupted".
    const auto was_interrupted = [](const CaseResult& one) {
      return one.verdict == Verdict::skip && one.reason() == "interrupted";
    };
    if (run.unfinished.empty() && std::ranges::any_of(run.cases, was_interrupted))
      run.unfinished = "interrupted";
    return run;
  }
  if (!fs::exists(run_dir / "results.json", error))
    return with_suite_tests_as_cases(run_from_journal(Journal::read(run_dir)), run_dir);
  RunResult run = read_results(run_dir);
  if (!Journal::is_unfinished(run_dir)) {
    // Only earlier releases did not store the conditions.
    if (run.unmet.empty())
      run.unmet = unmet_pass_conditions(
          run, parse_completion_options(Journal::read_request(run_dir)).fail_on_skipped_cases);
    return run;
  }
  // If a run was resumed and then killed, its results.json dates from before the resume. Use the journal
  // instead if it has more verdicts.
  const Journal journal = Journal::read(run_dir);
  if (count_verdicts(run) < count_verdicts(journal.run()))
    return with_suite_tests_as_cases(run_from_journal(journal), run_dir);
  if (run.unfinished.empty()) run.unfinished = kUnfinishedRunExplanation;
  return run;
}

std::vector<std::string> run_level_failures(const RunResult& run) {
  std::vector<std::string> out = run.unmet;
  if (!run.unfinished.empty()) out.insert(out.begin(), "the run did not finish: " + run.unfinished);
  return out;
}

std::optional<Suite> run_level_failures_as_suite(const RunResult& run) {
  Suite suite{"o2lab", {}};
  for (const std::string& problem : run_level_failures(run)) {
    const bool unfinished = suite.cases.empty() && !run.unfinished.empty();
    CaseResult& one = suite.cases.emplace_back();
    one.suite = suite.name;
    one.name = unfinished ? "RunFinished" : "ConditionMet";
    one.verdict = unfinished ? Verdict::error : Verdict::fail;
    one.failure = unfinished ? FailureClass::infra : FailureClass::expectation;
    one.started = one.ended = run.started;
    one.messages.push_back({problem});
  }
  return suite.cases.empty() ? std::nullopt : std::optional(std::move(suite));
}

int exit_code_of(const RunResult& run) {
  if (!run_level_failures(run).empty()) return 1;
  if (const std::optional<RunConclusion> conclusion = conclusion_of(run)) return conclusion->exit_code;
  const auto tolerated = cases_below_failure_rate_limit(run);
  for (const CaseResult& one : run.cases) {
    if (!one.failed() || is_setup_failure(one)) continue;
    const std::string name = one.full_name();
    const std::string case_name = is_external_suite_test(one) ? name.substr(0, name.find('/')) : name;
    if (one.unexpected_pass || !tolerated.contains({leg_name_of(one), case_name})) return 1;
  }
  if (std::ranges::any_of(run.cases, is_setup_failure)) return 2;
  // With more shards than cases, some shards are empty. GoogleTest documents that this is not an error.
  if (run.cases.empty() && run.shard.total > 1) return 0;
  const VerdictCounts counts = count_results(run.cases);
  return counts.passed + counts.expected_failures == 0 ? 4 : 0;
}

}  // namespace o2lab
