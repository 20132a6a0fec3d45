// SPDX-License-Identifier: GPL-2.0-or-later
// Writes the plain-text summary of `o2lab try`, which is meant to be pasted into a reply on a mailing list.
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "base/files/installed.h"
#include "base/text/count_text.h"
#include "base/text/strings.h"
#include "commands/try/fuzz_text.h"
#include "commands/try/patch_answer.h"
#include "commands/try/summary_text.h"

namespace o2lab {

namespace {

/// CPU minutes needed for a full build of the "lab" kernel flavour; see "Figures and limits" in README.md.
constexpr unsigned kFullKernelBuildCpuMinutes = 24;

std::string duration_text(double hours) {
  if (hours < 1)
    return format_count_with_noun(static_cast<size_t>(std::max(1.0, std::ceil(60 * hours))), "minute");
  return fmt::format("{:.1f} hours", std::ceil(10 * hours) / 10);
}

/// Even the shortest form of the summary can exceed the line limit. The last paragraphs before the line
/// `findings_end` are then dropped, so that the verdict, the baseline and the command remain.
std::vector<std::string> without_last_findings(std::vector<std::string> lines, std::ptrdiff_t findings_end) {
  if (lines.size() <= kMaxSummaryLines) return lines;
  auto end = lines.insert(lines.begin() + findings_end, "See --json for the rest.");
  bool follows_paragraph = false;
  while (end != lines.begin() && (lines.size() > kMaxSummaryLines || !follows_paragraph)) {
    follows_paragraph = std::prev(end)->empty();
    end = lines.erase(std::prev(end));
  }
  return lines;
}

/// Writes the plain-text summary of `o2lab try`, with at most `max_entries` entries in each list. If
/// `max_entries` is 0, optional details are omitted too.
class PatchSummaryWriter {
 public:
  PatchSummaryWriter(const PatchTestResult& answer, size_t max_entries)
      : answer_(answer),
        found_(answer.findings),
        verdict_(verdict_ignoring_missing_patches(answer)),
        max_entries_(max_entries) {}

  std::vector<std::string> lines() {
    write_caveats();
    write_verdict();
    write_grown_costs();
    write_new_findings();
    write_other_differences();
    if (!answer_.linux_version.empty() && !found_.compared_cases.empty()) write_line_coverage();
    if (verdict_ != PatchVerdict::breaks) write_further_steps();
    if (answer_.fuzzing) write_fuzz_summary(out_, *answer_.fuzzing, subject(), fuzz_lead_);
    out_.add_list("New compiler warnings:", answer_.compiler_warnings);
    out_.request_blank_line();
    const std::ptrdiff_t findings_end = std::ssize(out_.lines());
    write_patch_info();
    write_base_info();
    write_omissions();
    out_.add_shell_command("To repeat: " + answer_.repeat_command, "");
    return max_entries_ > 0 ? out_.lines() : without_last_findings(out_.lines(), findings_end);
  }

 private:
  const char* subject() const {
    return answer_.posted_patches.titles.size() == 1 ? "the patch" : "the series";
  }

  bool has_probe_results() const {
    return std::ranges::any_of(answer_.changed_line_coverage, [](const LineCoverage& run) {
      return run.fully_probed || !run.executing_cases.empty();
    });
  }

  std::string unknown_coverage_text() const {
    return fmt::format("It is unknown whether a case ran the change: {}.",
                       answer_.are_probes_unused ? "no case has run with probes"
                                                 : "macros, types, init code and vmlinux cannot be probed");
  }

  std::string patch_named(size_t number) const {
    const std::vector<std::string>& titles = answer_.posted_patches.titles;
    return fmt::format("Patch {} of {}, \"{}\",", number, titles.size(), titles.at(number - 1));
  }

  const PatchDifference* select_lead_difference(bool worse, PatchDifference::State state) {
    const auto at = std::ranges::find_if(found_.differences, [&](const PatchDifference& one) {
      return one.is_regression == worse && one.state == state;
    });
    return lead_ = at == found_.differences.end() ? nullptr : &*at;
  }

