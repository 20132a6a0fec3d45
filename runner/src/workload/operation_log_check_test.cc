// SPDX-License-Identifier: GPL-2.0-or-later
#include "workload/operation_log_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "workload/operation_log.h"

namespace o2lab {
namespace operation_log_check_test {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// A history as lines of o2work output: "1 begin 1 1 append append-1-1 1".
class HistoryBuilder {
 public:
  HistoryBuilder& by(int node, const std::string& line) {
    std::map<int, size_t>& open = open_[node];
    std::vector<HistoryOp>& mine = ops_[node];
    EXPECT_TRUE(take_history_line(line, node, TimePoint(), mine, open)) << line;
    return *this;
  }
  HistoryBuilder& write(int node, int number, const std::string& object, int version,
                        const char* result = "ok") {
    by(node, fmt::format("begin 1 {} write_buffered {} {} 0", number, object, version));
    return by(node, fmt::format("end 1 {} {} {} -1 -1 0", number, result, version));
  }
  HistoryBuilder& open(int node, int number, const std::string& kind, const std::string& object,
                       int version) {
    return by(node, fmt::format("begin 1 {} {} {} {} 0", number, kind, object, version));
  }
  HistoryBuilder& read(int node, int number, const std::string& object, int seen) {
    by(node, fmt::format("begin 1 {} read_direct {} -1 0", number, object));
    return by(node, fmt::format("end 1 {} ok -1 {} -1 0", number, seen));
  }
  HistoryBuilder& count(int node, int number, int seen, int board) {
    by(node, fmt::format("begin 1 {} count counter -1 0", number));
    return by(node, fmt::format("end 1 {} ok {} {} {} 0", number, seen + 1, seen, board));
  }
  HistoryBuilder& set(int node, int number, const std::string& object, int version, bool synced = false) {
    by(node, fmt::format("begin 1 {} {} {} {} 0", number, synced ? "set_synced" : "set", object, version));
    return by(node, fmt::format("end 1 {} ok {} -1 -1 0", number, version));
  }
  /// Adds a "look" operation, which names its object only in its end line.
  HistoryBuilder& look(int node, int number, const std::string& object, int seen, int least) {
    by(node, fmt::format("begin 1 {} look table -1 0", number));
    return by(node, fmt::format("end 1 {} ok -1 {} {} 0 {}", number, seen, least, object));
  }
  /// Adds a write or a read of a block without a lock. The version is write number `count` of thread 1 on
  /// node `writer`.
  HistoryBuilder& race(int node, int number, const char* kind, int writer, int count) {
    const int64_t version = (count * 256 + writer) * 16;
    const bool reads = kind == std::string("race_read");
    by(node, fmt::format("begin 1 {} {} race-0 {} 0", number, kind, reads ? -1 : version));
    return by(node,
              fmt::format("end 1 {} ok {} {} -1 0", number, reads ? -1 : version, reads ? version : -1));
  }
  /// Cuts the node's power.
  HistoryBuilder& cut(int node) {
    cut_.insert(node);
    return *this;
  }
  std::vector<std::string> check(const HistoryState& one, const HistoryState& two) const {
    std::vector<HistoryOp> all;
    for (const auto& [node, ops] : ops_) all.insert(all.end(), ops.begin(), ops.end());
    std::vector<std::string> out;
    for (const HistoryViolation& violation : check_history(all, {{1, one}, {2, two}}, cut_))
      out.push_back(fmt::format("{}: {}", name_of(violation.kind), violation.text));
    return out;
  }
  std::vector<std::string> check(const HistoryState& both) const { return check(both, both); }

