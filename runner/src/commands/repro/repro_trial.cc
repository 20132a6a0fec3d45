// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/repro/repro_trial.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/strings.h"
#include "base/valid_text.h"
#include "kernel/kernel_ref.h"

namespace o2lab {

namespace {

/// Returns a kernel report or an audit finding that the symptom does not cover. Failed checks, timeouts and
/// node deaths do not count, because they are how the case notices the bug.
std::optional<std::string> unrelated_failure(const Symptom& symptom, const CaseResult& result) {
  for (const Finding& one : unexplained_findings({symptom}, result))
    if (one.kind == FindingKind::kernel_report || one.kind == FindingKind::audit) return one_line(one.text);
  return {};
}

bool has_kernel_report(const CaseResult& result) {
  return std::ranges::count(result.messages, FindingKind::kernel_report, &Finding::kind) > 0;
}

}  // namespace

std::string BugTally::text(Sampling sampling) const {
  const std::string retried = first_retried.empty() ? "" : ", a retried attempt had: " + first_retried;
  if (trials() == 0)
    return no_verdict == 0 ? "no run" : fmt::format("none of {} runs had a verdict{}", no_verdict, retried);
  const Range range = interval_of({trials(), shown}, sampling);
  std::string out = fmt::format("{} of {} runs, {:.3g} % [{:.3g} to {:.3g} %]", shown, trials(),
                                100.0 * shown / trials(), 100 * range.low, 100 * range.high);
  if (other_failures > 0)
    out += fmt::format(", {} with another failure: {}", other_failures, first_other_failure);
  if (no_verdict > 0) out += fmt::format(", {} without a verdict", no_verdict);
  return out + retried;
}

CaseResult BugTrial::take(bool bad, CaseResult result, const fs::path& run_dir) {
  BugTally& tally = bad ? bad_ : good_;
  const std::optional<CaseResult> retried = retried_attempts_of(result);
  if (retried && tally.first_retried.empty()) tally.first_retried = main_failure_of(*retried);
  // A run that passed only after an attempt with the symptom or a kernel report is inconclusive.
  if (!result.has_verdict() ||
      (result.verdict == Verdict::pass && retried &&
       (symptom_in(bug_.symptom, *retried, run_dir) || has_kernel_report(*retried)))) {
    ++tally.no_verdict;
    ++tally.inconclusive_in_a_row;
    return result;
  }
  auto line = symptom_in(bug_.symptom, result, run_dir);
  const auto other = line ? unrelated_failure(bug_.symptom, result) : std::nullopt;
  if (other) line.reset();
  tally.inconclusive_in_a_row = line || result.verdict == Verdict::pass ? 0 : tally.inconclusive_in_a_row + 1;
  const auto prepend_message = [&](const std::string& text) {
    result.messages.insert(result.messages.begin(), {text, "", 0});
  };
  if (line) {
    if (tally.shown++ == 0) tally.symptom_line = *line;
  } else if (result.verdict == Verdict::pass) {
    ++tally.clean;
  } else if (tally.other_failures++ == 0) {
    tally.first_other_failure = other.value_or(result.reason());
  }
  if (bad && line) {
    prepend_message("the bug shows, as expected on this kernel: " + *line);
    result.verdict = Verdict::pass;
    result.failure = FailureClass::none;
  } else if (line) {
    prepend_message("the bug shows on the kernel that should be free of it: " + *line);
  } else if (other) {
    prepend_message("the bug shows, but so does this; if it belongs to the bug, add it to [symptom]: " +
                    *other);
  } else if (result.verdict == Verdict::fail) {
    prepend_message("it failed, but without the symptom of the bug");
  }
  return result;
}

bool BugTrial::given_up(const BugTally& tally) const {
  return should_give_up(tally.inconclusive_in_a_row, tally.shown + tally.clean > 0);
}

/// True after enough runs to reproduce the bug. Runs with another failure do not count, because they may have
/// ended before the bug could occur.
bool BugTrial::has_enough_runs(const BugTally& tally) const {
  return tally.shown + tally.clean >=
         (fixed_ > 0 ? std::min(fixed_, bug_.runs_needed()) : bug_.runs_needed());
}

bool BugTrial::needs(bool bad) const {
  const BugTally& tally = bad ? bad_ : good_;
  if (!bad && !both_) return false;
  if (given_up(tally)) return false;
  if (fixed_ > 0) return tally.trials() + tally.no_verdict < fixed_;
  // On the good kernel, any failure settles the result.
  const int decisive_runs = bad ? tally.shown : tally.shown + tally.other_failures;
  return decisive_runs == 0 && !has_enough_runs(tally);
}

BugTrial::Answer BugTrial::answer() const {
  if (bad_.shown == 0) return has_enough_runs(bad_) ? Answer::not_reproduced : Answer::inconclusive;
  if (!both_) return Answer::reproduced;
  if (good_.shown + good_.other_failures > 0) return Answer::not_reproduced;
  return has_enough_runs(good_) ? Answer::reproduced : Answer::inconclusive;
}

int BugTrial::exit_code() const {
  return answer() == Answer::reproduced ? 0 : answer() == Answer::not_reproduced ? 1 : 3;
}

std::string BugTrial::verdict() const {
  const char* word = answer() == Answer::reproduced     ? "reproduced"
                     : answer() == Answer::inconclusive ? "cannot tell"
                     : bad_.shown == 0                  ? "not reproduced"
                                                        : "reproduced, but the good kernel is not clean";
  std::string out = fmt::format("{}: {}: {} on {}", word, bug_.id, bad_.text(sampling()), bug_.bad.what());
  if (both_) out += fmt::format("; {} on {}", good_.text(sampling()), bug_.good.what());
  const int runs_needed_for_confidence = bug_.runs_needed();
  const int fewest = both_ && bad_.shown > 0 ? good_.trials()
                     : bad_.shown > 0        ? runs_needed_for_confidence
                                             : bad_.trials();
  if (fewest < runs_needed_for_confidence)
    out += fmt::format("; {} runs would be needed to be 99 % sure", runs_needed_for_confidence);
  return out;
}

void BundleReproduction::take(const CaseResult& result) {
  if (const auto retried = retried_attempts_of(result); retried && tally_.first_retried.empty())
    tally_.first_retried = main_failure_of(*retried);
  if (result.failed() && shows_failure(signature_of(result), with_any_text(failure_))) {
    ++tally_.shown;
    for (const Finding& finding : failures_of(result))
      if (!failure_.findings.empty() && std::ranges::count(failure_.findings, id_of(finding)) == 0)
        new_findings_ += "; new in this run: " + summary_of(finding);
  } else if (result.verdict == Verdict::pass) {
    ++tally_.clean;
    tally_.inconclusive_in_a_row = 0;
  } else {
    ++tally_.inconclusive_in_a_row;
    if (!result.has_verdict()) {
      if (tally_.no_verdict++ == 0) first_lab_failure_ = words(signature_of(result));
    } else if (tally_.other_failures++ == 0) {
      tally_.first_other_failure = one_line(result.reason());
    }
  }
}

bool BundleReproduction::ended() const {
  return tally_.shown > 0 || should_give_up(tally_.inconclusive_in_a_row, tally_.clean > 0);
}

std::string BundleReproduction::verdict() const {
  if (tally_.trials() == 0)
    return fmt::format("cannot tell: {}", first_lab_failure_.empty()
                                              ? name_ + " did not run"
                                              : "the lab failed: " + first_lab_failure_);
  return fmt::format("{}reproduced: {} failed by {}: {}{}", tally_.shown > 0 ? "" : "not ", name_,
                     words(failure_), tally_.text(Sampling::outcome), new_findings_);
}

int BundleReproduction::exit_code() const {
  return tally_.shown > 0 ? 0 : tally_.trials() > 0 ? 1 : 3;
}

bool is_required_in_bundle(const std::string& piece, const std::string& kernel) {
  const std::string folder = KernelRef(kernel).dir().native() + "/";
  if (!piece.starts_with(folder)) return piece.starts_with("build/image/") || piece.starts_with("lab/");
  // Look at the file name only, because the directory is named debug for that flavour.
  const std::string name = piece.substr(folder.size());
  if (name.starts_with("modules")) return name == "modules.erofs";
  return !contains(name, "debug") && name != "config";
}

}  // namespace o2lab
