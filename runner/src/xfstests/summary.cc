// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/summary.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/count_text.h"
#include "base/text/pattern.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

using Kind = XfstestOutcome::Kind;
using TestNames = std::vector<std::string>;
constexpr size_t kMailColumns = 72;

/// All runs of one test.
struct RunsOfXfstest {
  std::vector<XfstestOutcome> outcomes{};
  std::string missing_reason{};  ///< why a run has no outcome

  /// A failure counts before a timeout, and that before a pass. A known failure must not hide a new one.
  const XfstestOutcome& worst(const XfstestsBaseline& baseline = {}, const XfstestName& name = {}) const {
    return *std::ranges::max_element(outcomes, {}, [&](const XfstestOutcome& one) {
      if (one.kind == Kind::fail) return is_failure_in_baseline(baseline, name, one) ? 2 : 4;
      return one.kind == Kind::timeout ? 3 : one.kind == Kind::pass ? 1 : 0;
    });
  }
};

std::map<XfstestName, RunsOfXfstest> runs_by_xfstest(const std::vector<CaseResult>& results) {
  std::map<XfstestName, RunsOfXfstest> out;
  for (const CaseResult& result : results) {
    RunsOfXfstest& runs = out[split_xfstest_name(result.name)];
    if (const std::optional<XfstestOutcome> outcome = outcome_of_xfstest(result))
      runs.outcomes.push_back(*outcome);
    else
      runs.missing_reason = result.verdict == Verdict::error ? "infrastructure error" : result.reason();
  }
  return out;
}

std::string wrapped_test_names(const TestNames& names, const std::string& indent) {
  std::string out, line;
  for (const std::string& name : names) {
    if (!line.empty() && indent.size() + line.size() + name.size() >= kMailColumns)
      out += indent + std::exchange(line, "") + "\n";
    line += (line.empty() ? "" : " ") + name;
  }
  return line.empty() ? out : out + indent + line + "\n";
}

/// The tests of one configuration, sorted into the groups of the summary.
class SummarySection {
 public:
  void add(const XfstestName& name, const RunsOfXfstest& runs, const XfstestsBaseline& baseline) {
    ++total_;
    if (runs.outcomes.empty()) return add_not_run(runs.missing_reason, name.test);
    const XfstestOutcome& worst = runs.worst(baseline, name);
    const XfstestChange change = change_from_baseline(baseline, name, worst);
    const bool has_failure_in_baseline = baseline.contains(name) && baseline.at(name).kind == Kind::fail;
    const bool is_stable = std::ranges::all_of(runs.outcomes, [&](const XfstestOutcome& one) {
      return one.kind == worst.kind && change_from_baseline(baseline, name, one) == change &&
             (change != XfstestChange::broken || one.symptoms == worst.symptoms || !has_failure_in_baseline);
    });
    const std::string described =
        fmt::format("{}: {}", name.test, worst.kind == Kind::timeout ? "over the time limit" : worst.note);
    if (!is_stable)
      unstable_.push_back(fmt::format("{}: {}", name.test, sequence_of(runs)));
    else if (is_difference(change) && runs.outcomes.size() < 2)
      unconfirmed_.push_back(fmt::format("{}: {}", name.test, sequence_of(runs)));
    else if (change == XfstestChange::fixed)
      fixed_.push_back(name.test);
    else if (change == XfstestChange::broken)
      broken_.push_back(described);
    else if (change == XfstestChange::not_run)
      newly_skipped_.push_back(described);
    else if (worst.kind == Kind::skip)
      add_not_run(worst.note, name.test);
    else if (worst.kind == Kind::timeout)
      timed_out_.push_back(name.test);
    else if (change == XfstestChange::unknown && worst.kind == Kind::fail)
      unknown_failures_.push_back(described);
    else if (change == XfstestChange::unknown)
      unknown_passes_.push_back(name.test);
    else if (worst.kind == Kind::fail)
      known_failures_.push_back(name.test);
    else
      ++unchanged_passes_;
  }

