// SPDX-License-Identifier: GPL-2.0-or-later
#include "posted/patch_trials.h"

#include <algorithm>
#include <map>

#include "run/suite_case.h"

namespace o2lab {

namespace {

constexpr double kSureOfPatch = 0.95;

const CaseResult* named_in(const TrialResults& results, const std::string& name) {
  const auto at = std::ranges::find(results, name, &CaseResult::full_name);
  return at == results.end() ? nullptr : &*at;
}

/// Tests are compared one by one, so a suite itself fails only by what they do not tell.
TrialResults without_count_of_tests(TrialResults results) {
  CaseResult& suite = results.front();
  if (results.size() > 1 && std::erase_if(suite.messages, is_count_of_failed_tests) > 0 &&
      suite.counts_as_failure() &&
      std::ranges::all_of(suite.messages, [](const Finding& one) { return one.kind == FindingKind::note; })) {
    suite.verdict = Verdict::pass;
    suite.failure = FailureClass::none;
  }
  return results;
}

/// False if the lab failed, or the suite itself did before it came to this test.
bool tells_of(const TrialResults& results, const CaseResult& test) {
  if (!results.front().has_verdict()) return false;
  const CaseResult* same = named_in(results, test.full_name());
  return !results.front().counts_as_failure() || (same != nullptr && same->has_verdict());
}

/// The pairs after which a failure that comes at this rate on one side only is sure.
int64_t pairs_to_tell(double rate) {
  RatesDiffer evidence;
  int64_t pairs = 0;
  for (double due = 0; evidence.confidence() < kSureOfPatch && pairs < 100000; ++pairs) {
    due += rate;
    const bool fails = due >= 1;
    evidence.add_pair(false, fails);
    if (fails) due -= 1;
  }
  return pairs;
}

}  // namespace

PatchTrials::PatchTrials(const Options& options, const std::vector<std::string>& cases) : options_(options) {
  for (const std::string& name : cases) cases_.push_back({.name = name});
}

PatchTrials::Case& PatchTrials::case_of(const std::string& test) {
  return *std::ranges::find(cases_, test, &Case::name);
}

void PatchTrials::know_without(const std::string& test, const TrialResults& results) {
  Case& one = case_of(test);
  one.begun[0] = true;
  one.looks[0] = results;
}

void PatchTrials::compare_looks(const Case& one) {
  if (!one.looks[0].front().has_verdict() || !one.looks[1].front().has_verdict()) return;
  for (const bool worse : {true, false}) {
    std::map<std::string, const CaseResult*> others;
    for (const CaseResult& result : one.looks[worse ? 0 : 1]) others[result.full_name()] = &result;
    for (const CaseResult& result : one.looks[worse ? 1 : 0]) {
      if (!result.counts_as_failure() || !tells_of(one.looks[worse ? 0 : 1], result)) continue;
      const FailureSignature signature = signature_of(result);
      const CaseResult* other = others[result.full_name()];
      const bool both = other != nullptr && other->counts_as_failure();
      // A failure that the base has must not hide another one.
      if (both && (!worse || is_same_failure(signature, signature_of(*other)))) continue;
      // A test that no longer runs is not mended.
      if (!worse && (other == nullptr || other->verdict != Verdict::pass)) continue;
      Difference found;
      found.worse = worse;
      found.fails_otherwise = both;
      found.test = one.name;
      found.failure = result;
      suspects_.push_back({found, static_cast<size_t>(&one - cases_.data()), signature,
                           KernelComparison({.a = "without",
                                             .b = "with",
                                             .until_confident = true,
                                             .confidence = kSureOfPatch,
                                             .within = 0})});
    }
  }
}

bool PatchTrials::shows(const Suspect& suspect, const TrialResults& results) {
  const CaseResult* result = named_in(results, suspect.found.failure.full_name());
  return result != nullptr && result->counts_as_failure() &&
         (!suspect.found.fails_otherwise || is_same_failure(signature_of(*result), suspect.signature));
}

bool PatchTrials::shows_same(const Suspect& suspect, const TrialResults& results) {
  return shows(suspect, results) &&
         is_same_failure(signature_of(*named_in(results, suspect.found.failure.full_name())),
                         suspect.signature);
}

unsigned PatchTrials::pair_limit(const Suspect& suspect) const {
  const bool came_again = suspect.found.with.failed + suspect.found.without.failed > 0;
  return came_again ? options_.most_pairs : (options_.most_pairs + 3) / 4;
}

Difference::State PatchTrials::state_of(const Suspect& suspect) const {
  const Difference& found = suspect.found;
  const FailureRate& here = found.worse ? found.with : found.without;
  const FailureRate& there = found.worse ? found.without : found.with;
  if (suspect.comparison.differ())
    return here.share() > there.share() ? Difference::State::sure : Difference::State::chance;
  // Only whole pairs: the two sides of one end at different times.
  if (here.ran == there.ran && here.ran >= 3 && suspect.on_other_side && there.failed >= here.failed)
    return Difference::State::chance;
  return here.ran + there.ran == 0 && cases_[suspect.of_case].repeats == 0 ? Difference::State::unrepeated
                                                                           : Difference::State::unsure;
}

const PatchTrials::Suspect* PatchTrials::stand_in(const Suspect& suspect) const {
  for (const Suspect& other : suspects_) {
    if (&other == &suspect) break;
    if (other.found.worse != suspect.found.worse || !is_same_failure(other.signature, suspect.signature))
      continue;
    const Difference::State state = state_of(other);
    const bool goes_on = state != Difference::State::chance && !other.comparison.answered() &&
                         std::min(other.found.with.ran, other.found.without.ran) < pair_limit(other) &&
                         (running_ > 0 || cases_[other.of_case].repeats < 2 * pair_limit(other));
    if (state == Difference::State::sure || goes_on) return &other;
  }
  return nullptr;
}

std::optional<PatchTrial> PatchTrials::choose_repeat(bool worse) const {
  for (const Suspect& suspect : suspects_) {
    const Case& one = cases_[suspect.of_case];
    if (suspect.found.worse != worse || suspect.comparison.answered()) continue;
    const bool open = state_of(suspect) != Difference::State::chance &&
                      one.repeats < 2 * pair_limit(suspect) && stand_in(suspect) == nullptr;
    if (!open && one.repeats % 2 == 0) continue;
    const unsigned pair = one.repeats / 2;
    return PatchTrial{one.name, PatchTrial::Step::repeat,
                      kernel_for_trial(options_.seed, pair, one.repeats % 2) * options_.patches, pair + 1};
  }
  return std::nullopt;
}

std::optional<PatchTrial> PatchTrials::choose_look() const {
  for (const Case& one : cases_)
    if (!one.begun[1]) return PatchTrial{one.name, PatchTrial::Step::look, options_.patches, 0};
  return std::nullopt;
}

std::optional<PatchTrial> PatchTrials::choose_search() const {
  if (!search_ || searches_ >= 4 * options_.most_pairs) return std::nullopt;
  const std::optional<size_t> step = search_->next();
  if (!step) return std::nullopt;
  return PatchTrial{broken_->found.test, PatchTrial::Step::search, *step,
                    options_.most_pairs + 1 + searches_};
}

std::optional<PatchTrial> PatchTrials::choose() const {
  // A run without its other side would be lost.
  const auto half =
      std::ranges::find_if(cases_, [](const Case& one) { return one.begun[1] && !one.begun[0]; });
  if (half != cases_.end()) return PatchTrial{half->name, PatchTrial::Step::look, 0, 0};
  if (auto trial = choose_search()) return trial;
  if (broken_ != nullptr && !options_.keep_going) return std::nullopt;
  if (auto trial = choose_repeat(true)) return trial;
  if (auto trial = choose_look()) return trial;
  return choose_repeat(false);
}

std::optional<PatchTrial> PatchTrials::next(const std::function<bool(const std::string&)>& fits) {
  std::optional<PatchTrial> trial = choose();
  if (!trial || (fits && !fits(trial->test))) return std::nullopt;
  Case& one = case_of(trial->test);
  if (trial->step == PatchTrial::Step::look) one.begun.at(trial->patches == 0 ? 0 : 1) = true;
  if (trial->step == PatchTrial::Step::repeat) ++one.repeats;
  if (trial->step == PatchTrial::Step::search) ++searches_;
  ++running_;
  return trial;
}

void PatchTrials::cannot_build(const PatchTrial& trial) {
  --running_;
  search_->cannot_tell(trial.patches);
}

void PatchTrials::take(const PatchTrial& trial, const TrialResults& as_run) {
  const TrialResults results = without_count_of_tests(as_run);
  --running_;
  Case& one = case_of(trial.test);
  const size_t side = trial.patches == 0 ? 0 : 1;
  if (trial.step == PatchTrial::Step::look) {
    one.looks.at(side) = results;
    if (!one.looks.at(1 - side).empty()) compare_looks(one);
  } else if (trial.step == PatchTrial::Step::search) {
    // Another failure says nothing about the patch that brings this one.
    const bool fails = shows(*broken_, results);
    if (tells_of(results, broken_->found.failure) && fails == shows_same(*broken_, results))
      search_->add_trial(trial.patches, fails);
  } else {
    for (Suspect& suspect : suspects_) {
      if (suspect.found.test != trial.test) continue;
      CaseResult seen;
      seen.verdict = !tells_of(results, suspect.found.failure) ? Verdict::error
                     : shows(suspect, results)                 ? Verdict::fail
                                                               : Verdict::pass;
      if (side == (suspect.found.worse ? 0U : 1U) && shows_same(suspect, results))
        suspect.on_other_side = true;
      // The first look is no part of it: the case was chosen for what that showed.
      suspect.comparison.add(trial.repetition - 1, side, seen);
      (side == 1 ? suspect.found.with : suspect.found.without).add(seen);
    }
    begin_search_if_sure();
  }
}

void PatchTrials::begin_search_if_sure() {
  if (broken_ != nullptr) return;
  const auto sure = std::ranges::find_if(suspects_, [this](const Suspect& suspect) {
    return suspect.found.worse && state_of(suspect) == Difference::State::sure;
  });
  if (sure == suspects_.end()) return;
  broken_ = &*sure;
  if (options_.patches == 1) return;
  const Difference& found = sure->found;
  search_.emplace(NoisyBisect::Options{.last = options_.patches,
                                       .confidence = kSureOfPatch,
                                       .background = std::min(found.without.share(), 0.4)});
  for (const auto& [step, rate] :
       {std::pair(size_t{0}, found.without), std::pair(options_.patches, found.with)})
    for (int64_t i = 0; i < rate.ran; ++i) search_->add_trial(step, i < rate.failed);
}

PatchFindings PatchTrials::findings() const {
  PatchFindings out;
  for (const Case& one : cases_) {
    if (one.looks[0].empty() || one.looks[1].empty()) {
      ++out.not_run;
      continue;
    }
    const CaseResult& without = one.looks[0].front();
    const CaseResult& with = one.looks[1].front();
    if (without.verdict == Verdict::skip && with.verdict == Verdict::skip) continue;
    if (!without.has_verdict() || !with.has_verdict()) {
      out.unjudged.push_back(with.has_verdict() ? without : with);
      continue;
    }
    // A suite that skips what the patch has broken must not pass for it.
    for (const CaseResult& before : one.looks[0]) {
      const CaseResult* after = named_in(one.looks[1], before.full_name());
      if (before.verdict != Verdict::pass || (after != nullptr && after->has_verdict())) continue;
      CaseResult& lost = out.unjudged.emplace_back(after != nullptr ? *after : before);
      lost.verdict = Verdict::skip;
      if (after == nullptr) lost.messages = {{"the suite no longer reports it"}};
    }
    for (const CaseResult& after : one.looks[1])
      if (after.counts_as_failure() && !tells_of(one.looks[0], after))
        out.unreached.push_back(after.full_name());
    out.least_nodes = out.compared.empty() ? with.nodes : std::min(out.least_nodes, with.nodes);
    out.most_nodes = std::max(out.most_nodes, with.nodes);
    out.compared.push_back(one.name);
    if (std::ranges::all_of(one.looks, [](const TrialResults& look) {
          return std::ranges::any_of(look, &CaseResult::counts_as_failure);
        }))
      out.fail_alike.push_back(one.name);
  }
  std::map<const Suspect*, size_t> listed;
  for (const Suspect& suspect : suspects_) {
    const Difference::State state = state_of(suspect);
    const Suspect* other = stand_in(suspect);
    if (state == Difference::State::unrepeated && listed.contains(other)) {
      out.differences[listed[other]].alike.push_back(suspect.found.failure.full_name());
      continue;
    }
    listed[&suspect] = out.differences.size();
    Difference& found = out.differences.emplace_back(suspect.found);
    found.state = state;
    found.confidence = suspect.comparison.confidence();
    if (state != Difference::State::unsure) continue;
    const FailureRate& here = found.worse ? found.with : found.without;
    const FailureRate& there = found.worse ? found.without : found.with;
    const auto runs = static_cast<double>(here.ran + 1);
    const auto more = static_cast<double>(std::max<int64_t>(1, here.failed + 1 - there.failed));
    found.pairs_needed = std::max<int64_t>(pairs_to_tell(more / runs), 2 * int64_t{options_.most_pairs});
  }
  if (listed.contains(broken_)) {
    const auto first = out.differences.begin() + static_cast<std::ptrdiff_t>(listed[broken_]);
    std::rotate(out.differences.begin(), first, first + 1);
  }
  if (const auto place = search_ ? search_->answer() : NoisyBisect::Answer{};
      place.found == NoisyBisect::Found::place) {
    out.first_blamed = place.passes + 1;
    out.last_blamed = place.fails;
  }
  return out;
}

}  // namespace o2lab