 private:
  std::map<int, std::vector<HistoryOp>> ops_;
  std::map<int, std::map<int, size_t>> open_;
  std::set<int> cut_;
};

TEST(HistoryCheck, CorrectHistoryHasNoViolation) {
  HistoryBuilder history;
  history.write(1, 1, "region-1-1-0", 1).write(1, 2, "region-1-1-0", 2).read(1, 3, "region-1-1-0", 2);
  history.count(1, 4, 0, 0).count(2, 1, 1, 1).count(1, 5, 2, 2);
  EXPECT_THAT(history.check({{"region-1-1-0", 2}, {"counter", 3}, {"board", 3}}), IsEmpty());
}

TEST(HistoryCheck, ReportsALostAcknowledgedWrite) {
  HistoryBuilder history;
  history.write(3, 1, "region-3-1-0", 1).write(3, 2, "region-3-1-0", 2);
  EXPECT_THAT(
      history.check({{"region-3-1-0", 1}}),
      ElementsAre(
          HasSubstr(
              "lost acknowledged write: region-3-1-0 has version 1 as node1 reads it, but node3 thread 1 operation 2 (write_buffered region-3-1-0) had made version 2 safe"),
          HasSubstr("as node2 reads it")));
  EXPECT_THAT(history.check({}), ElementsAre(HasSubstr("is not there as node1"), HasSubstr("as node2")));
}

TEST(HistoryCheck, UnacknowledgedWriteMayOrMayNotPersist) {
  HistoryBuilder history;
  history.write(3, 1, "region-3-1-0", 1).open(3, 2, "write_mapped", "region-3-1-0", 2);
  for (const int version : {1, 2, -1}) EXPECT_THAT(history.check({{"region-3-1-0", version}}), IsEmpty());
  EXPECT_THAT(history.check({{"region-3-1-0", 0}}), ElementsAre(HasSubstr("lost"), HasSubstr("lost")));
  EXPECT_THAT(history.check({{"region-3-1-0", 3}}),
              ElementsAre(HasSubstr("changed data"), HasSubstr("which nobody wrote")));
}

TEST(HistoryCheck, ReportsLostInAPowerCutAreTolerated) {
  HistoryBuilder history;
  history.write(1, 1, "append-1-1", 5).count(1, 2, 0, 0).count(2, 1, 1, 1);
  const HistoryState next = {{"append-1-1", 6}, {"counter", 3}, {"board", 3}};
  EXPECT_THAT(history.check(next),
              ElementsAre(HasSubstr("append-1-1 has version 6"), HasSubstr("append-1-1"),
                          HasSubstr("the counter is at 3"), HasSubstr("the counter is at 3")));
  history.cut(1);
  EXPECT_THAT(history.check(next), IsEmpty());
  EXPECT_THAT(history.check({{"append-1-1", -1}, {"counter", 2}, {"board", 2}}), IsEmpty())
      << "the power cut may tear a write";
  // Acknowledged writes must still be there, and a node cannot work for seconds without a report.
  EXPECT_THAT(history.check({{"append-1-1", 4}, {"counter", 2}, {"board", 2}}),
              testing::Contains(HasSubstr("lost acknowledged write")));
  EXPECT_THAT(history.check({{"append-1-1", 50}, {"counter", 40}, {"board", 40}}),
              AllOf(testing::Contains(HasSubstr("append-1-1 has version 50")),
                    testing::Contains(HasSubstr("the counter is at 40"))));
}

TEST(HistoryCheck, LiveNodeMayNotHaveUnreportedWrites) {
  HistoryBuilder history;
  history.write(1, 1, "append-1-1", 5).write(2, 1, "append-2-1", 1).cut(2);
  EXPECT_THAT(history.check({{"append-1-1", 6}, {"append-2-1", 1}}),
              testing::Contains(HasSubstr("append-1-1 has version 6")));
}

TEST(HistoryCheck, ReportsTornData) {
  HistoryBuilder history;
  history.write(3, 1, "name-3-1", 1);
  EXPECT_THAT(history.check({{"name-3-1", -1}}),
              ElementsAre(HasSubstr("changed data: name-3-1 is torn as node1"), HasSubstr("node2")));
}

TEST(HistoryCheck, AThreadReadsWhatItWrote) {
  HistoryBuilder history;
  history.read(1, 1, "region-1-1-0", 0).write(1, 2, "region-1-1-0", 1).read(1, 3, "region-1-1-0", 0);
  EXPECT_THAT(
      history.check({{"region-1-1-0", 1}}),
      ElementsAre(
          "stale read: node1 thread 1 operation 3 (read_direct region-1-1-0) read version 0 where it had written 1"));
}

TEST(HistoryCheck, ReportsTwoIncrementsToTheSameValue) {
  HistoryBuilder history;
  history.count(1, 1, 0, 0).count(2, 1, 0, 0).count(2, 2, 1, 1);
  EXPECT_THAT(history.check({{"counter", 2}, {"board", 2}}),
              ElementsAre(AllOf(HasSubstr("lock held twice: node1 thread 1 operation 1"),
                                HasSubstr("node2 thread 1 operation 1"), HasSubstr("both counted to 1"))));
}

TEST(HistoryCheck, ReportsAStaleReadUnderTheLock) {
  HistoryBuilder history;
  history.count(1, 1, 0, 0).count(2, 1, 1, 0);
  EXPECT_THAT(
      history.check({{"counter", 2}}),
      ElementsAre(AllOf(HasSubstr("stale read: node2"), HasSubstr("counter at 1 and the board at 0"))));
}

TEST(HistoryCheck, IncrementOfADeadNodeMayHaveTakenEffect) {
  HistoryBuilder history;
  history.count(3, 1, 0, 0).open(3, 2, "count", "counter", -1);
  EXPECT_THAT(history.check({{"counter", 1}}), IsEmpty());
  EXPECT_THAT(history.check({{"counter", 2}}), IsEmpty());
  EXPECT_THAT(HistoryBuilder(history).count(1, 1, 2, 2).check({{"counter", 3}}), IsEmpty());
  EXPECT_THAT(HistoryBuilder(history).count(1, 1, 1, 2).check({{"counter", 2}}), IsEmpty());
  EXPECT_THAT(HistoryBuilder(history).count(1, 1, 3, 3).check({{"counter", 4}}),
              ElementsAre(HasSubstr("went up 2 times")));
  EXPECT_THAT(history.check({{"counter", 0}}), ElementsAre(HasSubstr("lost"), HasSubstr("lost")));
}

TEST(HistoryCheck, ReportsACounterThatDecreases) {
  HistoryBuilder history;
  history.count(1, 1, 4, 4).count(1, 2, 2, 2);
  EXPECT_THAT(
      history.check({{"counter", 5}}),
      ElementsAre(
          HasSubstr("lost acknowledged write: node1 thread 1 operation 2 (count counter) counted to 3 after"),
          HasSubstr("went up 3 times")));
}

TEST(HistoryCheck, ReportsNodesThatReadDifferentStates) {
  HistoryBuilder history;
  history.write(1, 1, "region-1-1-0", 1).open(1, 2, "write_direct", "region-1-1-0", 2);
  EXPECT_THAT(history.check({{"region-1-1-0", 1}}, {{"region-1-1-0", 2}}),
              ElementsAre("stale read: region-1-1-0 has version 1 on node1 and 2 on node2"));
}

TEST(HistoryCheck, ReaderMustSeeEarlierChanges) {
  HistoryBuilder history;
  history.set(1, 1, "mode-1-1", 1)
      .set(1, 2, "mode-1-1", 2)
      .look(2, 1, "mode-1-1", 2, 1)
      .look(2, 2, "mode-1-1", 1, 1);
  EXPECT_THAT(
      history.check({{"mode-1-1", 2}}),
      ElementsAre(
          "stale read: node2 thread 1 operation 2 (look mode-1-1) saw version 1 when version 2 was there"))
      << "it had seen the second";
  EXPECT_THAT(HistoryBuilder().set(1, 1, "size-1-1", 1).look(2, 1, "size-1-1", 0, 1).check({{"size-1-1", 1}}),
              ElementsAre(HasSubstr("saw version 0 when version 1")));
  EXPECT_THAT(HistoryBuilder().set(1, 1, "size-1-1", 1).look(2, 1, "size-1-1", 9, 1).check({{"size-1-1", 1}}),
              testing::Contains(HasSubstr("saw version 9, which nobody wrote")));
  EXPECT_THAT(HistoryBuilder().look(2, 1, "table-1-1", 3, 4).check({}), ElementsAre(HasSubstr("stale read")));
}

TEST(HistoryCheck, UnsyncedChangeOfADeadNodeMayBeLostUnlessAPeerReadIt) {
  HistoryBuilder history;
  history.set(3, 1, "mode-3-1", 1, true).set(3, 2, "mode-3-1", 2).set(3, 3, "mode-3-1", 3);
  EXPECT_THAT(history.check({{"mode-3-1", 2}}),
              testing::Contains(HasSubstr("lost acknowledged write: mode-3-1")));
  history.cut(3).look(1, 1, "mode-3-1", 1, 3);
  for (const int version : {1, 2, 3}) EXPECT_THAT(history.check({{"mode-3-1", version}}), IsEmpty());
  EXPECT_THAT(history.check({{"mode-3-1", 0}}), testing::Contains(HasSubstr("had made version 1 safe")));
  history.look(2, 1, "mode-3-1", 2, 1);
  EXPECT_THAT(history.check({{"mode-3-1", 1}}),
              testing::Contains(HasSubstr("node2 thread 1 operation 1 (look mode-3-1) had seen version 2")));
}

TEST(HistoryCheck, OverwrittenUnlockedWriteMustNotReappear) {
  const HistoryState end = {{"race-0", (2 * 256 + 1) * 16}};
  HistoryBuilder history;
  history.race(1, 1, "race_direct", 1, 1).race(2, 1, "race_read", 1, 1).race(2, 2, "race_buffered", 2, 1);
  history.race(1, 2, "race_read", 2, 1).race(1, 3, "race_buffered", 1, 2).race(2, 3, "race_read", 1, 2);
  EXPECT_THAT(history.check(end), IsEmpty());
  EXPECT_THAT(
      HistoryBuilder(history).race(2, 4, "race_read", 2, 1).check(end),
      testing::Contains(
          "stale read: node2 thread 1 operation 4 (race_read race-0) read write 1 of node2 thread 1, which it had seen replaced"));
  EXPECT_THAT(
      history.check({{"race-0", (1 * 256 + 2) * 16}}),
      testing::Contains(HasSubstr("lost acknowledged write: race-0 has write 1 of node2 thread 1 as node1")));
  EXPECT_THAT(history.check({{"race-0", (7 * 256 + 2) * 16}}), testing::Not(IsEmpty()));
}

TEST(HistoryCheck, UnderASharedLockCounterAndBoardAreTheSame) {
  HistoryBuilder history;
  history.count(1, 1, 0, 0).by(2, "begin 1 1 compare counter -1 0").by(2, "end 1 1 ok -1 1 0 0");
  EXPECT_THAT(history.check({{"counter", 1}, {"board", 1}}),
              ElementsAre(HasSubstr("(compare counter) found the counter at 1 and the board at 0")));
}

TEST(HistoryCheck, ReportsAFailedOperation) {
  HistoryBuilder history;
  history.write(1, 1, "region-1-1-0", 1, "EIO");
  EXPECT_THAT(
      history.check({}),
      ElementsAre(HasSubstr(
          "failed operation: node1 thread 1 operation 1 (write_buffered region-1-1-0) ended with EIO")));
}

TEST(History, IgnoresOtherLines) {
  std::vector<HistoryOp> ops;
  std::map<int, size_t> open;
  for (const char* line : {"ready 17", "", "end 1 1 ok 1 -1 -1 0", "begin 1", "begin x 1 append a 1 0"})
    EXPECT_FALSE(take_history_line(line, 1, TimePoint(), ops, open)) << line;
  EXPECT_THAT(ops, IsEmpty());
}

}  // namespace operation_log_check_test
}  // namespace o2lab
