// SPDX-License-Identifier: GPL-2.0-or-later
// The words of the answer of `o2lab try`.
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "commands/try/mail_text.h"
#include "commands/try/patch_answer.h"

namespace o2lab {

namespace {

/// Of a kernel of the flavour lab: README.md, "Figures and limits".
constexpr unsigned kWholeKernelCpuMinutes = 24;

constexpr const char* kNoProbes =
    "It is unknown whether a case ran the change: macros, types, init code and vmlinux take no probes.";

std::string so_many(size_t count, const char* thing) {
  return fmt::format("{} {}{}", count, thing, count == 1 ? "" : "s");
}

std::string duration_text(double hours) {
  if (hours < 1) return so_many(static_cast<size_t>(std::max(1.0, std::ceil(60 * hours))), "minute");
  return fmt::format("{:.1f} hours", std::ceil(10 * hours) / 10);
}

/// Writes the answer with at most `room` entries in each list; with 0, without what is not needed.
class AnswerWriter {
 public:
  AnswerWriter(const PatchAnswer& answer, size_t room)
      : answer_(answer), found_(answer.findings), verdict_(verdict_on_parts(answer)), room_(room) {}

  std::vector<std::string> lines() {
    reservations();
    verdict();
    new_findings();
    other_differences();
    if (!answer_.version.empty() && !found_.compared.empty()) changed_lines();
    list("New from the compiler:", answer_.warnings);
    out_.gap();
    findings_end_ = out_.lines().size();
    about_patch();
    about_base();
    about_the_rest();
    out_.command("To repeat: " + answer_.repeat, "");
    std::vector<std::string> all = out_.lines();
    // Only endless names and titles come to this. The verdict, the base and the command stay.
    while (room_ == 0 && all.size() > kAnswerLines)
      all.erase(all.begin() + static_cast<std::ptrdiff_t>(--findings_end_));
    return all;
  }

 private:
  const char* it() const { return answer_.posting.titles.size() == 1 ? "the patch" : "the series"; }

  bool probes_tell() const {
    return std::ranges::any_of(answer_.lines,
                               [](const LineRun& run) { return run.measured || !run.cases.empty(); });
  }

  std::string patch_named(size_t number) const {
    const std::vector<std::string>& titles = answer_.posting.titles;
    return fmt::format("Patch {} of {}, \"{}\",", number, titles.size(), titles.at(number - 1));
  }

  void quote(const std::string& text) {
    out_.gap();
    out_.quote(text, room_ > 0 ? 3 : 2);
    out_.gap();
  }

  void list(const std::string& heading, const std::vector<std::string>& entries) {
    if (entries.empty()) return;
    out_.gap();
    if (room_ == 0 && !heading.empty())
      return out_.say(fmt::format("{} {} entries; see --json.", heading, entries.size()));
    out_.say(heading);
    const size_t shown =
        entries.size() == room_ + 1 ? entries.size() : std::min(std::max<size_t>(room_, 1), entries.size());
    for (size_t i = 0; i < shown; ++i) out_.quote(entries[i], 2);
    if (shown < entries.size()) out_.quote(fmt::format("and {} more", entries.size() - shown));
    out_.gap();
  }

  const Difference* first(bool worse, Difference::State state) {
    const auto at = std::ranges::find_if(
        found_.differences, [&](const Difference& one) { return one.worse == worse && one.state == state; });
    return told_ = at == found_.differences.end() ? nullptr : &*at;
  }

  void reservations() {
    if (answer_.interrupted) out_.say("Interrupted. This is what was known by then.");
    if (verdict_on(answer_) != verdict_)
      out_.say(fmt::format("Inconclusive: the series lacks part {}. For the other parts:",
                           answer_.posting.missing),
               2);
    out_.gap();
  }

