// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/unpatched_comparison.h"

#include <algorithm>

namespace o2lab {

namespace {

bool needs_unpatched_run(const CaseResult& result) {
  return outcome_of_xfstest(result) && result.verdict != Verdict::pass && !result.failed_as_expected();
}

/// True if `other` has ended like `outcome`, with all of its symptoms.
bool has_ended_like(const XfstestOutcome& other, const XfstestOutcome& outcome) {
  return outcome.kind == XfstestOutcome::Kind::fail ? is_failure_in_baseline({{{}, other}}, {}, outcome)
                                                    : outcome.kind == other.kind;
}

/// Returns for each run of the test whether it has ended like `outcome`.
std::vector<bool> runs_like(const XfstestOutcome& outcome, const XfstestName& name,
                            const std::multimap<XfstestName, XfstestOutcome>& runs) {
  std::vector<bool> out;
  for (auto [at, end] = runs.equal_range(name); at != end; ++at)
    out.push_back(has_ended_like(at->second, outcome));
  return out;
}

}  // namespace

UnpatchedComparison::UnpatchedComparison(const std::vector<CaseResult>& results,
                                         const std::optional<std::string>& unpatched_kernel) {
  for (const CaseResult& result : results) {
    const bool is_own = result.flavour != unpatched_kernel;
    if (is_own) own_.push_back(result);
    if (const std::optional<XfstestOutcome> outcome = outcome_of_xfstest(result))
      (is_own ? own_outcomes_ : unpatched_).emplace(split_xfstest_name(result.name), *outcome);
  }
}

UnpatchedComparison::FailurePairs UnpatchedComparison::pairs_for(const CaseResult& failure) const {
  const XfstestName name = split_xfstest_name(failure.name);
  const XfstestOutcome outcome = outcome_of_xfstest(failure).value();
  std::vector<bool> own = runs_like(outcome, name, own_outcomes_);
  if (const auto first = std::find(own.begin(), own.end(), true); first != own.end()) own.erase(first);
  const std::vector<bool> unpatched = runs_like(outcome, mainline_counterpart_of(name), unpatched_);
  FailurePairs out{.own_runs = own.size(),
                   .unpatched_runs = unpatched.size(),
                   .has_failed_unpatched = std::count(unpatched.begin(), unpatched.end(), true) > 0};
  // As in a baseline, one timeout suffices. It depends on the host, and each run takes the whole limit.
  if (outcome.kind == XfstestOutcome::Kind::timeout && out.has_failed_unpatched)
    out.verdict = RerunVerdict::alike;
  int pairs = 0, failures = 0, base_failures = 0;
  for (size_t i = 0; out.verdict == RerunVerdict::open && i < own.size() && i < unpatched.size(); ++i) {
    failures += own[i] ? 1 : 0;
    base_failures += unpatched[i] ? 1 : 0;
    out.verdict = verdict_after_pairs(++pairs, failures, base_failures);
  }
  return out;
}

bool UnpatchedComparison::fails_alike_unpatched(const CaseResult& result) const {
  if (result.verdict != Verdict::fail) return false;
  const FailurePairs pairs = pairs_for(result);
  return pairs.has_failed_unpatched &&
         (pairs.verdict == RerunVerdict::alike || pairs.verdict == RerunVerdict::too_rare);
}

DueXfstests UnpatchedComparison::due_tests() const {
  DueXfstests out;
  for (const CaseResult& result : own_) {
    if (!needs_unpatched_run(result)) continue;
    const XfstestName name = split_xfstest_name(result.name), other = mainline_counterpart_of(name);
    if (result.verdict == Verdict::skip) {
      if (!unpatched_.contains(other)) out.unpatched[other] = 0;
    } else if (const FailurePairs pairs = pairs_for(result); pairs.verdict == RerunVerdict::open) {
      if (pairs.own_runs <= pairs.unpatched_runs)
        out.own[name] = static_cast<unsigned>(own_outcomes_.count(name));
      if (pairs.unpatched_runs <= pairs.own_runs)
        out.unpatched[other] = static_cast<unsigned>(pairs.unpatched_runs);
    }
  }
  return out;
}

XfstestsBaseline UnpatchedComparison::outcomes() const {
  XfstestsBaseline out;
  for (const CaseResult& result : own_) {
    const XfstestName name = split_xfstest_name(result.name);
    const auto [first, end] = unpatched_.equal_range(mainline_counterpart_of(name));
    if (!needs_unpatched_run(result) || first == end) continue;
    const XfstestOutcome own = outcome_of_xfstest(result).value();
    const bool is_alike = result.verdict == Verdict::skip || fails_alike_unpatched(result);
    const auto found = std::find_if(
        first, end, [&](const auto& run) { return has_ended_like(run.second, own) == is_alike; });
    XfstestOutcome outcome = (found == end ? first : found)->second;
    // A timeout in a baseline matches any outcome, but a test that has timed out did not skip itself.
    if (result.verdict == Verdict::skip && outcome.kind == XfstestOutcome::Kind::timeout)
      outcome = {XfstestOutcome::Kind::fail, {}, "exceeded its time limit"};
    out.emplace(name, std::move(outcome));
  }
  return out;
}

}  // namespace o2lab
