// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/investigation/retry_history.h"

#include <algorithm>

#include "base/text/valid_text.h"
#include "judge/bug_effects.h"
#include "stats/finding_runs.h"
#include "stats/statistics.h"

namespace o2lab {

namespace {

constexpr const char* kPlaceOfRetries = "retries";

bool was_retried(const StoredCase& result) {
  return !result.retry_reasons.empty();
}

/// Older releases stored no retries.
bool can_show_retries(const StoredCase& result) {
  return result.has_verdict() && result.has_details;
}

/// Returns the probability that the rates differ this much by chance; 1 unless `after` is the higher one.
double chance_of_rise(const FailureRate& before, const FailureRate& after) {
  return after.fraction() > before.fraction()
             ? fisher_exact_p_value(before.failed, before.ran, after.failed, after.ran)
             : 1;
}

/// Returns the index of the run in which the rise began, if it has lasted until the last run.
std::optional<size_t> find_lasting_rise(FindingInRuns runs) {
  // Each run may be the first with the higher rate, and a night follows about ten races.
  double min_chance = kMaxChance / 10 / static_cast<double>(runs.size());
  std::optional<size_t> out;
  for (size_t first = 1; first < runs.size(); ++first) {
    const FailureRate before = total_rate_of(runs.first(first));
    const double chance = chance_of_rise(before, total_rate_of(runs.subspan(first)));
    if (chance >= min_chance || chance_of_rise(before, runs.back().rate) > kMaxChance) continue;
    min_chance = chance;
    out = first;
  }
  return out;
}

/// The cases that have run on only one side, or with another accelerator, would make a race seem to come or
/// go.
CaseResults results_of_cases_in(const std::vector<StoredCase>& results,
                                const std::vector<StoredCase>& others) {
  std::set<std::pair<CaseKey, std::string>> keys;
  for (const StoredCase& one : others)
    if (can_show_retries(one)) keys.emplace(key_of(one), one.accel_and_clock.accel);
  CaseResults out;
  for (const StoredCase& one : results)
    if (can_show_retries(one) && keys.contains({key_of(one), one.accel_and_clock.accel})) out.push_back(&one);
  return out;
}

}  // namespace

std::set<std::string> races_in(const StoredCase& result) {
  std::set<std::string> out;
  for (const auto& [id, effect] : result.known_bugs)
    if (effect == bug_effect::kRetried) out.insert(id);
  return out;
}

const StoredCase* retried_result_in(const CaseResults& results) {
  const StoredCase* out = nullptr;
  for (const StoredCase* one : results)
    if (was_retried(*one) && (out == nullptr || races_in(*out).empty())) out = one;
  return out;
}

bool stands_for_retries(const StoredFinding& finding) {
  return finding.id.kind == FindingKind::note && finding.id.place == kPlaceOfRetries;
}

std::optional<FindingStanding> standing_of_retries(const CaseResults& earlier, const CaseResults& tonight) {
  constexpr int64_t kMinAbsenceOfRace = 3;
  const StoredCase* retried = retried_result_in(tonight);
  if (retried == nullptr ||
      std::ranges::any_of(tonight, [](const StoredCase* one) { return one->failed() && !is_excused(*one); }))
    return std::nullopt;
  const StoredCase& origin = *retried;
  CaseResults before = earlier;
  std::erase_if(before, [](const StoredCase* one) { return !can_show_retries(*one); });
  const std::vector<FindingInRun> runs = count_by_run(before, tonight, was_retried);
  const size_t last = runs.size() - 1;
  size_t since = last;
  while (since > 0 && runs[since - 1].rate.failed > 0) --since;
  size_t gone = since;
  while (gone > 0 && runs[gone - 1].rate.failed == 0) --gone;
  const bool is_race = !races_in(origin).empty();

  // The clock of the result is that of the last attempt, which a retry may have slowed down.
  FindingStanding out{
      .finding = {{FindingKind::note, kPlaceOfRetries, ""},
                  "an attempt was retried: " + to_truncated_line(origin.retry_reasons.front())},
      .novelty = Novelty::known,
      .seed = origin.seed,
      .accel_and_clock = {.accel = origin.accel_and_clock.accel},
      .is_excused = true};
  // A busy host causes single retries, which are not worth a run on the base or reruns.
  out.occurred_before = !is_race || since < last || gone > 0;
  const bool is_suspicious =
      since < last ||
      (is_race && (gone == 0 ||
                   total_rate_of(FindingInRuns(runs).subspan(gone, since - gone)).ran >= kMinAbsenceOfRace));
  out.needs_comparison = is_suspicious && since > 0 && runs[since - 1].kernel != runs[last].kernel;
  if (out.needs_comparison) out.last_good_run_id = runs[since - 1].run_id;
  return out;
}

std::vector<FrequentRace> find_frequent_races(const std::vector<StoredCase>& earlier,
                                              const std::vector<StoredCase>& tonight) {
  const CaseResults before = results_of_cases_in(earlier, tonight),
                    now = results_of_cases_in(tonight, earlier);
  std::set<std::string> races;
  for (const StoredCase* one : now) races.merge(races_in(*one));
  std::vector<FrequentRace> out;
  for (const std::string& id : races) {
    std::set<std::string> names;
    for (const CaseResults* results : {&before, &now})
      for (const StoredCase* one : *results)
        if (races_in(*one).contains(id)) names.insert(one->name);
    // Before the race had a record, it failed these cases.
    std::set<const StoredCase*> unrecorded;
    for (const StoredCase* one : before) {
      if (races_in(*one).contains(id)) break;
      if (one->failed() && !is_excused(*one) && names.contains(one->name)) unrecorded.insert(one);
    }
    const std::vector<FindingInRun> all = count_by_run(before, now, [&](const StoredCase& one) {
      return races_in(one).contains(id) || unrecorded.contains(&one);
    });
    const FindingInRuns runs = all;
    if (const std::optional<size_t> rise = find_lasting_rise(runs);
        rise && runs[*rise - 1].kernel != runs.back().kernel)
      out.push_back(
          {id, total_rate_of(runs.first(*rise)), total_rate_of(runs.subspan(*rise)), runs[*rise - 1].run_id});
  }
  return out;
}

}  // namespace o2lab