  void verdict() {
    const PatchFit& fit = answer_.fit;
    switch (verdict_) {
      case PatchVerdict::breaks:
        return sure_difference(*first(true, Difference::State::sure));
      case PatchVerdict::mends:
        return sure_difference(*first(false, Difference::State::sure));
      case PatchVerdict::cannot_tell:
        return inconclusive();
      case PatchVerdict::no_difference:
        return no_difference();
      case PatchVerdict::not_run:
        return out_.say(fmt::format(
            "No case ran a line that {} changes{}. So this shows only that it compiles, and that {} end{} as without it.",
            it(), std::ranges::all_of(answer_.lines, &LineRun::measured) ? "" : ", as far as probes can tell",
            so_many(found_.compared.size(), "case"), found_.compared.size() == 1 ? "s" : ""));
      case PatchVerdict::no_change:
        return out_.say("It changes no code. Nothing was run.");
      case PatchVerdict::same_kernel:
        return out_.say(
            "No case ran it: the base does not compile this change, or makes the same code of it. Kernel and modules are the same with and without.");
      case PatchVerdict::in_already:
        return out_.say("It is in the base already. Nothing was run.");
      case PatchVerdict::does_not_apply:
        out_.say(answer_.posting.titles.size() == 1
                     ? "It does not apply:"
                     : "It does not apply, and no part is tried without the others. " +
                           patch_named(fit.patch) + " fails:");
        quote(fit.reason);
        return out_.say("Name the kernel that it was made for by --base.");
      case PatchVerdict::does_not_compile:
        out_.say("It does not compile:");
        return quote(answer_.compile_error);
      case PatchVerdict::needs_whole_kernel:
        out_.say(fmt::format(
            "Inconclusive: it needs a whole kernel. The first takes about {} minutes to compile on this host; --whole does that. It changes:",
            (kWholeKernelCpuMinutes + answer_.cpus - 1) / answer_.cpus));
        return list("", fit.outside);
      case PatchVerdict::held_back:
        return out_.say(fmt::format(
            "Not tried: it changes {}, whose commands would run on this host. Read it, then try it by hand.",
            answer_.held_back));
      case PatchVerdict::host_failed:
        out_.say("No verdict: this host could not run all cases:");
        return quote(answer_.stopped.empty() ? unjudged_words() : answer_.stopped);
    }
  }

  std::string unjudged_words() const {
    const CaseResult& one = *std::ranges::max_element(found_.unjudged, {}, &CaseResult::verdict);
    return one.full_name() + ": " + main_failure_of(one);
  }

  void sure_difference(const Difference& one) {
    const std::string more =
        one.alike.empty() ? "" : fmt::format(", and {} more that failed in the same way", one.alike.size());
    out_.say(fmt::format("It {} {}{}{}", one.worse ? "breaks" : "fixes", one.failure.full_name(), more,
                         one.worse ? ":" : fmt::format(". Without {}:", it())));
    quote(summary_of(one.finding));
    if (found_.first_blamed > 0)
      out_.say(found_.first_blamed == found_.last_blamed
                   ? patch_named(found_.first_blamed) + " brings it."
                   : fmt::format("One of patches {} to {} brings it; the steps between do not compile.",
                                 found_.first_blamed, found_.last_blamed),
               3);
    const auto& [without, with] = one.tally.paired;
    out_.say(fmt::format(
        "Repeated, it failed {} of {} times with {}, {} of {} without{}.{}", with.failed, with.ran, it(),
        without.failed, without.ran, one.fails_otherwise ? " (where it fails in another way)" : "",
        answer_.way.empty()
            ? ""
            : " To see it, on " + so_many(static_cast<size_t>(one.failure.nodes), "node") + ":"));
    out_.gap();
    for (const std::string& step : answer_.way) out_.command(step, "  ");
    out_.gap();
  }

  void no_difference() {
    const bool has_remarks = std::ranges::count(found_.one_sided, kWithPatch, &OneSidedFinding::side) > 0;
    out_.say(fmt::format("No difference in {}{}. {}", so_many(found_.compared.size(), "case"),
                         has_remarks ? ", apart from what is probably chance" : "",
                         probes_tell() ? "" : kNoProbes));
  }

