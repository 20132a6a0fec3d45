// SPDX-License-Identifier: GPL-2.0-or-later
#include "fault/trigger_table.h"

#include <gtest/gtest.h>

#include <cstring>

#include "base/error.h"
#include "fault/kernel_place.h"
#include "fault/write_classifier.h"
#include "net/messages_for_test.h"

namespace o2lab::trigger_table_test {

class TriggerTableTest : public testing::Test {
 protected:
  const FaultTrigger finalize_ = before_message("FINALIZE_RECO");
  const std::string one_ = finalize_packet(1), two_ = finalize_packet(2);
  const TriggerTable::Bytes merged_ = frame_between(1, 2, 0, one_ + two_ + one_);
  int fired_ = 0;
  TriggerTable table_{3, [this](size_t) { ++fired_; }};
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

TEST_F(TriggerTableTest, AResetLosesTheMessageAndAllRetransmissions) {
  const size_t index = table_.add({.trigger = finalize_.nth(2), .resets = true});
  EXPECT_EQ(table_.filter_frame(1, merged_), frame_between(1, 2, 0, one_));
  const TriggerTable::Entry& entry = table_.entries()[index];
  const TcpSegment reset = *parse_tcp_segment(entry.reset_for_receiver);
  EXPECT_TRUE(reset.has_reset());
  EXPECT_EQ(reset.sequence, parse_tcp_segment(merged_)->sequence + one_.size());
  EXPECT_EQ(parse_tcp_segment(entry.reset_for_sender)->stream(), reset.stream().reversed());
  EXPECT_TRUE(table_.release(index).empty());
  EXPECT_EQ(table_.filter_frame(1, merged_), frame_between(1, 2, 0, one_));
  EXPECT_EQ(table_.filter_frame(1, frame_between(1, 3, 0, one_)), std::nullopt);
}

TEST_F(TriggerTableTest, AHoldWithRivalsAlsoHoldsTheRequestsOfThirdNodesToTheSender) {
  const size_t index = table_.add({finalize_.from(1).with_rivals()});
  EXPECT_EQ(table_.filter_frame(3, frame_between(3, 1, 0, one_)), std::nullopt) << "before the hold";
  EXPECT_NE(table_.filter_frame(1, merged_), std::nullopt);
  EXPECT_EQ(table_.filter_frame(2, frame_between(2, 1, 0, one_)), std::nullopt) << "from the receiver";
  EXPECT_EQ(table_.filter_frame(3, frame_between(3, 2, 0, one_)), std::nullopt) << "to another node";
  const TriggerTable::Bytes rival = frame_between(3, 1, static_cast<uint32_t>(one_.size()), two_);
  EXPECT_NE(table_.filter_frame(3, rival), std::nullopt);
  EXPECT_EQ(table_.release(table_.entries()[index].rival_holds.at(0)),
            std::vector<TriggerTable::Bytes>{rival});
}

TEST(ArmedFault, PrintsTheCommandThatArmsIt) {
  EXPECT_EQ((ArmedFault{at_place(2, "f:after:up_read:1").with("task=cat").nth(3), {}, 55s}.text()),
            "park node2 --at f:after:up_read:1 --with task=cat --nth 3 --for 55s");
  EXPECT_EQ((ArmedFault{before_message("A").with_rivals(), {}, 1500ms}.text()),
            "hold --before A --rivals --for 1500ms");
  EXPECT_EQ((ArmedFault{.trigger = before_message("A").reply(), .resets = true}.text()),
            "reset-connections --before A --reply");
}

TEST(KernelPlace, MergesTheCallsInOneCallerAndOmitsWhatATriggerCannotState) {
  const std::vector<PlaceVisits> visits = parse_place_visits(
      "f.isra.0:after:up_read:2 cat g 3 80\nf.isra.0:after:up_read:2 cat g 4 50 2\nf:before:kfree:1 it's - 1\nf:within:kfree:1 cat - 1\n",
      2);
  ASSERT_EQ(visits.size(), 1U);
  EXPECT_EQ(visits[0].place.text(), "f.isra.0:after:up_read:2");
  EXPECT_EQ(visits[0].count, 7);
  EXPECT_EQ(visits[0].first_visit_ms, 50);
  EXPECT_EQ(visits[0].burst, 2);
}

TEST_F(TriggerTableTest, RefusesImpossibleFaults) {
  for (const ArmedFault& fault : std::vector<ArmedFault>{{before_message("GRANT")},
                                                         {finalize_.with("lock=M*")},
                                                         {finalize_.with("stage")},
                                                         {at_place(1, "f")},
                                                         {at_place(1, "f:after:g:0")},
                                                         {at_place(1, "f:after:g:1'; reboot")},
                                                         {at_place(4, "f:after:g:1")},
                                                         {at_place(1, "f:after:g:1").with("task=a'b")},
                                                         {at_place(1, "f:after:g:1").with("lock=M")},
                                                         {at_place(1, "f:after:g:1"), 1},
                                                         {finalize_.with_rivals(), 1},
                                                         {before_write("commit"), {}, {}, true, true},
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
