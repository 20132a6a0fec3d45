// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/sought_failure.h"

#include <algorithm>

#include "stats/noisy_bisect.h"

namespace o2lab {

namespace {

/// Returns a failure signature that depends only on the symptom's patterns. All runs that match the symptom
/// therefore compare equal, whatever other findings they have.
FailureSignature symptom_signature(const Symptom& symptom) {
  return {"symptom", symptom.verdict, symptom.console};
}

bool has_finding(const std::vector<FailureSignature>& failures, const FindingId& id) {
  return std::ranges::any_of(
      failures, [&](const FailureSignature& one) { return std::ranges::count(one.findings, id) > 0; });
}

/// Returns the signatures that a bisection could use as its target, given one failure, best first. Each
/// finding of the failure yields two candidates: one with its location and text, and one with only its
/// location, because some texts differ in every run. Findings that occur in `ignored` are left out.
std::vector<FailureSignature> candidates_in(const FailureSignature& failure,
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

FailureSignature signature_by(const Symptom& symptom, const CaseResult& result, const fs::path& run_dir) {
  return symptom_in(symptom, result, run_dir) ? symptom_signature(symptom) : signature_of(result);
}

std::optional<bool> SoughtFailure::is_in(const FailureSignature& seen) const {
  if (shows_failure(seen, signature)) return true;
  const auto is_background = [&](const FindingId& id) { return std::ranges::count(background, id) > 0; };
  if (!seen.findings.empty() && std::ranges::all_of(seen.findings, is_background)) return false;
  return std::nullopt;
}

std::optional<SoughtFailure> sought_failure(const Symptom& symptom,
                                            const std::vector<FailureSignature>& bad_end,
                                            const std::vector<FailureSignature>& good_end) {
  if (symptom != Symptom()) return SoughtFailure{symptom_signature(symptom)};
  if (bad_end.empty()) return std::nullopt;
  const bool has_finding_only_on_bad_end = std::ranges::any_of(
      bad_end, [&](const FailureSignature& one) { return !candidates_in(one, good_end).empty(); });
  const std::vector<FailureSignature> ignored =
      has_finding_only_on_bad_end ? good_end : std::vector<FailureSignature>();
  SoughtFailure out;
  int64_t max_count = 0;
  for (auto at = bad_end.begin(); at != bad_end.end() && max_count < NoisyBisect::failures_before_search;
       ++at)
    for (const FailureSignature& candidate : candidates_in(*at, ignored)) {
      const auto occurrences = std::count_if(bad_end.begin(), at + 1, [&](const FailureSignature& one) {
        return shows_failure(one, candidate);
      });
      if (occurrences <= max_count) continue;
      max_count = occurrences;
      out.signature = candidate;
    }
  for (const FailureSignature& failure : bad_end)
    for (const FindingId& id : failure.findings)
      if (shows_failure(failure, out.signature) && has_finding(good_end, id)) out.background.push_back(id);
  return out;
}

}  // namespace o2lab