  void inconclusive() {
    using State = Difference::State;
    for (const State state : {State::unsure, State::unrepeated})
      if (const Difference* one = first(true, state)) return unsure_difference(*one);
    if (const Difference* one = first(true, State::not_reached)) return changed_failure(*one);
    if (!found_.unjudged.empty()) {
      out_.say("Inconclusive: a case was skipped on one side only:");
      return quote(unjudged_words());
    }
    if (!found_.unreached.empty())
      return out_.say("Inconclusive: without it, the suite ends before a test that fails.");
    for (const Difference& one : found_.differences)
      if (one.is_open() && one.given_up)
        return out_.say(
            fmt::format("Inconclusive: the repetitions of {} gave no verdict.", one.failure.full_name()));
    if (!found_.none_passed || found_.not_run > 0)
      return out_.say("Inconclusive: too few cases have run with and without it.");
    out_.say(fmt::format("Inconclusive: no case passed, with {} or without.", it()));
    quote(found_.first_failure);
  }

  void unsure_difference(const Difference& one) {
    const auto& [without, with] = one.tally.all;
    if (with.failed == 0)
      out_.say(fmt::format("Inconclusive: {} showed this in {} with {}, and never without:",
                           one.failure.full_name(), one.tally.count_text(kWithPatch), it()));
    else
      out_.say(fmt::format(
          "Inconclusive: {} failed {}{} of {} times with {}, {} of {} without:", one.failure.full_name(),
          one.tally.id ? "like this " : "", with.failed, with.ran, it(), without.failed, without.ran));
    quote(summary_of(one.finding));
    const std::string time = duration_text(hours_to_tell(one, answer_.labs));
    if (one.given_up)
      out_.say("Its repetitions gave no verdict.");
    else if (one.cut_short)
      out_.say(fmt::format("To be sure would have taken about {} more, {} on this host.",
                           so_many(static_cast<size_t>(one.pairs_needed - one.pairs_done()), "pair"), time));
    else
      out_.say(
          fmt::format("To be sure would take about {} on this host: --pairs {}.", time, one.pairs_needed));
  }

  void changed_failure(const Difference& one) {
    out_.say(
        fmt::format("Inconclusive: {} fails later or differently with {}:", one.failure.full_name(), it()));
    quote(summary_of(one.finding));
    out_.say("The base may have this fault too, hidden by its own failure:");
    quote(one.base_failure);
  }

  /// Lists each finding that was seen only with the patches once, the most severe first.
  void new_findings() {
    std::vector<const OneSidedFinding*> all;
    for (const OneSidedFinding& one : found_.one_sided)
      if (one.side == kWithPatch &&
          (told_ == nullptr || !told_->worse || one.tally.id != id_of(told_->finding)))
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
    list(fmt::format("{} only with {}:", told_ != nullptr && told_->worse ? "Also seen" : "Seen", it()),
         entries);
  }

  void other_differences() {
    using State = Difference::State;
    std::vector<std::string> entries;
    for (const bool worse : {true, false})
      for (const Difference& one : found_.differences) {
        const bool sure = one.state == State::sure;
        if (&one == told_ || one.worse != worse || one.state == State::chance || (!worse && !sure)) continue;
        entries.push_back(fmt::format("{} {}",
                                      !worse                            ? "fixed:"
                                      : sure                            ? "broken:"
                                      : one.state == State::not_reached ? "fails differently:"
                                                                        : "failed, not sure:",
                                      one.failure.full_name()));
      }
    for (const std::string& test : found_.unreached)
      entries.push_back("failed, not reached without: " + test);
    list("Other differences:", entries);
  }

  /// Neighbours in one function as one entry.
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

  void changed_lines() {
    const std::vector<LineRun>& all = answer_.lines;
    const auto ran = static_cast<size_t>(
        std::ranges::count_if(all, [](const LineRun& run) { return !run.cases.empty(); }));
    const auto missed = static_cast<size_t>(std::ranges::count_if(all, &LineRun::missed));
    const size_t unknown = all.size() - ran - missed;
    // A case that a failure has ended says little of what cases can run.
    if (verdict_ == PatchVerdict::breaks) return;
    out_.gap();
    if (!probes_tell() && verdict_ == PatchVerdict::no_difference) return;
    if (!probes_tell()) return out_.say(kNoProbes);
    const std::string rest = unknown == 0 ? "" : fmt::format(" Probes cannot tell of {}.", unknown);
    if (verdict_ == PatchVerdict::not_run) return list("", missed_ranges());
    const std::string count =
        fmt::format("Cases ran {} of {} of code.{}", ran, so_many(all.size(), "changed line"), rest);
    if (missed == 0 || room_ == 0) return out_.say(count);
    list(count + " No case ran:", missed_ranges());
  }

