// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/difference.h"

#include <algorithm>
#include <array>
#include <tuple>

#include "base/strings.h"
#include "suite/test_result.h"

namespace o2lab {

namespace {

bool run_shows(const CaseResult* result, const std::optional<FindingId>& id) {
  if (result == nullptr || !result->counts_as_failure()) return false;
  return !id ||
         std::ranges::any_of(failures_of(*result), [&](const Finding& one) { return id_of(one) == id; });
}

/// Returns true if the findings come from the same check, and their texts differ in at most two words.
bool is_variant_of(const FindingId& one, const FindingId& other) {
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

  std::optional<Difference> regression() const;
  std::optional<Difference> improvement() const;
  const std::vector<FindingTally>& tallies() const { return tallies_; }
  /// Returns true if the test has a pass or fail verdict on both the patched and the unpatched kernel.
  bool is_comparable() const { return failures().all[0].ran > 0 && failures().all[1].ran > 0; }

 private:
  using State = Difference::State;

  const FindingTally& failures() const { return tallies_.front(); }
  bool base_always_fails() const { return failures().all[kWithoutPatch].share() == 1; }
  State undecided_state() const;
  std::optional<State> state_with_patch(const FindingTally& tally) const;
  bool text_varies(const FindingTally& tally) const;
  bool base_may_hide(const FindingId& audit_finding) const;
  bool base_may_not_reach(const FindingTally& tally) const;
  const FindingTally& tally_to_quote(size_t side) const;
  Difference describe(size_t side, const FindingTally& lead, State state) const;

  /// indexed by kWithoutPatch or kWithPatch; repetitions first
  std::array<std::vector<const CaseResult*>, 2> results_;
  std::array<const CaseResult*, 2> first_runs_{};
  std::vector<FindingTally> tallies_;
  bool repeated_ = false, given_up_ = false;
  unsigned lost_runs_ = 0;
};

TestComparison::TestComparison(const std::string& name, const std::vector<PatchRun>& runs) {
  FindingComparison comparison(
      {.a = "without", .b = "with", .until_confident = true, .confidence = kSureOfPatch, .within = 0});
  for (const PatchRun& run : runs) {
    const CaseResult* result = result_named(run.results, name);
    if (result != nullptr && (result->has_verdict() || result == &run.results.front())) {
      comparison.add(run.side, run.pair, *result);
    } else {
      CaseResult absent;
      absent.verdict = has_verdict_on(run.results, name) ? Verdict::pass : Verdict::error;
      comparison.add(run.side, run.pair, absent);
    }
    std::vector<const CaseResult*>& side_results = results_.at(run.side);
    if (result != nullptr) side_results.insert(run.pair ? side_results.begin() : side_results.end(), result);
    if (!run.pair) first_runs_.at(run.side) = result;
    repeated_ = repeated_ || run.pair;
    if (run.pair && !has_verdict_on(run.results, name)) ++lost_runs_;
  }
  tallies_ = comparison.tallies();
  given_up_ = comparison.given_up();
}

Difference::State TestComparison::undecided_state() const {
  return repeated_ ? State::unsure : State::unrepeated;
}

/// Returns true if the unpatched kernel fails the same check with a different message in each run, for
/// example with a random file name. One more variant of that message on the patched kernel is then no
/// evidence of a regression.
bool TestComparison::text_varies(const FindingTally& tally) const {
  const auto seen_once = [](const FindingTally& one, size_t side) {
    return one.id && one.only_on(side) && one.all.at(side).failed == 1;
  };
  if (!tally.id || !seen_once(tally, kWithPatch)) return false;
  const FindingId& id = *tally.id;
  if (id.kind == FindingKind::kernel_report || id.kind == FindingKind::death || is_fsck_code(id))
    return false;
  const auto has_unique_text = [&](const CaseResult* run) {
    return std::ranges::any_of(tallies_, [&](const FindingTally& other) {
      return other.id && seen_once(other, kWithoutPatch) && is_variant_of(*other.id, id) &&
             run_shows(run, other.id);
    });
  };
  constexpr int kMinRuns = 3;
  return std::ranges::count_if(results_[kWithoutPatch], has_unique_text) >= kMinRuns;
}

/// Returns true if the unpatched kernel may have the same problem unnoticed: in each of its runs, the audit
/// that reported `audit_finding` was skipped or failed with a different message.
bool TestComparison::base_may_hide(const FindingId& audit_finding) const {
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
bool TestComparison::base_may_not_reach(const FindingTally& tally) const {
  if (!tally.id || !base_always_fails()) return false;
  const Finding& finding = tally.example;
  const bool is_new = tally.only_on(kWithPatch);
  if (is_new && (finding.kind == FindingKind::kernel_report || finding.kind == FindingKind::death))
    return false;
  if (is_new && finding.kind == FindingKind::audit) return base_may_hide(*tally.id);
  bool one_is_gone = false;
  for (const FindingTally& other : tallies_) {
    if (!other.id || other.all[kWithoutPatch].failed == 0) continue;
    if (!finding.file.empty() && other.example.file == finding.file && other.example.line > finding.line)
      return false;
    one_is_gone = one_is_gone || other.all[kWithPatch].share() < other.all[kWithoutPatch].share();
  }
  return one_is_gone;
}

/// Classifies one finding as a confirmed, undecided or chance regression. Returns nothing if the finding's
/// counts in `tally` are no evidence that the patches cause it.
std::optional<Difference::State> TestComparison::state_with_patch(const FindingTally& tally) const {
  if (tally.surely_more_on(kWithPatch)) return base_may_not_reach(tally) ? State::not_reached : State::sure;
  if (tally.all[kWithPatch].failed == 0) {
    if (!tally.only_on(kWithPatch)) return std::nullopt;
    // The finding occurred only in attempts that were discarded and retried. A single such timeout may be
    // caused by a busy host, so only a kernel report or a repeated occurrence is suspicious.
    const bool suspicious =
        tally.example.kind == FindingKind::kernel_report || tally.discarded[kWithPatch] > 1;
    return suspicious ? undecided_state() : State::chance;
  }
  if (tally.surely_more_on(kWithoutPatch)) return std::nullopt;
  if (std::ranges::all_of(first_runs_, [&](const CaseResult* run) { return run_shows(run, tally.id); })) {
    // The first run failed on both kernels. The failure without the patches may be chance, so the case is run
    // once more on each kernel. An external suite is not repeated, because it would take too long.
    const bool confirmed = base_always_fails() && tally.paired[0].ran > 0 && tally.paired[1].ran > 0;
    if (tally.id || confirmed || first_runs_[kWithPatch]->suite == kSuiteOfUser) return std::nullopt;
  }
  return tally.matched[kWithPatch] || text_varies(tally) ? State::chance : undecided_state();
}

/// Returns the finding that the summary quotes for one kernel (`side`). Findings from repetitions are
/// preferred, because the first run with the patches has kprobes, which can themselves cause a failure.
const FindingTally& TestComparison::tally_to_quote(size_t side) const {
  return *std::ranges::max_element(tallies_, {}, [&](const FindingTally& one) {
    return std::tuple(one.id && one.all.at(side).failed > 0, one.paired.at(side).failed > 0,
                      one.only_on(side));
  });
}

Difference TestComparison::describe(size_t side, const FindingTally& lead, State state) const {
  const FindingTally& quoted = lead.id ? lead : tally_to_quote(side);
  const std::vector<const CaseResult*>& results = results_.at(side);
  const auto example =
      std::ranges::find_if(results, [&](const CaseResult* one) { return run_shows(one, quoted.id); });
  Difference out;
  out.worse = side == kWithPatch;
  out.state = state;
  out.failure = example == results.end() ? *results.front() : **example;
  out.tally = lead;
  out.finding = quoted.example;
  out.given_up = given_up_;
  out.lost_runs = lost_runs_;
  out.fails_otherwise = out.worse && base_always_fails() && lead.only_on(kWithPatch);
  out.confirming = out.worse && base_always_fails() && !lead.id;
  out.base_failure = summary_of(tally_to_quote(kWithoutPatch).example);
  for (const FindingTally& tally : tallies_) {
    if (tally.id && tally.only_on(side)) out.exclusive.insert(*tally.id);
    if (tally.id && tally.all[0].failed > 0 && tally.all[1].failed > 0) out.shared.insert(*tally.id);
  }
  return out;
}

std::optional<Difference> TestComparison::regression() const {
  constexpr std::array kStatesByPriority{State::chance, State::not_reached, State::unrepeated, State::unsure,
                                         State::sure};
  const FindingTally* lead = nullptr;
  std::tuple<std::ptrdiff_t, bool, bool, int64_t> lead_rank;
  bool came_again = false;
  for (const FindingTally& tally : tallies_) {
    const std::optional<State> state = state_with_patch(tally);
    if (!state) continue;
    // If the unpatched kernel always fails, only specific findings count. The tally without an ID, which
    // counts all failures together, then says nothing about the patches.
    const bool in_repetitions = (tally.id || !base_always_fails()) &&
                                (tally.paired[kWithPatch].failed > 0 || tally.discarded[kWithPatch] > 1);
    came_again = came_again || (in_repetitions && state == undecided_state());
    // Among unconfirmed findings, the most frequent one ranks highest, because confirming it takes the fewest
    // repetitions.
    const int64_t frequency = state == undecided_state() ? tally.all[kWithPatch].failed : 0;
    const std::tuple rank(std::ranges::find(kStatesByPriority, *state) - kStatesByPriority.begin(),
                          in_repetitions, tally.id.has_value(), frequency);
    if (lead != nullptr && rank <= lead_rank) continue;
    lead = &tally;
    lead_rank = rank;
  }
  if (lead == nullptr) return std::nullopt;
  Difference out =
      describe(kWithPatch, *lead, kStatesByPriority.at(static_cast<size_t>(std::get<0>(lead_rank))));
  out.came_again = came_again;
  return out;
}

std::optional<Difference> TestComparison::improvement() const {
  const FindingTally& tally = failures();
  // The patches count as a fix only if the test still runs with them. A skipped or missing test is no fix.
  const CaseResult* with = first_runs_[kWithPatch];
  if (with == nullptr || !with->has_verdict()) return std::nullopt;
  if (tally.surely_more_on(kWithoutPatch)) return describe(kWithoutPatch, tally, State::sure);
  if (with->verdict != Verdict::pass || !run_shows(first_runs_[kWithoutPatch], std::nullopt))
    return std::nullopt;
  const bool by_chance = tally.matched[kWithoutPatch] || tally.differs;
  Difference out = describe(kWithoutPatch, tally, by_chance ? State::chance : undecided_state());
  out.came_again = tally.paired[kWithoutPatch].failed > 0;
  return out;
}

}  // namespace

const CaseResult* result_named(const TrialResults& results, const std::string& name) {
  const auto at = std::ranges::find(results, name, &CaseResult::full_name);
  return at == results.end() ? nullptr : &*at;
}

bool has_verdict_on(const TrialResults& results, const std::string& name) {
  if (!results.front().has_verdict()) return false;
  const CaseResult* result = result_named(results, name);
  return !results.front().counts_as_failure() || (result != nullptr && result->has_verdict());
}

CaseDifferences differences_in(const std::string& test, const std::vector<PatchRun>& runs) {
  std::set<std::string> names;
  for (const PatchRun& run : runs)
    for (const CaseResult& result : run.results)
      if (result.counts_as_failure() || !discarded_findings(result).empty()) names.insert(result.full_name());
  CaseDifferences out;
  for (const std::string& name : names) {
    const TestComparison comparison(name, runs);
    for (const FindingTally& tally : comparison.tallies())
      for (const size_t side : {kWithoutPatch, kWithPatch})
        if (tally.id && tally.only_on(side)) out.one_sided.push_back({name, side, tally});
    if (!comparison.is_comparable()) continue;
    for (const std::optional<Difference>& found : {comparison.regression(), comparison.improvement()})
      if (found) out.differences.emplace_back(*found).test = test;
  }
  return out;
}

}  // namespace o2lab
