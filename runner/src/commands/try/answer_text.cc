// SPDX-License-Identifier: GPL-2.0-or-later
// Writes the plain-text summary of `o2lab try`, which is meant to be pasted into a reply on a mailing list.
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "commands/try/mail_text.h"
#include "commands/try/patch_answer.h"

namespace o2lab {

namespace {

/// CPU minutes needed for a full build of the "lab" kernel flavour; see "Figures and limits" in README.md.
constexpr unsigned kWholeKernelCpuMinutes = 24;

constexpr const char* kNoProbes =
    "It is unknown whether a case ran the change: macros, types, init code and vmlinux cannot be probed.";

std::string count_noun(size_t count, const char* noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string duration_text(double hours) {
  if (hours < 1) return count_noun(static_cast<size_t>(std::max(1.0, std::ceil(60 * hours))), "minute");
  return fmt::format("{:.1f} hours", std::ceil(10 * hours) / 10);
}

/// Writes the plain-text summary of `o2lab try`, with at most `max_entries` entries in each list. If
/// `max_entries` is 0, optional details are omitted too.
class AnswerWriter {
 public:
  AnswerWriter(const PatchAnswer& answer, size_t max_entries)
      : answer_(answer),
        found_(answer.findings),
        verdict_(verdict_on_parts(answer)),
        max_entries_(max_entries) {}

  std::vector<std::string> lines() {
    write_caveats();
    write_verdict();
    write_new_findings();
    write_other_differences();
    if (!answer_.version.empty() && !found_.compared.empty()) write_line_coverage();
    write_list("New compiler warnings:", answer_.warnings);
    out_.gap();
    findings_end_ = out_.lines().size();
    write_patch_info();
    write_base_info();
    write_omissions();
    out_.command("To repeat: " + answer_.repeat, "");
    std::vector<std::string> all = out_.lines();
    // Even the shortest form of the summary can exceed the line limit if names and titles are extremely long.
    // The last lines about findings are then dropped, so that the verdict, the base kernel and the repeat
    // command remain.
    while (max_entries_ == 0 && all.size() > kAnswerLines)
      all.erase(all.begin() + static_cast<std::ptrdiff_t>(--findings_end_));
    return all;
  }

 private:
  const char* subject() const { return answer_.posting.titles.size() == 1 ? "the patch" : "the series"; }

  bool has_probe_results() const {
    return std::ranges::any_of(answer_.lines,
                               [](const LineRun& run) { return run.measured || !run.cases.empty(); });
  }

  std::string patch_named(size_t number) const {
    const std::vector<std::string>& titles = answer_.posting.titles;
    return fmt::format("Patch {} of {}, \"{}\",", number, titles.size(), titles.at(number - 1));
  }

  void quote(const std::string& text) {
    out_.gap();
    out_.quote(text, max_entries_ > 0 ? 3 : 2);
    out_.gap();
  }

  void write_list(const std::string& heading, const std::vector<std::string>& entries) {
    if (entries.empty()) return;
    out_.gap();
    if (max_entries_ == 0 && !heading.empty())
      return out_.paragraph(fmt::format("{} {} entries; see --json.", heading, entries.size()));
    out_.paragraph(heading);
    const size_t shown = entries.size() == max_entries_ + 1
                             ? entries.size()
                             : std::min(std::max<size_t>(max_entries_, 1), entries.size());
    for (size_t i = 0; i < shown; ++i) out_.quote(entries[i], 2);
    if (shown < entries.size()) out_.quote(fmt::format("and {} more", entries.size() - shown));
    out_.gap();
  }

  const Difference* select_lead_difference(bool worse, Difference::State state) {
    const auto at = std::ranges::find_if(
        found_.differences, [&](const Difference& one) { return one.worse == worse && one.state == state; });
    return lead_ = at == found_.differences.end() ? nullptr : &*at;
  }

  void write_caveats() {
    if (answer_.interrupted) out_.paragraph("Interrupted. These are the results so far.");
    if (verdict_on(answer_) != verdict_)
      out_.paragraph(fmt::format("Inconclusive: the series lacks part {}. For the other parts:",
                                 answer_.posting.missing),
                     2);
    out_.gap();
  }

  void write_verdict() {
    const PatchFit& fit = answer_.fit;
    switch (verdict_) {
      case PatchVerdict::breaks:
        return write_confirmed_difference(*select_lead_difference(true, Difference::State::sure));
      case PatchVerdict::mends:
        return write_confirmed_difference(*select_lead_difference(false, Difference::State::sure));
      case PatchVerdict::cannot_tell:
        return write_inconclusive();
      case PatchVerdict::no_difference:
        return write_no_difference();
      case PatchVerdict::not_run:
        return out_.paragraph(fmt::format(
            "No case ran a line that {} changes{}. So this shows only that it compiles, and that {} end{} the same without it.",
            subject(),
            std::ranges::all_of(answer_.lines, &LineRun::measured) ? ""
                                                                   : ", among those that could be probed",
            count_noun(found_.compared.size(), "case"), found_.compared.size() == 1 ? "s" : ""));
      case PatchVerdict::no_change:
        return out_.paragraph("It changes no code. Nothing was run.");
      case PatchVerdict::same_kernel:
        return out_.paragraph(
            "No case ran it: the base does not compile this change, or compiles it to the same code. The kernel and modules are identical with and without it.");
      case PatchVerdict::in_already:
        return out_.paragraph("It is in the base already. Nothing was run.");
      case PatchVerdict::does_not_apply:
        out_.paragraph(answer_.posting.titles.size() == 1
                           ? "It does not apply:"
                           : "It does not apply, and no part is tried without the others. " +
                                 patch_named(fit.patch) + " fails:");
        quote(fit.reason);
        return out_.paragraph("Use --base to name the kernel that it was written for.");
      case PatchVerdict::does_not_compile:
        out_.paragraph("It does not compile:");
        return quote(answer_.compile_error);
      case PatchVerdict::needs_whole_kernel:
        out_.paragraph(fmt::format(
            "Inconclusive: it needs a full kernel build; use --whole. The first build takes about {} minutes on this host. It changes:",
            (kWholeKernelCpuMinutes + answer_.cpus - 1) / answer_.cpus));
        return write_list("", fit.outside);
      case PatchVerdict::held_back:
        return out_.paragraph(fmt::format(
            "Not tried: it changes {}, whose commands would run on this host. Review it, then run `o2lab try` on it manually.",
            answer_.held_back));
      case PatchVerdict::host_failed:
        out_.paragraph("No verdict: this host could not run all cases:");
        return quote(answer_.stopped.empty() ? unjudged_case_text() : answer_.stopped);
    }
  }

  std::string unjudged_case_text() const {
    const CaseResult& one = *std::ranges::max_element(found_.unjudged, {}, &CaseResult::verdict);
    return one.full_name() + ": " + main_failure_of(one);
  }

  void write_confirmed_difference(const Difference& one) {
    const std::string more =
        one.alike.empty() ? "" : fmt::format(", and {} more that failed in the same way", one.alike.size());
    out_.paragraph(fmt::format("It {} {}{}{}", one.worse ? "breaks" : "fixes", one.failure.full_name(), more,
                               one.worse ? ":" : fmt::format(". Without {}:", subject())));
    quote(summary_of(one.finding));
    if (found_.first_blamed > 0)
      out_.paragraph(
          found_.first_blamed == found_.last_blamed
              ? patch_named(found_.first_blamed) + " causes the failure."
              : fmt::format(
                    "One of patches {} to {} causes the failure; the intermediate steps do not compile.",
                    found_.first_blamed, found_.last_blamed),
          3);
    const auto& [without, with] = one.tally.paired;
    out_.paragraph(fmt::format(
        "Repeated, it failed {} of {} times with {}, {} of {} without{}.{}", with.failed, with.ran, subject(),
        without.failed, without.ran, one.fails_otherwise ? " (where it fails in another way)" : "",
        answer_.way.empty()
            ? ""
            : " To reproduce on " + count_noun(static_cast<size_t>(one.failure.nodes), "node") + ":"));
    out_.gap();
    for (const std::string& step : answer_.way) out_.command(step, "  ");
    out_.gap();
  }

  void write_no_difference() {
    const bool has_remarks = std::ranges::count(found_.one_sided, kWithPatch, &OneSidedFinding::side) > 0;
    out_.paragraph(fmt::format("No difference in {}{}. {}", count_noun(found_.compared.size(), "case"),
                               has_remarks ? ", apart from what is probably chance" : "",
                               has_probe_results() ? "" : kNoProbes));
  }

  void write_inconclusive() {
    for (const Difference::State state : {Difference::State::unsure, Difference::State::unrepeated})
      if (const Difference* one = select_lead_difference(true, state))
        return write_unconfirmed_difference(*one);
    if (const Difference* one = select_lead_difference(true, Difference::State::not_reached))
      return write_changed_failure(*one);
    if (!found_.unjudged.empty()) {
      out_.paragraph("Inconclusive: a case was skipped on one side only:");
      return quote(unjudged_case_text());
    }
    if (!found_.unreached.empty())
      return out_.paragraph(
          "Inconclusive: a test fails with it, but on the base the suite ends before that test.");
    for (const Difference& one : found_.differences)
      if (one.is_open() && one.given_up)
        return out_.paragraph(
            fmt::format("Inconclusive: the repetitions of {} gave no verdict.", one.failure.full_name()));
    if (!found_.none_passed || found_.not_run > 0)
      return out_.paragraph("Inconclusive: too few cases have run with and without it.");
    out_.paragraph(fmt::format("Inconclusive: no case passed, with {} or without.", subject()));
    quote(found_.first_failure);
  }

  void write_unconfirmed_difference(const Difference& one) {
    const auto& [without, with] = one.tally.all;
    if (with.failed == 0)
      out_.paragraph(fmt::format("Inconclusive: {} showed this in {} with {}, and never without:",
                                 one.failure.full_name(), one.tally.count_text(kWithPatch), subject()));
    else
      out_.paragraph(fmt::format(
          "Inconclusive: {} failed {}{} of {} times with {}, {} of {} without:", one.failure.full_name(),
          one.tally.id ? "in this way " : "", with.failed, with.ran, subject(), without.failed, without.ran));
    quote(summary_of(one.finding));
    const std::string time = duration_text(hours_to_tell(one, answer_.labs));
    if (one.given_up)
      out_.paragraph("Its repetitions gave no verdict.");
    else if (one.cut_short)
      out_.paragraph(fmt::format("A conclusive result would have taken about {} more, {} on this host.",
                                 count_noun(static_cast<size_t>(one.pairs_needed - one.pairs_done()), "pair"),
                                 time));
    else
      out_.paragraph(fmt::format("A conclusive result would take about {} on this host: --pairs {}.", time,
                                 one.pairs_needed));
  }

  void write_changed_failure(const Difference& one) {
    out_.paragraph(fmt::format(
        "Inconclusive: {} fails later or differently with {}:", one.failure.full_name(), subject()));
    quote(summary_of(one.finding));
    out_.paragraph("The base may have this bug too, hidden by its own failure:");
    quote(one.base_failure);
  }

  /// Lists the findings that occurred only on the patched kernel, without duplicates and the most severe
  /// first.
  void write_new_findings() {
    std::vector<const OneSidedFinding*> all;
    for (const OneSidedFinding& one : found_.one_sided)
      if (one.side == kWithPatch &&
          (lead_ == nullptr || !lead_->worse || one.tally.id != id_of(lead_->finding)))
        all.push_back(&one);
    std::ranges::stable_sort(
        all, {}, [](const OneSidedFinding* one) { return -severity_of(one->tally.example.kind); });
    std::vector<std::string> entries;
    for (auto one = all.begin(); one != all.end(); ++one) {
      const auto is_same = [&](const OneSidedFinding* other) { return other->tally.id == (*one)->tally.id; };
      if (std::any_of(all.begin(), one, is_same)) continue;
      const auto more = std::count_if(one + 1, all.end(), is_same);
      entries.push_back(fmt::format("{} ({}){}: {}", (*one)->test, (*one)->tally.count_text(kWithPatch),
                                    more > 0 ? fmt::format(" and {} more", more) : "",
                                    summary_of((*one)->tally.example)));
    }
    write_list(
        fmt::format("{} only with {}:", lead_ != nullptr && lead_->worse ? "Also seen" : "Seen", subject()),
        entries);
  }

  void write_other_differences() {
    std::vector<std::string> entries;
    for (const bool worse : {true, false})
      for (const Difference& one : found_.differences) {
        const bool sure = one.state == Difference::State::sure;
        if (&one == lead_ || one.worse != worse || one.state == Difference::State::chance ||
            (!worse && !sure))
          continue;
        entries.push_back(fmt::format("{} {}",
                                      !worse                                        ? "fixed:"
                                      : sure                                        ? "broken:"
                                      : one.state == Difference::State::not_reached ? "fails differently:"
                                                                                    : "failed, inconclusive:",
                                      one.failure.full_name()));
      }
    for (const std::string& test : found_.unreached)
      entries.push_back("failed, never reached on the base: " + test);
    write_list("Other differences:", entries);
  }

  /// Returns the changed lines that no case executed. Adjacent lines of one function form one entry.
  std::vector<std::string> missed_ranges() const {
    std::vector<std::string> out;
    const LineRun* begin = nullptr;
    for (const LineRun& run : answer_.lines) {
      if (!run.cases.empty()) begin = nullptr;
      if (!run.missed()) continue;
      const ChangedLine& at = run.where;
      if (begin == nullptr || begin->where.file != at.file || begin->where.function != at.function) {
        begin = &run;
        out.emplace_back();
      }
      out.back() = fmt::format(
          "{}:{}{}{}{}", at.file, begin->where.line, begin == &run ? "" : fmt::format("-{}", at.line),
          at.function.empty() ? "" : "  " + at.function + "()", run.never_called ? ", never called" : "");
    }
    return out;
  }

  void write_line_coverage() {
    const std::vector<LineRun>& all = answer_.lines;
    const auto ran = static_cast<size_t>(
        std::ranges::count_if(all, [](const LineRun& run) { return !run.cases.empty(); }));
    const auto missed = static_cast<size_t>(std::ranges::count_if(all, &LineRun::missed));
    const size_t unknown = all.size() - ran - missed;
    // Line coverage is omitted if the patch breaks a case. The failure ends the case early, so the coverage
    // would be misleadingly low.
    if (verdict_ == PatchVerdict::breaks) return;
    out_.gap();
    if (!has_probe_results() && verdict_ == PatchVerdict::no_difference) return;
    if (!has_probe_results()) return out_.paragraph(kNoProbes);
    const std::string rest = unknown == 0 ? "" : fmt::format(" {} could not be probed.", unknown);
    if (verdict_ == PatchVerdict::not_run) return write_list("", missed_ranges());
    const std::string count =
        fmt::format("Cases ran {} of {} of code.{}", ran, count_noun(all.size(), "changed line"), rest);
    if (missed == 0 || max_entries_ == 0) return out_.paragraph(count);
    write_list(count + " Not executed:", missed_ranges());
  }

  std::string how_it_applies() const {
    const PatchFit& fit = answer_.fit;
    const std::string made_for =
        fit.made_for.empty() ? "" : fmt::format(" It was written for another version of {}.", fit.made_for);
    if (fit.outcome != "applies") return fit.outcome == "fails" ? made_for : "";
    std::vector<std::string> deviations;
    if (fit.offset > 0)
      deviations.push_back("at an offset of " + count_noun(static_cast<size_t>(fit.offset), "line"));
    if (fit.fuzz > 0) deviations.push_back(fmt::format("with fuzz {}", fit.fuzz));
    if (fit.loose_blanks) deviations.emplace_back("only if whitespace differences are ignored");
    if (deviations.empty()) return " It applies exactly.";
    return fmt::format(" It applies {}.{}", fmt::join(deviations, ", "), max_entries_ > 0 ? made_for : "");
  }

  void write_patch_info() {
    const Posting& posting = answer_.posting;
    const size_t count = posting.titles.size();
    out_.paragraph(
        fmt::format("{}: {}", count == 1 ? "Patch" : fmt::format("Series of {}", count), posting.title),
        max_entries_ > 0 ? 2 : 1);
    std::string text;
    if (!posting.missing.empty() && verdict_on(answer_) == verdict_)
      text += fmt::format(" Missing: part {}.", posting.missing);
    if (!posting.older_versions.empty())
      text += fmt::format(" This is v{}; v{} left out.", posting.version,
                          fmt::join(posting.older_versions, ", v"));
    else if (posting.version != 1)
      text += fmt::format(" This is v{}.", posting.version);
    if (posting.replies_with_diff > 0) text += " Diffs in replies are left out.";
    out_.paragraph(text + how_it_applies(), 3);
    out_.paragraph(fmt::format("{}", fmt::join(posting.remarks, " ")), max_entries_ > 0 ? 4 : 1);
  }

  void write_base_info() {
    std::string text = "Base: " + (answer_.base_description.empty()
                                       ? answer_.base
                                       : fmt::format("{} ({})", answer_.base_description, answer_.base));
    if (!found_.compared.empty())
      text += fmt::format(
          "; {} on {}{}", count_noun(found_.compared.size(), "case"),
          found_.least_nodes == found_.most_nodes ? "" : fmt::format("{} to ", found_.least_nodes),
          count_noun(static_cast<size_t>(found_.most_nodes), "node"));
    if (!found_.fail_alike.empty())
      text += fmt::format(", {} failed with and without", found_.fail_alike.size());
    if (found_.not_run > 0) text += fmt::format("; {} more not run", found_.not_run);
    out_.paragraph(text + ".", 2);
  }

  void write_omissions() {
    std::vector<std::string> parts;
    if (const size_t cases = count_cases_left_out(answer_); cases > 0)
      parts.push_back(count_noun(cases, "case") + " that the base cannot run");
    if (const size_t files = answer_.fit.left_out.size(); files > 0)
      parts.push_back(count_noun(files, "file") + " outside the build");
    if (!parts.empty()) out_.paragraph(fmt::format("Left out: {}.", fmt::join(parts, ", ")), 2);
    if (answer_.further_cases > 0)
      out_.paragraph(fmt::format("--selection all adds {} for this stack.",
                                 count_noun(answer_.further_cases, "more case")));
  }

  const PatchAnswer& answer_;
  const PatchFindings& found_;
  const PatchVerdict verdict_;
  const size_t max_entries_;
  const Difference* lead_ = nullptr;
  size_t findings_end_ = 0;
  MailText out_{kAnswerColumns};
};

}  // namespace

std::string answer_text(const PatchAnswer& answer) {
  std::vector<std::string> lines;
  for (size_t max_entries = 9; max_entries-- > 0 && (lines.empty() || lines.size() > kAnswerLines);)
    lines = AnswerWriter(answer, max_entries).lines();
  return fmt::format("{}\n", fmt::join(lines, "\n"));
}

}  // namespace o2lab