  std::string text(const std::string& configuration) const {
    std::string out =
        fmt::format("Configuration {}: {}\n", configuration, format_count_with_noun(total_, "test"));
    out += fmt::format("  Fixed: {}\n", fixed_.size()) + wrapped_test_names(fixed_, "    ");
    out += fmt::format("  Broken: {}\n", broken_.size()) + one_per_line(broken_);
    out += optional_group("Unstable, with different outcomes in this run", unstable_);
    out += optional_group("Different from the baseline, but not rerun", unconfirmed_);
    out += optional_group("Newly skipped", newly_skipped_);
    out += fmt::format("  Unchanged: {} pass, {} fail\n", unchanged_passes_, known_failures_.size()) +
           wrapped_test_names(known_failures_, "    ");
    if (!unknown_passes_.empty() || !unknown_failures_.empty())
      out += fmt::format("  No verdict in the baseline: {} pass, {} fail\n", unknown_passes_.size(),
                         unknown_failures_.size()) +
             one_per_line(unknown_failures_) + few_names("    pass:", unknown_passes_);
    if (!timed_out_.empty())
      out += fmt::format("  Over the time limit: {}\n", timed_out_.size()) +
             wrapped_test_names(timed_out_, "    ");
    return out + not_run_by_reason();
  }

 private:
  /// Reasons often contain the number of their test or a size.
  void add_not_run(const std::string& reason, const std::string& test) {
    static const Pattern number("\\b[0-9]{3,}\\b");
    not_run_[number.replace_all(reason, "N")].push_back(test);
  }

  static std::string sequence_of(const RunsOfXfstest& runs) {
    std::string out;
    for (const XfstestOutcome& one : runs.outcomes) {
      out += out.empty() ? "" : ", then ";
      if (one.kind == Kind::pass) out += "passed";
      if (one.kind == Kind::timeout) out += "over the time limit";
      if (one.kind == Kind::fail) out += "failed (" + one.note + ")";
      if (one.kind == Kind::skip) out += "skipped (" + one.note + ")";
    }
    return out;
  }

  static std::string one_per_line(const std::vector<std::string>& lines) {
    std::string out;
    for (const std::string& line : lines) out += "    " + line + "\n";
    return out;
  }

  static std::string optional_group(const char* title, const std::vector<std::string>& lines) {
    return lines.empty() ? "" : fmt::format("  {}: {}\n", title, lines.size()) + one_per_line(lines);
  }

  static std::string few_names(const std::string& label, const TestNames& names) {
    constexpr size_t kMaxNames = 10;
    if (names.empty() || names.size() > kMaxNames) return "";
    return wrapped_test_names(names, std::string(label.size() + 1, ' ')).replace(0, label.size(), label);
  }

  std::string not_run_by_reason() const {
    std::vector<std::pair<std::string, TestNames>> reasons(not_run_.begin(), not_run_.end());
    std::ranges::stable_sort(reasons, std::greater(), [](const auto& one) { return one.second.size(); });
    std::string lines;
    size_t count = 0;
    for (const auto& [reason, tests] : reasons) {
      count += tests.size();
      lines += fmt::format("  {:5} {}\n", tests.size(), reason);
    }
    return fmt::format("  Not run: {}\n", count) + lines;
  }

  size_t total_ = 0, unchanged_passes_ = 0;
  TestNames fixed_, known_failures_, unknown_passes_, timed_out_;
  std::vector<std::string> broken_, unstable_, unconfirmed_, newly_skipped_, unknown_failures_;
  std::map<std::string, TestNames> not_run_;
};

}  // namespace

XfstestsBaseline outcomes_of_xfstests(const std::vector<CaseResult>& results) {
  XfstestsBaseline out;
  for (const auto& [name, runs] : runs_by_xfstest(results)) {
    if (runs.outcomes.empty()) continue;
    XfstestOutcome& outcome = out[name] = runs.worst();
    if (outcome.kind != Kind::pass &&
        std::ranges::count(runs.outcomes, Kind::pass, &XfstestOutcome::kind) > 0)
      outcome.note = trimmed(fmt::format("{} {}", kUnstableXfstestNote, outcome.note));
  }
  return out;
}

std::vector<std::string> newly_skipped_xfstests(const std::vector<CaseResult>& results,
                                                const XfstestsBaseline& baseline) {
  std::vector<std::string> out;
  for (const auto& [name, runs] : runs_by_xfstest(results))
    if (!runs.outcomes.empty() &&
        change_from_baseline(baseline, name, runs.worst()) == XfstestChange::not_run)
      out.push_back(name.configuration + "/" + name.test);
  return out;
}

std::string xfstests_summary(const std::vector<CaseResult>& results, const XfstestsBaseline& baseline) {
  std::map<std::string, SummarySection> sections;
  for (const auto& [name, runs] : runs_by_xfstest(results))
    sections[name.configuration].add(name, runs, baseline);
  std::string out;
  for (const auto& [configuration, section] : sections) out += "\n" + section.text(configuration);
  return out;
}

}  // namespace o2lab
