// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/morning_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "base/strings.h"
#include "base/valid_text.h"
#include "report/text.h"

namespace o2lab {
namespace {

template <class T>
std::vector<const T*> new_items(const std::vector<T>& all) {
  std::vector<const T*> out;
  for (const T& one : all)
    if (one.is_new) out.push_back(&one);
  return out;
}

std::vector<const NightlyCase*> cases_without_verdict(const NightlyReport& nightly) {
  std::vector<const NightlyCase*> out = new_items(nightly.cases);
  std::erase_if(out, [](const NightlyCase* one) { return one->status == CaseStatus::new_failure; });
  return out;
}

std::string count_with_noun(size_t n, const char* singular, const char* plural) {
  return fmt::format("{} {}", n, n == 1 ? singular : plural);
}

/// Joins at most three names with commas, and appends "and N more" if there are more.
std::string abbreviated_list(const std::vector<std::string>& names) {
  const size_t shown = std::min<size_t>(names.size(), 3);
  std::string out =
      fmt::format("{}", fmt::join(names.begin(), names.begin() + static_cast<std::ptrdiff_t>(shown), ", "));
  if (names.size() > shown) out += fmt::format(" and {} more", names.size() - shown);
  return out;
}

std::vector<std::string> names_of(const std::vector<const NightlyCase*>& nightly_cases) {
  std::vector<std::string> out;
  for (const NightlyCase* one : nightly_cases) out.push_back(label_of(one->key));
  return out;
}

void add_lines(std::string& out, const char* title, const std::vector<const NightlyCase*>& nightly_cases) {
  for (const NightlyCase* one : nightly_cases) {
    out += fmt::format("{:<14}{}", title, label_of(one->key));
    if (!one->why.empty()) out += ": " + one->why;
    if (one->since) out += fmt::format(" (since {})", one->runs[*one->since].id);
    out += "\n";
    if (one->status == CaseStatus::new_failure || one->status == CaseStatus::no_verdict)
      out += fmt::format("{:<14}{}\n", "", one_line(one->shown.reason, 160));
  }
}

}  // namespace

std::string text_of(const DurationChange& change) {
  const bool slower = change.shift.median > 0;
  const Range& range = change.shift.interval;
  return fmt::format("{}: {} by {:.2f} s ({:.2f} to {:.2f} s), at least {:.2f} s", change.name,
                     slower ? "slower" : "faster", std::abs(change.shift.median), median(change.before),
                     median(change.now), slower ? range.low : -range.high);
}

std::string occurrences_text(const NightlyKernelReport& report) {
  return fmt::format("{} on {}, in {}", report.count, fmt::join(report.nodes, ", "),
                     abbreviated_list(report.cases));
}

std::string nightly_report_headline(const NightlyReport& nightly) {
  if (nightly.night.empty()) return "Nothing ran";
  std::vector<std::string> parts;
  const auto add = [&](size_t n, const char* one, const char* plural) {
    if (n > 0) parts.push_back(count_with_noun(n, one, plural));
  };
  add(nightly.unfinished.size(), "run did not finish", "runs did not finish");
  add(nightly.of(CaseStatus::new_failure).size(), "new failure", "new failures");
  add(cases_without_verdict(nightly).size(), "case lost its verdict", "cases lost their verdict");
  add(new_items(nightly.times.slower).size(), "slowdown", "slowdowns");
  add(new_items(nightly.reports).size(), "new kernel report", "new kernel reports");
  return parts.empty() ? "Nothing new" : fmt::format("{}", fmt::join(parts, ", "));
}

std::string nightly_report_text(const NightlyReport& nightly) {
  std::string out;
  for (const std::string& id : nightly.unfinished) out += fmt::format("{:<14}{}\n", "unfinished", id);
  add_lines(out, "new failure", nightly.of(CaseStatus::new_failure));
  add_lines(out, "no verdict", nightly.of(CaseStatus::no_verdict));
  for (const auto* times : {&nightly.times.slower, &nightly.times.faster})
    for (const DurationChange& time : *times)
      out += fmt::format("{:<14}{}, {}{}\n", time.shift.median > 0 ? "slower" : "faster", label_of(time.key),
                         text_of(time), time.is_new ? "" : " (reported before)");
  for (const NightlyKernelReport& report : nightly.reports)
    out += fmt::format("{:<14}{}: {}{}\n", report.is_new ? "new report" : "known report",
                       report.fingerprint.title, occurrences_text(report),
                       report.is_new ? "" : " (since " + report.first_run + ")");
  add_lines(out, "still failing", nightly.of(CaseStatus::still_failing));
  add_lines(out, "known failure", nightly.of(CaseStatus::known_failure));
  add_lines(out, "fixed", nightly.of(CaseStatus::fixed));
  add_lines(out, "flaky", nightly.of(CaseStatus::flaky));
  for (const MissingCase& one : nightly.not_run)
    out += fmt::format("{:<14}nothing on {} (last {})\n", "did not run", label_of(one.key), one.run);
  constexpr size_t shown = 10;
  for (size_t i = 0; i < std::min(shown, nightly.missing.size()); ++i)
    out += fmt::format("{:<14}{} (last {})\n", "did not run", label_of(nightly.missing[i].key),
                       nightly.missing[i].run);
  if (nightly.missing.size() > shown)
    out += fmt::format("{:<14}and {} more\n", "", nightly.missing.size() - shown);
  return valid_utf8(out);
}

std::string nightly_report_mail(const NightlyReport& nightly, const std::string& page) {
  std::string out = nightly_report_headline(nightly);
  std::vector<std::string> details;
  if (!nightly.unfinished.empty()) details.push_back("unfinished: " + abbreviated_list(nightly.unfinished));
  if (const auto failures = nightly.of(CaseStatus::new_failure); !failures.empty())
    details.push_back("failing: " + abbreviated_list(names_of(failures)));
  if (const auto without = cases_without_verdict(nightly); !without.empty())
    details.push_back("without a verdict: " + abbreviated_list(names_of(without)));
  std::vector<std::string> slower, reports;
  for (const DurationChange* time : new_items(nightly.times.slower))
    slower.push_back(label_of(time->key) + ", " + text_of(*time));
  if (!slower.empty()) details.push_back("slower: " + abbreviated_list(slower));
  for (const NightlyKernelReport* report : new_items(nightly.reports))
    reports.push_back(fmt::format("{} ({} times)", report->fingerprint.title, report->count));
  if (!reports.empty()) details.push_back("reports: " + abbreviated_list(reports));
  if (!details.empty()) out += fmt::format(" ({})", fmt::join(details, "; "));

  int64_t passed = 0, failed = 0, skipped = 0;
  std::vector<std::string> flavours;
  for (const StoredRun& run : nightly.night) {
    passed += run.passed;
    failed += run.failed;
    skipped += run.skipped;
    if (std::find(flavours.begin(), flavours.end(), run.flavour) == flavours.end())
      flavours.push_back(run.flavour);
  }
  out += fmt::format(". {} passed, {} failed, {} skipped in {} on {}", passed, failed, skipped,
                     count_with_noun(nightly.night.size(), "run", "runs"), fmt::join(flavours, ", "));
  std::vector<std::string> more;
  const auto add = [&](size_t n, const char* what) {
    if (n > 0) more.push_back(fmt::format("{} {}", n, what));
  };
  add(nightly.of(CaseStatus::still_failing).size(), "still failing");
  add(nightly.of(CaseStatus::known_failure).size(), "failing as expected");
  add(nightly.of(CaseStatus::fixed).size(), "fixed");
  add(nightly.of(CaseStatus::flaky).size(), "flaky");
  add(nightly.missing.size(), "did not run");
  if (!more.empty()) out += fmt::format("; {}", fmt::join(more, ", "));
  for (const MissingCase& one : nightly.not_run) out += ", nothing on " + label_of(one.key);
  return wrap_words(one_line(out, 4000) + ". Page: " + page, 78);
}

std::string wrap_words(const std::string& text, size_t columns) {
  std::string out;
  size_t column = 0;
  for (const std::string& word : split_words(text)) {
    if (column > 0 && column + 1 + word.size() > columns) {
      out += '\n';
      column = 0;
    }
    if (column > 0) {
      out += ' ';
      ++column;
    }
    out += word;
    column += word.size();
  }
  return out + "\n";
}

}  // namespace o2lab
