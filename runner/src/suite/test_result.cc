// SPDX-License-Identifier: GPL-2.0-or-later
#include "suite/test_result.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/text/parse_json.h"
#include "base/text/valid_text.h"
#include "judge/excuse.h"

namespace o2lab {

namespace {

using Outcome = TestResult::Outcome;
constexpr const char* kTestsFile = "tests.json";

CaseResult test_json_to_case_result(const nlohmann::json& test, const CaseResult& parent) {
  CaseResult out;
  out.suite = parent.suite;
  out.name = parent.name + "/" + test.at("name").get<std::string>();
  out.family = parent.family;
  out.nodes = parent.nodes;
  out.flavour = parent.flavour;
  out.kernels = parent.kernels;
  out.kernel_description = parent.kernel_description;
  out.cluster = parent.cluster;
  out.lab = parent.lab;
  out.seed = parent.seed;
  out.accel_and_clock = parent.accel_and_clock;
  out.dir = parent.folder();
  out.started = parent.started;
  out.ended = parent.started + Duration(test.value("took_ns", int64_t{0}));
  out.known_bugs = test.value("known_bugs", out.known_bugs);
  const std::string outcome = test.at("result");
  if (outcome == name_of(Outcome::pass)) return out;
  out.messages.push_back({test.value("text", "the suite gives no reason")});
  out.verdict = Verdict::skip;
  if (outcome == name_of(Outcome::skip)) return out;
  out.verdict = Verdict::fail;
  out.failure = FailureClass::expectation;
  if (test.contains("known"))
    excuse_failure(out, {test.value("accepted", false) ? Excuse::Kind::accepted : Excuse::Kind::foreseen,
                         test.value("known", "")});
  out.messages.back().kind = FindingKind::check;
  return out;
}

}  // namespace

const char* name_of(Outcome outcome) {
  switch (outcome) {
    case Outcome::pass:
      break;
    case Outcome::fail:
      return "fail";
    case Outcome::skip:
      return "skip";
  }
  return "pass";
}

void make_names_unique(std::vector<TestResult>& tests) {
  std::map<std::string, int> occurrences;
  for (TestResult& one : tests)
    if (const int count = ++occurrences[one.name]; count > 1) one.name += fmt::format(" ({})", count);
}

void apply_expected_failures_to_test(TestResult& test, const std::string& suite, const std::string& case_name,
                                     const std::function<void(CaseResult&)>& judge) {
  if (test.outcome == Outcome::skip || !test.known_failure_reason.empty()) return;
  CaseResult as_case;
  as_case.suite = suite;
  as_case.name = case_name + "/" + test.name;
  as_case.verdict = test.outcome == Outcome::fail ? Verdict::fail : Verdict::pass;
  if (!test.text.empty()) as_case.messages.push_back({test.text});
  for (Finding& one : as_case.messages) one.kind = FindingKind::check;
  judge(as_case);
  test.is_excused = as_case.failed_as_expected();
  if (test.is_excused) test.known_failure_reason = as_case.expected;
  test.known_bugs = as_case.known_bugs;
  if (as_case.verdict == Verdict::fail) test.outcome = Outcome::fail;
  test.text.clear();
  for (const Finding& one : as_case.messages) test.text += (test.text.empty() ? "" : "\n") + one.text;
}

bool excused_test_explains_exit(const std::vector<TestResult>& tests, int code,
                                const std::string& last_line) {
  return code == 1 && last_line == "Result: FAIL" && std::ranges::any_of(tests, &TestResult::is_excused);
}

void write_tests_json(const std::vector<TestResult>& tests, const fs::path& case_dir) {
  nlohmann::json out = nlohmann::json::array();
  for (const TestResult& one : tests) {
    out.push_back({{"name", one.name}, {"result", name_of(one.outcome)}});
    if (!one.text.empty()) out.back()["text"] = one.text;
    if (!one.known_failure_reason.empty()) out.back()["known"] = one.known_failure_reason;
    if (!one.known_bugs.empty()) out.back()["known_bugs"] = one.known_bugs;
    if (one.is_excused && one.known_bugs.empty()) out.back()["accepted"] = true;
    if (one.took != Duration::zero()) out.back()["took_ns"] = one.took.count();
  }
  write_file(case_dir / kTestsFile, json_text(out, 1) + "\n");
}

RunResult with_suite_tests_as_cases(const RunResult& run, const fs::path& run_dir) {
  if (std::any_of(run.cases.begin(), run.cases.end(), is_external_suite_test)) return run;
  RunResult out = run;
  out.cases.clear();
  for (const CaseResult& one : run.cases) {
    out.cases.push_back(one);
    const std::string text = one.suite == kExternalSuiteName
                                 ? read_file_or_empty(run_dir / one.folder() / kTestsFile)
                                 : std::string();
    if (text.empty()) continue;
    try {
      for (const nlohmann::json& test : parse_json(text))
        out.cases.push_back(test_json_to_case_result(test, one));
    } catch (const nlohmann::json::exception& error) {
      fail(ErrorKind::infra, "{}: {}", (run_dir / one.folder() / kTestsFile).native(), error.what());
    }
  }
  return out;
}

}  // namespace o2lab
