// SPDX-License-Identifier: GPL-2.0-or-later
#include "debug/gdb_protocol.h"

#include <gmock/gmock.h>

namespace o2lab::gdb_protocol_test {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(GdbProtocol, PacketsAreWholeHoweverTheyArrive) {
  GdbMessageSplitter splitter;
  EXPECT_THAT(splitter.feed("+$vCo"), ElementsAre("+"));
  EXPECT_THAT(splitter.feed("nt;c#a"), IsEmpty());
  EXPECT_THAT(splitter.feed("8\x03$#00-$g"), ElementsAre("$vCont;c#a8", "\x03", "$#00", "-"));
}

TEST(GdbProtocol, BinaryDataIsNoInterruptRequest) {
  EXPECT_THAT(GdbMessageSplitter().feed("$X0,2:\x03+#00"), ElementsAre("$X0,2:\x03+#00"));
}

TEST(GdbProtocol, OnlyContinueStepAndDetachResumeTheTarget) {
  for (const char* message : {"$c#63", "$s#73", "$C05#a8", "$vCont;s:p1.1;c:p1.-1#f7", "$D;1#b0"})
    EXPECT_TRUE(resumes_target(message)) << message;
  for (const char* message : {"+", "\x03", "$vCont?#49", "$qC#b4", "$Hc-1#09", "$Z0,ffff,1#00"})
    EXPECT_FALSE(resumes_target(message)) << message;
}

TEST(GdbProtocol, AcknowledgementIsNoStop) {
  EXPECT_TRUE(reports_stop("$T05thread:p01.01;#06"));
  EXPECT_FALSE(reports_stop("+"));
  EXPECT_FALSE(reports_stop("$OK#9a"));
}

}  // namespace o2lab::gdb_protocol_test
