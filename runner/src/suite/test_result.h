// SPDX-License-Identifier: GPL-2.0-or-later
// The results of the individual tests of an external suite, and their conversion to case results.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/fd.h"
#include "judge/result.h"

namespace o2lab {

/// Result of one test of a suite that a case has run.
struct TestResult {
  enum class Outcome { pass, fail, skip };
  std::string name;
  Outcome outcome = Outcome::pass;
  std::string text;  ///< why the test failed or was skipped; may have several lines
  std::string
      known_failure_reason;  ///< the suite's reason for expecting this failure; empty if it is unexpected
  Duration took{};           ///< zero if the suite reports no duration
  bool is_excused = false;   ///< the lab expects the failure, but the suite does not
  std::map<std::string, std::string> known_bugs{};  ///< see CaseResult
  bool operator==(const TestResult&) const = default;
};

const char* name_of(TestResult::Outcome outcome);

/// The results that a suite reported.
struct TestReport {
  std::vector<TestResult> tests;
  std::vector<std::string> problems;  ///< missing or unreadable results, one line each
  bool has_tests_or_problems() const { return !tests.empty() || !problems.empty(); }
};

/// The maximum length in bytes of the failure or skip message that is stored for one test.
inline constexpr size_t kMaxTestTextBytes = 4000;

/// Makes the names of the tests unique by numbering duplicates: two tests named "a" become "a" and "a (2)".
void make_names_unique(std::vector<TestResult>& tests);

/// The suite name of all cases that run an external test suite (`o2lab run --suite`).
inline constexpr const char* kExternalSuiteName = "Suite";
/// Returns true if the result is a single test of an external suite: "Suite.Case/test".
inline bool is_external_suite_test(const CaseResult& result) {
  return result.suite == kExternalSuiteName && result.name.find('/') != std::string::npos;
}

/// Calls `judge`, which applies the list of expected failures, on a test of an external suite as if the test
/// were the case SUITE.CASE/TEST. An expected failure is marked as known, and an unexpected pass becomes a
/// failure.
void apply_expected_failures_to_test(TestResult& test, const std::string& suite, const std::string& case_name,
                                     const std::function<void(CaseResult&)>& judge);

/// `prove` exits with 1 for a failed test, even if the lab excuses that test. Another code, or further
/// output, may come from another failure.
bool excused_test_explains_exit(const std::vector<TestResult>& tests, int code, const std::string& last_line);

/// Writes tests.json to the directory of a case.
void write_tests_json(const std::vector<TestResult>& tests, const fs::path& case_dir);
/// Returns the run with the tests from each case's tests.json inserted as separate results after that case. A
/// run that already contains them is returned unchanged.
RunResult with_suite_tests_as_cases(const RunResult& run, const fs::path& run_dir);

}  // namespace o2lab