  void write_caveats() {
    if (answer_.interrupted) out_.add_paragraph("Interrupted. These are the results so far.");
    if (overall_patch_verdict(answer_) != verdict_)
      out_.add_paragraph(fmt::format("Inconclusive: the series lacks part {}. For the other parts:",
                                     answer_.posted_patches.missing),
                         2);
    out_.request_blank_line();
  }

  void write_verdict() {
    const PatchFit& fit = answer_.apply_result;
    switch (verdict_) {
      case PatchVerdict::breaks:
        if (select_lead_difference(true, PatchDifference::State::confirmed) != nullptr)
          return write_confirmed_difference(*lead_);
        return write_lead_fuzz_finding();
      case PatchVerdict::fixes:
        return write_confirmed_difference(*select_lead_difference(false, PatchDifference::State::confirmed));
      case PatchVerdict::inconclusive:
        return write_inconclusive();
      case PatchVerdict::no_difference:
        return write_no_difference();
      case PatchVerdict::not_run:
        return out_.add_paragraph(fmt::format(
            "No case ran a line that {} changes{}. So this shows only that it compiles, and that {} end{} the same without it.",
            subject(),
            std::ranges::all_of(answer_.changed_line_coverage, &LineCoverage::fully_probed)
                ? ""
                : ", among those that could be probed",
            format_count_with_noun(found_.compared_cases.size(), "case"),
            found_.compared_cases.size() == 1 ? "s" : ""));
      case PatchVerdict::no_change:
        return out_.add_paragraph("It changes no code. Nothing was run.");
      case PatchVerdict::same_kernel:
        return out_.add_paragraph(
            "No case ran it: the baseline does not compile this change, or compiles it to the same code. The kernel and modules are identical with and without it.");
      case PatchVerdict::already_applied:
        return out_.add_paragraph("It is in the baseline already. Nothing was run.");
      case PatchVerdict::does_not_apply:
        out_.add_paragraph(answer_.posted_patches.titles.size() == 1
                               ? "It does not apply:"
                               : "It does not apply, and no part is tried without the others. " +
                                     patch_named(fit.patch) + " fails:");
        out_.add_quote(fit.reason);
        return out_.add_paragraph("Use --kernel to name the kernel that it was written for.");
      case PatchVerdict::does_not_compile:
        out_.add_paragraph("It does not compile:");
        return out_.add_quote(answer_.compile_error);
      case PatchVerdict::needs_whole_kernel:
        out_.add_paragraph(fmt::format(
            "Inconclusive: it needs a full kernel build; use --whole. The first build takes about {} minutes on this host. It changes:",
            (kFullKernelBuildCpuMinutes + answer_.host_cpu_count - 1) / answer_.host_cpu_count));
        return out_.add_list("", fit.outside);
      case PatchVerdict::held_back:
        return out_.add_paragraph(fmt::format(
            "Not tried: it changes {}, whose commands would run on this host. Review it, then run `o2lab try` on it manually.",
            answer_.unsafe_build_file));
      case PatchVerdict::host_failed:
        out_.add_paragraph("No verdict: this host could not run all cases:");
        return out_.add_quote(answer_.host_error.empty() ? unjudged_case_text() : answer_.host_error);
    }
  }

  std::string unjudged_case_text() const {
    const CaseResult& one =
        *std::ranges::max_element(found_.results_without_verdict, {}, &CaseResult::verdict);
    return one.full_name() + ": " + main_failure_of(one);
  }

