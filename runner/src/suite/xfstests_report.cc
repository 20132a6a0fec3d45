// SPDX-License-Identifier: GPL-2.0-or-later
#include "suite/xfstests_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <sstream>

#include "base/text/strings.h"

namespace o2lab {

namespace {

using Outcome = TestResult::Outcome;

/// Returns the test name at the start of a line, such as "generic/013", or an empty string if there is none.
std::string leading_test_name(const std::string& line) {
  const size_t slash = line.find('/');
  const size_t end = std::min(line.find_first_of(" \t"), line.size());
  if (slash == 0 || slash == std::string::npos || slash + 1 >= end) return {};
  const bool number = std::all_of(line.begin() + static_cast<std::ptrdiff_t>(slash) + 1,
                                  line.begin() + static_cast<std::ptrdiff_t>(end),
                                  [](unsigned char c) { return std::isdigit(c) != 0; });
  return number ? line.substr(0, end) : std::string();
}

std::vector<std::string> lines_without_cr(std::string_view text) {
  std::istringstream in{std::string(text)};
  std::vector<std::string> out;
  for (std::string line; std::getline(in, line);) {
    if (line.ends_with('\r')) line.pop_back();
    out.push_back(std::move(line));
  }
  return out;
}

/// The output of xfstests' `check` script for one test: the rest of the line after the test's name, and the
/// lines up to the next test.
struct XfstestOutput {
  std::string section, name, text;
  /// true if `check` printed the final summary of the config section that ran this test
  bool has_summary = false;
  bool used = false;

  TestResult result() const {
    constexpr std::string_view kNotRun = "[not run]";
    const std::string message = trimmed(text, " \t\n");
    TestResult out{name, Outcome::fail, message.substr(0, kMaxTestTextBytes), "", {}};
    if (const size_t at = text.find(kNotRun); at != std::string::npos) {
      out.outcome = Outcome::skip;
      out.text = trimmed(text.substr(at + kNotRun.size()), " \t\n");
      if (out.text.starts_with(name + " -- ")) out.text.erase(0, name.size() + 4);  // check -T
    } else if (message.empty() || message.ends_with(" ...")) {
      out.text = kInterruptedTestMessage;
    } else if (message.find('\n') == std::string::npos && message.ends_with('s') && message.size() > 1 &&
               std::isdigit(static_cast<unsigned char>(message[message.size() - 2])) != 0) {
      out.outcome = Outcome::pass;  // "generic/001 4s ...  3s"
      out.text.clear();
    }
    return out;
  }
};

/// Returns the offset in `line` at which the final summary of xfstests' `check` begins, or npos. If `check`
/// is interrupted by a signal, the summary follows the name of the running test on the same line.
size_t find_summary_offset(const std::string& line, bool starts_with_test) {
  size_t out = std::string::npos;
  for (const char* begin : {"Ran: ", "Interrupted!", "Not run: ", "Failures: ", "Passed all ", "SECTION  "})
    if (const size_t at = line.find(begin); starts_with_test || at == 0) out = std::min(out, at);
  return out;
}

std::vector<XfstestOutput> split_output_by_test(std::string_view output) {
  std::vector<XfstestOutput> out;
  std::string section;
  bool inside = false;
  for (const std::string& line : lines_without_cr(output)) {
    const std::string name = leading_test_name(line);
    const size_t summary = find_summary_offset(line, !name.empty());
    if (line.starts_with("SECTION  ")) section = split_words(line).back();
    // `check -L` reruns a failed test and then prints an "aggregate results" line, which does not start a new
    // test.
    const bool begins = !name.empty() && !contains(line, " aggregate results across ");
    if (begins) out.push_back({section, name, "", false, false});
    if ((inside = inside || begins) && out.back().text.size() < kMaxTestTextBytes)
      out.back().text += line.substr(0, summary).substr(begins ? name.size() : 0) + "\n";
    if (summary == std::string::npos) continue;
    inside = false;
    for (XfstestOutput& one : out) one.has_summary = true;
  }
  // Drop the tests that the user has excluded.
  std::erase_if(out, [](const XfstestOutput& one) { return contains(one.text, "[expunged]"); });
  // With the option -n (dry run), `check` lists the tests but runs none of them.
  if (output.ends_with('\n') && std::all_of(out.begin(), out.end(), [](const XfstestOutput& one) {
        return !one.has_summary && trimmed(one.text, " \t\n").empty();
      }))
    out.clear();
  return out;
}

/// The summary that `check` appends to check.log at the end of a section.
struct Summary {
  std::string text;
  std::vector<std::string> ran, not_run, failures;
  bool interrupted = false;
};

std::vector<Summary> summaries_of(std::string_view log) {
  std::vector<Summary> out;
  for (const std::string& line : lines_without_cr(log)) {
    if (out.empty() || line.empty()) out.emplace_back();
    Summary& one = out.back();
    one.text += line + "\n";
    if (line.starts_with("Ran:")) one.ran = split_words(line.substr(4));
    if (line.starts_with("Not run:")) one.not_run = split_words(line.substr(8));
    if (line.starts_with("Failures:")) one.failures = split_words(line.substr(9));
    one.interrupted = one.interrupted || line == "Interrupted!";
  }
  return out;
}

std::map<std::string, Duration> parse_test_durations(std::string_view times) {
  std::map<std::string, Duration> out;
  std::istringstream in{std::string(times)};
  std::string name;
  for (int seconds = 0; in >> name >> seconds;) out[name] = std::chrono::seconds(seconds);
  return out;
}

class XfstestsReader {
 public:
  explicit XfstestsReader(std::string_view output) : printed_(split_output_by_test(output)) {}

