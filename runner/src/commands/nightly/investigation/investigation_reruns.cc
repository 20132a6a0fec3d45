// SPDX-License-Identifier: GPL-2.0-or-later
// The part of Investigations that tests the excuse of a finding by reruns on both kernels.
#include <fmt/format.h>

#include <algorithm>

#include "commands/nightly/investigation/investigation_trials.h"
#include "stats/moved_finding.h"

namespace o2lab {

namespace {

void apply_rerun_verdict(const Night& night, RerunComparison& reruns, const NightlyCase& result,
                         FindingStanding& standing) {
  const bool is_excused_by_base = !night.base().empty() && !standing.is_excused;
  const bool is_undecided = reruns.verdict == RerunVerdict::open || reruns.verdict == RerunVerdict::untested;
  if (reruns.is_unfixed_regression()) {
    reruns.seen_in = night.name();
    reruns.absent_in.clear();
    if (reruns.reported_in.empty() || reruns.reported_in == night.name())
      standing.novelty = Novelty::is_new;
    else if (standing.can_continue)
      standing.novelty = Novelty::continuing;
    standing.explanation = fmt::format("{} of {} reruns have this finding, and {} on the last good kernel",
                                       reruns.bad_failures, reruns.pairs, reruns.good_failures);
  } else if (reruns.verdict == RerunVerdict::alike) {
    standing.novelty = std::max(standing.novelty, standing.is_excused ? Novelty::known : Novelty::continuing);
  } else if (reruns.verdict == RerunVerdict::too_rare && reruns.bad_failures == 0 && standing.is_excused &&
             standing.bug.empty() && !standing.finding.of_data && standing.novelty < Novelty::flaky) {
    standing.novelty = Novelty::flaky;
    standing.explanation = fmt::format("none of {} reruns has this excused finding", reruns.pairs);
  } else if (is_excused_by_base && is_undecided &&
             result.earlier_failure_rate.fraction() < result.latest_failure_rate.fraction()) {
    standing.novelty = Novelty::is_new;
    standing.explanation = "the baseline has failed less often, and no reruns show that this is chance";
  }
  if (standing.novelty == Novelty::is_new && reruns.reported_in.empty()) reruns.reported_in = night.name();
  standing.needs_comparison = standing.needs_comparison && is_undecided;
}

}  // namespace

bool Investigation::is_about(const std::string& configuration, const std::string& name,
                             const FindingStanding& standing) const {
  return row.name == configuration && item == name && bug == standing.bug &&
         (!bug.empty() || is_same_finding(finding, standing.finding));
}

void Investigations::add_rerun_comparisons(const Configuration& row, const NightComparison& comparison) {
  for (const NightlyCase& result : comparison.report.cases)
    for (const FindingStanding& standing : result.findings) {
      if (!standing.needs_comparison) continue;
      Investigation added = investigation_of(night_, row, comparison, result, standing);
      added.reruns.is_needed = true;
      // The fix of a regression brings back the finding that the case had before.
      if (standing.bug.empty() && night_.base().empty() &&
          std::ranges::any_of(all_, [&](const Investigation& one) {
            return one.row.name == row.name && one.item == added.item &&
                   one.reruns.verdict == RerunVerdict::worse &&
                   std::ranges::count(one.older_findings, standing.finding.id) > 0;
          })) {
        added.reruns.verdict = RerunVerdict::alike;
        added.ended_in = night_.name();
      }
      const auto makes_it_redundant = [&](const Investigation& one) {
        // No later kernel can be worse than a good kernel that always has the finding.
        const bool covers_later_kernels = one.reruns.verdict == RerunVerdict::alike &&
                                          one.reruns.good_failures == one.reruns.pairs &&
                                          one.search.good.hash != one.search.bad.hash;
        return one.reruns.is_needed && one.is_about(row.name, added.item, standing) &&
               (one.ended_in.empty() || one.reruns.is_unfixed_regression() ||
                (one.search.good.hash == added.search.good.hash &&
                 (covers_later_kernels || one.search.bad.hash == added.search.bad.hash)));
      };
      if (std::ranges::none_of(all_, makes_it_redundant)) all_.push_back(std::move(added));
    }
}

void Investigations::continue_rerun_comparison(Investigation& one, InvestigationTrials& trials) {
  constexpr int kMaxParallelTrials = 5;
  RerunComparison& reruns = one.reruns;
  if (const std::string end = reruns.advance(one.search); !end.empty()) {
    one.search.trials[end] += trials.run(end, std::min(night_.children.lab_count(), kMaxParallelTrials));
  } else if (reruns.verdict == RerunVerdict::worse) {
    one.search.usual_rate = static_cast<double>(reruns.good_failures) / reruns.pairs;
  } else {
    one.ended_in = night_.name();
    one.is_on_good_kernel = reruns.verdict == RerunVerdict::alike;
    one.remark = one.is_on_good_kernel ? "the last good kernel has the finding too"
                 : reruns.verdict == RerunVerdict::too_rare
                     ? "the reruns do not show whether the kernels differ"
                     : "the reruns gave no verdict, or other failures";
  }
  save();
}

void Investigations::apply_rerun_verdicts(const Configuration& row, NightComparison& comparison) {
  for (NightlyCase& result : comparison.report.cases) {
    for (Investigation& one : all_)
      if (one.row.name == row.name && one.item == result.key.name && one.reruns.is_unfixed_regression() &&
          result.latest_failure_rate.ran > 0 &&
          result.run_failure_rates.back().kernel_hash != one.search.bad.hash &&
          std::ranges::none_of(result.findings, [&](const FindingStanding& standing) {
            return one.is_about(row.name, one.item, standing);
          }))
        one.reruns.absent_in.insert(night_.name());
    bool has_changed = false;
    for (FindingStanding& standing : result.findings) {
      const auto one = std::find_if(all_.rbegin(), all_.rend(), [&](const Investigation& other) {
        return other.is_about(row.name, result.key.name, standing);
      });
      if (one == all_.rend() || !one->reruns.is_needed || (!standing.is_excused && night_.base().empty()))
        continue;
      const Novelty before = standing.novelty;
      apply_rerun_verdict(night_, one->reruns, result, standing);
      has_changed = has_changed || standing.novelty != before;
    }
    if (!has_changed) continue;
    std::ranges::stable_sort(result.findings, {}, &FindingStanding::novelty);
    classify_by_finding(result, result.findings.front());
  }
  save();
}

}  // namespace o2lab