  void write_confirmed_difference(const PatchDifference& one) {
    const std::string more =
        one.similar_cases.empty()
            ? ""
            : fmt::format(", and {} more that failed in the same way", one.similar_cases.size());
    out_.add_paragraph(fmt::format("It {} {}{}{}", one.is_regression ? "breaks" : "fixes",
                                   one.example_failed_run.full_name(), more,
                                   one.is_regression ? ":" : fmt::format(". Without {}:", subject())));
    out_.add_quote(summary_of(one.finding));
    if (found_.first_suspect_patch > 0)
      out_.add_paragraph(
          found_.first_suspect_patch == found_.last_suspect_patch
              ? patch_named(found_.first_suspect_patch) + " causes the failure."
              : fmt::format(
                    "One of patches {} to {} causes the failure; the intermediate steps do not compile.",
                    found_.first_suspect_patch, found_.last_suspect_patch),
          3);
    if (answer_.is_point_missing_on_base)
      out_.add_paragraph("The baseline never reached this point, so the race itself may be older.");
    const auto& [without, with] = one.finding_counts.rates_in_paired_trials;
    out_.add_paragraph(fmt::format(
        "Repeated, it failed {} of {} times with {}, {} of {} without{}.{}", with.failed, with.ran, subject(),
        without.failed, without.ran, one.base_fails_differently ? " (where it fails in another way)" : "",
        answer_.reproducer.empty()
            ? ""
            : " To reproduce on " +
                  format_count_with_noun(static_cast<size_t>(one.example_failed_run.nodes), "node") + ":"));
    out_.request_blank_line();
    for (const std::string& step : answer_.reproducer) out_.add_shell_command(step, "  ");
    out_.request_blank_line();
  }

  void write_no_difference() {
    const bool has_remarks =
        std::ranges::count(found_.single_kernel_findings, kWithPatch, &SingleKernelFinding::kernel_side) > 0;
    if (std::ranges::any_of(found_.costs, &CostComparison::grown))
      return out_.add_paragraph(fmt::format("It costs more. No other difference in {}. {}",
                                            format_count_with_noun(found_.compared_cases.size(), "case"),
                                            has_probe_results() ? "" : unknown_coverage_text()));
    out_.add_paragraph(fmt::format("No difference in {}{}. {}",
                                   format_count_with_noun(found_.compared_cases.size(), "case"),
                                   has_remarks ? ", apart from what is probably chance" : "",
                                   has_probe_results() ? "" : unknown_coverage_text()));
  }

  void write_grown_costs() {
    std::vector<std::string> entries;
    for (const CostComparison& cost : found_.costs)
      if (cost.grown) entries.push_back(cost.text());
    out_.add_list(fmt::format("Costs that grow with {}:", subject()), entries);
  }

  void write_inconclusive() {
    for (const PatchDifference::State state :
         {PatchDifference::State::inconclusive, PatchDifference::State::unrepeated})
      if (const PatchDifference* one = select_lead_difference(true, state))
        return write_unconfirmed_difference(*one);
    if (const PatchDifference* one = select_lead_difference(true, PatchDifference::State::masked_on_base))
      return write_changed_failure(*one);
    if (!found_.results_without_verdict.empty()) {
      out_.add_paragraph("Inconclusive: a case was skipped on one side only:");
      return out_.add_quote(unjudged_case_text());
    }
    if (!found_.failing_tests_not_run_on_base.empty())
      return out_.add_paragraph(
          "Inconclusive: a test fails with it, but on the baseline the suite ends before that test.");
    for (const PatchDifference& one : found_.differences)
      if (one.is_undecided() && one.repetitions_abandoned)
        return out_.add_paragraph(fmt::format("Inconclusive: the repetitions of {} gave no verdict.",
                                              one.example_failed_run.full_name()));
    if (answer_.fuzzing && !answer_.fuzzing->is_clean() && !found_.none_passed)
      return write_lead_fuzz_finding();
    if (answer_.is_out_of_time)
      return out_.add_paragraph(fmt::format("Inconclusive: --budget has ended the run after {}.",
                                            format_count_with_noun(found_.compared_cases.size(), "case")));
    if (!answer_.missing_step.empty())
      return out_.add_paragraph("Inconclusive: " + answer_.missing_step + ".");
    if (!found_.none_passed && answer_.sweep && answer_.sweep->lacks_recordings())
      return out_.add_paragraph("Inconclusive: the sweep could not record any scenario.");
    if (!found_.none_passed || found_.cases_not_run > 0)
      return out_.add_paragraph("Inconclusive: too few cases have run with and without it.");
    out_.add_paragraph(fmt::format("Inconclusive: no case passed, with {} or without.", subject()));
    out_.add_quote(found_.first_failure);
  }

