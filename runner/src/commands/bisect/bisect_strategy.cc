// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/bisect/bisect_strategy.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/shell_words.h"
#include "report/formats/terminal_text.h"
#include "run/first_lines.h"
#include "stats/failure_rate.h"

namespace o2lab {

BisectStrategy::BisectStrategy(const RegisteredCase& one, BisectSteps series_steps, BisectRecord record,
                               BuildKernel build_kernel, const RunOptions& options, fs::path run_dir,
                               const StopFd& stop)
    : case_(one),
      series_steps_(std::move(series_steps)),
      record_(std::move(record)),
      build_kernel_(std::move(build_kernel)),
      options_(options),
      run_dir_(std::move(run_dir)),
      stop_(stop) {
  choose_steps();
  record_.save();
}

const StepKernel* BisectStrategy::build_first_kernel() {
  const std::optional<size_t> step = build_next_step();
  return step ? &kernels_.at(patches_at(*step)) : nullptr;
}

const StepKernel* BisectStrategy::build_good_end() {
  return search_->is_testable(0) ? build_step(0) : nullptr;
}

void BisectStrategy::on_start(WorkerPool& pool) {
  RunOptions options = options_;
  options.topology = request().topology;
  print_first_lines(pool, options, {{.test = case_.full_name(), .kernel = pool.result().kernel.flavour}});
}

void BisectStrategy::choose_steps() {
  const std::set<size_t> ends = series_steps_.part_ends();
  for (size_t patches = request().min_patches; patches <= request().max_patches; ++patches)
    if (!request().only_at_part_ends || ends.count(patches) > 0 || patches == request().min_patches ||
        patches == request().max_patches)
      patch_counts_.push_back(patches);
  replay_trials();
  std::vector<std::string> needed_parts{case_.spec.from_part};
  // A case is meant to fail without the part that it tests. Such a failure is not a regression.
  if (!request().searches_for_fix) needed_parts.push_back(case_.spec.part);
  for (const std::string& part : needed_parts)
    for (size_t step = 0; step < patch_counts_.size(); ++step)
      if (patches_at(step) < series_steps_.first_step_with_part(part) && search_->is_testable(step))
        exclude_step(step, fmt::format("the case needs part {}", part));
}

/// Rebuilds the search from all trials, because the failure to look for may become clear only after several
/// trials.
void BisectStrategy::replay_trials() {
  search_.emplace(NoisyBisect::Options{.last = patch_counts_.size() - 1,
                                       .confidence = request().required_confidence,
                                       .background_rate = request().background_failure_rate,
                                       .max_passes = request().max_passes_at_bad_end});
  const auto failures_at = [&](size_t step) {
    std::vector<FailureSignature> out;
    for (const BisectTrial& trial : record_.trials())
      if (trial.failure && trial.step == patches_at(step)) out.push_back(*trial.failure);
    return out;
  };
  const auto before = std::exchange(
      target_failure_,
      choose_target_failure(request().symptom, failures_at(patch_counts_.size() - 1), failures_at(0)));
  if (target_failure_ &&
      (!before || signature_text(before->signature) != signature_text(target_failure_->signature)))
    record_.log("searching for this failure: " + signature_text(target_failure_->signature));
  for (const BisectTrial& trial : record_.trials()) {
    const std::optional<size_t> step = step_for_patch_count(trial.step);
    if (const std::optional<bool> reproduced = reproduces_target_failure(trial); step && reproduced)
      search_->add_trial(*step, *reproduced);
  }
  for (const auto& [patches, reason] : record_.skipped_steps())
    if (const auto step = step_for_patch_count(patches)) search_->mark_untestable(*step);
  for (const size_t patches : excluded_this_run_)
    if (const auto step = step_for_patch_count(patches)) search_->mark_untestable(*step);
}

/// Returns whether a trial reproduced the failure that the bisection searches for. Returns nothing after an
/// infrastructure error, or if another failure or a retried attempt may have hidden that failure.
std::optional<bool> BisectStrategy::reproduces_target_failure(const BisectTrial& trial) const {
  if (trial.verdict != "pass")
    return trial.failure && target_failure_ ? target_failure_->is_reproduced_by(*trial.failure)
                                            : std::nullopt;
  if (trial.retried_attempt_failure && target_failure_ &&
      matches_failure_signature(*trial.retried_attempt_failure, target_failure_->signature))
    return std::nullopt;
  return false;
}

std::optional<size_t> BisectStrategy::step_for_patch_count(size_t patches) const {
  const auto at = std::find(patch_counts_.begin(), patch_counts_.end(), patches);
  if (at == patch_counts_.end()) return std::nullopt;
  const auto index = static_cast<size_t>(at - patch_counts_.begin());
  return request().searches_for_fix ? patch_counts_.size() - 1 - index : index;
}

void BisectStrategy::exclude_step(size_t step, const std::string& reason, Exclusion exclusion) {
  search_->mark_untestable(step);
  // A step without verdicts is not stored as skipped: the host may have been busy, so --resume tries it
  // again.
  if (exclusion == Exclusion::permanent)
    record_.skip_step(patches_at(step), reason);
  else
    excluded_this_run_.insert(patches_at(step));
  record_.log(fmt::format("[    ] {}: skipped: {}", series_steps_.step_name(patches_at(step)), reason));
  record_.save();
}

/// Builds the most informative step, and skips steps that do not compile. Returns nothing if the search is
/// over.
std::optional<size_t> BisectStrategy::build_next_step() {
  const std::set<size_t> ends = series_steps_.part_ends();
  // A step that is already built costs only a trial. Other steps also cost a build, and a step in the middle
  // of a part may not compile at all.
  const auto cost = [&](size_t step) {
    const size_t patches = patches_at(step);
    return kernels_.contains(patches) ? (current_step_ == step ? 1 : 1.2)
           : ends.count(patches) > 0  ? 3.0
                                      : 4.0;
  };
  for (auto step = search_->next_step_to_test(cost); step && !stop_.raised();
       step = search_->next_step_to_test(cost)) {
    current_step_.reset();
    if (build_step(*step) != nullptr) return current_step_ = step;
  }
  return std::nullopt;
}

/// Returns null after an interrupt, or if the step does not compile. Such a step is excluded.
const StepKernel* BisectStrategy::build_step(size_t step) {
  const size_t patches = patches_at(step);
  if (kernels_.contains(patches)) return &kernels_.at(patches);
  print_wrapped(stdout, "o2lab: building {}\n", series_steps_.step_name(patches));
  std::fflush(stdout);
  try {
    // Show the progress of the first build only, because it may take many minutes.
    return &kernels_.emplace(patches, build_kernel_(patches, kernels_.empty() ? stdout : nullptr))
                .first->second;
  } catch (const Error& error) {
    if (stop_.raised()) return nullptr;
    if (error.kind() != ErrorKind::kernel) throw;
    exclude_step(step, error.what());
    return nullptr;
  }
}

std::optional<Trial> BisectStrategy::next_trial(const Trial*) {
  const std::optional<size_t> step = build_next_step();
  if (!step) return std::nullopt;
  const size_t patches = patches_at(*step);
  const StepKernel& kernel = kernels_.at(patches);
  const size_t number = record_.trials().size();
  return Trial{.test = case_.full_name(),
               .repetition = static_cast<unsigned>(number),
               .kernel = kernel.build,
               .prefix = kernel.prefix,
               .as = fmt::format("{}/{}.{}", case_.spec.name, patches, number + 1),
               .side = static_cast<int>(*step)};
}

void BisectStrategy::on_result(const Trial& trial, CaseResult& result) {
  const auto step = static_cast<size_t>(trial.side);
  const size_t patches = patches_at(step);
  result.name = case_.spec.name;
  result.flavour = kernels_.at(patches).name;
  if (stop_.raised() && !result.has_verdict()) return;
  warning_printer_.print_new(result);
  BisectTrial entry{
      patches,    name_of(result.verdict),     result.verdict == Verdict::pass ? "" : result.reason(),
      result.dir, to_seconds(result.waited()), {}};
  if (result.verdict == Verdict::fail) entry.failure = bisect_signature(request().symptom, result, run_dir_);
  if (const std::optional<CaseResult> retried = result_of_retried_attempts(result)) {
    entry.retried_attempt_failure = bisect_signature(request().symptom, *retried, run_dir_);
    if (entry.reason.empty()) entry.reason = "after a retried attempt with: " + main_failure_of(*retried);
  }
  record_.add(entry);
  replay_trials();
  record_.save();
  const bool is_conclusive = reproduces_target_failure(entry).has_value();
  record_.log(fmt::format(
      "[{:>4}] {:<5} {:>7}  {}  {}", trial.repetition + 1, entry.verdict, human(result.waited()),
      series_steps_.step_name(patches),
      is_conclusive ? "(" + progress_text() + ")" + (entry.retried_attempt_failure ? " " + entry.reason : "")
      : entry.failure ? "inconclusive, a different failure: " + entry.reason
                      : entry.reason));
  if (stop_.raised()) return;
  const NoisyBisect::Tally& tally = search_->trial_counts_at(step);
  InconclusiveStreak& streak = inconclusive_streaks_[step];
  streak = is_conclusive ? InconclusiveStreak()
                         : InconclusiveStreak{streak.trials + 1, streak.had_no_verdict || !entry.failure};
  if (too_many_inconclusive_trials(streak.trials, tally.passed + tally.failed > 0))
    exclude_step(step, (entry.failure ? "a different failure: " : "no verdict: ") + entry.reason,
                 streak.had_no_verdict ? Exclusion::this_run : Exclusion::permanent);
}

std::string BisectStrategy::progress_text() const {
  const NoisyBisect::Answer best = search_->most_probable_result();
  const NoisyBisect::Tally all = search_->trial_counts_from_step_on(0);
  if (best.found != NoisyBisect::Found::culprit)
    return fmt::format("{} of {} failed", all.failed, all.failed + all.passed);
  const size_t ends[] = {patches_at(best.last_good), patches_at(best.first_bad)};
  return fmt::format("most likely: {}, {:.0f} %", series_steps_.step_name(std::max(ends[0], ends[1])),
                     100 * best.confidence);
}

std::string BisectStrategy::result_text(const NoisyBisect::Answer& answer) const {
  using Found = NoisyBisect::Found;
  const size_t trials = record_.trials().size();
  switch (answer.found) {
    case Found::undecided:
      return fmt::format("not found yet ({}, {} trials)", progress_text(), trials);
    case Found::untestable:
      return fmt::format("the bad end, {}, cannot be tested",
                         series_steps_.step_name(patches_at(answer.first_bad)));
    case Found::never_fails:
      return fmt::format("not reproduced: {} passed {} times",
                         series_steps_.step_name(patches_at(answer.first_bad)),
                         search_->trial_counts_at(answer.first_bad).passed);
    case Found::fails_everywhere:
      if (is_good_end_inconclusive(answer))
        return fmt::format(
            "inconclusive: {} reproduces the failure, but the steps towards the good end fail in another way or have no verdict",
            series_steps_.step_name(patches_at(answer.first_bad)));
      return fmt::format("fails at every step, from {} on",
                         series_steps_.step_name(patches_at(answer.first_bad)));
    case Found::culprit:
      break;
  }
  const size_t passes = patches_at(answer.last_good);
  const size_t fails = patches_at(answer.first_bad);
  const auto [first, last] = std::minmax(passes, fails);
  FailureRate with, without;
  const NoisyBisect::Tally failing_side = search_->trial_counts_from_step_on(answer.first_bad);
  const NoisyBisect::Tally all = search_->trial_counts_from_step_on(0);
  with = {failing_side.failed + failing_side.passed, failing_side.failed};
  without = {all.failed + all.passed - with.ran, all.failed - failing_side.failed};
  std::string culprit = series_steps_.step_name(last);
  if (last - first > 1)
    culprit = fmt::format("one of the {} patches {} to {}", last - first, series_steps_.step_name(first + 1),
                          culprit);
  return fmt::format(
      "{} {} the failure, confidence {:.3g} %: with the patch {}, without it {} of {}; {} trials", culprit,
      request().searches_for_fix ? "fixed" : "introduced", std::min(99.9, 100 * answer.confidence),
      request().searches_for_fix ? fmt::format("{} of {} failed", without.failed, without.ran)
                                 : text_of(with, StoppingRule::outcome),
      request().searches_for_fix ? with.failed : without.failed,
      request().searches_for_fix ? with.ran : without.ran, trials);
}

Strategy::Conclusion BisectStrategy::conclude_search(std::string& result_line) {
  using Found = NoisyBisect::Found;
  const NoisyBisect::Answer found = search_->final_result();
  const std::string text = result_text(found);
  result_line = request().case_name + ": " + text;
  record_.log(result_line);
  if (found.found != Found::undecided) record_.set_result(text);
  Conclusion out{.code = found.found == Found::culprit ? 0
                         : found.found == Found::untestable || is_good_end_inconclusive(found)
                             ? kBisectInconclusive
                             : 1};
  if (found.found == Found::undecided || !excluded_this_run_.empty())
    out.remark =
        fmt::format("to resume: {} bisect --resume {}", invoked_program_name(), shell_line({run_dir_}));
  try {
    record_.save();
  } catch (const Error& error) {
    print_remark("{}", error.what());
    out.code = 3;
  }
  return out;
}

Strategy::Conclusion BisectStrategy::conclude(WorkerPool& pool) {
  RunResult& result = pool.result();
  Conclusion out = conclude_search(result.answers.emplace_back());
  out.headline = result.answers.back();
  result.kernel.flavour = request().kernel;
  result.statistics["sampling"] = "outcome";
  result.statistics["bisection"] = record_.json();
  return out;
}

}  // namespace o2lab
