// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_trials.h"

#include <algorithm>

#include "script/suite_case.h"

namespace o2lab {

namespace {

/// Estimates how many pairs of runs (one with and one without the patches) are needed until the difference
/// reaches kPatchConfidence. The estimate assumes that the failure rates stay the same.
int64_t pairs_to_decide(const Difference& difference) {
  const FailureRate& failing_side = difference.tally.all.at(difference.side());
  const FailureRate& other_side = difference.tally.all.at(1 - difference.side());
  const double rate =
      std::max(failing_side.share() - other_side.share(), 1 / static_cast<double>(failing_side.ran + 1));
  RatesDiffer evidence;
  int64_t pairs = 0;
  for (double expected_failures = 0; evidence.confidence() < kSureOfPatch && pairs < 100000; ++pairs) {
    expected_failures += rate;
    const bool fails = expected_failures >= 1;
    evidence.add_pair(false, fails);
    if (fails) expected_failures -= 1;
  }
  return pairs;
}

/// Returns true if the case passed. For an external suite that reports tests, returns true if any test
/// passed, and ignores the suite's overall result.
bool any_passed(const TrialResults& results) {
  return std::any_of(results.begin() + (results.size() > 1 ? 1 : 0), results.end(),
                     [](const CaseResult& one) { return one.verdict == Verdict::pass; });
}

}  // namespace

const TrialResults* PatchTrials::Case::first_run(size_t side) const {
  const auto at =
      std::ranges::find_if(runs, [&](const PatchRun& run) { return run.side == side && !run.pair; });
  return at == runs.end() ? nullptr : &at->results;
}

PatchTrials::PatchTrials(const Options& options, const std::vector<std::string>& cases) : options_(options) {
  for (const std::string& name : cases) cases_.push_back({.name = name});
}

PatchTrials::Case& PatchTrials::case_of(const std::string& test) {
  return *std::ranges::find(cases_, test, &Case::name);
}

const PatchTrials::Case& PatchTrials::case_of(const std::string& test) const {
  return *std::ranges::find(cases_, test, &Case::name);
}

void PatchTrials::know_without(const std::string& test, const TrialResults& results) {
  Case& one = case_of(test);
  one.started[kWithoutPatch] = one.cached = true;
  one.runs.push_back({kWithoutPatch, std::nullopt, results});
}

unsigned PatchTrials::pair_limit(const Difference& difference) const {
  if (difference.confirming) return std::min(1 + difference.lost_runs, options_.most_pairs);
  return difference.came_again ? options_.most_pairs : (options_.most_pairs + 3) / 4;
}

const Difference* PatchTrials::representative(const Difference& difference) const {
  if (difference.state != Difference::State::unrepeated || difference.exclusive.empty()) return nullptr;
  for (const Case& one : cases_)
    for (const Difference& other : one.found.differences) {
      if (one.repeats == 0 || one.name == difference.test || other.worse != difference.worse ||
          !std::ranges::includes(other.exclusive, difference.exclusive) ||
          (other.tally.id && !difference.exclusive.contains(*other.tally.id)))
        continue;
      const bool is_being_repeated = other.is_open() && !other.given_up &&
                                     other.pairs_done() < pair_limit(other) &&
                                     (running_ > 0 || one.repeats < 2 * pair_limit(other));
      if (other.state == Difference::State::sure || is_being_repeated) return &other;
    }
  return nullptr;
}

bool PatchTrials::needs_pairs(const Difference& difference) const {
  return difference.is_open() && !difference.given_up &&
         case_of(difference.test).repeats < 2 * pair_limit(difference) &&
         representative(difference) == nullptr;
}

std::optional<PatchTrial> PatchTrials::choose_repeat(bool worse) const {
  for (const Case& one : cases_) {
    const bool needed = std::ranges::any_of(one.found.differences, [&](const Difference& difference) {
      return difference.worse == worse && needs_pairs(difference);
    });
    if (!needed && one.repeats % 2 == 0) continue;
    const unsigned pair = one.repeats / 2;
    return PatchTrial{one.name, PatchTrial::Step::repeat,
                      kernel_for_trial(options_.seed, pair, one.repeats % 2) * options_.patches, pair + 1};
  }
  return std::nullopt;
}

std::optional<PatchTrial> PatchTrials::choose_first_run() const {
  for (const Case& one : cases_)
    if (!one.started[kWithPatch]) return PatchTrial{one.name, PatchTrial::Step::look, options_.patches, 0};
  return std::nullopt;
}

std::optional<PatchTrial> PatchTrials::choose_search() const {
  if (!search_ || !regression_ || searches_ >= 4 * options_.most_pairs) return std::nullopt;
  const std::optional<size_t> step = search_->next();
  if (!step) return std::nullopt;
  return PatchTrial{regression_->test, PatchTrial::Step::search, *step, options_.most_pairs + 1 + searches_};
}

std::optional<PatchTrial> PatchTrials::choose() const {
  // A case whose run with the patches has started is run without the patches first of all, because its result
  // is useless without that comparison.
  const auto unpaired = std::ranges::find_if(
      cases_, [](const Case& one) { return one.started[kWithPatch] && !one.started[kWithoutPatch]; });
  if (unpaired != cases_.end()) return PatchTrial{unpaired->name, PatchTrial::Step::look, 0, 0};
  if (auto trial = choose_search()) return trial;
  if (regression_ && !options_.keep_going) return std::nullopt;
  if (auto trial = choose_repeat(true)) return trial;
  if (auto trial = choose_first_run()) return trial;
  return choose_repeat(false);
}

std::optional<PatchTrial> PatchTrials::next(const std::function<bool(const std::string&)>& fits) {
  std::optional<PatchTrial> trial = choose();
  if (!trial || (fits && !fits(trial->test))) return std::nullopt;
  Case& one = case_of(trial->test);
  if (trial->step == PatchTrial::Step::look)
    one.started.at(trial->patches == 0 ? kWithoutPatch : kWithPatch) = true;
  if (trial->step == PatchTrial::Step::repeat) ++one.repeats;
  if (trial->step == PatchTrial::Step::search) ++searches_;
  ++running_;
  return trial;
}

void PatchTrials::cannot_build(const PatchTrial& trial) {
  --running_;
  if (search_) search_->cannot_tell(trial.patches);
}

void PatchTrials::take(const PatchTrial& trial, const TrialResults& results) {
  --running_;
  PatchRun run{trial.patches == 0 ? kWithoutPatch : kWithPatch, std::nullopt,
               without_count_of_tests(results)};
  if (trial.step == PatchTrial::Step::search) {
    add_search_result(trial, run.results);
    return search_runs_.push_back(std::move(run));
  }
  if (trial.step == PatchTrial::Step::repeat) run.pair = trial.repetition - 1;
  Case& one = case_of(trial.test);
  one.runs.push_back(std::move(run));
  one.found = differences_in(one.name, one.runs);
  start_bisect_if_confirmed(one);
}

void PatchTrials::add_search_result(const PatchTrial& trial, const TrialResults& results) {
  if (!search_ || !regression_ || !has_verdict_on(results, regression_->failure.full_name())) return;
  const CaseResult* result = result_named(results, regression_->failure.full_name());
  std::set<FindingId> ids;
  if (result != nullptr)
    for (const Finding& finding : failures_of(*result)) ids.insert(id_of(finding));
  const std::optional<FindingId>& sought = regression_->tally.id;
  if (sought ? ids.contains(*sought) : !ids.empty()) return search_->add_trial(trial.patches, true);
  // The step counts as good only if it shows no unrelated new failure. Such a failure may have ended the case
  // before the failure being bisected could occur.
  if (std::ranges::includes(regression_->shared, ids) || regression_->fails_otherwise)
    search_->add_trial(trial.patches, false);
}

void PatchTrials::start_bisect_if_confirmed(const Case& one) {
  const auto sure = std::ranges::find_if(one.found.differences, [](const Difference& difference) {
    return difference.worse && difference.state == Difference::State::sure;
  });
  if (regression_ || sure == one.found.differences.end()) return;
  regression_ = *sure;
  if (options_.patches == 1) return;
  const std::array<FailureRate, 2>& rates = sure->tally.paired;
  search_.emplace(NoisyBisect::Options{.last = options_.patches,
                                       .confidence = kSureOfPatch,
                                       .background = std::min(rates[kWithoutPatch].share(), 0.4)});
  for (const size_t side : {kWithoutPatch, kWithPatch})
    for (int64_t i = 0; i < rates.at(side).ran; ++i)
      search_->add_trial(side * options_.patches, i < rates.at(side).failed);
}

std::vector<Difference> PatchTrials::preliminary(const std::string& test) const {
  std::vector<Difference> out;
  for (const Difference& one : case_of(test).found.differences)
    if (one.worse && one.is_open() && one.tally.only_on(kWithPatch) && one.tally.all[kWithPatch].share() == 1)
      out.push_back(one);
  return out;
}

unsigned PatchTrials::planned_pairs(const std::string& test) const {
  const Case& one = case_of(test);
  int64_t pairs = (one.repeats + 1) / 2;
  if (regression_ && !options_.keep_going) return static_cast<unsigned>(pairs);
  for (const Difference& difference : one.found.differences)
    if (needs_pairs(difference))
      pairs = std::max({pairs, difference.pairs_done() + 1,
                        std::min<int64_t>(pairs_to_decide(difference), pair_limit(difference))});
  return static_cast<unsigned>(pairs);
}

std::map<std::string, unsigned> PatchTrials::trials_left() const {
  std::map<std::string, unsigned> out;
  for (const Case& one : cases_) {
    if (!one.started[kWithPatch] && regression_ && !options_.keep_going) continue;
    out[one.name] = 2 + 2 * planned_pairs(one.name) - static_cast<unsigned>(one.runs.size());
  }
  return out;
}

void PatchTrials::add_case(const Case& one, PatchFindings& out) const {
  const TrialResults* before = one.first_run(kWithoutPatch);
  const TrialResults* after = one.first_run(kWithPatch);
  if (before == nullptr || after == nullptr) {
    ++out.not_run;
    return;
  }
  const CaseResult& without = before->front();
  const CaseResult& with = after->front();
  if (without.verdict == Verdict::skip && with.verdict == Verdict::skip) return;
  if (!without.has_verdict() || !with.has_verdict())
    return out.unjudged.push_back(with.has_verdict() ? without : with);
  // A test that passes without the patches, but is skipped or missing with them, is recorded as having no
  // verdict. Otherwise a patch that breaks the test in this way would appear to pass.
  for (const CaseResult& test : *before) {
    const CaseResult* again = result_named(*after, test.full_name());
    if (test.verdict != Verdict::pass || (again != nullptr && again->has_verdict())) continue;
    CaseResult& lost = out.unjudged.emplace_back(again != nullptr ? *again : test);
    lost.verdict = Verdict::skip;
    if (again == nullptr) lost.messages = {{"the suite no longer reports it"}};
  }
  for (const CaseResult& test : *after)
    if (test.counts_as_failure() && !has_verdict_on(*before, test.full_name()))
      out.unreached.push_back(test.full_name());
  out.least_nodes = out.compared.empty() ? with.nodes : std::min(out.least_nodes, with.nodes);
  out.most_nodes = std::max(out.most_nodes, with.nodes);
  out.compared.push_back(one.name);
  const auto failure = std::ranges::find_if(*after, &CaseResult::counts_as_failure);
  if (failure == after->end()) return;
  if (std::ranges::any_of(*before, &CaseResult::counts_as_failure)) out.fail_alike.push_back(one.name);
  if (out.first_failure.empty()) out.first_failure = failure->full_name() + ": " + main_failure_of(*failure);
}

void PatchTrials::add_differences(PatchFindings& out) const {
  std::multimap<const Difference*, std::string> alike;
  std::vector<const Difference*> listed;
  for (const Case& one : cases_)
    for (const Difference& difference : one.found.differences) {
      if (const Difference* other = representative(difference))
        alike.emplace(other, difference.failure.full_name());
      else if (!difference.confirming || difference.given_up)  // otherwise both sides failed in every run
        listed.push_back(&difference);
    }
  std::stable_partition(listed.begin(), listed.end(), [this](const Difference* one) {
    return regression_ && one->worse && one->failure.full_name() == regression_->failure.full_name();
  });
  for (const Difference* difference : listed) {
    Difference& found = out.differences.emplace_back(*difference);
    for (auto [at, end] = alike.equal_range(difference); at != end; ++at) found.alike.push_back(at->second);
    if (!found.is_open()) continue;
    const size_t repetitions = case_of(found.test).runs.size() - 2;
    found.cut_short = !found.given_up && repetitions < 2 * size_t{pair_limit(found)};
    found.pairs_needed = std::max(
        pairs_to_decide(found), found.cut_short ? found.pairs_done() + 1 : 2 * int64_t{options_.most_pairs});
  }
}

/// Adds to `out` the findings that appeared only during bisection, when only the first patches of the series
/// were applied.
void PatchTrials::add_findings_of_search(const Case& one, PatchFindings& out) const {
  std::vector<PatchRun> runs = one.runs;
  runs.insert(runs.end(), search_runs_.begin(), search_runs_.end());
  for (const OneSidedFinding& found : differences_in(one.name, runs).one_sided)
    if (std::ranges::none_of(one.found.one_sided, [&](const OneSidedFinding& known) {
          return known.test == found.test && known.tally.id == found.tally.id;
        }))
      out.one_sided.push_back(found);
}

PatchFindings PatchTrials::findings() const {
  PatchFindings out;
  bool passed = false;
  for (const Case& one : cases_) {
    add_case(one, out);
    // A result from the cache is left out here, because it does not prove that cases can pass on this host
    // now.
    passed = passed || std::any_of(one.runs.begin() + (one.cached ? 1 : 0), one.runs.end(),
                                   [](const PatchRun& run) { return any_passed(run.results); });
    out.one_sided.insert(out.one_sided.end(), one.found.one_sided.begin(), one.found.one_sided.end());
    if (regression_ && regression_->test == one.name) add_findings_of_search(one, out);
  }
  out.none_passed = !passed;
  add_differences(out);
  if (const auto place = search_ ? search_->answer() : NoisyBisect::Answer{};
      place.found == NoisyBisect::Found::place) {
    out.first_blamed = place.passes + 1;
    out.last_blamed = place.fails;
  }
  return out;
}

}  // namespace o2lab
