// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/comparison.h"

#include <fmt/format.h>

#include <cmath>
#include <map>
#include <set>

#include "stats/stored_case.h"

namespace o2lab {
namespace {

struct CaseSamples {
  int ran = 0;
  int failed = 0;
  std::map<std::string, std::vector<double>> seconds;
  std::vector<StoredCase> stored;

  CaseResults results() const {
    CaseResults out;
    for (const StoredCase& one : stored) out.push_back(&one);
    return out;
  }
};

using SamplesByCase = std::map<CaseKey, CaseSamples>;

SamplesByCase group_by_case(const std::vector<CaseResultSample>& samples) {
  SamplesByCase out;
  for (const CaseResultSample& s : samples) {
    if (s.verdict == "skip" || s.verdict == "error") continue;  // no verdict on the kernel
    CaseSamples& side = out[{s.name, s.flavour, s.topology}];
    ++side.ran;
    side.stored.emplace_back(s.stored).verdict = s.verdict;
    if (s.verdict != "pass") {
      ++side.failed;
      continue;
    }
    for (const auto& [name, seconds] : s.interval_seconds) side.seconds[name].push_back(seconds);
  }
  return out;
}

CaseKey key_without_case_name(CaseKey key) {
  key.name.clear();
  return key;
}

std::set<CaseKey> kernel_topology_pairs_of(const SamplesByCase& sides) {
  std::set<CaseKey> out;
  for (const auto& [key, side] : sides) out.insert(key_without_case_name(key));
  return out;
}

/// Finds, for a case in the second set of results, the case in the first set (the baseline) to compare it
/// with. In this class, "environment" means a kernel flavour together with a topology.
class BaselineCaseMatcher {
 public:
  BaselineCaseMatcher(const SamplesByCase& a, const SamplesByCase& b)
      : a_(a),
        b_(b),
        environments_a_(kernel_topology_pairs_of(a)),
        environments_b_(kernel_topology_pairs_of(b)) {}

  SamplesByCase::const_iterator find_baseline(const CaseKey& after) const {
    const auto same = a_.find(after);
    if (same != a_.end() || environments_a_.count(key_without_case_name(after)) > 0) return same;
    // The baseline has nothing in this environment. Match the case by name alone, provided that each set ran
    // it in exactly one environment that the other set lacks.
    const auto only = find_unique(a_, after.name);
    if (only == a_.end() || environments_b_.count(key_without_case_name(only->first)) > 0) return a_.end();
    return find_unique(b_, after.name) == b_.end() ? a_.end() : only;
  }
  std::string environment_label(const CaseKey& before, const CaseKey& after) const {
    const std::string one = label_of(key_without_case_name(before)),
                      other = label_of(key_without_case_name(after));
    if (one != other) return one + " against " + other;
    return environments_a_.size() == 1 && environments_b_.size() == 1 ? "" : one;
  }