  std::string how_it_applies() const {
    const PatchFit& fit = answer_.fit;
    const std::string made_for =
        fit.made_for.empty() ? "" : fmt::format(" It was made for another {}.", fit.made_for);
    if (fit.outcome != "applies") return fit.outcome == "fails" ? made_for : "";
    std::vector<std::string> ways;
    if (fit.offset > 0) ways.push_back(so_many(static_cast<size_t>(fit.offset), "line") + " off");
    if (fit.fuzz > 0) ways.push_back(fmt::format("with fuzz {}", fit.fuzz));
    if (fit.loose_blanks) ways.emplace_back("only if blanks count as tabs");
    if (ways.empty()) return " It applies exactly.";
    return fmt::format(" It applies {}.{}", fmt::join(ways, ", "), room_ > 0 ? made_for : "");
  }

  void about_patch() {
    const Posting& posting = answer_.posting;
    const size_t count = posting.titles.size();
    out_.say(fmt::format("{}: {}", count == 1 ? "Patch" : fmt::format("Series of {}", count), posting.title),
             room_ > 0 ? 2 : 1);
    std::string text;
    if (!posting.missing.empty() && verdict_on(answer_) == verdict_)
      text += fmt::format(" Missing: part {}.", posting.missing);
    if (!posting.older_versions.empty())
      text += fmt::format(" This is v{}; v{} left out.", posting.version,
                          fmt::join(posting.older_versions, ", v"));
    else if (posting.version != 1)
      text += fmt::format(" This is v{}.", posting.version);
    if (posting.replies_with_diff > 0) text += " Diffs in replies are left out.";
    out_.say(text + how_it_applies(), 3);
    out_.say(fmt::format("{}", fmt::join(posting.remarks, " ")), room_ > 0 ? 4 : 1);
  }

  void about_base() {
    std::string text = "Base: " + (answer_.base_description.empty()
                                       ? answer_.base
                                       : fmt::format("{} ({})", answer_.base_description, answer_.base));
    if (!found_.compared.empty())
      text += fmt::format(
          "; {} on {}{}", so_many(found_.compared.size(), "case"),
          found_.least_nodes == found_.most_nodes ? "" : fmt::format("{} to ", found_.least_nodes),
          so_many(static_cast<size_t>(found_.most_nodes), "node"));
    if (!found_.fail_alike.empty())
      text += fmt::format(", {} failed with and without", found_.fail_alike.size());
    if (found_.not_run > 0) text += fmt::format("; {} more not run", found_.not_run);
    out_.say(text + ".", 2);
  }

  void about_the_rest() {
    std::vector<std::string> parts;
    if (const size_t cases = count_cases_left_out(answer_); cases > 0)
      parts.push_back(so_many(cases, "case") + " that the base cannot run");
    if (const size_t files = answer_.fit.left_out.size(); files > 0)
      parts.push_back(so_many(files, "file") + " outside the build");
    if (!parts.empty()) out_.say(fmt::format("Left out: {}.", fmt::join(parts, ", ")), 2);
    if (answer_.further_cases > 0)
      out_.say(fmt::format("--selection all has {} about this stack.",
                           so_many(answer_.further_cases, "further case")));
  }

  const PatchAnswer& answer_;
  const PatchFindings& found_;
  const PatchVerdict verdict_;
  const size_t room_;
  const Difference* told_ = nullptr;
  size_t findings_end_ = 0;
  MailText out_{kAnswerColumns};
};

}  // namespace

std::string answer_text(const PatchAnswer& answer) {
  std::vector<std::string> lines;
  for (size_t room = 9; room-- > 0 && (lines.empty() || lines.size() > kAnswerLines);)
    lines = AnswerWriter(answer, room).lines();
  return fmt::format("{}\n", fmt::join(lines, "\n"));
}

}  // namespace o2lab
