// SPDX-License-Identifier: GPL-2.0-or-later
#include "console/trace_line.h"

#include <gtest/gtest.h>

#include "console/syslog_line.h"

namespace o2lab {
namespace trace_line_test {

TEST(TraceLine, ParsesEventTimeAndFields) {
  const auto line = parse_trace_line(
      "  o2hb-5F3A-211     [000] .....    42.123456: o2hb_node_event: region=5F3A node=3 event=down class=region");
  ASSERT_TRUE(line);
  EXPECT_DOUBLE_EQ(line->guest_seconds, 42.123456);
  EXPECT_EQ(line->event, "o2hb_node_event");
  EXPECT_EQ(line->fields.at("node"), "3");
  EXPECT_EQ(line->fields.at("event"), "down");
  EXPECT_EQ(line->fields.at("region"), "5F3A");
}

TEST(TraceLine, KeepsEmptyValues) {
  const auto line = parse_trace_line(
      "   <idle>-0       [000] ..s1.     7.000001: o2hb_node_event: region= node=1 event=up");
  ASSERT_TRUE(line);
  EXPECT_EQ(line->fields.at("region"), "");
}

TEST(TraceLine, RejectsOtherLines) {
  EXPECT_FALSE(parse_trace_line("CPU:0 [LOST 12 EVENTS]"));
  EXPECT_FALSE(parse_trace_line(""));
  EXPECT_FALSE(parse_trace_line("# tracer: nop"));
}

TEST(SyslogLine, IsDistinguishedFromOtherMarkers) {
  const std::string prefix = "  busybox-97  [000] .....  12.345678: tracing_mark_write: ";
  EXPECT_EQ(parse_syslog_line(prefix + "Jan  2 03:04:05 corosync[99]:   [QUORUM] Members[2]: 1 2"),
            (SyslogLine{"corosync", "[QUORUM] Members[2]: 1 2"}));
  EXPECT_EQ(parse_syslog_line(prefix + "Jan 12 03:04:05 no tag: here"),
            (SyslogLine{"syslog", "no tag: here"}));
  EXPECT_FALSE(parse_syslog_line(prefix + "volume_device=sda volume=0"));
  EXPECT_FALSE(parse_syslog_line(prefix + "order=1"));
}

}  // namespace trace_line_test
}  // namespace o2lab