  void add(const Summary& summary, const std::string& section, const std::map<std::string, Duration>& took) {
    bool all_ended = true;
    for (const std::string& name : summary.ran) {
      const auto is_in = [&](const std::vector<std::string>& names) {
        return std::find(names.begin(), names.end(), name) != names.end();
      };
      XfstestOutput* printed_test = nullptr;
      for (XfstestOutput& one : printed_)
        if (printed_test == nullptr && !one.used && one.name == name &&
            (section.empty() || one.section == section))
          printed_test = &one;
      TestResult test{name, Outcome::pass, "", "", {}};
      if (printed_test != nullptr) {
        printed_test->used = true;
        test = printed_test->result();
      }
      const bool passed = test.outcome == Outcome::pass && printed_test != nullptr;
      test.outcome = is_in(summary.failures)  ? Outcome::fail
                     : is_in(summary.not_run) ? Outcome::skip
                                              : Outcome::pass;
      // `check` adds a test to its "Ran:" list before starting the test, so the last test of an interrupted
      // run may not have finished.
      if (summary.interrupted && &name == &summary.ran.back() && test.outcome == Outcome::pass && !passed) {
        all_ended = false;
        test.outcome = Outcome::fail;
        test.text = kInterruptedTestMessage;
      }
      if (test.outcome == Outcome::pass) {
        test.text.clear();
        if (const auto known = took.find(name); known != took.end()) test.took = known->second;
      }
      add_test(std::move(test), printed_test != nullptr && section.empty() ? printed_test->section : section);
    }
    if (summary.interrupted && all_ended)
      out_.problems.push_back("xfstests was interrupted" + (section.empty() ? "" : " in section " + section));
  }

  TestReport finish() {
    const bool from_output = out_.tests.empty();
    for (const XfstestOutput& one : printed_)
      if (from_output || (!one.has_summary && !one.used)) add_test(one.result(), one.section);
    if (out_.tests.empty() && out_.problems.empty()) out_.problems.emplace_back("xfstests has run no test");
    make_names_unique(out_.tests);
    return std::move(out_);
  }

 private:
  void add_test(TestResult test, const std::string& section) {
    if (!section.empty()) test.name = section + "/" + test.name;
    out_.tests.push_back(std::move(test));
  }

  std::vector<XfstestOutput> printed_;
  TestReport out_;
};

}  // namespace

TestReport read_xfstests(const std::vector<XfstestsFolder>& folders, std::string_view output) {
  std::vector<std::vector<Summary>> logs;
  logs.reserve(folders.size());
  for (const XfstestsFolder& one : folders) logs.push_back(summaries_of(one.log));
  // The summaries are read from the top-level results directory. The config section of a summary is the name
  // of the subdirectory that has a copy of that summary.
  XfstestsReader reader(output);
  for (size_t i = 0; i < folders.size(); ++i) {
    const std::map<std::string, Duration> took = parse_test_durations(folders[i].check_time_content);
    for (const Summary& summary : logs[i]) {
      const auto is_in = [&](size_t k) {
        return std::any_of(logs[k].begin(), logs[k].end(),
                           [&](const Summary& one) { return one.text == summary.text; });
      };
      std::string section;
      bool is_copy = false;
      for (size_t k = 0; k < folders.size(); ++k) {
        if (section.empty() && folders[k].dir.parent_path() == folders[i].dir && is_in(k))
          section = folders[k].dir.filename();
        is_copy = is_copy || (folders[i].dir.parent_path() == folders[k].dir && k != i && is_in(k));
      }
      if (!is_copy) reader.add(summary, section, took);
    }
  }
  return reader.finish();
}

}  // namespace o2lab
