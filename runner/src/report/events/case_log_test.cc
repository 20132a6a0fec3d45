// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/events/case_log.h"

#include <gmock/gmock.h>

#include "judge/results_for_test.h"

namespace o2lab::case_log_test {

using testing::HasSubstr;

class CaseLogTest : public testing::Test {
 protected:
  void add(Duration at, int node, const EventType& type, nlohmann::json fields) {
    events_.push_back({TimePoint(at), node, type.source, type.kind, std::move(fields)});
  }
  void printk(Duration at, int node, const std::string& text) {
    add(at, node, event_type::kConsoleLine, {{"text", "[  120.378000] " + text}});
  }
  std::vector<Event> events_;
};

TEST_F(CaseLogTest, MergesAllSourcesWithoutTheNoiseOfTheLab) {
  add(1s, 0, event_type::kCaseStep, {{"text", "kill"}});
  add(2s, 2, event_type::kPowerCut, nlohmann::json::object());
  add(3s, 1, event_type::kSyslogLine, {{"program", "corosync"}, {"text", "Members[1]: 1"}});
  for (const char* text :
       {"o2dlm: Node 2 leaves domain A ", "( ", "1 ", ") 1 nodes", "seq_read_iter: 9 callbacks suppressed",
        "seq_file: buggy .next function lockres_seq_next [ocfs2_dlm] did not update position index",
        "seq_file: buggy .next function sc_seq_next [ocfs2_nodemanager] did not update position index",
        "CE: hpet increased min_delta_ns to 7500 nsec", "hrtimer: interrupt took 9 ns",
        "o2lab: ready node=1 woken=1.5", "blk_print_req_error: 3 callbacks suppressed"})
    printk(4s, 1, text);
  EXPECT_EQ(case_log_text(recorded("S.A"), events_), R"(# S.A, in lab time; 0 s is the start of the case
   +1.000 s case   step: kill
   +2.000 s node2  fault: kill
   +3.000 s node1  corosync: Members[1]: 1
   +4.000 s node1  kernel: o2dlm: Node 2 leaves domain A ( 1 ) 1 nodes
   +4.000 s node1  kernel: blk_print_req_error: 3 callbacks suppressed
)");
}

TEST_F(CaseLogTest, ThePageIsOpenAtTheFailureAndStaysSmall) {
  for (int second = 0; second < 5000; ++second) printk(second * 1s, 1, "<TASK>");
  CaseResult result = recorded("S.A", record_timeout);
  result.messages[0].at = TimePoint(3000s);
  const std::string html = case_log_html(result, events_);
  const size_t begin = html.find("</details>");
  const std::string open = html.substr(begin, html.rfind("<details>") - begin);
  EXPECT_THAT(
      open,
      HasSubstr("+2999.000 s node1  kernel: &lt;TASK&gt;\n</span><mark>+3000.000 s case   FAILED: waited"));
  EXPECT_LT(html.size(), 100'000U);
}

}  // namespace o2lab::case_log_test
