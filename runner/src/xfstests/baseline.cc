// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/baseline.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "base/error.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "judge/case_skip.h"
#include "report/outcome.h"
#include "xfstests/test_verdict.h"

namespace o2lab {

namespace {

using OutcomeKind = XfstestOutcome::Kind;
constexpr std::array<std::string_view, 4> kOutcomeNames{"pass", "fail", "skip", "timeout"};

std::string as_baseline_field(const std::string& text) {
  std::string field = to_truncated_line(first_line(text));
  std::ranges::replace(field, '\t', ' ');
  return field;
}

bool is_unstable_failure(const XfstestOutcome& outcome) {
  return outcome.kind == OutcomeKind::fail && outcome.note.starts_with(kUnstableXfstestNote);
}

}  // namespace

std::optional<XfstestOutcome> outcome_of_xfstest(const CaseResult& result) {
  const std::string note = result.messages.empty() ? "" : as_baseline_field(result.messages.front().text);
  if (result.verdict == Verdict::pass) return XfstestOutcome{};
  if (only_exceeded_time_limit(result)) return XfstestOutcome{OutcomeKind::timeout};
  if (result.verdict == Verdict::fail)
    return XfstestOutcome{OutcomeKind::fail, xfstest_symptoms(result), note};
  if (was_skipped_by_its_body(result) && !is_skipped_for_budget(result))
    return XfstestOutcome{OutcomeKind::skip, {}, note};
  return std::nullopt;
}

XfstestsBaseline parse_xfstests_baseline(const std::string& text, const std::string& file) {
  XfstestsBaseline out;
  int number = 0;
  for (const std::string& line : split_lines(text)) {
    ++number;
    if (trimmed(line).empty() || line.starts_with('#')) continue;
    std::vector<std::string> fields = split_at(line, '\t');
    fields.resize(std::max<size_t>(fields.size(), 5));
    const auto* const kind = std::ranges::find(kOutcomeNames, fields[2]);
    if (kind == kOutcomeNames.end())
      fail(
          ErrorKind::input,
          "{}:{}: expected CONFIGURATION, TEST and pass, fail, skip or timeout, separated by tabs: use the xfstests.tsv of a run",
          file, number);
    XfstestOutcome outcome{static_cast<OutcomeKind>(kind - kOutcomeNames.begin()), split_words(fields[3]),
                           fields[4]};
    // Earlier releases wrote this digest for every exit status.
    std::ranges::replace(outcome.symptoms, std::string("status:e3b0c442"), std::string("status"));
    if (outcome.kind == OutcomeKind::fail && outcome.symptoms.empty())
      fail(ErrorKind::input, "{}:{}: a failure needs its symptoms in the fourth field, such as output", file,
           number);
    if (!out.emplace(XfstestName{fields[0], fields[1]}, outcome).second)
      fail(ErrorKind::input, "{}:{}: {} is listed twice for {}: remove one line", file, number, fields[1],
           fields[0]);
  }
  return out;
}

std::string format_xfstests_baseline(const XfstestsBaseline& baseline, const std::string& kernel) {
  std::string out = fmt::format("# xfstests on {}\n# configuration, test, outcome, symptoms, note\n", kernel);
  for (const auto& [name, outcome] : baseline)
    out += trimmed(fmt::format("{}\t{}\t{}\t{}\t{}", name.configuration, name.test,
                               kOutcomeNames.at(static_cast<size_t>(outcome.kind)),
                               fmt::join(outcome.symptoms, " "), outcome.note)) +
           "\n";
  return out;
}

bool is_failure_in_baseline(const XfstestsBaseline& baseline, const XfstestName& name,
                            const XfstestOutcome& outcome) {
  const auto entry = baseline.find(name);
  if (entry == baseline.end() || entry->second.kind != OutcomeKind::fail ||
      outcome.kind != OutcomeKind::fail || outcome.symptoms.empty())
    return false;
  return std::ranges::all_of(outcome.symptoms, [&](const std::string& symptom) {
    return std::ranges::any_of(entry->second.symptoms, [&](const std::string& known) {
      return symptom == known || symptom.starts_with(known + ":");
    });
  });
}

XfstestsBaseline with_unstable_entries(XfstestsBaseline outcomes, const XfstestsBaseline& baseline) {
  for (auto& [name, outcome] : outcomes)
    if (const auto entry = baseline.find(name);
        entry != baseline.end() && is_unstable_failure(entry->second) &&
        (outcome.kind == OutcomeKind::pass || is_failure_in_baseline(baseline, name, outcome)))
      outcome = entry->second;
  return outcomes;
}

XfstestChange change_from_baseline(const XfstestsBaseline& baseline, const XfstestName& name,
                                   const XfstestOutcome& outcome) {
  const auto entry = baseline.find(name);
  // Whether a test ends in time depends on the host.
  if (entry == baseline.end() || entry->second.kind == OutcomeKind::timeout) return XfstestChange::unknown;
  const OutcomeKind before = entry->second.kind;
  if (before == OutcomeKind::skip)
    return outcome.kind == OutcomeKind::skip ? XfstestChange::none : XfstestChange::unknown;
  if (outcome.kind == OutcomeKind::skip) return XfstestChange::not_run;
  if (outcome.kind == OutcomeKind::pass) {
    if (before == OutcomeKind::pass) return XfstestChange::none;
    // A pass is no evidence of a fix if the test has failed only sometimes.
    return is_unstable_failure(entry->second) ? XfstestChange::unknown : XfstestChange::fixed;
  }
  return is_failure_in_baseline(baseline, name, outcome) ? XfstestChange::none : XfstestChange::broken;
}

bool is_difference(XfstestChange change) {
  return change != XfstestChange::none && change != XfstestChange::unknown;
}

}  // namespace o2lab
