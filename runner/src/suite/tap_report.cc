// SPDX-License-Identifier: GPL-2.0-or-later
#include "suite/tap_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "base/text/strings.h"
#include "base/text/valid_text.h"

namespace o2lab {

namespace {

bool starts_with_whole_word(std::string_view text, std::string_view word) {
  return text.starts_with(word) && (text.size() == word.size() || text[word.size()] == ' ');
}

/// Removes the number at the start of `text` and returns it.
std::optional<long> take_number(std::string_view& text) {
  long number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc()) return std::nullopt;
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  return number;
}

/// A TAP directive after the '#' of a result line: "SKIP reason" or "TODO reason". Any other text after a '#'
/// is part of the test's name, as in "fixes #12".
struct Directive {
  std::string word, reason;
};
Directive take_directive(std::string_view& text) {
  for (size_t at = text.find('#'); at != std::string_view::npos; at = text.find('#', at + 1)) {
    if (at == 0 || text[at - 1] != ' ') continue;
    const std::string all = trimmed(text.substr(at + 1));
    const size_t end = std::min(all.find_first_of(" :"), all.size());
    std::string word = all.substr(0, end);
    std::transform(word.begin(), word.end(), word.begin(),
                   [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    // Many programs write the SKIP directive as "Skipped:".
    if (word.starts_with("SKIP")) word = "SKIP";
    if (word == "XFAIL") word = "TODO";  // KTAP knows both
    if (word != "SKIP" && word != "TODO" && word != "TIMEOUT" && word != "ERROR") continue;
    text = text.substr(0, at);
    return {word, trimmed(std::string_view(all).substr(end), " :")};
  }
  return {};
}

/// One nesting level of the output: the top level, or an indented subtest.
struct SubtestNestingLevel {
  size_t indent = 0;
  std::string name;  ///< name of the subtest, from its line "# Subtest: NAME"
  std::optional<long> plan;
  long seen = 0;
  size_t first = 0;  ///< index in the report of the first test of this nesting level
};

class TapReader {
 public:
  void line(std::string_view text) {
    const size_t indent = std::min(text.find_first_not_of(' '), text.size());
    text.remove_prefix(indent);
    if (in_yaml_ && text == "...") {
      in_yaml_ = false;
      return;
    }
    in_yaml_ = in_yaml_ && (indent > 0 || text.empty());
    if (in_yaml_) return add_diagnostic(text);
    if (text == "---" && !out_.tests.empty() && indent > 0) {
      in_yaml_ = true;
    } else if (text.starts_with("TAP version ") || text.starts_with("KTAP version ")) {
      ktap_ = text.front() == 'K';
      is_tap_ = true;
      enter(indent);
    } else if (text.starts_with("1..")) {
      plan(indent, text.substr(3));
    } else if (starts_with_whole_word(text, "ok")) {
      test(indent, true, text.substr(2));
    } else if (starts_with_whole_word(text, "not ok")) {
      test(indent, false, text.substr(6));
    } else if (text.starts_with("# Subtest: ")) {
      // A "# Subtest:" line may have the indentation of the subtest or that of its parent test.
      subtest_ = trimmed(text.substr(11));
    } else if (text.starts_with('#')) {
      add_diagnostic(text.substr(1));
    } else if (text.starts_with("Bail out!")) {
      const std::string reason = trimmed(text.substr(9));
      out_.problems.push_back("the suite has bailed out" +
                              (reason.empty() ? "" : ": " + to_truncated_line(reason)));
      is_tap_ = true;
    }
  }

  TestReport finish() {
    while (!levels_.empty()) {
      // The output ended before the result line of this subtest.
      if (const SubtestNestingLevel& level = levels_.back(); !level.name.empty())
        for (size_t i = level.first; i < out_.tests.size(); ++i)
          out_.tests[i].name = level.name + "/" + out_.tests[i].name;
      leave();
    }
    if (!is_tap_) return {};
    if (out_.tests.empty() && out_.problems.empty() && !nothing_planned_)
      out_.problems.emplace_back("the output begins as TAP and has no test");
    make_names_unique(out_.tests);
    return std::move(out_);
  }

 private:
  SubtestNestingLevel& enter(size_t indent) {
    while (!levels_.empty() && levels_.back().indent > indent) leave();
    if (levels_.empty() || levels_.back().indent < indent) {
      levels_.push_back({indent, std::exchange(subtest_, {}), {}, 0, out_.tests.size()});
    }
    return levels_.back();
  }

  void leave() {
    const SubtestNestingLevel level = std::move(levels_.back());
    levels_.pop_back();
    if (level.plan && *level.plan != level.seen)
      out_.problems.push_back(fmt::format("{}{} tests were planned, {} have a result",
                                          level.name.empty() ? "" : level.name + ": ", *level.plan,
                                          level.seen));
    closed_subtest_start_ = level.first;
  }

  void plan(size_t indent, std::string_view text) {
    std::string_view rest = text;
    const Directive directive = take_directive(rest);
    const std::optional<long> tests = take_number(rest);
    if (!tests || !trimmed(rest).empty()) return;
    SubtestNestingLevel& level = enter(indent);
    level.plan = tests;
    is_tap_ = true;
    if (*tests != 0) return;
    nothing_planned_ = true;
    if (indent == 0 && directive.word == "SKIP")
      out_.tests.push_back({"all", TestResult::Outcome::skip, directive.reason, "", {}});
  }

  void test(size_t indent, bool ok, std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
    const std::optional<long> number = take_number(text);
    // An unnumbered line such as "ok then" does not prove that the output is TAP.
    if (!number && !is_tap_) return;
    is_tap_ = true;
    closed_subtest_start_ = out_.tests.size();
    SubtestNestingLevel& level = enter(indent);
    const size_t children =
        closed_subtest_start_;  // index of the first test of the subtest that this line summarises
    ++level.seen;
    TestResult result;
    const Directive directive = take_directive(text);
    result.name = to_truncated_line(trimmed(text, " -\t"));
    // The kernel's selftests put the test's name after the directive, as in "ok 3 # XFAIL name".
    if (result.name.empty() && directive.word == "TODO") result.name = to_truncated_line(directive.reason);
    if (result.name.empty()) result.name = fmt::format("test {}", number.value_or(level.seen));
    result.text = directive.word == "TODO" ? "" : directive.reason;
    if (!ok) result.outcome = TestResult::Outcome::fail;
    if (directive.word == "SKIP") result.outcome = TestResult::Outcome::skip;
    if (directive.word == "TODO" && !ok)
      result.known_failure_reason = directive.reason.empty() ? "marked as TODO" : directive.reason;
    if (!ok && ktap_ && !pending_diagnostics_.empty())
      result.text += (result.text.empty() ? "" : "\n") + pending_diagnostics_;
    pending_diagnostics_.clear();
    add_test(children, std::move(result));
  }

  /// Adds a test to the report. If the test is the summary line of a subtest, the subtest's own tests start
  /// at index `children`, and get the summary's name as a prefix. The summary itself is then kept only if it
  /// failed although none of these tests failed.
  void add_test(size_t children, TestResult result) {
    bool failed = false;
    for (size_t i = children; i < out_.tests.size(); ++i) {
      TestResult& child = out_.tests[i];
      child.name = result.name + "/" + child.name;
      if (!result.known_failure_reason.empty() && child.outcome == TestResult::Outcome::fail)
        child.known_failure_reason = result.known_failure_reason;
      failed = failed || child.outcome == TestResult::Outcome::fail;
    }
    diagnostics_follow_test_ = false;
    if (children < out_.tests.size() && (failed || result.outcome != TestResult::Outcome::fail)) return;
    diagnostics_follow_test_ = result.outcome == TestResult::Outcome::fail && !ktap_;
    out_.tests.push_back(std::move(result));
  }

  /// Stores a diagnostic line. In TAP it belongs to the previous test, in KTAP to the next one.
  void add_diagnostic(std::string_view text) {
    std::string& to = diagnostics_follow_test_ ? out_.tests.back().text : pending_diagnostics_;
    if ((!diagnostics_follow_test_ && !ktap_) || to.size() >= kMaxTestTextBytes) return;
    if (text.starts_with(' ')) text.remove_prefix(1);
    if (!to.empty()) to += '\n';
    to += text.substr(0, kMaxTestTextBytes - std::min(to.size(), kMaxTestTextBytes));
  }

  TestReport out_;
  std::vector<SubtestNestingLevel> levels_;
  std::string subtest_, pending_diagnostics_;
  size_t closed_subtest_start_ = 0;  ///< index of the first test of the most recently closed subtest
  bool is_tap_ = false, ktap_ = false, in_yaml_ = false, diagnostics_follow_test_ = false,
       nothing_planned_ = false;
};

}  // namespace

TestReport read_tap(std::string_view output) {
  constexpr std::string_view kBom = "\xEF\xBB\xBF";
  if (output.starts_with(kBom)) output.remove_prefix(kBom.size());
  TapReader reader;
  while (!output.empty()) {
    const size_t end = std::min(output.find('\n'), output.size());
    std::string_view line = output.substr(0, end);
    while (line.ends_with('\r')) line.remove_suffix(1);
    reader.line(line);
    output.remove_prefix(std::min(end + 1, output.size()));
  }
  return reader.finish();
}

}  // namespace o2lab
