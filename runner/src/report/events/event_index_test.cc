// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/events/event_index.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "base/files/temporary_dir.h"
#include "base/text/strings.h"
#include "report/text/text.h"

namespace o2lab {
namespace event_index_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TimePoint at(Duration d) {
  return TimePoint() + d;
}

std::vector<std::string> kinds(const std::vector<Event>& events) {
  std::vector<std::string> out;
  for (const Event& event : events) out.push_back(event.kind);
  return out;
}

/// Node 1 of lab 1 started its clock at 10 s of the host.
Event guest_clock(Duration when) {
  const auto clock =
      nlohmann::json::parse(R"([{"samples":1,"round_trip_ns":0,"points":[[0,10000000000,0]]}])");
  return {at(when), 1, "trace", "guest_clock", {{"clock", clock}}, 1};
}

TEST(EventIndex, ReadsOneLabAndPeriodInOrder) {
  const TemporaryDir dir(testing::TempDir());
  const fs::path file = dir.path() / "events.jsonl";
  write_events(file, {{at(3s), 1, "lab", "third", {}, 1},
                      {at(1s), 1, "console", "first \"quoted\"", {}, 1},
                      {at(2s), 1, "lab", "other lab", {}, 2},
                      {at(4s), 1, "lab", "later", {}, 1}});
  std::ofstream(file, std::ios::app)
      << R"({"kind":"second","lab":1,"ns":2000000000})"
      << "\n"
      << R"({"ns":2500000000,"wall":"","lab":1,"node":0,"source":"lab","kind":"cut","fields":{})";
  EventIndex index;
  index.add_file(file);
  index.add_file(dir.path() / "none");
  index.write(file, 0);
  EXPECT_THAT(kinds(index.read(1, at(1s), at(3s))), ElementsAre("first \"quoted\"", "second", "third"));
  EXPECT_THAT(kinds(index.read_lifecycle_events(1, at(1s), at(3s))), ElementsAre("third"));
  EXPECT_THAT(index.read(3, at(1s), at(3s)), IsEmpty());
  EXPECT_THAT(split_lines(read_file(file)),
              ElementsAre(HasSubstr("first"), HasSubstr("second"), HasSubstr("other lab"), HasSubstr("third"),
                          HasSubstr("later")));
}

TEST(EventIndex, ReadsLinesAcrossChunks) {
  const TemporaryDir dir(testing::TempDir());
  std::vector<Event> events;
  for (int i = 0; i < 30; ++i)
    events.push_back({at(i * 1s), i, "console", "line", {{"text", std::string(100000, 'x')}}});
  write_events(dir.path() / "events.jsonl", events);
  EventIndex index;
  index.add_file(dir.path() / "events.jsonl");
  const std::vector<Event> read = index.read(0, at(0s), at(1h));
  ASSERT_EQ(read.size(), events.size());
  EXPECT_EQ(read.back().fields, events.back().fields);
}

TEST(EventIndex, UsesTheClockOfANodeThatOutlivesTheCase) {
  const EventIndex index({{at(12s), 1, "trace", "of the case before", {{"guest_s", 0.5}}, 1},
                          {at(21s), 1, "trace", "arrived late", {{"guest_s", 9.0}}, 1},
                          {at(22s), 1, "trace", "of the next case", {{"guest_s", 11.0}}, 1},
                          guest_clock(500s)});
  const std::vector<Event> events = index.read(1, at(11s), at(20s));
  ASSERT_THAT(kinds(events), ElementsAre("arrived late"));
  EXPECT_EQ(events[0].at, at(19s));
}

TEST(EventIndex, MovesGuestClocksWithTheirRun) {
  const TemporaryDir dir(testing::TempDir());
  EventIndex merged;
  merged.add(EventIndex({{at(12s), 1, "trace", "beat", {{"guest_s", 1.0}}, 1}, guest_clock(13s)}), 1h, 4);
  merged.write(dir.path() / "events.jsonl", 0);
  EventIndex written;
  written.add_file(dir.path() / "events.jsonl");
  for (const EventIndex& index : {merged, written}) {
    EXPECT_EQ(index.highest_lab_number(), 5);
    EXPECT_EQ(index.read(5, at(1h), at(2h)).at(0).at, at(1h + 11s));
  }
}

}  // namespace event_index_test
}  // namespace o2lab
