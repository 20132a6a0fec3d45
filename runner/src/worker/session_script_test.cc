// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/session_script.h"

#include <gmock/gmock.h>

#include "script/script_case.h"

namespace o2lab::session_script_test {

using testing::EndsWith;

class SessionScript : public testing::Test {
 protected:
  SessionScript() {
    spec_.topology = "five-node";
    spec_.nodes = 4;
  }
  SessionStep& step(Duration began, Duration ended, const std::string& line) {
    return session_.steps.emplace_back(SessionStep{line, TimePoint(began), TimePoint(ended)});
  }
  void add(Duration at, int node, const EventType& type, nlohmann::json fields = nlohmann::json::object()) {
    events_.push_back({TimePoint(at), node, type.source, type.kind, std::move(fields)});
  }
  std::string script_until(Duration end) {
    session_.ended = TimePoint(end);
    return session_script(spec_, session_, events_);
  }

  CaseSpec spec_;
  RecordedSession session_{.steps = {}, .ended = {}, .settling_time = 40s, .mount_command = "mount /mnt"};
  std::vector<Event> events_;
};

TEST_F(SessionScript, ItsHeaderDescribesTheSameCluster) {
  spec_.stack = "o2cb-user";
  spec_.ready = Ready::heartbeat;
  spec_.settings = {{"Volumes", "2"}};
  const CaseSpec parsed = script_spec("session.sh", script_until(1s));
  EXPECT_EQ(std::tie(parsed.topology, parsed.nodes, parsed.stack, parsed.ready),
            std::tie(spec_.topology, spec_.nodes, spec_.stack, spec_.ready));
  EXPECT_EQ(parsed.volumes, 2);
}

TEST_F(SessionScript, DeclaresASelfFenceAndMountsARestartedNode) {
  step(1s, 1s, "fault kill node4");
  add(1s, 4, event_type::kPowerCut);
  add(1s, 4, event_type::kNodeDied, {{"cause", "host_power"}});
  step(2s, 2s, "fault cut node3");
  step(5s, 6s, "node1 false").status = 1;
  add(20s, 3, event_type::kNodeDied, {{"cause", "quorum"}});
  step(1h, 1h + 9s, "fault power-on node3");
  add(1h + 8s, 3, event_type::kSshCommand, {{"command", "mount /mnt"}, {"status", 0}});
  EXPECT_THAT(script_until(1h + 9s), EndsWith(R"(

fault kill node4
sleep 1
expect_death node3 quorum 58
fault cut node3
sleep 3
node1 false || true # exit 1
wait_for_death node3
sleep 40
fault power-on node3
node3 'mount /mnt'
)"));
}

TEST_F(SessionScript, KeepsInputOverlapsAndTheTimeOfATimedFault) {
  step(0s, 0s, "fault disk-hang node1 --for 10m").lasts = 10min;
  step(0s, 700s, "node1 sync");
  step(2s, 2s, "node2 cat").input_file = "session-input-7";
  step(1h, 1h, "node2 'sleep 999'").ended.reset();
  const std::string script = script_until(1h);
  EXPECT_THAT(script, EndsWith(R"(
{ node1 sync || true; } & # ran beside the next step
sleep 2
node2 cat <"$(dirname "$0")/session-input-7"
sleep 638
{ node2 'sleep 999' || true; } & # did not finish
)"));
  EXPECT_GT(script_spec("session.sh", script).time_limit, 640s);
}

}  // namespace o2lab::session_script_test
