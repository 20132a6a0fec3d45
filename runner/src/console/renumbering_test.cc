// SPDX-License-Identifier: GPL-2.0-or-later
#include "console/renumbering.h"

#include <gtest/gtest.h>

namespace o2lab {
namespace renumbering_test {

TEST(Renumbering, ChangesOnlyTheNodeNumbersOfALine) {
  const NodeNumbers numbers({200, 65, 0});
  for (const auto& [printed, expected] : std::map<std::string, std::string>{
           {"[ 65.0] ocfs2: End replay journal (node 0, slot 0) on device (8,0)",
            "[ 65.0] ocfs2: End replay journal (node 3, slot 0) on device (8,0)"},
           {"o2dlm: Node 200 (me) is the Recovery Master for the dead node 65",
            "o2dlm: Node 1 (me) is the Recovery Master for the dead node 2"},
           {"o2net: Connection to node node2 (num 65) at 10.77.0.2:7777",
            "o2net: Connection to node node2 (num 2) at 10.77.0.2:7777"},
           {"dlm: volume0: remove member 200", "dlm: volume0: remove member 1"}})
    EXPECT_EQ(renumber_console_line(printed, numbers), expected);
  for (const char* kept :
       {"ocfs2: inode 65 is bad", "Node 0 DMA free:200kB", "dlm: node 0x65", "dlm: node 99999999999"})
    EXPECT_EQ(renumber_console_line(kept, numbers), kept);
}

TEST(Renumbering, KeepsTheNumberOfATraceEvent) {
  TraceLine line{0, "o2hb_negotiate", {{"node", "0"}, {"peer", "255"}, {"errno", "0"}}};
  renumber_trace_line(line, NodeNumbers({200, 65, 0}));
  EXPECT_EQ(line.fields, (std::map<std::string, std::string>{
                             {"node", "3"}, {"node_number", "0"}, {"peer", "255"}, {"errno", "0"}}));
}

}  // namespace renumbering_test
}  // namespace o2lab
