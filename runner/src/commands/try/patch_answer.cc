// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_answer.h"

#include <algorithm>
#include <array>

#include "run/run_trials.h"

namespace o2lab {

namespace {

struct VerdictNameAndExitCode {
  const char* name;
  int code;
};
/// The JSON name and exit code of each verdict, in the order of PatchVerdict.
constexpr std::array<VerdictNameAndExitCode, 13> kPatchVerdicts{{{"no_difference", 0},
                                                                 {"not_run", 0},
                                                                 {"mends", 0},
                                                                 {"no_change", 0},
                                                                 {"same_kernel", 0},
                                                                 {"breaks", 1},
                                                                 {"does_not_apply", 2},
                                                                 {"in_already", 2},
                                                                 {"does_not_compile", 2},
                                                                 {"host_failed", 3},
                                                                 {"cannot_tell", 4},
                                                                 {"needs_whole_kernel", 4},
                                                                 {"held_back", 4}}};

nlohmann::json rate_json(const FailureRate& rate) {
  return {{"ran", rate.ran}, {"failed", rate.failed}};
}

nlohmann::json single_kernel_findings_json(const PatchFindings& found, size_t side) {
  nlohmann::json out = nlohmann::json::array();
  for (const SingleKernelFinding& one : found.single_kernel_findings) {
    if (one.kernel_side != side) continue;
    out.push_back(tally_json(one.finding_counts, {"without", "with"}));
    out.back()["case"] = one.test_name;
  }
  return out;
}

nlohmann::json difference_json(const PatchDifference& one, int labs) {
  constexpr std::array kStates{"sure", "unsure", "unrepeated", "chance", "not_reached"};
  nlohmann::json out{{"case", one.example_failed_run.full_name()},
                     {"fails", one.is_regression ? "with" : "without"},
                     {"state", kStates.at(static_cast<size_t>(one.state))},
                     {"reason", one.example_failed_run.reason()},
                     {"finding", summary_of(one.finding)},
                     {"baseline_finding", one.base_failure},
                     {"alike", one.similar_cases},
                     {"with", rate_json(one.finding_counts.rates_in_paired_trials[kWithPatch])},
                     {"without", rate_json(one.finding_counts.rates_in_paired_trials[kWithoutPatch])},
                     {"confidence", one.finding_counts.confidence_that_rates_differ}};
  if (one.state == PatchDifference::State::inconclusive)
    out["needs"] = {{"pairs", one.run_pairs_needed}, {"hours", hours_to_decide(one, labs)}};
  return out;
}

nlohmann::json fuzzing_json(const PatchFuzzResult& result) {
  constexpr std::array kStates{"regression", "inconclusive", "masked_on_base", "not_compared",
                               "also_on_base"};
  nlohmann::json findings = nlohmann::json::array();
  for (const PatchFuzzFinding& one : result.findings)
    findings.push_back({{"name", one.name},
                        {"state", kStates.at(static_cast<size_t>(one.state))},
                        {"finding", one.text},
                        {"program", one.program},
                        {"script", one.script.native()},
                        {"with", rate_json(one.rates[kWithPatch])},
                        {"without", rate_json(one.rates[kWithoutPatch])}});
  return {{"fs", result.file_system},
          {"seconds", result.seconds},
          {"programs", result.programs},
          {"findings", findings},
          {"skipped", result.skipped},
          {"avoided", result.avoided},
          {"unchecked_volumes", result.unchecked_volumes},
          {"failure", result.failure}};
}

}  // namespace

const char* name_of(PatchVerdict verdict) {
  return kPatchVerdicts.at(static_cast<size_t>(verdict)).name;
}

int exit_code(PatchVerdict verdict) {
  return kPatchVerdicts.at(static_cast<size_t>(verdict)).code;
}

PatchVerdict overall_patch_verdict(const PatchTestResult& answer) {
  const PatchVerdict verdict = verdict_ignoring_missing_patches(answer);
  const bool is_final = exit_code(verdict) <= 1;
  return is_final && !answer.posted_patches.missing.empty() ? PatchVerdict::inconclusive : verdict;
}

PatchVerdict verdict_ignoring_missing_patches(const PatchTestResult& answer) {
  using enum PatchVerdict;
  const std::string& fit = answer.apply_result.outcome;
  if (fit == "fails") return does_not_apply;
  if (fit == "in_already") return already_applied;
  if (fit == "no_change") return no_change;
  if (fit == "needs_whole") return needs_whole_kernel;
  if (!answer.unsafe_build_file.empty()) return held_back;
  if (!answer.compile_error.empty()) return does_not_compile;
  if (answer.kernel_identical_to_base) return same_kernel;
  const PatchFindings& found = answer.findings;
  const auto has = [&](bool worse, PatchDifference::State state) {
    return std::ranges::any_of(found.differences, [&](const PatchDifference& one) {
      return one.is_regression == worse && one.state == state;
    });
  };
  const auto is_given_up = [](const PatchDifference& one) {
    return one.is_undecided() && one.repetitions_abandoned;
  };
  if (has(true, PatchDifference::State::confirmed) || (answer.fuzzing && answer.fuzzing->has_regression()))
    return breaks;
  if (!answer.host_error.empty() ||
      std::ranges::count(found.results_without_verdict, Verdict::error, &CaseResult::verdict) > 0)
    return host_failed;
  if (has(true, PatchDifference::State::inconclusive) || has(true, PatchDifference::State::unrepeated) ||
      has(true, PatchDifference::State::masked_on_base) || answer.interrupted || found.none_passed ||
      std::ranges::any_of(found.differences, is_given_up) || !found.results_without_verdict.empty() ||
      found.compared_cases.empty() || found.cases_not_run > 0 || answer.is_out_of_time ||
      !answer.missing_step.empty() || (answer.sweep && answer.sweep->lacks_recordings()) ||
      (answer.fuzzing && !answer.fuzzing->is_clean()))
    return inconclusive;
  if (has(false, PatchDifference::State::confirmed)) return fixes;
  if (!found.failing_tests_not_run_on_base.empty()) return inconclusive;
  const bool any_ran = std::ranges::any_of(
      answer.changed_line_coverage, [](const LineCoverage& run) { return !run.executing_cases.empty(); });
  return !any_ran && std::ranges::any_of(answer.changed_line_coverage, &LineCoverage::is_known_unexecuted)
             ? not_run
             : no_difference;
}

size_t count_skipped_cases(const PatchTestResult& answer) {
  size_t out = 0;
  for (const auto& [reason, count] : answer.skipped_cases_by_reason) out += count;
  return out;
}

double hours_to_decide(const PatchDifference& difference, int labs) {
  const int64_t done = difference.ended_early ? difference.run_pairs_done() : 0;
  return 2 * static_cast<double>(difference.run_pairs_needed - done) *
         to_seconds(difference.example_failed_run.waited()) / labs / 3600;
}

nlohmann::json patch_result_json(const PatchTestResult& answer) {
  using nlohmann::json;
  const Posting& posting = answer.posted_patches;
  const PatchFindings& found = answer.findings;
  json differences = json::array(), lines = json::array(), unjudged = json::array(), blamed = json::array();
  for (const PatchDifference& one : found.differences)
    differences.push_back(difference_json(one, answer.parallel_jobs));
  for (const CaseResult& one : found.results_without_verdict)
    unjudged.push_back({{"case", one.full_name()}, {"reason", one.reason()}});
  for (const LineCoverage& run : answer.changed_line_coverage)
    lines.push_back(
        {{"file", run.changed_line.file},
         {"line", run.changed_line.line},
         {"function", run.changed_line.function},
         {"ran",
          run.fully_probed || !run.executing_cases.empty() ? json(!run.executing_cases.empty()) : json()},
         {"cases", run.executing_cases}});
  for (size_t patch = found.first_suspect_patch; patch > 0 && patch <= found.last_suspect_patch; ++patch)
    blamed.push_back(patch);
  return {{"schema", kTryJsonSchemaVersion},
          {"verdict", name_of(overall_patch_verdict(answer))},
          {"exit", answer.interrupted ? kInterrupted : exit_code(overall_patch_verdict(answer))},
          {"interrupted", answer.interrupted},
          {"text", format_patch_summary(answer)},
          {"posting",
           {{"title", posting.title},
            {"message_id", posting.message_id},
            {"version", posting.version},
            {"older_versions", posting.older_versions},
            {"missing", posting.missing},
            {"remarks", posting.remarks},
            {"left_out", posting.left_out},
            {"patches", posting.titles}}},
          {"base",
           {{"name", answer.base_kernel_name},
            {"version", answer.linux_version},
            {"description", answer.base_description}}},
          {"fit", answer.apply_result},
          {"compile_error", answer.compile_error},
          {"warnings", answer.compiler_warnings},
          {"cases",
           {{"compared", found.compared_cases},
            {"fail_on_both", found.failed_on_both},
            {"without_verdict", unjudged},
            {"fail_and_not_reached_without", found.failing_tests_not_run_on_base},
            {"not_run", found.cases_not_run},
            {"further_in_selection_all", answer.unselected_case_count}}},
          {"left_out",
           {{"cases", count_skipped_cases(answer)},
            {"why", answer.skipped_cases_by_reason},
            {"files", answer.apply_result.left_out.size()}}},
          {"differences", differences},
          {"costs", found.costs},
          {"seen_only_with", single_kernel_findings_json(found, kWithPatch)},
          {"seen_only_without", single_kernel_findings_json(found, kWithoutPatch)},
          {"blamed_patches", blamed},
          {"reproducer", answer.reproducer},
          {"lines", lines},
          {"sweep", answer.sweep ? answer.sweep->json() : json()},
          {"lockdep", {{"cases", answer.lockdep_cases}, {"omitted", answer.lockdep_omission}}},
          {"fixes",
           {{"cases", answer.cases_with_fixes},
            {"left_out", answer.left_out_fixes},
            {"omitted", answer.fixes_omission}}},
          {"point_missing_on_base", answer.is_point_missing_on_base},
          {"out_of_time", answer.is_out_of_time},
          {"fuzzing", answer.fuzzing ? fuzzing_json(*answer.fuzzing) : json()},
          {"repeat", answer.repeat_command}};
}

}  // namespace o2lab
