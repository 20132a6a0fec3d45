// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_answer.h"

#include <algorithm>
#include <array>

#include "run/run_trials.h"

namespace o2lab {

namespace {

struct PatchVerdictRow {
  const char* name;
  int code;
};
/// The JSON name and exit code of each verdict, in the order of PatchVerdict.
constexpr std::array<PatchVerdictRow, 13> kPatchVerdicts{{{"no_difference", 0},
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

nlohmann::json one_sided_json(const PatchFindings& found, size_t side) {
  nlohmann::json out = nlohmann::json::array();
  for (const OneSidedFinding& one : found.one_sided) {
    if (one.side != side) continue;
    out.push_back(tally_json(one.tally, {"without", "with"}));
    out.back()["case"] = one.test;
  }
  return out;
}

nlohmann::json difference_json(const Difference& one, int labs) {
  constexpr std::array kStates{"sure", "unsure", "unrepeated", "chance", "not_reached"};
  nlohmann::json out{{"case", one.failure.full_name()},
                     {"fails", one.worse ? "with" : "without"},
                     {"state", kStates.at(static_cast<size_t>(one.state))},
                     {"reason", one.failure.reason()},
                     {"finding", summary_of(one.finding)},
                     {"alike", one.alike},
                     {"with", rate_json(one.tally.paired[kWithPatch])},
                     {"without", rate_json(one.tally.paired[kWithoutPatch])},
                     {"confidence", one.tally.confidence}};
  if (one.state == Difference::State::unsure)
    out["needs"] = {{"pairs", one.pairs_needed}, {"hours", hours_to_tell(one, labs)}};
  return out;
}

}  // namespace

const char* name_of(PatchVerdict verdict) {
  return kPatchVerdicts.at(static_cast<size_t>(verdict)).name;
}

int exit_code(PatchVerdict verdict) {
  return kPatchVerdicts.at(static_cast<size_t>(verdict)).code;
}

PatchVerdict verdict_on(const PatchAnswer& answer) {
  const PatchVerdict verdict = verdict_on_parts(answer);
  const bool is_final = exit_code(verdict) <= 1;
  return is_final && !answer.posting.missing.empty() ? PatchVerdict::cannot_tell : verdict;
}

PatchVerdict verdict_on_parts(const PatchAnswer& answer) {
  using enum PatchVerdict;
  const std::string& fit = answer.fit.outcome;
  if (fit == "fails") return does_not_apply;
  if (fit == "in_already") return in_already;
  if (fit == "no_change") return no_change;
  if (fit == "needs_whole") return needs_whole_kernel;
  if (!answer.held_back.empty()) return held_back;
  if (!answer.compile_error.empty()) return does_not_compile;
  if (answer.same_kernel) return same_kernel;
  const PatchFindings& found = answer.findings;
  const auto has = [&](bool worse, Difference::State state) {
    return std::ranges::any_of(
        found.differences, [&](const Difference& one) { return one.worse == worse && one.state == state; });
  };
  const auto is_given_up = [](const Difference& one) { return one.is_open() && one.given_up; };
  if (has(true, Difference::State::sure)) return breaks;
  if (!answer.stopped.empty() || std::ranges::count(found.unjudged, Verdict::error, &CaseResult::verdict) > 0)
    return host_failed;
  if (has(true, Difference::State::unsure) || has(true, Difference::State::unrepeated) ||
      has(true, Difference::State::not_reached) || answer.interrupted || found.none_passed ||
      std::ranges::any_of(found.differences, is_given_up) || !found.unjudged.empty() ||
      found.compared.empty() || found.not_run > 0)
    return cannot_tell;
  if (has(false, Difference::State::sure)) return mends;
  if (!found.unreached.empty()) return cannot_tell;
  const bool any_ran =
      std::ranges::any_of(answer.lines, [](const LineRun& run) { return !run.cases.empty(); });
  return !any_ran && std::ranges::any_of(answer.lines, &LineRun::missed) ? not_run : no_difference;
}

size_t count_cases_left_out(const PatchAnswer& answer) {
  size_t out = 0;
  for (const auto& [reason, count] : answer.cases_left_out) out += count;
  return out;
}

double hours_to_tell(const Difference& difference, int labs) {
  const int64_t done = difference.cut_short ? difference.pairs_done() : 0;
  return 2 * static_cast<double>(difference.pairs_needed - done) * to_seconds(difference.failure.waited()) /
         labs / 3600;
}

nlohmann::json answer_json(const PatchAnswer& answer) {
  using nlohmann::json;
  const Posting& posting = answer.posting;
  const PatchFindings& found = answer.findings;
  json differences = json::array(), lines = json::array(), unjudged = json::array(), blamed = json::array();
  for (const Difference& one : found.differences) differences.push_back(difference_json(one, answer.labs));
  for (const CaseResult& one : found.unjudged)
    unjudged.push_back({{"case", one.full_name()}, {"reason", one.reason()}});
  for (const LineRun& run : answer.lines)
    lines.push_back({{"file", run.where.file},
                     {"line", run.where.line},
                     {"function", run.where.function},
                     {"ran", run.measured || !run.cases.empty() ? json(!run.cases.empty()) : json()},
                     {"cases", run.cases}});
  for (size_t patch = found.first_blamed; patch > 0 && patch <= found.last_blamed; ++patch)
    blamed.push_back(patch);
  return {{"schema", kTrySchema},
          {"verdict", name_of(verdict_on(answer))},
          {"exit", answer.interrupted ? kInterrupted : exit_code(verdict_on(answer))},
          {"interrupted", answer.interrupted},
          {"text", answer_text(answer)},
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
           {{"name", answer.base}, {"version", answer.version}, {"description", answer.base_description}}},
          {"fit", answer.fit},
          {"compile_error", answer.compile_error},
          {"warnings", answer.warnings},
          {"cases",
           {{"compared", found.compared},
            {"fail_on_both", found.fail_alike},
            {"without_verdict", unjudged},
            {"fail_and_not_reached_without", found.unreached},
            {"not_run", found.not_run},
            {"further_in_selection_all", answer.further_cases}}},
          {"left_out",
           {{"cases", count_cases_left_out(answer)},
            {"why", answer.cases_left_out},
            {"files", answer.fit.left_out.size()}}},
          {"differences", differences},
          {"seen_only_with", one_sided_json(found, kWithPatch)},
          {"seen_only_without", one_sided_json(found, kWithoutPatch)},
          {"blamed_patches", blamed},
          {"lines", lines},
          {"repeat", answer.repeat}};
}

}  // namespace o2lab