 private:
  static SamplesByCase::const_iterator find_unique(const SamplesByCase& sides, const std::string& name) {
    const auto first = sides.lower_bound({name, "", ""});
    if (first == sides.end() || first->first.name != name) return sides.end();
    const auto next = std::next(first);
    return next != sides.end() && next->first.name == name ? sides.end() : first;
  }
  const SamplesByCase& a_;
  const SamplesByCase& b_;
  std::set<CaseKey> environments_a_, environments_b_;
};

/// Returns one value per case: the median of ln(duration in b / duration in a) over the case's intervals. The
/// intervals of one case are not independent, so they count as one value. If `whole_case` is set, only the
/// total duration of each case is used, otherwise only its other intervals.
std::vector<double> median_log_duration_ratio_per_case(const std::vector<ComparedInterval>& intervals,
                                                       bool whole_case) {
  std::map<std::string, std::vector<double>> by_case;
  for (const ComparedInterval& i : intervals)
    if (const double before = median(i.seconds_in_a), after = median(i.seconds_in_b);
        (i.name == kWholeCaseIntervalName) == whole_case && before > 0 && after > 0)
      by_case[i.label()].push_back(std::log(after / before));
  std::vector<double> out;
  for (const auto& [label, values] : by_case) out.push_back(median(values));
  return out;
}

void correct_for_multiple_tests(RunSetComparison& comparison) {
  std::vector<double> p;
  std::vector<ComparedInterval*> known;
  for (ComparedInterval& i : comparison.intervals) {
    if (!i.shift.has_interval) continue;
    known.push_back(&i);
    p.push_back(i.p_value);
  }
  const std::vector<bool> holds = benjamini_hochberg(p);
  for (size_t i = 0; i < known.size(); ++i) {
    known[i]->is_significant = holds[i];
    comparison.significant_corrected += holds[i] ? 1 : 0;
    comparison.significant_uncorrected += known[i]->shift.is_significant() ? 1 : 0;
  }
  comparison.compared = known.size();
}

}  // namespace

std::string ComparedInterval::text() const {
  if (!shift.has_interval)
    return fmt::format("too few to tell ({} and {}; 4 and 4 are enough), medians {:.2f} and {:.2f} s",
                       seconds_in_a.size(), seconds_in_b.size(), median(seconds_in_a), median(seconds_in_b));
  const std::string range = fmt::format("95 % CI {:.2f} to {:.2f} s", shift.confidence_interval.low,
                                        shift.confidence_interval.high);
  if (!shift.is_significant()) return fmt::format("no difference shown ({:+.2f} s, {})", shift.median, range);
  const bool slower = shift.median > 0;
  return fmt::format("{} by {:.2f} s, 95 % CI {:.2f} to {:.2f} s", slower ? "slower" : "faster",
                     std::abs(shift.median),
                     slower ? shift.confidence_interval.low : -shift.confidence_interval.high,
                     slower ? shift.confidence_interval.high : -shift.confidence_interval.low);
}

std::string OverallDurationChange::text() const {
  const auto percent = [](double logarithm) { return 100 * (std::exp(logarithm) - 1); };
  if (!shift.has_interval)
    return fmt::format("too few pairs to tell ({}; 6 are enough)", compared_case_count);
  const double low = percent(shift.confidence_interval.low), high = percent(shift.confidence_interval.high);
  if (!shift.is_significant())
    return fmt::format("no difference shown ({:+.1f} %, 95 % CI {:.1f} to {:.1f} %, {} pairs)",
                       percent(shift.median), low, high, compared_case_count);
  const bool slower = shift.median > 0;
  return fmt::format("{} by {:.1f} %, 95 % CI {:.1f} to {:.1f} % ({} pairs)", slower ? "slower" : "faster",
                     std::abs(percent(shift.median)), slower ? low : -high, slower ? high : -low,
                     compared_case_count);
}

std::string RunSetComparison::multiple_testing_text() const {
  if (compared < 2) return "";
  return fmt::format(
      "{} of {} intervals differ if each is tested alone, up to {:.0f} by chance; corrected for multiple tests (Benjamini-Hochberg, 5 %): {}",
      significant_uncorrected, compared, std::ceil(0.05 * static_cast<double>(compared)),
      significant_corrected == 0 ? "none" : std::to_string(significant_corrected));
}

RunSetComparison compare(const std::vector<CaseResultSample>& a, const std::vector<CaseResultSample>& b,
                         const BugRateLookup& bug_rate) {
  CaseResults baseline;
  for (const CaseResultSample& sample : a) baseline.push_back(&sample.stored);
  const NoveltyContext context{bug_rate, bugs_shown_in(baseline)};
  RunSetComparison out;
  const SamplesByCase one = group_by_case(a), other = group_by_case(b);
  const BaselineCaseMatcher pairing(one, other);
  std::set<CaseKey> paired;
  for (const auto& [key, after] : other) {
    const auto found = pairing.find_baseline(key);
    if (found == one.end()) {
      out.cases_only_in_b.push_back(ComparedCase{key.name, pairing.environment_label(key, key)}.label());
      continue;
    }
    paired.insert(found->first);
    const CaseSamples& before = found->second;
    ++out.common_case_count;
    const ComparedCase what{key.name, pairing.environment_label(found->first, key)};
    const ComparedVerdict verdict{
        what,      before.ran,   before.failed,
        after.ran, after.failed, fisher_exact_p_value(before.failed, before.ran, after.failed, after.ran)};
    if (const std::vector<FindingStanding> findings =
            classify_findings(before.results(), after.results(), context);
        !findings.empty() && findings.front().novelty == Novelty::is_new)
      out.new_failures.emplace_back(verdict).new_finding = findings.front().finding.summary;
    if (before.failed > 0 && after.failed == 0) out.fixed.push_back(verdict);
    for (const auto& [name, seconds] : after.seconds)
      if (const auto earlier = before.seconds.find(name); earlier != before.seconds.end())
        out.intervals.push_back({what, name, earlier->second, seconds,
                                 estimate_location_shift(earlier->second, seconds),
                                 shift_p_value(earlier->second, seconds)});
  }
  for (const auto& [key, before] : one)
    if (paired.count(key) == 0)
      out.cases_only_in_a.push_back(ComparedCase{key.name, pairing.environment_label(key, key)}.label());
  correct_for_multiple_tests(out);
  const std::vector<double> whole = median_log_duration_ratio_per_case(out.intervals, true),
                            others = median_log_duration_ratio_per_case(out.intervals, false);
  out.overall = {{kWholeCaseIntervalName, whole.size(), estimate_paired_location_shift(whole)},
                 {"other intervals", others.size(), estimate_paired_location_shift(others)}};
  return out;
}

}  // namespace o2lab