  void write_unconfirmed_difference(const PatchDifference& one) {
    const auto& [without, with] = one.finding_counts.rates_in_all_trials;
    if (with.failed == 0)
      out_.add_paragraph(fmt::format("Inconclusive: {} showed this in {} with {}, and never without:",
                                     one.example_failed_run.full_name(),
                                     one.finding_counts.count_text(kWithPatch), subject()));
    else
      out_.add_paragraph(fmt::format("Inconclusive: {} failed {}{} of {} times with {}, {} of {} without:",
                                     one.example_failed_run.full_name(),
                                     one.finding_counts.id ? "in this way " : "", with.failed, with.ran,
                                     subject(), without.failed, without.ran));
    out_.add_quote(summary_of(one.finding));
    const std::string time = duration_text(hours_to_decide(one, answer_.parallel_jobs));
    if (one.repetitions_abandoned)
      out_.add_paragraph("Its repetitions gave no verdict.");
    else if (one.ended_early)
      out_.add_paragraph(fmt::format(
          "A conclusive result would have taken about {} more, {} on this host.",
          format_count_with_noun(static_cast<size_t>(one.run_pairs_needed - one.run_pairs_done()), "pair"),
          time));
    else
      out_.add_paragraph(fmt::format("A conclusive result would take about {} on this host: --pairs {}.",
                                     time, one.run_pairs_needed));
  }

  void write_changed_failure(const PatchDifference& one) {
    out_.add_paragraph(fmt::format("Inconclusive: {} fails later or differently with {}:",
                                   one.example_failed_run.full_name(), subject()));
    out_.add_quote(summary_of(one.finding));
    out_.add_paragraph("The baseline may have this bug too, hidden by its own failure:");
    out_.add_quote(one.base_failure);
  }

  std::ptrdiff_t count_compared(const std::vector<std::string>& cases) const {
    return std::ranges::count_if(
        cases, [&](const std::string& name) { return std::ranges::count(found_.compared_cases, name) > 0; });
  }

  void write_further_steps() {
    std::string text = answer_.sweep ? answer_.sweep->text() : "";
    if (const std::ptrdiff_t compared = count_compared(answer_.cases_with_fixes); compared > 0)
      text += fmt::format(" {} ran with the lab's fixes{}.", format_count_with_noun(compared, "case"),
                          answer_.left_out_fixes.empty()
                              ? ""
                              : fmt::format(", except {} of them", answer_.left_out_fixes.size()));
    if (!answer_.fixes_omission.empty())
      text += " No case ran with the lab's fixes: " + answer_.fixes_omission + ".";
    if (const std::ptrdiff_t compared = count_compared(answer_.lockdep_cases); compared > 0)
      text += fmt::format(" {} ran under lockdep.", format_count_with_noun(compared, "case"));
    if (!answer_.lockdep_omission.empty())
      text += " No case ran under lockdep: " + answer_.lockdep_omission + ".";
    if (text.empty()) return;
    out_.request_blank_line();
    out_.add_paragraph(trimmed(text), 6);
    if (answer_.sweep)
      out_.add_list("Failed in the sweep, but not compared with the baseline:",
                    answer_.sweep->uncompared_failures());
  }

  void write_lead_fuzz_finding() { fuzz_lead_ = write_fuzz_verdict(out_, *answer_.fuzzing, subject()); }

  /// Lists the findings that occurred only on the patched kernel, without duplicates and the most severe
  /// first.
  void write_new_findings() {
    std::vector<const SingleKernelFinding*> all;
    for (const SingleKernelFinding& one : found_.single_kernel_findings)
      if (one.kernel_side == kWithPatch &&
          (lead_ == nullptr || !lead_->is_regression || one.finding_counts.id != id_of(lead_->finding)))
        all.push_back(&one);
    std::ranges::stable_sort(all, {}, [](const SingleKernelFinding* one) {
      return -severity_of(one->finding_counts.example.kind);
    });
    std::vector<std::string> entries;
    for (auto one = all.begin(); one != all.end(); ++one) {
      const auto is_same = [&](const SingleKernelFinding* other) {
        return other->finding_counts.id == (*one)->finding_counts.id;
      };
      if (std::any_of(all.begin(), one, is_same)) continue;
      const auto more = std::count_if(one + 1, all.end(), is_same);
      entries.push_back(fmt::format(
          "{} ({}){}: {}", (*one)->test_name, (*one)->finding_counts.count_text(kWithPatch),
          more > 0 ? fmt::format(" and {} more", more) : "", summary_of((*one)->finding_counts.example)));
    }
    out_.add_list(fmt::format("{} only with {}:",
                              lead_ != nullptr && lead_->is_regression ? "Also seen" : "Seen", subject()),
                  entries);
  }

