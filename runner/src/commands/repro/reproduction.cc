// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/repro/reproduction.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "bugs/bug_matches.h"
#include "history/stored_runs.h"
#include "kernel/kernel_ref.h"
#include "reproducer/reproducer_file.h"

namespace o2lab {

namespace {

/// Returns a kernel report or an audit finding that no symptom of the bug covers. Failed checks, timeouts and
/// node deaths do not count, because they are how the case notices the bug.
std::optional<std::string> unrelated_failure(Bug bug, const CaseResult& result, const fs::path& run_dir) {
  // The result does not tell whether its kernel meets a condition.
  std::erase_if(bug.further_symptoms, [](const FurtherSymptom& one) {
    return !one.condition.since.empty() || !one.condition.before.empty() || !one.condition.config.empty();
  });
  std::vector<Symptom> symptoms = symptoms_of(match_bugs({bug}, result, run_dir));
  // match_bugs() misses a symptom that only a console shows.
  symptoms.push_back(bug.symptom);
  for (const Finding& one : unexplained_findings(symptoms, result))
    if (one.kind == FindingKind::kernel_report || one.kind == FindingKind::audit)
      return to_truncated_line(one.text);
  return {};
}

bool has_kernel_report(const CaseResult& result) {
  return std::ranges::count(result.messages, FindingKind::kernel_report, &Finding::kind) > 0;
}

/// A reproducer without a bug.toml has no symptom that would tell its bug from a crash during the set-up.
bool failed_before_program_ran(const CaseResult& result) {
  return result.suite == kReproducerSuite && result.verdict == Verdict::fail &&
         std::ranges::none_of(result.artefacts,
                              [](const Artefact& file) { return file.path.ends_with("/program.log"); });
}

}  // namespace

std::string BugTally::text(StoppingRule sampling) const {
  const std::string retried =
      first_retried_failure.empty() ? "" : ", a retried attempt had: " + first_retried_failure;
  if (trials() == 0)
    return runs_without_verdict == 0
               ? "no run"
               : fmt::format("none of {} runs had a verdict{}", runs_without_verdict, retried);
  const Range range = failure_rate_interval_95({trials(), reproduced}, sampling);
  std::string out = fmt::format("{} of {} runs, {:.3g} % [{:.3g} to {:.3g} %]", reproduced, trials(),
                                100.0 * reproduced / trials(), 100 * range.low, 100 * range.high);
  if (other_failures > 0)
    out += fmt::format(", {} with another failure: {}", other_failures, first_other_failure);
  if (runs_without_verdict > 0) out += fmt::format(", {} without a verdict", runs_without_verdict);
  return out + retried;
}

CaseResult BugReproduction::add_result(bool bad, CaseResult result, const fs::path& run_dir) {
  BugTally& tally = bad ? bad_ : good_;
  const std::optional<CaseResult> retried = result_of_retried_attempts(result);
  if (retried && tally.first_retried_failure.empty()) tally.first_retried_failure = main_failure_of(*retried);
  // A run that passed only after an attempt with the symptom or a kernel report is inconclusive.
  if (!result.has_verdict() || failed_before_program_ran(result) ||
      (result.verdict == Verdict::pass && retried &&
       (find_symptom(bug_.symptom, *retried, run_dir) || has_kernel_report(*retried)))) {
    ++tally.runs_without_verdict;
    ++tally.inconclusive_in_a_row;
    return result;
  }
  auto line = find_symptom(bug_.symptom, result, run_dir);
  const auto other = line ? unrelated_failure(bug_, result, run_dir) : std::nullopt;
  if (other) line.reset();
  tally.inconclusive_in_a_row = line || result.verdict == Verdict::pass ? 0 : tally.inconclusive_in_a_row + 1;
  const auto prepend_message = [&](const std::string& text) {
    result.messages.insert(result.messages.begin(), {text, "", 0});
  };
  if (line) {
    if (tally.reproduced++ == 0) tally.symptom_line = *line;
  } else if (result.verdict == Verdict::pass) {
    ++tally.clean;
  } else if (tally.other_failures++ == 0) {
    tally.first_other_failure = other.value_or(result.reason());
  }
  if (bad && line) {
    prepend_message("the bug reproduced, as expected on this kernel: " + *line);
    result.verdict = Verdict::pass;
    result.failure = FailureClass::none;
  } else if (line) {
    prepend_message(kReproducedOnGoodKernel + *line);
  } else if (other) {
    prepend_message(
        "the bug reproduced together with another failure; if the bug causes that failure too, add it to [symptom] or [[also]] in bug.toml: " +
        *other);
  } else if (result.verdict == Verdict::fail) {
    prepend_message("the case failed, but without the symptom of the bug");
  }
  return result;
}

bool BugReproduction::has_given_up(const BugTally& tally) const {
  return too_many_inconclusive_trials(tally.inconclusive_in_a_row, tally.reproduced + tally.clean > 0);
}

/// True after enough runs to reproduce the bug. Runs with another failure do not count, because they may have
/// ended before the bug could occur.
bool BugReproduction::has_enough_runs(const BugTally& tally) const {
  return tally.reproduced + tally.clean >= (fixed_runs_ > 0
                                                ? std::min(fixed_runs_, bug_.runs_needed_to_reproduce())
                                                : bug_.runs_needed_to_reproduce());
}

bool BugReproduction::needs_another_run(bool bad) const {
  const BugTally& tally = bad ? bad_ : good_;
  if (!bad && !includes_good_kernel_) return false;
  if (has_given_up(tally)) return false;
  if (fixed_runs_ > 0) return tally.trials() + tally.runs_without_verdict < fixed_runs_;
  // On the good kernel, any failure settles the result.
  const int decisive_runs = bad ? tally.reproduced : tally.reproduced + tally.other_failures;
  return decisive_runs == 0 && !has_enough_runs(tally);
}

BugReproduction::Answer BugReproduction::answer() const {
  if (bad_.reproduced == 0) return has_enough_runs(bad_) ? Answer::not_reproduced : Answer::inconclusive;
  if (!includes_good_kernel_) return Answer::reproduced;
  if (good_.reproduced + good_.other_failures > 0) return Answer::not_reproduced;
  return has_enough_runs(good_) ? Answer::reproduced : Answer::inconclusive;
}

int BugReproduction::exit_code() const {
  return answer() == Answer::reproduced ? 0 : answer() == Answer::not_reproduced ? 1 : 3;
}

std::string BugReproduction::verdict() const {
  const char* word = answer() == Answer::reproduced     ? "reproduced"
                     : answer() == Answer::inconclusive ? "cannot tell"
                     : bad_.reproduced == 0             ? "not reproduced"
                                                        : "reproduced, but the good kernel is not clean";
  std::string out =
      fmt::format("{}: {}: {} on {}", word, bug_.id, bad_.text(sampling()), bug_.bad_kernel.description());
  if (includes_good_kernel_)
    out += fmt::format("; {} on {}", good_.text(sampling()), bug_.good_kernel.description());
  const int runs_needed_for_confidence = bug_.runs_needed_to_reproduce();
  const int fewest = includes_good_kernel_ && bad_.reproduced > 0 ? good_.trials()
                     : bad_.reproduced > 0                        ? runs_needed_for_confidence
                                                                  : bad_.trials();
  if (fewest < runs_needed_for_confidence)
    out += fmt::format("; {} runs would be needed to be 99 % sure", runs_needed_for_confidence);
  return out;
}

void BundleReproduction::add_result(const CaseResult& result) {
  if (const auto retried = result_of_retried_attempts(result);
      retried && tally_.first_retried_failure.empty())
    tally_.first_retried_failure = main_failure_of(*retried);
  if (result.failed() &&
      matches_failure_signature(signature_of(result), match_by_source_location_only(failure_))) {
    ++tally_.reproduced;
    for (const Finding& finding : failures_of(result))
      if (!failure_.findings.empty() && std::ranges::count(failure_.findings, id_of(finding)) == 0)
        new_findings_ += "; new in this run: " + summary_of(finding);
  } else if (result.verdict == Verdict::pass) {
    ++tally_.clean;
    tally_.inconclusive_in_a_row = 0;
  } else {
    ++tally_.inconclusive_in_a_row;
    if (!result.has_verdict()) {
      if (tally_.runs_without_verdict++ == 0) first_infra_error_ = signature_text(signature_of(result));
    } else if (tally_.other_failures++ == 0) {
      tally_.first_other_failure = to_truncated_line(result.reason());
    }
  }
}

bool BundleReproduction::is_complete() const {
  return tally_.reproduced > 0 ||
         too_many_inconclusive_trials(tally_.inconclusive_in_a_row, tally_.clean > 0);
}

std::string BundleReproduction::verdict() const {
  if (tally_.trials() == 0)
    return fmt::format("cannot tell: {}", first_infra_error_.empty()
                                              ? case_name_ + " did not run"
                                              : "the lab failed: " + first_infra_error_);
  return fmt::format("{}reproduced: {} failed by {}: {}{}", tally_.reproduced > 0 ? "" : "not ", case_name_,
                     signature_text(failure_), tally_.text(StoppingRule::outcome), new_findings_);
}

int BundleReproduction::exit_code() const {
  return tally_.reproduced > 0 ? 0 : tally_.trials() > 0 ? 1 : 3;
}

bool is_required_in_bundle(const std::string& path_in_bundle, const std::string& kernel) {
  const std::string folder = KernelRef(kernel).dir().native() + "/";
  if (!path_in_bundle.starts_with(folder))
    return path_in_bundle.starts_with("build/image/") || path_in_bundle.starts_with("build/layers/") ||
           path_in_bundle.starts_with("lab/");
  // Check only the file name for "debug", because the directory of the debug flavour has that word in its
  // path.
  const std::string name = path_in_bundle.substr(folder.size());
  if (name.starts_with("modules")) return name == "modules.erofs";
  return !contains(name, "debug") && name != "config";
}

}  // namespace o2lab
