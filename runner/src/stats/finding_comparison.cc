// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/finding_comparison.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/text/count_text.h"
#include "stats/base_comparison.h"

namespace o2lab {

bool FindingTally::occurred_only_on(size_t side) const {
  const size_t other = 1 - side;
  if (rates_in_all_trials.at(other).failed > 0) return false;
  return rates_in_all_trials.at(side).failed > 0 ||
         (counts_in_discarded_attempts.at(side) > 0 && counts_in_discarded_attempts.at(other) == 0);
}

std::string FindingTally::count_text(size_t side) const {
  std::vector<std::string> parts;
  if (const FailureRate& rate = rates_in_all_trials.at(side); rate.failed > 0)
    parts.push_back(fmt::format("{} of {}", rate.failed, format_count_with_noun(rate.ran, "run")));
  if (const int64_t count = counts_in_discarded_attempts.at(side); count > 0)
    parts.push_back(format_count_with_noun(count, "retried attempt"));
  return fmt::format("{}", fmt::join(parts, ", "));
}

nlohmann::json tally_json(const FindingTally& tally, const std::array<std::string, 2>& sides) {
  nlohmann::json out{{"kind", name_of(tally.example.kind)},
                     {"place", tally.id ? tally.id->place : ""},
                     {"text", summary_of(tally.example)},
                     {"confidence", tally.confidence_that_rates_differ}};
  for (const size_t side : {0U, 1U})
    out[sides.at(side)] = {{"ran", tally.rates_in_all_trials.at(side).ran},
                           {"seen", tally.rates_in_all_trials.at(side).failed},
                           {"seen_in_retried_attempts", tally.counts_in_discarded_attempts.at(side)}};
  return out;
}

void FindingComparison::add(size_t side, std::optional<int64_t> pair, const CaseResult& result) {
  const auto ids_of = [&](const std::vector<Finding>& findings) {
    std::set<FindingId> ids;
    for (const Finding& finding : findings) {
      const FindingId& id = *ids.insert(id_of(finding)).first;
      Example& example =
          example_by_finding_.try_emplace(id, Example{finding, pair.has_value(), example_by_finding_.size()})
              .first->second;
      if (pair && !example.paired) example = {finding, true, example.number};
    }
    return ids;
  };
  Run run{side, pair, result.has_verdict(), result.counts_as_failure()};
  run.findings = ids_of(failures_of(result));
  run.discarded = ids_of(findings_of_discarded_attempts(result));
  runs_.push_back(std::move(run));
}

KernelComparison FindingComparison::compare_kernels_for(const std::optional<FindingId>& id) const {
  KernelComparison out(options_);
  CaseResult outcome;
  for (const Run& run : runs_) {
    if (!run.pair) continue;
    outcome.verdict = !run.has_verdict ? Verdict::error : run.shows(id) ? Verdict::fail : Verdict::pass;
    out.add(*run.pair, run.side, outcome);
  }
  return out;
}

std::array<bool, 2> FindingComparison::other_kernel_had_finding_as_often(
    const std::optional<FindingId>& id) const {
  std::map<int64_t, std::array<const Run*, 2>> pairs;
  std::array<int, 2> unpaired{}, paired{};
  for (const Run& run : runs_) {
    if (run.pair && run.has_verdict) pairs[*run.pair].at(run.side) = &run;
    if (!run.pair && run.shows(id)) ++unpaired.at(run.side);
  }
  std::array<bool, 2> out{};
  int complete = 0;
  for (const auto& [number, runs] : pairs) {
    if (runs[0] == nullptr || runs[1] == nullptr) continue;
    for (const size_t side : {0U, 1U}) paired.at(side) += runs.at(side)->shows(id) ? 1 : 0;
    ++complete;
    for (const size_t side : {0U, 1U}) {
      // The unpaired trials are the reason why the case is being repeated, so they are no fair sample. They
      // only show that the other kernel can have the finding at all.
      const int other = std::max(paired.at(1 - side), std::min(unpaired.at(1 - side), 1));
      const bool seen = paired.at(side) + unpaired.at(side) > 0;
      out.at(side) = out.at(side) ||
                     (seen && verdict_after_pairs(complete, paired.at(side), other) == RerunVerdict::alike);
    }
  }
  return out;
}

FindingTally FindingComparison::tally(const std::optional<FindingId>& id) const {
  FindingTally out{id, id ? example_by_finding_.at(*id).finding : Finding()};
  for (const Run& run : runs_) {
    const bool shows = run.shows(id);
    if (!shows && id && run.discarded.contains(*id)) ++out.counts_in_discarded_attempts.at(run.side);
    if (!run.has_verdict) continue;
    const auto count = [&](FailureRate& rate) { rate = {rate.ran + 1, rate.failed + (shows ? 1 : 0)}; };
    count(out.rates_in_all_trials.at(run.side));
    if (run.pair) count(out.rates_in_paired_trials.at(run.side));
  }
  const KernelComparison comparison = compare_kernels_for(id);
  out.confidence_that_rates_differ = comparison.confidence_that_rates_differ();
  out.rates_differ_significantly = comparison.rates_differ_significantly();
  out.other_kernel_had_it_as_often = other_kernel_had_finding_as_often(id);
  return out;
}

std::vector<FindingTally> FindingComparison::tallies() const {
  std::vector<FindingId> ids;
  ids.reserve(example_by_finding_.size());
  for (const auto& [id, example] : example_by_finding_) ids.push_back(id);
  std::ranges::sort(ids, {}, [&](const FindingId& id) {
    return std::pair(-severity_of(id.kind), example_by_finding_.at(id).number);
  });
  std::vector<FindingTally> out{tally(std::nullopt)};
  for (const FindingId& id : ids) out.push_back(tally(id));
  return out;
}

std::vector<std::string> finding_difference_lines(const std::map<std::string, FindingComparison>& comparisons,
                                                  const std::array<std::string, 2>& kernels) {
  std::multimap<int, std::string, std::greater<>> lines;
  for (const auto& [test, comparison] : comparisons)
    for (const FindingTally& tally : comparison.tallies())
      for (const size_t side : {0U, 1U})
        if (tally.id && (tally.occurred_only_on(side) || tally.significantly_more_on(side)))
          lines.emplace(
              severity_of(tally.id->kind),
              fmt::format("{} {} on {} ({}): {}", test, tally.occurred_only_on(side) ? "only" : "more often",
                          kernels.at(side), tally.count_text(side), summary_of(tally.example)));
  std::vector<std::string> out;
  out.reserve(lines.size());
  for (const auto& [severity, line] : lines) out.push_back(line);
  return out;
}

}  // namespace o2lab
