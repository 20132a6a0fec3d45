// SPDX-License-Identifier: GPL-2.0-or-later
#include "fault/trigger_table.h"

#include <gtest/gtest.h>

#include <cstring>

#include "base/error.h"
#include "fault/write_classifier.h"
#include "net/messages_for_test.h"

namespace o2lab::trigger_table_test {

class TriggerTableTest : public testing::Test {
 protected:
  const FaultTrigger finalize_ = before_message("FINALIZE_RECO");
  const std::string one_ = finalize_packet(1), two_ = finalize_packet(2);
  const TriggerTable::Bytes merged_ = frame_between(1, 2, 0, one_ + two_ + one_);
  int fired_ = 0;
  TriggerTable table_{[this](size_t) { ++fired_; }};
};

TEST_F(TriggerTableTest, OnlyTheMessagesBeforeTheDeathArrive) {
  table_.add({finalize_.with("stage=2"), NodeRole::sender()});
  EXPECT_EQ(table_.filter_frame(1, merged_), frame_between(1, 2, 0, one_));
  EXPECT_EQ(table_.filter_frame(1, frame_between(1, 3, 0, one_)), TriggerTable::Bytes());
  EXPECT_FALSE(table_.allows_write(1, ""));
  EXPECT_EQ(table_.filter_frame(2, frame_between(2, 3, 0, two_)), std::nullopt);
  EXPECT_EQ(fired_, 1);
}

TEST_F(TriggerTableTest, AfterLetsTheMessageArrive) {
  table_.add({after_message("FINALIZE_RECO").nth(2), NodeRole::sender()});
  EXPECT_EQ(table_.filter_frame(1, merged_), frame_between(1, 2, 0, one_ + two_));
}

TEST_F(TriggerTableTest, RetransmissionsAndOtherMessagesDoNotCount) {
  for (const FaultTrigger& trigger : {finalize_.nth(4), finalize_.reply(), finalize_.from(2), finalize_.to(3),
                                      finalize_.with("dead=3"), finalize_.in_section()})
    table_.add({trigger, 1});
  for (int i = 0; i < 2; ++i) EXPECT_EQ(table_.filter_frame(1, merged_), std::nullopt);
  EXPECT_EQ(fired_, 0);
}

TEST_F(TriggerTableTest, HoldsOnOneConnectionAreReleasedInTurn) {
  const size_t first = table_.add({finalize_.nth(2)}), second = table_.add({finalize_.nth(3)});
  EXPECT_EQ(table_.filter_frame(1, merged_), frame_between(1, 2, 0, one_));
  EXPECT_EQ(table_.filter_frame(1, frame_between(1, 3, 64, one_)), std::nullopt);
  EXPECT_EQ(table_.release(first), std::vector<TriggerTable::Bytes>{frame_between(1, 2, 0, one_ + two_)});
  EXPECT_EQ(table_.release(second), std::vector<TriggerTable::Bytes>{merged_});
  EXPECT_EQ(table_.filter_frame(1, merged_), std::nullopt);
}

TEST_F(TriggerTableTest, RefusesImpossibleFaults) {
  for (const ArmedFault& fault : std::vector<ArmedFault>{{before_message("GRANT")},
                                                         {finalize_.with("lock=M*")},
                                                         {finalize_.with("stage")},
                                                         {finalize_.nth(0)},
                                                         {finalize_, 4},
                                                         {finalize_, NodeRole::all()},
                                                         {before_write("commit")},
                                                         {before_write("log"), 1},
                                                         {before_write("commit"), NodeRole::receiver()},
                                                         {finalize_.recovered_by(1), 1}})
    EXPECT_THROW(fault.validate(o2net_protocol(), 3), Error) << fault.text();
  EXPECT_NO_THROW(ArmedFault{finalize_.with("stage=1")}.validate(o2net_protocol(), 3));
}

TEST(WriteClassifier, ACopyInTheJournalIsNoInode) {
  const auto class_of = [](uint64_t offset, const std::string& head) {
    WatchedWrite write{offset};
    std::memcpy(write.head.data(), head.data(), head.size());
    return classify_write(write, {{100, 200, "journal"}, {200, 300, ""}});
  };
  const std::string commit("\xc0\x3b\x39\x98\0\0\0\x02", 8);
  EXPECT_EQ(class_of(100, "INODE01"), "journal");
  EXPECT_EQ(class_of(100, commit), "commit");
  EXPECT_EQ(class_of(200, "beat"), "");
  EXPECT_EQ(class_of(300, commit), "data");
  EXPECT_EQ(class_of(300, "INODE01"), "inode");
  EXPECT_EQ(class_of(300, "INODE01" + std::string(37, '\0') + "\x51"), "allocator");
}

}  // namespace o2lab::trigger_table_test
