// SPDX-License-Identifier: GPL-2.0-or-later
#include "runner/mutants/planner.h"

#include <algorithm>

#include "base/text/pattern.h"

namespace o2lab::mutants {

namespace {

// These estimates affect only the order of the experiments.
constexpr double kStartCpuSeconds = 2;
constexpr double kSetupCpuSeconds = 8;
constexpr double kPreferenceFactor = 100;

bool reaches(const CaseRun& one, int mutant) {
  return one.reached.contains(mutant) || one.reached_in_setup.contains(mutant);
}

bool is_catch(const Experiment& done) {
  return done.outcome == Outcome::failed && done.mutants.size() == 1 && done.acted == done.mutants;
}

}  // namespace

Planner::Planner(PlanOptions options, std::vector<CaseRun> baseline)
    : options_(std::move(options)), baseline_(std::move(baseline)) {
  for (const CaseRun& one : baseline_)
    for (const int mutant : one.reached) ++reaching_cases_[mutant];
}

const Experiment* Planner::catch_of(int mutant) const {
  for (const Experiment& done : finished_)
    if (is_catch(done) && done.mutants.contains(mutant)) return &done;
  return nullptr;
}

const Experiment* Planner::result_of(int mutant, const CaseRun& one) const {
  for (const Experiment& done : finished_)
    if (done.seed == one.seed && done.case_name == one.name && done.mutants.contains(mutant) &&
        (done.from_load || !needs_setup(mutant, one)) &&
        (done.outcome == Outcome::passed || done.mutants.size() == 1))
      return &done;
  return nullptr;
}

bool Planner::needs_setup(int mutant, const CaseRun& one) const {
  return one.reached_in_setup.contains(mutant) && (options_.from_load || !one.reached.contains(mutant));
}

bool Planner::is_pending(int mutant, const CaseRun& one) const {
  return options_.mutants.contains(mutant) && reaches(one, mutant) && catch_of(mutant) == nullptr &&
         result_of(mutant, one) == nullptr;
}

bool Planner::is_running(const CaseRun& one) const {
  return std::ranges::count(running_, one.name, &Experiment::case_name) > 0;
}

/// A case that reaches rarely reached sites is probably about this code, and so checks its decisions.
double Planner::promise_of(int mutant, const CaseRun& one) const {
  double weight = 0.1;
  for (const int reached : one.reached) weight += 1.0 / reaching_cases_.at(reached);
  if (std::ranges::any_of(options_.preferred,
                          [&](const std::string& pattern) { return wildcard_matches(pattern, one.name); }))
    weight *= kPreferenceFactor;
  return weight / (kStartCpuSeconds + one.cpu_seconds + (needs_setup(mutant, one) ? kSetupCpuSeconds : 0));
}

Experiment Planner::experiment_for(const CaseRun& one, const Numbers& mutants) const {
  return {one.name, one.seed, mutants,
          std::ranges::any_of(mutants, [&](int mutant) { return needs_setup(mutant, one); })};
}

std::optional<Experiment> Planner::next_solo() const {
  for (const int mutant : options_.mutants) {
    const auto includes_it = [&](const Experiment& any) { return any.mutants.contains(mutant); };
    if (std::ranges::any_of(running_, includes_it) ||
        std::ranges::count_if(finished_, includes_it) >= options_.solo_runs)
      continue;
    const CaseRun* best = nullptr;
    for (const CaseRun& one : baseline_)
      if (is_pending(mutant, one) && (best == nullptr || promise_of(mutant, one) > promise_of(mutant, *best)))
        best = &one;
    if (best != nullptr) return experiment_for(*best, {mutant});
  }
  return std::nullopt;
}

/// Returns half of the suspects of the newest shared failure of this case that no caught mutant explains.
std::optional<Experiment> Planner::next_split(const CaseRun& one) const {
  for (const Experiment& done : finished_) {
    if (done.outcome == Outcome::passed || done.seed != one.seed || done.case_name != one.name) continue;
    const Numbers& involved = done.acted.empty() ? done.mutants : done.acted;
    if (std::ranges::any_of(involved, [&](int mutant) { return catch_of(mutant) != nullptr; })) continue;
    // A mutant that has survived few runs is the more probable cause.
    std::multimap<ptrdiff_t, int> suspects;
    for (const int mutant : involved) {
      const auto has_survived = [&](const Experiment& any) {
        return any.outcome == Outcome::passed && any.acted.contains(mutant);
      };
      if (is_pending(mutant, one)) suspects.emplace(std::ranges::count_if(finished_, has_survived), mutant);
    }
    if (suspects.empty()) continue;
    Numbers half;
    for (const auto& [survived, mutant] : suspects)
      if (half.empty() || half.size() < suspects.size() / 2) half.insert(mutant);
    Experiment next = experiment_for(one, half);
    next.from_load = next.from_load || done.from_load;
    return next;
  }
  return std::nullopt;
}

std::optional<Experiment> Planner::next_shared() const {
  std::optional<Experiment> best;
  double best_promise = 0;
  for (const CaseRun& one : baseline_) {
    if (is_running(one)) continue;
    if (auto split = next_split(one)) return split;
    Numbers pending;
    double promise = 0;
    for (const int mutant : options_.mutants) {
      if (!is_pending(mutant, one)) continue;
      pending.insert(mutant);
      promise += promise_of(mutant, one);
    }
    if (promise <= best_promise) continue;
    best = experiment_for(one, pending);
    best_promise = promise;
  }
  return best;
}

std::optional<Experiment> Planner::start_next() {
  std::optional<Experiment> next = next_solo();
  // A mutant that runs alone is likely to fail, and would then spoil a shared run.
  if (!next && std::ranges::none_of(running_, [](const Experiment& any) { return any.mutants.size() == 1; }))
    next = next_shared();
  if (next) running_.push_back(*next);
  return next;
}

void Planner::record(const Experiment& experiment) {
  running_.remove_if([&](const Experiment& any) {
    return any.case_name == experiment.case_name && any.mutants == experiment.mutants;
  });
  finished_.push_front(experiment);
}

std::pair<std::string, std::string> Planner::status_of(int mutant) const {
  if (const Experiment* done = catch_of(mutant))
    return {"caught", fmt::format("{}{}: {} ({})", done->case_name, done->from_load ? ", from load" : "",
                                  done->finding, done->dir)};
  int reaching = 0, passed = 0, shared = 0, idle = 0, inconclusive = 0;
  for (const CaseRun& one : baseline_) {
    if (!reaches(one, mutant)) continue;
    ++reaching;
    const Experiment* done = result_of(mutant, one);
    if (done == nullptr) continue;
    ++(done->outcome == Outcome::passed ? passed : inconclusive);
    if (done->mutants.size() > 1) ++shared;
    if (done->outcome == Outcome::passed && !done->acted.contains(mutant)) ++idle;
  }
  if (reaching == 0) return {"not reached", ""};
  return {passed == reaching ? "survived" : "undecided",
          fmt::format("{} of {} cases passed ({} in shared runs, {} without reaching it), {} inconclusive",
                      passed, reaching, shared, idle, inconclusive)};
}

}  // namespace o2lab::mutants
