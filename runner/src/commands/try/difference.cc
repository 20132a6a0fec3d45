// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/difference.h"

#include <algorithm>
#include <array>
#include <tuple>

#include "base/text/strings.h"
#include "suite/test_result.h"

namespace o2lab {

namespace {

bool failed_with_finding(const CaseResult* result, const std::optional<FindingId>& id) {
  if (result == nullptr || !result->counts_as_failure()) return false;
  return !id ||
         std::ranges::any_of(failures_of(*result), [&](const Finding& one) { return id_of(one) == id; });
}

/// Returns true if the findings come from the same check, and their texts differ in at most two words.
bool is_similar_finding(const FindingId& one, const FindingId& other) {
  if (one.kind != other.kind || one.place != other.place) return false;
  const std::vector<std::string> words = split_words(one.what), other_words = split_words(other.what);
  if (words.size() != other_words.size()) return false;
  int different = 0;
  for (size_t i = 0; i < words.size(); ++i) different += words[i] == other_words[i] ? 0 : 1;
  return different <= 2;
}

/// Compares the runs of one case, or of one test in an external suite, with and without the patches.
class TestComparison {
 public:
  TestComparison(const std::string& name, const std::vector<PatchRun>& runs);

  std::optional<PatchDifference> regression() const;
  std::optional<PatchDifference> improvement() const;
  const std::vector<FindingTally>& tallies() const { return tallies_; }
  /// Returns true if the test has a pass or fail verdict on both the patched and the unpatched kernel.
  bool is_comparable() const {
    return failures().rates_in_all_trials[0].ran > 0 && failures().rates_in_all_trials[1].ran > 0;
  }

 private:
  using State = PatchDifference::State;

  const FindingTally& failures() const { return tallies_.front(); }
  bool base_always_fails() const { return failures().rates_in_all_trials[kWithoutPatch].fraction() == 1; }
  State undecided_state() const;
  std::optional<State> state_with_patch(const FindingTally& tally) const;
  bool failure_text_varies_on_base(const FindingTally& tally) const;
  bool base_may_hide_audit_finding(const FindingId& audit_finding) const;
  bool base_may_fail_before_finding(const FindingTally& tally) const;
  const FindingTally& tally_to_quote(size_t side) const;
  PatchDifference describe(size_t side, const FindingTally& lead, State state) const;

