// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/morning/nightly_report_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "base/files/installed.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "report/text/text.h"

namespace o2lab {
namespace {

template <class T>
std::vector<const T*> items_marked_new(const std::vector<T>& all) {
  std::vector<const T*> out;
  for (const T& one : all)
    if (one.is_new) out.push_back(&one);
  return out;
}

std::vector<const NightlyCase*> cases_without_verdict(const NightlyReport& nightly) {
  std::vector<const NightlyCase*> out = items_marked_new(nightly.cases);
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

void append_case_lines(std::string& out, const char* title,
                       const std::vector<const NightlyCase*>& nightly_cases) {
  for (const NightlyCase* one : nightly_cases) {
    out += fmt::format("{:<14}{}", title, label_of(one->key));
    if (!one->explanation.empty()) out += ": " + one->explanation;
    if (one->status_change_run_index)
      out += fmt::format(" (since {})", one->run_failure_rates[*one->status_change_run_index].run_id);
    out += "\n";
    if (one->status == CaseStatus::new_failure || one->status == CaseStatus::no_verdict)
      out += fmt::format("{:<14}{}\n", "", to_truncated_line(one->linked_result.reason, 160));
  }
}

}  // namespace

std::string text_of(const DurationChange& change) {
  const bool slower = change.shift.median > 0;
  const Range& range = change.shift.confidence_interval;
  return fmt::format("{}: {} by {:.2f} s ({:.2f} to {:.2f} s), at least {:.2f} s", change.interval_name,
                     slower ? "slower" : "faster", std::abs(change.shift.median),
                     median(change.seconds_before), median(change.seconds_after),
                     slower ? range.low : -range.high);
}

std::string text_of(const GrownCost& cost) {
  const bool reported_before = !cost.is_new && cost.comparison.is_unaccepted_growth();
  return fmt::format("{}: {}{}", label_of(cost.key), cost.comparison.change_text(),
                     reported_before ? " (reported before)" : "");
}

std::string occurrences_text(const NightlyKernelReport& report) {
  return fmt::format("{} on {}, in {}", report.occurrence_count, fmt::join(report.nodes, ", "),
                     abbreviated_list(report.cases));
}

std::string nightly_report_headline(const NightlyReport& nightly) {
  if (nightly.runs.empty()) return "Nothing ran";
  std::vector<std::string> parts;
  const auto add = [&](size_t n, const char* one, const char* plural) {
    if (n > 0) parts.push_back(count_with_noun(n, one, plural));
  };
  add(nightly.unfinished_run_ids.size(), "run did not finish", "runs did not finish");
  add(nightly.cases_with_status(CaseStatus::new_failure).size(), "new failure", "new failures");
  add(cases_without_verdict(nightly).size(), "case lost its verdict", "cases lost their verdict");
  add(items_marked_new(nightly.duration_changes.slower).size(), "slowdown", "slowdowns");
  add(items_marked_new(nightly.grown_costs).size(), "grown cost", "grown costs");
  add(items_marked_new(nightly.kernel_reports).size(), "new kernel report", "new kernel reports");
  const size_t newly_skipped = items_marked_new(nightly.missing_cases).size();
  add(newly_skipped, "case is now skipped", "cases are now skipped");
  const bool has_news = !parts.empty();
  if (has_news) parts = {fmt::format("{}", fmt::join(parts, ", "))};
  add(nightly.cases_with_status(CaseStatus::still_failing).size(), "still failing", "still failing");
  add(static_cast<size_t>(std::ranges::count_if(nightly.missing_cases, &MissingCase::is_lost)) -
          newly_skipped,
      "still skipped", "still skipped");
  if (!has_news) parts.emplace_back(parts.empty() ? "Nothing new" : "nothing new");
  return fmt::format("{}", fmt::join(parts, "; "));
}

std::string nightly_report_text(const NightlyReport& nightly) {
  std::string out;
  for (const std::string& id : nightly.unfinished_run_ids) out += fmt::format("{:<14}{}\n", "unfinished", id);
  append_case_lines(out, "new failure", nightly.cases_with_status(CaseStatus::new_failure));
  append_case_lines(out, "no verdict", nightly.cases_with_status(CaseStatus::no_verdict));
  for (const auto* times : {&nightly.duration_changes.slower, &nightly.duration_changes.faster})
    for (const DurationChange& time : *times)
      out += fmt::format("{:<14}{}, {}{}\n", time.shift.median > 0 ? "slower" : "faster", label_of(time.key),
                         text_of(time), time.is_new ? "" : " (reported before)");
  for (const GrownCost& cost : nightly.grown_costs)
    out += fmt::format("{:<14}{}\n", "costs more", text_of(cost));
  for (const NightlyKernelReport& report : nightly.kernel_reports)
    out += fmt::format("{:<14}{}: {}{}\n", report.is_new ? "new report" : "known report",
                       report.fingerprint.title, occurrences_text(report),
                       report.is_new ? "" : " (since " + report.first_seen_run_id + ")");
  append_case_lines(out, "still failing", nightly.cases_with_status(CaseStatus::still_failing));
  append_case_lines(out, "known failure", nightly.cases_with_status(CaseStatus::known_failure));
  append_case_lines(out, "fixed", nightly.cases_with_status(CaseStatus::fixed));
  append_case_lines(out, "flaky", nightly.cases_with_status(CaseStatus::flaky));
  for (const NightlyCase& one : nightly.cases)
    for (const std::string& reason : one.retry_reasons)
      out += fmt::format("{:<14}{}: {}\n", "retried", label_of(one.key), to_truncated_line(reason, 160));
  for (const MissingCase* one : items_marked_new(nightly.missing_cases))
    out += fmt::format("{:<14}{}: {}\n", "now skipped", label_of(one->key), one->skip_reason);
  for (const MissingCase& one : nightly.missing_configurations)
    out += fmt::format("{:<14}nothing on {} (last {})\n", "did not run", label_of(one.key), one.last_run_id);
  constexpr size_t shown = 10;
  for (size_t i = 0; i < std::min(shown, nightly.missing_cases.size()); ++i)
    out += fmt::format("{:<14}{} (last {})\n", "did not run", label_of(nightly.missing_cases[i].key),
                       nightly.missing_cases[i].last_run_id);
  if (nightly.missing_cases.size() > shown)
    out += fmt::format("{:<14}and {} more\n", "", nightly.missing_cases.size() - shown);
  if (!nightly.unchecked.empty()) out += fmt::format("{:<14}{}\n", "not checked", nightly.unchecked);
  return to_valid_utf8(out);
}

std::string nightly_report_paragraph(const NightlyReport& nightly) {
  std::string out = nightly_report_headline(nightly);
  std::vector<std::string> details;
  if (!nightly.unfinished_run_ids.empty())
    details.push_back("unfinished: " + abbreviated_list(nightly.unfinished_run_ids));
  if (const auto failures = nightly.cases_with_status(CaseStatus::new_failure); !failures.empty())
    details.push_back("failing: " + abbreviated_list(names_of(failures)));
  if (const auto without = cases_without_verdict(nightly); !without.empty())
    details.push_back("without a verdict: " + abbreviated_list(names_of(without)));
  std::vector<std::string> slower, costs, reports;
  for (const DurationChange* time : items_marked_new(nightly.duration_changes.slower))
    slower.push_back(label_of(time->key) + ", " + text_of(*time));
  if (!slower.empty()) details.push_back("slower: " + abbreviated_list(slower));
  for (const GrownCost* cost : items_marked_new(nightly.grown_costs)) costs.push_back(text_of(*cost));
  if (!costs.empty()) details.push_back("costs: " + abbreviated_list(costs));
  for (const NightlyKernelReport* report : items_marked_new(nightly.kernel_reports))
    reports.push_back(fmt::format("{} ({} times)", report->fingerprint.title, report->occurrence_count));
  if (!reports.empty()) details.push_back("reports: " + abbreviated_list(reports));
  if (!details.empty()) out += fmt::format(" ({})", fmt::join(details, "; "));

  int64_t passed = 0, failed = 0, skipped = 0;
  std::vector<std::string> flavours;
  for (const StoredRun& run : nightly.runs) {
    passed += run.passed;
    failed += run.failed;
    skipped += run.skipped;
    if (std::find(flavours.begin(), flavours.end(), kernel_name_for_users(run.flavour)) == flavours.end())
      flavours.push_back(kernel_name_for_users(run.flavour));
  }
  out += fmt::format(". {} passed, {} failed, {} skipped in {} on {}", passed, failed, skipped,
                     count_with_noun(nightly.runs.size(), "run", "runs"), fmt::join(flavours, ", "));
  std::vector<std::string> more;
  const auto add = [&](size_t n, const char* what) {
    if (n > 0) more.push_back(fmt::format("{} {}", n, what));
  };
  const size_t known = nightly.cases_with_status(CaseStatus::known_failure).size();
  add(known, known == 1 ? "known failure" : "known failures");
  add(nightly.cases_with_status(CaseStatus::fixed).size(), "fixed");
  add(nightly.cases_with_status(CaseStatus::flaky).size(), "flaky");
  add(static_cast<size_t>(std::ranges::count_if(
          nightly.cases, [](const NightlyCase& one) { return !one.retry_reasons.empty(); })),
      "retried");
  add(nightly.missing_cases.size(), "did not run");
  if (!more.empty()) out += fmt::format("; {}", fmt::join(more, ", "));
  for (const MissingCase& one : nightly.missing_configurations) out += ", nothing on " + label_of(one.key);
  return to_truncated_line(out, 4000) + ".";
}

std::string nightly_report_mail(const NightlyReport& nightly, const std::string& page) {
  const std::string unchecked = nightly.unchecked.empty() ? "" : " Not checked: " + nightly.unchecked + ".";
  return wrap_words(nightly_report_paragraph(nightly) + unchecked + " Page: " + page, 78);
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
