// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/expected_failures.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "base/refusal_for_test.h"
#include "caseapi/case_spec.h"
#include "report/formats/junit.h"
#include "report/formats/ktap.h"
#include "report/text/known_bug_text.h"
#include "report/text/summary_line.h"
#include "suite/test_result.h"

namespace o2lab {
namespace expected_failures_test {

using std::chrono::day;
using std::chrono::month;
using std::chrono::year;
using testing::HasSubstr;
using testing::Not;

constexpr ExpectedFailures::Day kToday{year{2026}, month{11}, day{23}};
constexpr const char* kEntry =
    "[[expected]]\ncase = \"Fencing.*\"\nreason = \"loses a race\"\nlink = \"https://example.org/1\"\n";

ExpectedFailures read(const std::string& text) {
  const TemporaryDir dir(testing::TempDir());
  const fs::path file = dir.path() / "expected_failures_test.toml";
  write_file(file, text);
  return {file,
          {"Fencing.Hung", "Failover.Kill"},
          kToday,
          [](const std::string& flavour, const std::string& version) {
            return flavour == "lab" && version == "6.12";
          },
          [](const std::string& package) { return package == "ocfs2-tools" ? "1:1.8.7-1+b1" : ""; }};
}

std::string read_error(const std::string& text) {
  return input_error_of([&] { read(text); });
}

CaseResult result(Verdict verdict, const std::string& name = "Hung") {
  CaseResult out;
  out.suite = name == "Hung" ? "Fencing" : "Failover";
  out.name = name;
  out.flavour = "lab";
  out.verdict = verdict;
  if (verdict == Verdict::fail) out.failure = FailureClass::kernel;
  if (verdict == Verdict::error) out.failure = FailureClass::infra;
  if (verdict != Verdict::pass) out.messages.push_back({"what it said", "", 0, FindingKind::check});
  return out;
}

CaseResult judged(const std::string& text, CaseResult one) {
  read(text).apply_to_result(one);
  return one;
}

TEST(ExpectedFailures, EntryExcusesAStorageVariantButDoesNotRequireItToFail) {
  const std::string entry =
      "[[expected]]\ncase = \"Failover.Kill\"\nreason = \"a bug\"\nlink = \"https://example.org/1\"\nexpires = 2026-11-23\n";
  EXPECT_TRUE(judged(entry, result(Verdict::fail, "Kill/4k")).failed_as_expected());
  EXPECT_FALSE(judged(entry, result(Verdict::pass, "Kill/4k")).failed());
  EXPECT_TRUE(judged(entry, result(Verdict::pass, "Kill")).failed());
  EXPECT_TRUE(judged(entry, result(Verdict::fail, "Kill/dlm_lvm")).failed()) << "the stack differs";
}

TEST(ExpectedFailures, FailureCountsAsExpected) {
  const CaseResult one = judged(kEntry + std::string("expires = 2026-11-23\n"), result(Verdict::fail));
  EXPECT_TRUE(one.failed_as_expected());
  EXPECT_FALSE(one.failed());
  EXPECT_TRUE(one.counts_as_failure()) << "failure rates count it";
  EXPECT_EQ(one.expected, "loses a race (https://example.org/1)");
  const VerdictCounts counts = count_results({one, result(Verdict::pass, "Kill")});
  EXPECT_EQ(summary_line(counts), "1 passed, 0 failed, 0 skipped, 1 failed as expected");
  RunResult run;
  run.cases = {one};
  EXPECT_THAT(results_as_ktap(run), HasSubstr("not ok 1 Hung # TODO loses a race (https://example.org/1)\n"));
  EXPECT_THAT(results_as_ktap(run), HasSubstr("\nok 1 Fencing\n")) << "the suite did not fail";
  EXPECT_THAT(junit_xml(run), HasSubstr("<skipped message=\"expected to fail: loses a race"));
  EXPECT_THAT(junit_xml(run), HasSubstr("failures=\"0\" errors=\"0\" skipped=\"1\""));
  EXPECT_THAT(junit_xml(run), HasSubstr("what it said")) << "the report still has the failure";
}

TEST(ExpectedFailures, UnexpectedPassFailsTheRun) {
  const CaseResult one = judged(kEntry + std::string("expires = 2027-01-01\n"), result(Verdict::pass));
  EXPECT_TRUE(one.failed());
  EXPECT_FALSE(one.failed_as_expected());
  EXPECT_FALSE(one.counts_as_failure());
  EXPECT_THAT(one.reason(), HasSubstr(":1: passed, though expected to fail: remove the entry: loses a race"));
  EXPECT_EQ(count_results({one}).failed, 1);
}

TEST(ExpectedFailures, RecognisesExpectedFailures) {
  const ExpectedFailures known =
      read(kEntry + std::string("verdict = \"what it said\"\nexpires = 2026-11-23\n"));
  CaseResult failed = result(Verdict::fail);
  EXPECT_TRUE(known.is_expected_failure(failed));
  failed.messages = {{"node1 panicked", "", 0}};
  EXPECT_FALSE(known.is_expected_failure(failed));
  EXPECT_FALSE(known.is_expected_failure(result(Verdict::fail, "Kill")));
}

TEST(ExpectedFailures, ExpiredEntryFailsTheRun) {
  const std::string entry = kEntry + std::string("expires = 2026-11-22\n");
  for (const Verdict verdict : {Verdict::pass, Verdict::fail}) {
    const CaseResult one = judged(entry, result(verdict));
    EXPECT_TRUE(one.failed());
    EXPECT_THAT(one.reason(), HasSubstr(":1: the expected failure expired on 2026-11-22: loses a race"));
    EXPECT_EQ(one.counts_as_failure(), verdict == Verdict::fail);
  }
}

TEST(ExpectedFailures, IgnoresErrorsAndSkips) {
  const std::string entry = kEntry + std::string("expires = 2027-01-01\n");
  EXPECT_TRUE(judged(entry, result(Verdict::error)).failed());
  EXPECT_EQ(judged(entry, result(Verdict::skip)), result(Verdict::skip));
}

TEST(ExpectedFailures, NameAndKernelMustMatch) {
  const std::string entry = kEntry + std::string("expires = 2027-01-01\n");
  EXPECT_EQ(judged(entry, result(Verdict::fail, "Kill")), result(Verdict::fail, "Kill"));
  EXPECT_TRUE(judged(entry + "kernel = \"debug\"\n", result(Verdict::fail)).failed());
  EXPECT_FALSE(judged(entry + "kernel = \"lab\"\n", result(Verdict::fail)).failed());
  CaseResult prefix = result(Verdict::fail);
  prefix.flavour = "lab@none";
  EXPECT_FALSE(judged(entry + "kernel = \"lab@none\"\n", prefix).failed());
  EXPECT_TRUE(judged(entry + "kernel = \"lab\"\n", prefix).failed());
}

TEST(ExpectedFailures, LinuxVersionMustMatch) {
  const std::string entry = kEntry + std::string("expires = 2027-01-01\n");
  EXPECT_FALSE(judged(entry + "since = \"6.12\"\n", result(Verdict::fail)).failed());
  EXPECT_TRUE(judged(entry + "since = \"7.3\"\n", result(Verdict::fail)).failed());
  EXPECT_EQ(judged(entry + "since = \"7.3\"\n", result(Verdict::pass)), result(Verdict::pass));
  EXPECT_FALSE(judged(entry + "before = \"7.3\"\n", result(Verdict::fail)).failed());
  EXPECT_TRUE(judged(entry + "before = \"6.12\"\n", result(Verdict::fail)).failed());
}

TEST(ExpectedFailures, AnotherFailureIsUnexpected) {
  const std::string entry = kEntry + std::string("expires = 2027-01-01\n");
  EXPECT_TRUE(judged(entry + "verdict = \"it s.id\"\n", result(Verdict::fail)).failed_as_expected());
  const CaseResult other = judged(entry + "verdict = \"stale\"\n", result(Verdict::fail));
  EXPECT_TRUE(other.failed());
  EXPECT_THAT(other.reason(),
              testing::ContainsRegex(
                  ":1: failed differently: .*it said.* .the known failure matches stale: loses a race"));
  EXPECT_TRUE(judged(entry + "verdict = \"it s.id\"\n", result(Verdict::pass)).failed());
}

TEST(ExpectedFailures, KnownFailureDoesNotHideOtherFindings) {
  const std::string entry = kEntry + std::string("expires = 2027-01-01\nverdict = \"it s.id\"\n");
  CaseResult one = result(Verdict::fail);
  one.messages.push_back({"a remark"});
  EXPECT_TRUE(judged(entry, one).failed_as_expected());
  for (const FindingKind kind : {FindingKind::audit, FindingKind::kernel_report, FindingKind::check}) {
    one.messages.back() = {"record 9 is lost"};
    one.messages.back().kind = kind;
    const CaseResult both = judged(entry, one);
    EXPECT_TRUE(both.failed()) << name_of(kind);
    EXPECT_THAT(both.reason(), HasSubstr("failed as known, but also by this: record 9 is lost"));
  }
}

TEST(ExpectedFailures, KernelWithoutAFixMayReproduceItsBug) {
  Bug bug;
  bug.id = "race";
  bug.title = "loses a race";
  bug.case_name = "Fencing.Hung";
  bug.symptom.finding_regex = "it s.id";
  ExpectedFailures known;
  known.excuse_known_bugs([&](const std::string& flavour) {
    return KernelBugs{flavour == "lab" ? std::vector{bug} : std::vector<Bug>()};
  });
  CaseResult one = result(Verdict::fail);
  known.apply_to_result(one);
  EXPECT_EQ(one.expected, "loses a race (cases/bugs/race/bug.toml)");
  one = result(Verdict::pass);
  known.apply_to_result(one);
  EXPECT_FALSE(one.failed()) << "the source may have a fix of its own";
  EXPECT_FALSE(known.is_expected_failure(result(Verdict::fail, "Kill")));
  one = result(Verdict::fail);
  one.flavour = "patched";
  EXPECT_FALSE(known.is_expected_failure(one));
  one = result(Verdict::fail);
  one.messages.push_back({"record 9 is lost"});
  one.messages.back().kind = FindingKind::audit;
  EXPECT_FALSE(known.is_expected_failure(one));
  one.messages.erase(one.messages.begin());
  EXPECT_FALSE(known.is_expected_failure(one));
}

Bug bug_with(const std::string& case_name, const std::string& verdict) {
  Bug bug;
  bug.id = "orphan";
  bug.case_name = case_name;
  bug.symptom.finding_regex = verdict;
  return bug;
}

TEST(ExpectedFailures, BugAppliesToItsOtherCasesEvenIfTheyHaveAnEntry) {
  Bug bug = bug_with("Failover.Kill", "keep their space");
  bug.other_affected_case_patterns = {"Fencing.H*"};
  const auto allow = [&](ExpectedFailures known) {
    known.excuse_known_bugs([&](const std::string&) { return KernelBugs{{bug}}; });
    return known;
  };
  CaseResult one = result(Verdict::fail);
  one.messages.push_back({"deleted files keep their space", "", 0, FindingKind::audit});
  EXPECT_FALSE(allow({}).is_expected_failure(one));
  EXPECT_TRUE(allow(read(kEntry + std::string("expires = 2027-01-01\nverdict = \"it s.id\"\n")))
                  .is_expected_failure(one));
  one.messages.erase(one.messages.begin());
  EXPECT_TRUE(allow({}).is_expected_failure(one));
}

TEST(ExpectedFailures, FixedBugIsMentionedButTheCaseStillFails) {
  ExpectedFailures known;
  known.excuse_known_bugs(
      [](const std::string&) { return KernelBugs{.fixed = {bug_with("Fencing.Hung", "it s.id")}}; });
  CaseResult one = result(Verdict::fail);
  known.apply_to_result(one);
  EXPECT_TRUE(one.failed());
  EXPECT_THAT(one.messages.back().text, HasSubstr("cases/bugs/orphan/bug.toml"));
}

ExpectedFailures knowing(const Bug& bug, bool is_recorded = false) {
  ExpectedFailures out;
  out.excuse_known_bugs([=](const std::string& flavour) {
    return flavour == "lab" ? KernelBugs{{bug}, {}, is_recorded} : KernelBugs();
  });
  return out;
}

TEST(ExpectedFailures, PassOfAReproducerFailsOnlyOnARecordedKernel) {
  Bug bug = bug_with("Fencing.Hung", "it s.id");
  bug.is_unfixed = true;
  const auto pass_on = [&](bool is_recorded) {
    CaseResult one = result(Verdict::pass);
    knowing(bug, is_recorded).apply_to_result(one);
    return one;
  };
  EXPECT_TRUE(pass_on(true).failed());
  EXPECT_FALSE(pass_on(false).failed());
  EXPECT_EQ(gone_bugs_summary({pass_on(false)}), "known bugs that did not reproduce: orphan");
  EXPECT_EQ(gone_bugs_summary({pass_on(false), result(Verdict::fail)}), "");
  bug.reproduction_rate = 0.8;
  EXPECT_EQ(pass_on(true), result(Verdict::pass));
}

TEST(ExpectedFailures, EachCaseThatAnUnfixedBugNamesMustFailOnARecordedKernel) {
  Bug bug = bug_with("Failover.Own", "it s.id");
  bug.is_unfixed = true;
  bug.other_affected_case_patterns = {"Failover.Other", "Failover.Some*"};
  bug.further_symptoms = {{{"Failover.Also"}}, {.case_patterns = {"Failover.Race"}, .retry = true}};
  const auto must_fail = [&](const char* name) {
    CaseResult one = result(Verdict::pass, name);
    knowing(bug, true).apply_to_result(one);
    return one.unexpected_pass;
  };
  for (const char* name : {"Own", "Own/dlm", "Other", "Also"}) EXPECT_TRUE(must_fail(name)) << name;
  for (const char* name : {"Something", "Race", "Unrelated"}) EXPECT_FALSE(must_fail(name)) << name;
}

TEST(ExpectedFailures, BugOfOneNodesKernelIsExcused) {
  const ExpectedFailures known = knowing(bug_with("Fencing.Hung", "it s.id"));
  CaseResult one = result(Verdict::fail);
  one.flavour = "patched";
  EXPECT_FALSE(known.is_expected_failure(one));
  one.kernels[2] = "lab";
  EXPECT_TRUE(known.is_expected_failure(one));
}

TEST(ExpectedFailures, FurtherSymptomNeedsItsLogLineAndHoldsInANamedCase) {
  const TemporaryDir run(fs::temp_directory_path());
  Bug bug = bug_with("Failover.Kill", "other");
  bug.further_symptoms = {{{"Fencing.*"}, {"", "it s.id"}, {"nlink = 0"}}};
  ExpectedFailures known = knowing(bug);
  known.set_exemption_predicate([](const CaseResult&) { return true; });
  CaseResult one = result(Verdict::fail);
  one.dir = ".";
  EXPECT_FALSE(known.is_expected_failure(one, run.path()));
  write_file(run.path() / "node2.console", "nlink = 0\n");
  bug.further_symptoms[0].case_patterns.clear();
  EXPECT_FALSE(knowing(bug).is_expected_failure(one, run.path())) << "the case is not one of the lab's";
  known.apply_to_result(one, run.path());
  EXPECT_TRUE(one.failed_as_expected());
  EXPECT_EQ(known_bugs_summary({nlohmann::json(one).get<CaseResult>(), one}),
            "1 known bug in 1 case: 1 excused");
}

TEST(ExpectedFailures, KnownRaceIsRetriedUnlessThatWouldDiscardEvidence) {
  const TemporaryDir run(fs::temp_directory_path());
  Bug bug = bug_with("Failover.Kill", "other");
  bug.further_symptoms = {{.case_patterns = {"F*"},
                           .symptom = {"", "it s.id"},
                           .log_regexes = {"wait_for_master"},
                           .retry = true}};
  const ExpectedFailures known = knowing(bug);
  const auto race_in = [&](CaseResult attempt) {
    attempt.dir = ".";
    EXPECT_FALSE(known.is_expected_failure(attempt, run.path()));
    return known.known_race_in(attempt, run.path());
  };
  CaseResult one = result(Verdict::fail);
  EXPECT_EQ(race_in(one), "");
  write_file(run.path() / "node1.locks", "wait_for_master\n");
  EXPECT_EQ(race_in(one), "orphan");
  EXPECT_EQ(race_in(result(Verdict::fail, "Kill")), "") << "the reproducer of the race";
  one.flavour = "patched";
  EXPECT_EQ(race_in(one), "");
  one.kernels[2] = "lab";
  EXPECT_EQ(race_in(one), "orphan");
  one.messages.push_back({"something else", "", 0, FindingKind::timeout});
  EXPECT_EQ(race_in(one), "orphan");
  for (const FindingKind kind :
       {FindingKind::check, FindingKind::audit, FindingKind::death, FindingKind::kernel_report}) {
    one.messages.back().kind = kind;
    EXPECT_EQ(race_in(one), "") << name_of(kind);
  }
  one.messages = {{"something else", "", 0, FindingKind::timeout}};
  EXPECT_EQ(race_in(one), "") << "the symptom of the race is missing";
}

TEST(ExpectedFailures, CaseOfTheUserIsRetriedOnlyIfTheRecordNamesIt) {
  CaseSpec spec;
  spec.suite = "Failover";
  spec.name = "WrittenByTheUser";
  spec.file = "mine.sh";
  register_case(spec, nullptr, {});
  const auto race_in = [](const std::string& name, const std::string& pattern) {
    Bug bug = bug_with("Other.Case", "other");
    bug.further_symptoms = {{.case_patterns = {pattern}, .symptom = {"", "it s.id"}, .retry = true}};
    return knowing(bug).known_race_in(result(Verdict::fail, name), {});
  };
  EXPECT_EQ(race_in("Kill", "*"), "orphan");
  EXPECT_EQ(race_in(spec.name, "*"), "");
  EXPECT_EQ(race_in(spec.name, "Failover.Written*"), "orphan");
}

TEST(ExpectedFailures, ExemptCaseKeepsItsVerdict) {
  ExpectedFailures known = read(kEntry + std::string("expires = 2027-01-01\n"));
  known.set_exemption_predicate([](const CaseResult&) { return true; });
  CaseResult failed = result(Verdict::fail), passed = result(Verdict::pass);
  known.apply_to_result(failed);
  known.apply_to_result(passed);
  EXPECT_TRUE(failed.failed());
  EXPECT_THAT(failed.messages.back().text, HasSubstr("not excused"));
  EXPECT_EQ(passed, result(Verdict::pass));
}

TEST(ExpectedFailures, PackageVersionMustMatch) {
  const auto applies = [](const std::string& condition) {
    return judged(kEntry + ("expires = 2027-01-01\npackage = \"" + condition + "\"\n"), result(Verdict::pass))
        .unexpected_pass;
  };
  EXPECT_TRUE(applies("ocfs2-tools < 1.8.8"));
  EXPECT_TRUE(applies("ocfs2-tools<1.8.10"));
  EXPECT_FALSE(applies("ocfs2-tools < 1.8.7"));
  EXPECT_FALSE(applies("absent < 9"));
  EXPECT_THAT(input_error_of([&] { applies("ocfs2-tools"); }), HasSubstr("write \"NAME < VERSION\""));
}

TEST(ExpectedFailures, ResultSurvivesAJsonRoundTrip) {
  CaseResult one = judged(kEntry + std::string("expires = 2027-01-01\n"), result(Verdict::pass));
  one.started = one.ended = from_ns(5);
  EXPECT_EQ(nlohmann::json(one).get<CaseResult>(), one);
}

TEST(ExpectedFailures, ErrorsNameFileAndLine) {
  const std::string all = kEntry + std::string("expires = 2027-01-01\n");
  EXPECT_THAT(read_error(kEntry), HasSubstr("_test.toml:1: expires = YYYY-MM-DD is missing"));
  EXPECT_THAT(read_error(kEntry + std::string("expires = \"2027-01-01\"\n")), HasSubstr("no quotes"));
  EXPECT_THAT(read_error("[[expected]]\ncase = \"Fencing.*\"\nlink = \"x\"\nexpires = 2027-01-01\n"),
              HasSubstr("reason = \"...\" is missing"));
  EXPECT_THAT(read_error("\n" + all + "kernels = \"lab\"\n"),
              HasSubstr(":2: kernels: unknown key: use case, kernel"));
  EXPECT_THAT(read_error(all + "verdict = \"(\"\n"),
              HasSubstr(":1: verdict is not a valid regular expression: "));
  EXPECT_THAT(
      read_error("[[expected]]\ncase = \"Gone.*\"\nreason = \"r\"\nlink = \"l\"\nexpires = 2027-01-01\n"),
      HasSubstr(":1: no case is named Gone.*: remove the entry"));
  EXPECT_THAT(read_error("case = \"x\"\n"), HasSubstr(":1: only [[expected]] tables are allowed"));
  EXPECT_THAT(read_error("[[expected]\n"), HasSubstr("_test.toml:1: "));
  EXPECT_EQ(read_error("# nothing yet\n"), "accepted");
}

TEST(ExpectedFailures, ApplyToTestsOfAnExternalSuite) {
  const TemporaryDir dir(testing::TempDir());
  const fs::path file = dir.path() / "expected_tests.toml";
  write_file(file,
             "[[expected]]\ncase = \"Suite.Demo/link/*\"\nverdict = \"EPERM\"\nreason = \"by design\"\n"
             "link = \"https://example.org/1\"\nexpires = 2026-12-31\n");
  const ExpectedFailures expected(
      file, {}, ExpectedFailures::Day{std::chrono::year{2026}, std::chrono::month{12}, std::chrono::day{1}},
      nullptr);
  const auto judged = [&](TestResult test) {
    apply_expected_failures_to_test(test, kExternalSuiteName, "Demo",
                                    [&](CaseResult& one) { expected.apply_to_result(one); });
    return test;
  };
  EXPECT_EQ(judged({"link/1", TestResult::Outcome::fail, "got EPERM", "", {}}).known_failure_reason,
            "by design (https://example.org/1)");
  const TestResult other = judged({"link/1", TestResult::Outcome::fail, "got EIO", "", {}});
  EXPECT_EQ(other.known_failure_reason, "");
  EXPECT_THAT(other.text, testing::HasSubstr("the known failure matches EPERM"));
  EXPECT_EQ(judged({"link/1", TestResult::Outcome::pass, "", "", {}}).outcome, TestResult::Outcome::fail)
      << "the entry is to go";
  EXPECT_EQ(judged({"open/1", TestResult::Outcome::pass, "", "", {}}).outcome, TestResult::Outcome::pass);
  EXPECT_EQ(judged({"link/1", TestResult::Outcome::skip, "no MPI", "", {}}).text, "no MPI");

  const TestResult excused = judged({"link/1", TestResult::Outcome::fail, "got EPERM", "", {}});
  EXPECT_TRUE(excused_test_explains_exit({excused}, 1, "Result: FAIL"));
  EXPECT_FALSE(excused_test_explains_exit({excused}, 1, "verify: wrong checksum"));
  EXPECT_FALSE(excused_test_explains_exit({excused}, 139, "Result: FAIL"));
  const TestResult todo = judged({"link/1", TestResult::Outcome::fail, "got EPERM", "TODO", {}});
  EXPECT_FALSE(excused_test_explains_exit({todo}, 1, "Result: FAIL"))
      << "the suite exits with 0 for its own known failures";
}

}  // namespace expected_failures_test
}  // namespace o2lab
