// SPDX-License-Identifier: GPL-2.0-or-later
#include "trials/expected_failures.h"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <algorithm>

#include "base/error.h"
#include "base/pattern.h"
#include "base/user_text.h"
#include "base/valid_text.h"

namespace o2lab {

namespace {

using Day = ExpectedFailures::Day;

std::string text_of(Day day) {
  return fmt::format("{:04}-{:02}-{:02}", static_cast<int>(day.year()), static_cast<unsigned>(day.month()),
                     static_cast<unsigned>(day.day()));
}

std::string text_in(const toml::table& table, const char* key, const std::string& place) {
  const toml::node* node = table.get(key);
  const auto value = node == nullptr ? std::optional<std::string>() : node->value_exact<std::string>();
  if (!value || value->find_first_not_of(" \t\n") == std::string::npos)
    fail(ErrorKind::input, "{}: {} = \"...\" is missing", place, key);
  return *value;
}

Day day_in(const toml::table& table, const char* key, const std::string& place) {
  const auto date = table[key].value_exact<toml::date>();
  if (!date) fail(ErrorKind::input, "{}: {} = YYYY-MM-DD is missing (no quotes)", place, key);
  return Day{std::chrono::year(date->year), std::chrono::month(date->month), std::chrono::day(date->day)};
}

void fail_case(CaseResult& result, const std::string& text) {
  if (result.verdict == Verdict::pass) {
    result.unexpected_pass = true;
    result.verdict = Verdict::fail;
    result.failure = FailureClass::expectation;
  }
  result.messages.insert(result.messages.begin(), {text, "", 0});
}

}  // namespace

ExpectedFailures::Day today() {
  return Day{std::chrono::floor<std::chrono::days>(std::chrono::system_clock::now())};
}

ExpectedFailures::ExpectedFailures(const fs::path& file, const std::vector<std::string>& cases, Day today,
                                   IsSince is_since)
    : today_(today), is_since_(std::move(is_since)) {
  toml::table root;
  try {
    root = toml::parse(read_text(file), file.native());
  } catch (const toml::parse_error& error) {
    fail(ErrorKind::input, "{}:{}: {}", file.native(), error.source().begin.line, error.description());
  }
  for (const auto& [key, value] : root)
    if (key.str() != "expected" || !value.is_array_of_tables())
      fail(ErrorKind::input, "{}:{}: only [[expected]] tables are allowed", file.native(),
           value.source().begin.line);
  const toml::array* list = root["expected"].as_array();
  if (list == nullptr) return;
  for (const toml::node& node : *list) {
    const toml::table& table = *node.as_table();
    Entry entry;
    entry.place = fmt::format("{}:{}", file.native(), table.source().begin.line);
    for (const auto& [key, value] : table)
      if (key != "case" && key != "kernel" && key != "since" && key != "before" && key != "verdict" &&
          key != "reason" && key != "link" && key != "expires")
        fail(ErrorKind::input, "{}: {}: use case, kernel, since, before, verdict, reason, link, expires",
             entry.place, key.str());
    entry.pattern = text_in(table, "case", entry.place);
    if (table.contains("kernel")) entry.kernel = text_in(table, "kernel", entry.place);
    if (table.contains("since")) entry.since = text_in(table, "since", entry.place);
    if (table.contains("before")) entry.before = text_in(table, "before", entry.place);
    if (table.contains("verdict")) entry.symptom.verdict = text_in(table, "verdict", entry.place);
    if (const std::string wrong = pattern_error(entry.symptom.verdict); !wrong.empty())
      fail(ErrorKind::input, "{}: verdict {}", entry.place, wrong);
    entry.reason = text_in(table, "reason", entry.place);
    entry.link = text_in(table, "link", entry.place);
    entry.expires = day_in(table, "expires", entry.place);
    // The tests of a suite have names only when it has run.
    if (!entry.pattern.starts_with("Suite.") &&
        std::none_of(cases.begin(), cases.end(),
                     [&](const std::string& name) { return pattern_matches(entry.pattern, name); }))
      fail(ErrorKind::input, "{}: no case is named {}: remove the entry", entry.place, entry.pattern);
    entries_.push_back(std::move(entry));
  }
}

const ExpectedFailures::Entry* ExpectedFailures::entry_for(const std::string& full_name,
                                                           const std::string& flavour) const {
  const auto at = std::find_if(entries_.begin(), entries_.end(), [&](const Entry& entry) {
    return pattern_matches(entry.pattern, full_name) && (entry.kernel.empty() || entry.kernel == flavour) &&
           (entry.since.empty() || is_since_(flavour, entry.since)) &&
           (entry.before.empty() || !is_since_(flavour, entry.before));
  });
  return at == entries_.end() ? nullptr : &*at;
}

bool ExpectedFailures::as_expected(CaseResult result) const {
  judge(result);
  return result.failed_as_expected();
}

void ExpectedFailures::judge_by_bugs(CaseResult& result) const {
  if (!unfixed_ || result.verdict != Verdict::fail) return;
  for (const Bug& bug : unfixed_(result.flavour))
    if (bug.case_name == result.full_name() && symptom_in(bug.symptom, result, {}) &&
        findings_beside(bug.symptom, result).empty())
      result.expected = fmt::format("{} (cases/bugs/{}/bug.toml)", bug.title, bug.id);
}

void ExpectedFailures::judge(CaseResult& result) const {
  if (!result.has_verdict()) return;
  const Entry* at = entry_for(result.full_name(), result.flavour);
  if (at == nullptr) return judge_by_bugs(result);
  if (at->expires < today_)
    return fail_case(result, fmt::format("{}: the expected failure expired on {}: {}", at->place,
                                         text_of(at->expires), at->why()));
  const bool passed = result.verdict == Verdict::pass;
  if (!passed && at->symptom != Symptom() && !symptom_in(at->symptom, result, {}))
    return fail_case(result, fmt::format("{}: failed, but no message matches {}: {}", at->place,
                                         at->symptom.verdict, at->why()));
  const std::vector<Finding> others =
      passed || at->symptom == Symptom() ? std::vector<Finding>() : findings_beside(at->symptom, result);
  if (!others.empty())
    return fail_case(result, fmt::format("{}: failed as known, but also by this: {} (known: {})", at->place,
                                         one_line(others.front().text), at->why()));
  result.expected = at->why();
  if (passed)
    fail_case(result,
              fmt::format("{}: passed, though expected to fail: remove the entry: {}", at->place, at->why()));
}

}  // namespace o2lab