  void write_other_differences() {
    std::vector<std::string> entries;
    for (const bool worse : {true, false})
      for (const PatchDifference& one : found_.differences) {
        const bool sure = one.state == PatchDifference::State::confirmed;
        if (&one == lead_ || one.is_regression != worse || one.state == PatchDifference::State::chance ||
            (!worse && !sure))
          continue;
        entries.push_back(fmt::format("{} {}",
                                      !worse ? "fixed:"
                                      : sure ? "broken:"
                                      : one.state == PatchDifference::State::masked_on_base
                                          ? "fails differently:"
                                          : "failed, inconclusive:",
                                      one.example_failed_run.full_name()));
      }
    for (const std::string& test : found_.failing_tests_not_run_on_base)
      entries.push_back("failed, never reached on the baseline: " + test);
    out_.add_list("Other differences:", entries);
  }

  /// Returns the changed lines that no case executed. Adjacent lines of one function form one entry.
  std::vector<std::string> unexecuted_line_ranges() const {
    std::vector<std::string> out;
    const LineCoverage* begin = nullptr;
    for (const LineCoverage& run : answer_.changed_line_coverage) {
      if (!run.executing_cases.empty()) begin = nullptr;
      if (!run.is_known_unexecuted()) continue;
      const ChangedLine& at = run.changed_line;
      if (begin == nullptr || begin->changed_line.file != at.file ||
          begin->changed_line.function != at.function) {
        begin = &run;
        out.emplace_back();
      }
      out.back() = fmt::format("{}:{}{}{}{}", at.file, begin->changed_line.line,
                               begin == &run ? "" : fmt::format("-{}", at.line),
                               at.function.empty() ? "" : "  " + at.function + "()",
                               run.function_never_called ? ", never called" : "");
    }
    return out;
  }

  void write_line_coverage() {
    const std::vector<LineCoverage>& all = answer_.changed_line_coverage;
    const auto ran = static_cast<size_t>(
        std::ranges::count_if(all, [](const LineCoverage& run) { return !run.executing_cases.empty(); }));
    const auto missed = static_cast<size_t>(std::ranges::count_if(all, &LineCoverage::is_known_unexecuted));
    const size_t unknown = all.size() - ran - missed;
    // Line coverage is omitted if the patch breaks a case. The failure ends the case early, so the coverage
    // would be misleadingly low.
    if (verdict_ == PatchVerdict::breaks) return;
    out_.request_blank_line();
    if (!has_probe_results() && verdict_ == PatchVerdict::no_difference) return;
    if (!has_probe_results()) return out_.add_paragraph(unknown_coverage_text());
    const std::string rest = unknown == 0 ? "" : fmt::format(" {} could not be probed.", unknown);
    if (verdict_ == PatchVerdict::not_run) return out_.add_list("", unexecuted_line_ranges());
    const std::string count = fmt::format("Cases ran {} of {} of code.{}", ran,
                                          format_count_with_noun(all.size(), "changed line"), rest);
    if (missed == 0 || max_entries_ == 0) return out_.add_paragraph(count);
    out_.add_list(count + " Not executed:", unexecuted_line_ranges());
  }

