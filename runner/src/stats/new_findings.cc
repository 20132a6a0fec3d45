// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/new_findings.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <span>

#include "judge/bug_effects.h"
#include "stats/moved_finding.h"
#include "stats/rate_change.h"

namespace o2lab {
namespace {

/// A sequence of results that is less probable than this is not attributed to chance.
constexpr double kMaxChance = 0.01 + 1e-9;
/// This many consecutive failures, on kernels that never passed, were a regression and not bad luck.
constexpr int64_t kMinTrialsOfRegression = 3;

bool is_excused(const StoredCase& result) {
  return !result.expected_failure_reason.empty();
}

/// Older releases stored only the class and the first message of a failure.
bool lacks_findings(const StoredCase& result) {
  return result.failed() && result.findings.empty();
}

std::vector<StoredFinding> findings_or_reason_of(const StoredCase& result) {
  if (lacks_findings(result)) return {{{FindingKind::note, result.failure_class, ""}, result.reason}};
  return result.findings;
}

/// `origin` is the result that `finding` comes from.
bool has_stored_finding(const StoredCase& result, const StoredFinding& finding, const StoredCase& origin) {
  if (!lacks_findings(result) && !lacks_findings(origin))
    return std::ranges::any_of(result.findings,
                               [&](const StoredFinding& one) { return is_same_finding(one, finding); });
  return result.failed() && result.failure_class == origin.failure_class &&
         (!may_be_lost_data(finding) || mask_numbers(result.reason) == mask_numbers(origin.reason));
}

/// How often one run has shown one finding.
struct FindingInRun {
  std::string run_id, kernel;
  FailureRate rate = {};
  bool is_always() const { return rate.failed == rate.ran; }
};
using FindingInRuns = std::span<const FindingInRun>;

/// Returns one element for each earlier run, and a last one for all of `latest`.
std::vector<FindingInRun> count_by_run(const CaseResults& earlier, const CaseResults& latest,
                                       const std::function<bool(const StoredCase&)>& shows) {
  std::vector<FindingInRun> out;
  for (const CaseResults* results : {&earlier, &latest})
    for (const StoredCase* one : *results) {
      if (one == results->front() || (results == &earlier && out.back().run_id != one->run_id))
        out.push_back({one->run_id, one->kernel_hash.empty() ? one->run_id : one->kernel_hash});
      ++out.back().rate.ran;
      out.back().rate.failed += shows(*one) ? 1 : 0;
    }
  return out;
}

FailureRate total_rate_of(FindingInRuns runs) {
  FailureRate out;
  for (const FindingInRun& run : runs) {
    out.ran += run.rate.ran;
    out.failed += run.rate.failed;
  }
  return out;
}

/// Returns the index from which all trials have the finding.
size_t start_of_streak(FindingInRuns runs) {
  size_t first = runs.size();
  while (first > 0 && runs[first - 1].is_always()) --first;
  return first;
}

struct UsualRate {
  FailureRate rate;
  bool is_intermittent = false;  ///< the finding has come and gone on one kernel, or more than once
};

/// Measures the runs before `end`, without the periods in which a regression made every trial fail.
UsualRate usual_rate_before(FindingInRuns runs, size_t end) {
  std::set<std::string> good_kernels;
  for (const FindingInRun& run : runs)
    if (!run.is_always()) good_kernels.insert(run.kernel);
  const auto is_on_bad_kernel = [&](const FindingInRun& run) { return !good_kernels.contains(run.kernel); };
  UsualRate out;
  int periods = 0;
  for (size_t first = 0, next = 0; first < end; first = next) {
    const bool is_bad = is_on_bad_kernel(runs[first]);
    while (next < end && is_on_bad_kernel(runs[next]) == is_bad) ++next;
    const FailureRate rate = total_rate_of(runs.subspan(first, next - first));
    if (is_bad && rate.ran >= kMinTrialsOfRegression) continue;
    out.rate.ran += rate.ran;
    out.rate.failed += rate.failed;
    if (rate.failed > 0 && (!is_bad || ++periods > 1)) out.is_intermittent = true;
  }
  if (out.rate.failed > 0 && !runs.back().is_always()) out.is_intermittent = true;
  return out;
}

/// Returns the index of the run in which an intermittent finding became more frequent, if it did.
std::optional<size_t> find_rise(FindingInRuns runs, size_t streak, double usual_rate,
                                double significance_level) {
  const int64_t trials = streak < runs.size() ? total_rate_of(runs.subspan(streak)).ran : 0;
  if (trials > 1 && std::pow(usual_rate, static_cast<double>(trials)) <= kMaxChance) return streak;
  std::vector<FailureRate> rates;
  for (const FindingInRun& run : runs) rates.push_back(run.rate);
  const FailureRateChange change = detect_failure_rate_change(rates, RateDirection::up);
  if (change.first_changed_run_index == 0 || change.p_value > significance_level) return std::nullopt;
  return change.first_changed_run_index;
}

void set_standing(FindingStanding& out, Novelty novelty, FindingInRuns runs, size_t since,
                  std::string explanation) {
  out.novelty = novelty;
  out.explanation = std::move(explanation);
  out.since_run_id = runs[since].run_id;
  for (const FindingInRun& run : runs.first(since))
    if (!run.is_always()) out.last_good_run_id = run.run_id;
}

void classify_failure(FindingStanding& out, FindingInRuns runs, double significance_level) {
  const size_t last = runs.size() - 1, streak = start_of_streak(runs), since = std::min(streak, last);
  const FailureRate now = runs[last].rate, before = total_rate_of(runs.first(last));
  const std::string count = fmt::format("{} of {} failed", now.failed, now.ran);
  out.occurred_before = before.failed > 0;
  if (!out.occurred_before)
    return set_standing(out, Novelty::is_new, runs, last,
                        last == 0
                            ? count + "; there is no earlier run"
                            : fmt::format("{} with this finding, none of {} before", count, before.ran));
  const UsualRate usual = usual_rate_before(runs, since);
  const bool did_last_time = runs[last - 1].rate.failed > 0;
  const FailureRate lately = total_rate_of(runs.subspan(since));
  const std::string continuing = fmt::format("{} of {} trials since then failed", lately.failed, lately.ran);
  out.usual_rate = usual.rate;
  const bool can_be_flaky = !may_be_lost_data(out.finding);
  if (!usual.is_intermittent || (!can_be_flaky && !did_last_time)) {
    out.needs_rerun =
        can_be_flaky && usual.rate.failed > 0 && streak == last && now.ran < kMinTrialsOfRegression;
    if (did_last_time) return set_standing(out, Novelty::continuing, runs, since, continuing);
    return set_standing(out, Novelty::is_new, runs, last, count + "; the finding was gone, and is back");
  }
  const double rate = usual.rate.fraction();
  const bool is_unexplained_streak =
      lately.ran > 1 && std::pow(rate, static_cast<double>(lately.ran)) <= kMaxChance;
  out.needs_rerun = streak <= last && !is_unexplained_streak;
  if (const std::optional<size_t> rise = find_rise(runs, streak, rate, significance_level)) {
    const std::optional<size_t> reported = find_rise(runs.first(last), streak, rate, significance_level);
    // A streak is new even if the rate has risen once before it.
    const bool is_new = !reported || (*rise == streak && *reported < streak);
    const FailureRate after = total_rate_of(runs.subspan(*rise)), until = total_rate_of(runs.first(*rise));
    return set_standing(out, is_new ? Novelty::is_new : Novelty::continuing, runs, *rise,
                        fmt::format("fails more often: {} of {} since then, {} of {} before", after.failed,
                                    after.ran, until.failed, until.ran));
  }
  if (!can_be_flaky || (streak <= last && lately.ran > 1))
    return set_standing(out, Novelty::continuing, runs, since, continuing);
  out.novelty = Novelty::flaky;
  out.explanation = text_of(total_rate_of(runs)) + "; no evidence of a regression";
}

bool is_excused_without_bug_id(const StoredCase& result) {
  return is_excused(result) && std::ranges::none_of(result.known_bugs, [](const auto& one) {
           return one.second == bug_effect::kExcused;
         });
}

/// An empty `id` stands for an entry of expected.toml.
FindingStanding classify_known_bug(const std::string& id, const StoredCase& origin, CaseResults earlier,
                                   const CaseResults& latest, const NoveltyContext& context) {
  const bool has_failed =
      is_excused(origin) && (id.empty() || origin.known_bugs.at(id) == bug_effect::kExcused);
  FindingStanding out{.finding = {}, .bug = id, .novelty = Novelty::known, .seed = origin.seed};
  if (has_failed) out.finding = findings_or_reason_of(origin).at(0);
  const auto shows = [&](const StoredCase& one) {
    return shows_known_bug(one.known_bugs, id) || is_excused_without_bug_id(one) ||
           (has_failed && has_stored_finding(one, out.finding, origin));
  };
  // Another failure may have ended the case before the bug could show.
  std::erase_if(earlier, [&](const StoredCase* one) {
    return !shows(*one) && (one->failed() || !(has_failed || one->has_details));
  });
  const std::vector<FindingInRun> all = count_by_run(earlier, latest, shows);
  const FindingInRuns runs = all;
  const size_t last = runs.size() - 1;
  size_t since = last;
  while (since > 0 && runs[since - 1].rate.failed > 0) --since;
  size_t gone = since;
  while (gone > 0 && runs[gone - 1].rate.failed == 0) --gone;
  out.occurred_before = total_rate_of(runs.first(last)).failed > 0;
  out.explanation = text_of(runs[last].rate);
  if (gone == since || runs[gone].kernel == runs[since].kernel) return out;

  const BugRate bug = context.bug_rate && !id.empty() ? context.bug_rate(id) : BugRate();
  const bool is_reproducer = origin.name == bug.case_name || origin.name.starts_with(bug.case_name + "/");
  if (!is_reproducer && (since < last || context.present_bugs.contains(id))) return out;
  double rate = bug.rate;
  if (!is_reproducer && gone > 0) rate = std::min(rate, total_rate_of(runs.first(gone)).fraction());
  const int64_t absent = total_rate_of(runs.subspan(gone, since - gone)).ran;
  if (std::pow(1 - rate, static_cast<double>(absent)) > kMaxChance) return out;
  if (!id.empty())
    out.finding.summary =
        fmt::format("the known bug {}: {}", id, has_failed ? out.finding.summary : origin.known_bugs.at(id));
  set_standing(out, since == last ? Novelty::is_new : Novelty::continuing, runs, since,
               fmt::format("none of {} runs before showed this known bug: a fix may have been lost", absent));
  return out;
}

}  // namespace

bool may_be_lost_data(const StoredFinding& finding) {
  return finding.of_data || finding.id.kind == FindingKind::check;
}

bool shows_known_bug(const std::map<std::string, std::string>& effects, const std::string& id) {
  const auto found = effects.find(id);
  return found != effects.end() &&
         (found->second == bug_effect::kExcused || found->second == bug_effect::kAvoided);
}

std::set<std::string> bugs_in_last_results(const CaseResults& all_cases) {
  std::map<CaseKey, const StoredCase*> last;
  for (const StoredCase* one : all_cases)
    if (one->has_verdict()) last[key_of(*one)] = one;
  std::set<std::string> out;
  for (const auto& [key, result] : last)
    for (const auto& [id, effect] : result->known_bugs)
      if (shows_known_bug(result->known_bugs, id)) out.insert(id);
  return out;
}

std::vector<FindingStanding> classify_findings(CaseResults earlier, CaseResults latest,
                                               const NoveltyContext& context) {
  for (CaseResults* results : {&earlier, &latest})
    std::erase_if(*results, [](const StoredCase* one) { return !one->has_verdict(); });
  std::vector<FindingStanding> out, formerly_excused;
  std::set<FindingId> findings;
  std::set<std::string> bugs;
  for (const StoredCase* origin : latest) {
    for (const StoredFinding& finding : findings_or_reason_of(*origin)) {
      if (is_excused(*origin) || !findings.insert(finding.id).second) continue;
      const auto has_it = [&](const StoredCase& one) { return has_stored_finding(one, finding, *origin); };
      FindingStanding standing{.finding = finding, .seed = origin->seed};
      classify_failure(standing,
                       count_by_run(earlier, latest,
                                    [&](const StoredCase& one) { return !is_excused(one) && has_it(one); }),
                       context.significance_level);
      const bool was_excused = !earlier.empty() && is_excused(*earlier.back()) && has_it(*earlier.back());
      if (was_excused) {
        standing.novelty = Novelty::is_new;
        standing.explanation = "the earlier failure was expected, but this one is not";
        standing.last_good_run_id.clear();
      }
      (was_excused ? formerly_excused : out).push_back(std::move(standing));
    }
    if (is_excused_without_bug_id(*origin) && bugs.insert("").second)
      out.push_back(classify_known_bug("", *origin, earlier, latest, context));
    for (const auto& [id, effect] : origin->known_bugs)
      if (shows_known_bug(origin->known_bugs, id) && bugs.insert(id).second)
        out.push_back(classify_known_bug(id, *origin, earlier, latest, context));
  }
  out.insert(out.end(), formerly_excused.begin(), formerly_excused.end());
  std::ranges::stable_sort(out, {}, &FindingStanding::novelty);
  // A case may fail every time, although each of its findings comes and goes.
  if (!out.empty() && out.front().novelty != Novelty::is_new && out.front().usual_rate.failed > 0) {
    FindingStanding any{.finding = out.front().finding, .seed = out.front().seed};
    const auto has_failed = [](const StoredCase& one) {
      return !is_excused(one) && (one.failed() || !one.findings.empty());
    };
    classify_failure(any, count_by_run(earlier, latest, has_failed), context.significance_level);
    out.front().needs_rerun = out.front().needs_rerun || any.needs_rerun;
    if (any.novelty < out.front().novelty) out.front() = any;
  }
  return out;
}

}  // namespace o2lab
