// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/unpatched_comparison.h"

namespace o2lab {

namespace {

/// A failure may be intermittent on both kernels.
constexpr unsigned kMaxUnpatchedRunsForFailure = 3;

bool needs_unpatched_run(const CaseResult& result) {
  return outcome_of_xfstest(result) && result.verdict != Verdict::pass && !result.failed_as_expected();
}

}  // namespace

UnpatchedComparison::UnpatchedComparison(const std::vector<CaseResult>& results,
                                         const std::optional<std::string>& unpatched_kernel) {
  for (const CaseResult& result : results) {
    if (result.flavour != unpatched_kernel)
      own_.push_back(result);
    else if (const std::optional<XfstestOutcome> outcome = outcome_of_xfstest(result))
      unpatched_.emplace(split_xfstest_name(result.name), *outcome);
  }
}

std::optional<XfstestOutcome> UnpatchedComparison::outcome_like(const CaseResult& result) const {
  const std::optional<XfstestOutcome> own = outcome_of_xfstest(result);
  const XfstestName name = mainline_counterpart_of(split_xfstest_name(result.name));
  for (auto [at, end] = unpatched_.equal_range(name); own && at != end; ++at)
    if (own->kind == XfstestOutcome::Kind::fail ? is_failure_in_baseline({*at}, name, *own)
                                                : own->kind == at->second.kind)
      return at->second;
  return std::nullopt;
}

bool UnpatchedComparison::ends_alike_unpatched(const CaseResult& result) const {
  return outcome_like(result).has_value();
}

std::map<XfstestName, unsigned> UnpatchedComparison::due_tests() const {
  std::map<XfstestName, unsigned> out;
  for (const CaseResult& result : own_) {
    if (!needs_unpatched_run(result) || ends_alike_unpatched(result)) continue;
    const XfstestName name = mainline_counterpart_of(split_xfstest_name(result.name));
    const auto runs = static_cast<unsigned>(unpatched_.count(name));
    if (runs < (result.verdict == Verdict::fail ? kMaxUnpatchedRunsForFailure : 1)) out[name] = runs;
  }
  return out;
}

XfstestsBaseline UnpatchedComparison::outcomes() const {
  XfstestsBaseline out;
  for (const CaseResult& result : own_) {
    const XfstestName name = split_xfstest_name(result.name);
    const auto any = unpatched_.find(mainline_counterpart_of(name));
    if (!needs_unpatched_run(result) || any == unpatched_.end()) continue;
    XfstestOutcome outcome = outcome_like(result).value_or(any->second);
    // A timeout in a baseline matches any outcome, but a test that has timed out did not skip itself.
    if (result.verdict == Verdict::skip && outcome.kind == XfstestOutcome::Kind::timeout)
      outcome = {XfstestOutcome::Kind::fail, {}, "exceeded its time limit"};
    out.emplace(name, std::move(outcome));
  }
  return out;
}

}  // namespace o2lab