  /// indexed by kWithoutPatch or kWithPatch; repetitions first
  std::array<std::vector<const CaseResult*>, 2> results_;
  std::array<const CaseResult*, 2> first_runs_{};
  std::vector<FindingTally> tallies_;
  bool repeated_ = false, given_up_ = false;
  unsigned lost_runs_ = 0;
};

TestComparison::TestComparison(const std::string& name, const std::vector<PatchRun>& runs) {
  FindingComparison comparison(
      {.a = "without", .b = "with", .until_confident = true, .confidence = kPatchConfidence, .within = 0});
  for (const PatchRun& run : runs) {
    const CaseResult* result = result_named(run.results, name);
    if (result != nullptr && (result->has_verdict() || result == &run.results.front())) {
      comparison.add(run.kernel_side, run.repetition_pair_index, *result);
    } else {
      CaseResult absent;
      absent.verdict = has_verdict_for_test(run.results, name) ? Verdict::pass : Verdict::error;
      comparison.add(run.kernel_side, run.repetition_pair_index, absent);
    }
    std::vector<const CaseResult*>& side_results = results_.at(run.kernel_side);
    if (result != nullptr)
      side_results.insert(run.repetition_pair_index ? side_results.begin() : side_results.end(), result);
    if (!run.repetition_pair_index) first_runs_.at(run.kernel_side) = result;
    repeated_ = repeated_ || run.repetition_pair_index;
    if (run.repetition_pair_index && !has_verdict_for_test(run.results, name)) ++lost_runs_;
  }
  tallies_ = comparison.tallies();
  given_up_ = comparison.too_many_pairs_without_verdict();
}

PatchDifference::State TestComparison::undecided_state() const {
  return repeated_ ? State::inconclusive : State::unrepeated;
}

/// Returns true if the unpatched kernel fails the same check with a different message in each run, for
/// example with a random file name. One more variant of that message on the patched kernel is then no
/// evidence of a regression.
bool TestComparison::failure_text_varies_on_base(const FindingTally& tally) const {
  const auto seen_once = [](const FindingTally& one, size_t side) {
    return one.id && one.occurred_only_on(side) && one.rates_in_all_trials.at(side).failed == 1;
  };
  if (!tally.id || !seen_once(tally, kWithPatch)) return false;
  const FindingId& id = *tally.id;
  if (id.kind == FindingKind::kernel_report || id.kind == FindingKind::death || is_fsck_code(id))
    return false;
  const auto has_unique_text = [&](const CaseResult* run) {
    return std::ranges::any_of(tallies_, [&](const FindingTally& other) {
      return other.id && seen_once(other, kWithoutPatch) && is_similar_finding(*other.id, id) &&
             failed_with_finding(run, other.id);
    });
  };
  constexpr int kMinRuns = 3;
  return std::ranges::count_if(results_[kWithoutPatch], has_unique_text) >= kMinRuns;
}

/// Returns true if the unpatched kernel may have the same problem unnoticed: in each of its runs, the audit
/// that reported `audit_finding` was skipped or failed with a different message.
bool TestComparison::base_may_hide_audit_finding(const FindingId& audit_finding) const {
  return std::ranges::all_of(results_[kWithoutPatch], [&](const CaseResult* result) {
    if (!result->has_verdict()) return true;
    const auto audit = std::ranges::find(result->audits, audit_finding.place, &AuditResult::name);
    if (audit == result->audits.end()) return false;
    return audit->outcome == AuditResult::Outcome::skip ||
           (audit->outcome == AuditResult::Outcome::fail && !is_fsck_code(audit_finding));
  });
}

/// Returns true if the unpatched kernel may have this finding's bug too, but always fails earlier in the
/// case. The patches may then only have fixed that earlier failure.
bool TestComparison::base_may_fail_before_finding(const FindingTally& tally) const {
  if (!tally.id || !base_always_fails()) return false;
  const Finding& finding = tally.example;
  const bool is_new = tally.occurred_only_on(kWithPatch);
  if (is_new && (finding.kind == FindingKind::kernel_report || finding.kind == FindingKind::death))
    return false;
  if (is_new && finding.kind == FindingKind::audit) return base_may_hide_audit_finding(*tally.id);
  bool one_is_gone = false;
  for (const FindingTally& other : tallies_) {
    if (!other.id || other.rates_in_all_trials[kWithoutPatch].failed == 0) continue;
    if (!finding.file.empty() && other.example.file == finding.file && other.example.line > finding.line)
      return false;
    one_is_gone = one_is_gone || other.rates_in_all_trials[kWithPatch].fraction() <
                                     other.rates_in_all_trials[kWithoutPatch].fraction();
  }
  return one_is_gone;
}

/// Classifies one finding as a confirmed, undecided or chance regression. Returns nothing if the finding's
/// counts in `tally` are no evidence that the patches cause it.
std::optional<PatchDifference::State> TestComparison::state_with_patch(const FindingTally& tally) const {
  if (tally.significantly_more_on(kWithPatch))
    return base_may_fail_before_finding(tally) ? State::masked_on_base : State::confirmed;
  if (tally.rates_in_all_trials[kWithPatch].failed == 0) {
    if (!tally.occurred_only_on(kWithPatch)) return std::nullopt;
    // The finding occurred only in attempts that were discarded and retried. A single such timeout may be
    // caused by a busy host, so only a kernel report or a repeated occurrence is suspicious.
    const bool suspicious = tally.example.kind == FindingKind::kernel_report ||
                            tally.counts_in_discarded_attempts[kWithPatch] > 1;
    return suspicious ? undecided_state() : State::chance;
  }
  if (tally.significantly_more_on(kWithoutPatch)) return std::nullopt;
  if (std::ranges::all_of(first_runs_,
                          [&](const CaseResult* run) { return failed_with_finding(run, tally.id); })) {
    // The first run failed on both kernels. The failure without the patches may be chance, so the case is
    // repeated on each kernel. An external suite is not repeated, because it would take too long.
    const bool confirmed = !tally.id && base_always_fails() && tally.other_kernel_had_it_as_often[kWithPatch];
    // The tally of all failures requests the repetitions for a finding that the base has always had.
    const bool is_steady_finding = tally.id && tally.rates_in_all_trials[kWithoutPatch].fraction() == 1;
    if (is_steady_finding || confirmed || first_runs_[kWithPatch]->suite == kExternalSuiteName)
      return std::nullopt;
  }
  return tally.other_kernel_had_it_as_often[kWithPatch] || failure_text_varies_on_base(tally)
             ? State::chance
             : undecided_state();
}

/// Returns the finding that the summary quotes for one kernel (`side`). Findings from repetitions are
/// preferred, because the first run with the patches has kprobes, which can themselves cause a failure.
const FindingTally& TestComparison::tally_to_quote(size_t side) const {
  return *std::ranges::max_element(tallies_, {}, [&](const FindingTally& one) {
    return std::tuple(one.id && one.rates_in_all_trials.at(side).failed > 0,
                      one.rates_in_paired_trials.at(side).failed > 0, one.occurred_only_on(side));
  });
}

PatchDifference TestComparison::describe(size_t side, const FindingTally& lead, State state) const {
  const FindingTally& quoted = lead.id ? lead : tally_to_quote(side);
  const std::vector<const CaseResult*>& results = results_.at(side);
  const auto example = std::ranges::find_if(
      results, [&](const CaseResult* one) { return failed_with_finding(one, quoted.id); });
  PatchDifference out;
  out.is_regression = side == kWithPatch;
  out.state = state;
  out.example_failed_run = example == results.end() ? *results.front() : **example;
  out.finding_counts = lead;
  out.finding = quoted.example;
  out.repetitions_abandoned = given_up_;
  out.runs_without_verdict = lost_runs_;
  out.base_fails_differently = out.is_regression && base_always_fails() && lead.occurred_only_on(kWithPatch);
  out.needs_base_failure_confirmation = out.is_regression && base_always_fails() && !lead.id;
  out.base_failure = summary_of(tally_to_quote(kWithoutPatch).example);
  for (const FindingTally& tally : tallies_) {
    if (tally.id && tally.occurred_only_on(side)) out.findings_on_one_kernel.insert(*tally.id);
    if (tally.id && tally.rates_in_all_trials[0].failed > 0 && tally.rates_in_all_trials[1].failed > 0)
      out.findings_on_both_kernels.insert(*tally.id);
  }
  return out;
}

std::optional<PatchDifference> TestComparison::regression() const {
  constexpr std::array kStatesByPriority{State::chance, State::masked_on_base, State::unrepeated,
                                         State::inconclusive, State::confirmed};
  const FindingTally* lead = nullptr;
  std::tuple<std::ptrdiff_t, bool, bool, int64_t> lead_rank;
  bool came_again = false;
  for (const FindingTally& tally : tallies_) {
    const std::optional<State> state = state_with_patch(tally);
    if (!state) continue;
    // If the unpatched kernel always fails, only specific findings count. The tally without an ID, which
    // counts all failures together, then says nothing about the patches.
    const bool in_repetitions =
        (tally.id || !base_always_fails()) && (tally.rates_in_paired_trials[kWithPatch].failed > 0 ||
                                               tally.counts_in_discarded_attempts[kWithPatch] > 1);
    came_again = came_again || (in_repetitions && state == undecided_state());
    // Among unconfirmed findings, the most frequent one ranks highest, because confirming it takes the fewest
    // repetitions.
    const int64_t frequency = state == undecided_state() ? tally.rates_in_all_trials[kWithPatch].failed : 0;
    const std::tuple rank(std::ranges::find(kStatesByPriority, *state) - kStatesByPriority.begin(),
                          in_repetitions, tally.id.has_value(), frequency);
    if (lead != nullptr && rank <= lead_rank) continue;
    lead = &tally;
    lead_rank = rank;
  }
  if (lead == nullptr) return std::nullopt;
  PatchDifference out =
      describe(kWithPatch, *lead, kStatesByPriority.at(static_cast<size_t>(std::get<0>(lead_rank))));
  out.recurred = came_again;
  return out;
}

std::optional<PatchDifference> TestComparison::improvement() const {
  const FindingTally& tally = failures();
  // The patches count as a fix only if the test still runs with them. A skipped or missing test is no fix.
  const CaseResult* with = first_runs_[kWithPatch];
  if (with == nullptr || !with->has_verdict()) return std::nullopt;
  if (tally.significantly_more_on(kWithoutPatch)) return describe(kWithoutPatch, tally, State::confirmed);
  if (with->verdict != Verdict::pass || !failed_with_finding(first_runs_[kWithoutPatch], std::nullopt))
    return std::nullopt;
  const bool by_chance =
      tally.other_kernel_had_it_as_often[kWithoutPatch] || tally.rates_differ_significantly;
  PatchDifference out = describe(kWithoutPatch, tally, by_chance ? State::chance : undecided_state());
  out.recurred = tally.rates_in_paired_trials[kWithoutPatch].failed > 0;
  return out;
}

}  // namespace

const CaseResult* result_named(const TrialResults& results, const std::string& name) {
  const auto at = std::ranges::find(results, name, &CaseResult::full_name);
  return at == results.end() ? nullptr : &*at;
}

bool has_verdict_for_test(const TrialResults& results, const std::string& name) {
  if (!results.front().has_verdict()) return false;
  const CaseResult* result = result_named(results, name);
  return !results.front().counts_as_failure() || (result != nullptr && result->has_verdict());
}

CaseDifferences compare_patched_and_base_runs(const std::string& test, const std::vector<PatchRun>& runs) {
  std::set<std::string> names;
  for (const PatchRun& run : runs)
    for (const CaseResult& result : run.results)
      if (result.counts_as_failure() || !findings_of_discarded_attempts(result).empty())
        names.insert(result.full_name());
  CaseDifferences out;
  for (const std::string& name : names) {
    const TestComparison comparison(name, runs);
    for (const FindingTally& tally : comparison.tallies())
      for (const size_t side : {kWithoutPatch, kWithPatch})
        if (tally.id && tally.occurred_only_on(side))
          out.single_kernel_findings.push_back({name, side, tally});
    if (!comparison.is_comparable()) continue;
    for (const std::optional<PatchDifference>& found : {comparison.regression(), comparison.improvement()})
      if (found) out.differences.emplace_back(*found).case_name = test;
  }
  return out;
}

}  // namespace o2lab
