// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the summary of a failure as a whole, from the events of a case to the printed lines.
#include "report/formats/failure_details.h"

#include <gmock/gmock.h>

#include "base/files/temporary_dir.h"
#include "judge/failure/failure_evidence.h"
#include "judge/failure/failure_signature.h"
#include "judge/results_for_test.h"
#include "report/events/case_log.h"

namespace o2lab::failure_details_test {

using nlohmann::json;
using testing::HasSubstr;
using testing::Not;

class FailureSummary : public testing::Test {
 protected:
  FailureSummary() { add(0s, 0, event_type::kCaseBodyStarted); }

  void add(Duration at, int node, const EventType& type, json fields = json::object()) {
    events_.push_back({TimePoint(at), node, type.source, type.kind, std::move(fields)});
  }
  void step(Duration at, int line, const std::string& text) {
    add(at, 0, event_type::kCaseStep,
        {{"text", fmt::format("line {}: {}", line, text)}, {"file", "/a.sh"}, {"line", line}});
  }
  void command(Duration from, Duration to, int node, const std::string& text, const json& status,
               const std::vector<std::string>& output = {}) {
    add(to, node, event_type::kSshCommand,
        {{"command", text},
         {"ms", (to - from) / 1ms},
         {"status", status},
         {"output", output},
         {"by_user", true}});
  }
  void printk(Duration at, int node, const std::string& text) {
    add(at, node, event_type::kConsoleLine, {{"text", "[    1.000000] " + text}});
  }

  /// Also checks that what patterns and the history match has not changed.
  std::string summary_of(const Recording& recording, const std::string& script = "") {
    write_file(dir_.path() / "steps.sh", script);
    std::ranges::stable_sort(events_, {}, &Event::at);
    const CaseResult stored = result_ = recorded("S.A", recording);
    add_failure_evidence(result_, events_, dir_.path());
    result_ = json(result_).get<CaseResult>();
    EXPECT_EQ(failures_of(result_), failures_of(stored));
    EXPECT_EQ(json(signature_of(result_)), json(signature_of(stored)));
    std::string out = result_.reason() + "\n";
    for (const std::string& line : FailureDetails().lines_of(result_)) out += line + "\n";
    return out;
  }

