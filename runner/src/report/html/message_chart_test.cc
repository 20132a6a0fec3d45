// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/message_chart.h"

#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "net/messages_for_test.h"
#include "net/switch.h"

namespace o2lab::message_chart_test {

TEST(MessageChart, FoldsRepliesAndRepeatsAndMarksTheLostMessage) {
  const TemporaryDir dir(testing::TempDir());
  CaseResult result;
  result.nodes = 3;
  result.ended = TimePoint(9s);
  {
    PcapngWriter capture(dir.path() / "network.pcapng");
    const auto add = [&](Duration at, Frame frame, const char* comment = "") {
      capture.add_frame(0, at.count(), frame, comment);
    };
    add(1s, frame_between(1, 2, 0, finalize_packet(1)));
    add(1s, frame_between(2, 1, 0, o2net_packet(518, "", 0, 0x56)));
    add(2s, frame_between(1, 3, 0, finalize_packet(1)), kStoppedFrameComment);
    const std::string request = o2net_packet(500, std::string{1, 3, 0, 0, 0, 0, 0, 0} + "<b>");
    add(4s, frame_between(2, 1, 24, request + request + request));
    add(10s, frame_between(2, 3, 0, request));
  }
  write_message_chart(dir.path(), result,
                      {{TimePoint(3s), 1, event_type::kNodeGone.source, event_type::kNodeGone.kind}});
  EXPECT_EQ(read_file(dir.path() / kMessageChartText),
            R"(  0.000  node1 -> node2  FINALIZE_RECO dead=4 stage=1
  1.000  node1 -x node3  FINALIZE_RECO dead=4 stage=1
  2.000  node1 is dead
  3.000  node2 -> node1  MASTER_REQUEST <b>, no reply
  3.000  node2 -> node1  MASTER_REQUEST <b>, no reply (2 times)
)");
  EXPECT_NE(message_chart_html(dir.path(), result, {}).find("MASTER_REQUEST &lt;b&gt;"), std::string::npos);
}

}  // namespace o2lab::message_chart_test
