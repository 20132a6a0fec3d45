// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/target_failure.h"

#include <algorithm>

#include "stats/noisy_bisect.h"

namespace o2lab {

namespace {

/// Returns a failure signature that depends only on the symptom's patterns. All runs that match the symptom
/// therefore compare equal, whatever other findings they have.
FailureSignature symptom_signature(const Symptom& symptom) {
  return {"symptom", symptom.finding_regex, symptom.console_regex};
}

bool has_finding(const std::vector<FailureSignature>& failures, const FindingId& id) {
  return std::ranges::any_of(
      failures, [&](const FailureSignature& one) { return std::ranges::count(one.findings, id) > 0; });
}

/// Returns the signatures that a bisection could use as its target, given one failure, best first. Each
/// finding of the failure yields two candidates: one with its location and text, and one with only its
/// location, because some texts differ in every run. Findings that occur in `ignored` are left out.
std::vector<FailureSignature> candidate_target_signatures(const FailureSignature& failure,
                                                          const std::vector<FailureSignature>& ignored) {
  if (failure.findings.empty()) return {failure};
  std::vector<FindingId> ids = failure.findings;
  std::erase_if(ids, [&](const FindingId& id) { return has_finding(ignored, id); });
  std::vector<FailureSignature> out;
  for (const bool exact : {true, false})
    for (const FindingId& id : ids) {
      if (!exact && id.place.empty()) continue;
      FailureSignature& candidate = out.emplace_back(failure);
      candidate.findings = {{id.kind, id.place, exact ? id.what : ""}};
      if (id == failure.findings.front()) continue;
      candidate.report.clear();
      candidate.text = id.place.empty() ? id.what : id.place + ": " + id.what;
    }
  return out;
}

}  // namespace

FailureSignature bisect_signature(const Symptom& symptom, const CaseResult& result, const fs::path& run_dir) {
  return find_symptom(symptom, result, run_dir) ? symptom_signature(symptom) : signature_of(result);
}

std::optional<bool> TargetFailure::is_reproduced_by(const FailureSignature& seen) const {
  if (matches_failure_signature(seen, signature)) return true;
  const auto is_background = [&](const FindingId& id) {
    return std::ranges::count(unrelated_findings, id) > 0;
  };
  if (!seen.findings.empty() && std::ranges::all_of(seen.findings, is_background)) return false;
  return std::nullopt;
}

std::optional<TargetFailure> choose_target_failure(const Symptom& symptom,
                                                   const std::vector<FailureSignature>& bad_end,
                                                   const std::vector<FailureSignature>& good_end) {
  if (symptom != Symptom()) return TargetFailure{symptom_signature(symptom)};
  if (bad_end.empty()) return std::nullopt;
  const bool has_finding_only_on_bad_end = std::ranges::any_of(bad_end, [&](const FailureSignature& one) {
    return !candidate_target_signatures(one, good_end).empty();
  });
  const std::vector<FailureSignature> ignored =
      has_finding_only_on_bad_end ? good_end : std::vector<FailureSignature>();
  TargetFailure out;
  int64_t max_count = 0;
  for (auto at = bad_end.begin(); at != bad_end.end() && max_count < NoisyBisect::kMinFailuresBeforeBisecting;
       ++at)
    for (const FailureSignature& candidate : candidate_target_signatures(*at, ignored)) {
      const auto occurrences = std::count_if(bad_end.begin(), at + 1, [&](const FailureSignature& one) {
        return matches_failure_signature(one, candidate);
      });
      if (occurrences <= max_count) continue;
      max_count = occurrences;
      out.signature = candidate;
    }
  for (const FailureSignature& failure : bad_end)
    for (const FindingId& id : failure.findings)
      if (matches_failure_signature(failure, out.signature) && has_finding(good_end, id))
        out.unrelated_findings.push_back(id);
  return out;
}

}  // namespace o2lab