  const TemporaryDir dir_{testing::TempDir()};
  std::vector<Event> events_;
  CaseResult result_;
};

TEST_F(FailureSummary, AComparisonShowsTheCommandsThatGaveItsValues) {
  step(1s, 1, "node1 cat /mnt/f");
  command(1s, 2s, 1, "cat /mnt/f", 0, {"new"});
  add(3s, 2, event_type::kPowerCut, {{"name", "kill"}});
  add(3s, 2, event_type::kNodeDied, {{"cause", "host_power"}});
  step(4s, 3, "node1 cat /mnt/f");
  command(4s, 9s, 1, "cat /mnt/f", 0, {"old"});
  printk(8s, 1, "ocfs2: End replay journal");
  step(10s, 4, "'[' old = new ']'");
  add(10s, 0, event_type::kFailedCommandOutput, {{"text", "a.sh:4: [ old = new ] failed with exit 1"}});
  const Finding finding{
      "a.sh:4: [ old... failed with exit 1", "/a.sh", 4, FindingKind::check, {}, TimePoint(10s)};
  EXPECT_EQ(summary_of([&](CaseRecord& record) { record.fail(FailureClass::expectation, finding); },
                       "\n\n\n[ \"$b\" = \"$a\" ]\n"),
            R"(CASE: a.sh:4: [ old = new ] failed with exit 1
at /a.sh:4: [ "$b" = "$a" ]
what led to it, in seconds from the failure:
|   -9.0 node1 ran: cat /mnt/f
|   -8.0 node1 printed: new
|   -7.0 fault in force: kill node2
|   -6.0 node1 ran: cat /mnt/f
|   -1.0 node1 printed: old
)");
  EXPECT_THAT(case_log_text(result_, events_), HasSubstr("+2.000 s node1  output: new\n"));
}

TEST_F(FailureSummary, AHangInASubstitutionNamesItsLineOnceAndTheFault) {
  step(1s, 1, "fault disk-hang node1");
  add(1s, 1, event_type::kDiskFaultOn, {{"fault", "hang"}, {"disk", "shared0"}, {"operations", "writes"}});
  step(2s, 2, "node2 cat /mnt/f");
  command(2s, 60s, 2, "cat /mnt/f", "unfinished");
  add(59s, 1, event_type::kSshCommand,
      {{"command", "of the lab"}, {"status", 0}, {"output", {"of the lab"}}});
  add(61s, 1, event_type::kDiskFaultOff, {{"fault", "hang"}});
  EXPECT_EQ(summary_of(
                [](CaseRecord& record) {
                  record.set_step("line 1: fault disk-hang node1");
                  record.fail(FailureClass::timeout,
                              {.text = "waited 60 s for a.sh to end; last seen: " + record.step(),
                               .kind = FindingKind::timeout,
                               .at = TimePoint(60s)});
                },
                "fault disk-hang node1\nx=`node2 cat /mnt/f`\n"),
            R"(TIMEOUT: waited 60 s for a.sh to end (while: line 2: node2 cat /mnt/f)
at /a.sh:2
what led to it, in seconds from the failure:
|  -59.0 fault in force: disk-hang node1 (shared0, writes)
|  -58.0 node2 began and did not finish that command
)");
  EXPECT_THAT(case_log_text(result_, events_), Not(HasSubstr("of the lab")));
}

TEST_F(FailureSummary, AWrongDeathIsNamedOnceWithTheExpectedOne) {
  add(1s, 1, event_type::kExpectedDeath, {{"cause", "quorum"}, {"to_ns", Duration(113s).count()}});
  const json links = {{1, 2}, {2, 1}, {2, 3}, {3, 2}};
  add(2s, 0, event_type::kNetworkFault,
      {{"text", "cut: 1->2"}, {"links", links}, {"policy", {{"drop", true}}}});
  add(98s, 2, event_type::kNodeDied, {{"cause", "quorum"}});
  const std::string text = "node 2 died unexpectedly, by quorum";
  EXPECT_EQ(summary_of([&](CaseRecord& record) {
              record.set_step("wait");
              record.fail(FailureClass::expectation,
                          {.text = text, .kind = FindingKind::check, .at = TimePoint(99s)});
              record.set_step("");
              record.fail(FailureClass::kernel,
                          {.text = text, .kind = FindingKind::death, .at = TimePoint(98s)});
            }),
            R"(KERNEL: node 2 died unexpectedly, by quorum (while: wait)
what led to it, in seconds from the failure:
|  -97.0 expected: node1 dies by quorum within 113 s
|  -96.0 fault in force: cut between node2 and node1,node3
)");
  const std::string log = case_log_text(result_, events_);
  EXPECT_THAT(log, HasSubstr(text));
  EXPECT_EQ(log.find(text), log.rfind(text));
}

TEST_F(FailureSummary, ACrashHasTheLastErrorsOfItsNodeBeforeItsReport) {
  printk(1s, 1, "ERROR: of the earlier boot");
  add(2s, 1, event_type::kPowerOn);
  printk(6s, 1, "ERROR: Resource M1 not on the Tracking list");
  printk(7s, 2, "ERROR: of another node");
  printk(8s, 1, "o2dlm: Node 2 leaves domain");
  printk(9s, 1, "ERROR: Could not find local lock");
  KernelReport report;
  report.kind = ReportKind::bug;
  report.at = TimePoint(10s);
  report.title = "kernel BUG in f";
  report.text = "kernel BUG at f.c:1!\n";
  EXPECT_EQ(summary_of([&](CaseRecord& record) { record.report(1, report); }),
            R"(KERNEL: node 1: kernel BUG in f
what led to it, in seconds from the failure:
|   -4.0 node1 kernel: ERROR: Resource M1 not on the Tracking list
|   -1.0 node1 kernel: ERROR: Could not find local lock
syzbot's title: kernel BUG
| kernel BUG at f.c:1!
)");
}

TEST_F(FailureSummary, RepeatedCommandsAppearOnceAndEndedFaultsAreNotInForce) {
  add(1s, 1, event_type::kNodePaused);
  add(3s, 1, event_type::kNodeResumed);
  add(3s, 2, event_type::kPowerCut, {{"name", "reset"}});
  add(4s, 2, event_type::kPowerOn);
  add(4s, 1, event_type::kTriggerFired, {{"disturbance", "hold"}, {"text", "held: PROXY_AST"}});
  for (const Duration at : {5s, 6s, 7s})
    for (const int node : {1, 2}) command(at, at + 1s, node, "test -e x", 1);
  const std::string summary = summary_of([](CaseRecord& record) {
    record.fail(FailureClass::timeout, {.text = "no x", .kind = FindingKind::timeout, .at = TimePoint(10s)});
  });
  EXPECT_THAT(summary, HasSubstr(R"(
|   -9.0 fault for 2.00 s: pause node1
|   -7.0 fault for 1.00 s: reset node2
|   -6.0 fault in force: hold node1 (held: PROXY_AST)
|   -3.0 node1,node2 ran for the last of 3 times: test -e x
|   -2.0 node1,node2 returned exit 1
)"));
}

TEST_F(FailureSummary, ALogThatIsReadTwiceIsQuotedOnce) {
  command(1s, 2s, 1, "dmesg", 0, {"one", "two"});
  command(3s, 4s, 1, "dmesg | tail", 0, {"two", "three"});
  EXPECT_THAT(summary_of([](CaseRecord& record) {
                record.fail(FailureClass::timeout,
                            {.text = "no x", .kind = FindingKind::timeout, .at = TimePoint(5s)});
              }),
              testing::EndsWith(
                  "node1 printed: two\n|   -2.0 node1 ran: dmesg | tail\n|   -1.0 node1 printed: three\n"));
}

TEST_F(FailureSummary, TheFailedCommandIsOnlyInTheHeadline) {
  step(1s, 1, "node1 'cat /mnt/f'");
  command(1s, 2s, 1, "cat /mnt/f", 1, {"first line", "cat: I/O error"});
  add(2s, 0, event_type::kFailedCommandOutput, {{"lines", json::array({"first line", "cat: I/O error"})}});
  const std::string summary = summary_of([](CaseRecord& record) {
    record.fail(FailureClass::expectation, {"a.sh:1: node1 'cat /mnt/f' failed with exit 1: cat: I/O error",
                                            "/a.sh",
                                            1,
                                            FindingKind::check,
                                            {},
                                            TimePoint(2s)});
  });
  EXPECT_THAT(summary, testing::EndsWith("failure:\n|    0.0 the failed command printed: first line\n"));
  EXPECT_THAT(case_log_text(result_, events_), Not(HasSubstr("case   output")));
}

}  // namespace o2lab::failure_details_test