  std::string how_it_applies() const {
    const PatchFit& fit = answer_.apply_result;
    const std::string made_for =
        fit.made_for.empty() ? "" : fmt::format(" It was written for another version of {}.", fit.made_for);
    if (fit.outcome != "applies") return fit.outcome == "fails" ? made_for : "";
    std::vector<std::string> deviations;
    if (fit.offset > 0)
      deviations.push_back("at an offset of " +
                           format_count_with_noun(static_cast<size_t>(fit.offset), "line"));
    if (fit.fuzz > 0) deviations.push_back(fmt::format("with fuzz {}", fit.fuzz));
    if (fit.loose_blanks) deviations.emplace_back("only if whitespace differences are ignored");
    if (deviations.empty()) return " It applies exactly.";
    return fmt::format(" It applies {}.{}", fmt::join(deviations, ", "), max_entries_ > 0 ? made_for : "");
  }

  void write_patch_info() {
    const Posting& posting = answer_.posted_patches;
    const size_t count = posting.titles.size();
    out_.add_paragraph(
        fmt::format("{}: {}", count == 1 ? "Patch" : fmt::format("Series of {}", count), posting.title),
        max_entries_ > 0 ? 2 : 1);
    std::string text;
    if (!posting.missing.empty() && overall_patch_verdict(answer_) == verdict_)
      text += fmt::format(" Missing: part {}.", posting.missing);
    if (!posting.older_versions.empty())
      text += fmt::format(" This is v{}; v{} left out.", posting.version,
                          fmt::join(posting.older_versions, ", v"));
    else if (posting.version != 1)
      text += fmt::format(" This is v{}.", posting.version);
    if (posting.replies_with_diff > 0) text += " Diffs in replies are left out.";
    out_.add_paragraph(text + how_it_applies(), 3);
    out_.add_paragraph(fmt::format("{}", fmt::join(posting.remarks, " ")), max_entries_ > 0 ? 4 : 1);
  }

  void write_base_info() {
    std::string text = "Baseline: " + (answer_.base_description.empty()
                                           ? kernel_name_for_users(answer_.base_kernel_name)
                                           : fmt::format("{} ({})", answer_.base_description,
                                                         kernel_name_for_users(answer_.base_kernel_name)));
    if (!found_.compared_cases.empty())
      text += fmt::format("; {} on {}{}", format_count_with_noun(found_.compared_cases.size(), "case"),
                          found_.min_nodes == found_.max_nodes ? "" : fmt::format("{} to ", found_.min_nodes),
                          format_count_with_noun(static_cast<size_t>(found_.max_nodes), "node"));
    if (!found_.failed_on_both.empty())
      text += fmt::format(", {} failed with and without", found_.failed_on_both.size());
    if (found_.cases_not_run > 0) text += fmt::format("; {} more not run", found_.cases_not_run);
    out_.add_paragraph(text + ".", 2);
  }

  void write_omissions() {
    std::vector<std::string> parts;
    if (const size_t cases = count_skipped_cases(answer_); cases > 0)
      parts.push_back(format_count_with_noun(cases, "case") + " that the baseline cannot run");
    if (const size_t files = answer_.apply_result.left_out.size(); files > 0)
      parts.push_back(format_count_with_noun(files, "file") + " outside the build");
    if (!parts.empty()) out_.add_paragraph(fmt::format("Left out: {}.", fmt::join(parts, ", ")), 2);
    if (!answer_.unchecked.empty()) out_.add_paragraph("Not checked: " + answer_.unchecked + ".", 3);
    if (answer_.unselected_case_count > 0)
      out_.add_paragraph(fmt::format("--selection all adds {} for this stack.",
                                     format_count_with_noun(answer_.unselected_case_count, "more case")));
  }

  const PatchTestResult& answer_;
  const PatchFindings& found_;
  const PatchVerdict verdict_;
  const size_t max_entries_;
  const PatchDifference* lead_ = nullptr;
  const PatchFuzzFinding* fuzz_lead_ = nullptr;
  SummaryText out_{kMaxSummaryColumns, max_entries_};
};

}  // namespace

std::string format_patch_summary(const PatchTestResult& answer) {
  std::vector<std::string> lines;
  for (size_t max_entries = 9; max_entries-- > 0 && (lines.empty() || lines.size() > kMaxSummaryLines);)
    lines = PatchSummaryWriter(answer, max_entries).lines();
  return fmt::format("{}\n", fmt::join(lines, "\n"));
}

}  // namespace o2lab
