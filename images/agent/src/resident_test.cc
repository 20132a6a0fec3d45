// SPDX-License-Identifier: GPL-2.0-or-later
#include "resident.h"

#include "test/agent_fixture.h"

namespace o2member {
namespace {

/// node1 has the volume mounted with node2 (number 3) and node3 (number 4). Corosync has lost node3.
class ResidentTest : public testing::Test, public ViewSource {
 protected:
  ResidentTest() {
    host.add_directory("/run/o2member");
    host.add_links({"node1", "node2", "node3"});
    host.add_mount("/mnt");
    host.set_connections({{3, 0}});
    host.files["/proc/sys/kernel/hostname"] = "node1\n";
    host.pause(seconds(1000));
    host.files[kRunDir + kUuid + ".node3.linked"] = "900000\n";
    host.on_run = [this](const Argv& argv) { return answer(argv); };
  }

  /// Runs the process until the volume is stopped after `duration`.
  void run_for(Milliseconds duration) {
    StateFile{.uuid = kUuid, .major_minor = "8:0"}.write(host, "/mnt");
    stop_at_ = host.now() + duration;
    Resident(host, *this, kRoot).run();
  }
  void record_fence(std::time_t at) {
    char text[32] = {};
    std::tm parts{};
    std::strftime(text, sizeof text, "%F %TZ", ::gmtime_r(&at, &parts));
    history = R"(<fence_event action="reboot" target="node3" status="success" completed=")" +
              std::string(text) + "\"/>";
    node3 = R"(online="false" unclean="false")";
  }
  bool is_linked() const { return host.members().contains("node3"); }

  FakeHost host;
  CorosyncView view{.quorate = true, .members = {1, 3}};
  std::string node3 = R"(online="false" unclean="true")";
  std::string options = R"(stonith-enabled="true" stonith-timeout-ms="30000")";
  std::string resources = R"(<resources><clone><resource managed="true"/></clone></resources>)";
  std::string history;
  std::string action = "reboot\n";
  std::function<CommandResult()> fencer = [this] {
    record_fence(host.wall_time());
    return CommandResult{0, ""};
  };
  std::vector<std::string> requests;

 private:
  std::optional<CorosyncView> wait_for_change(Milliseconds timeout) override {
    host.pause(timeout);
    if (host.now() >= stop_at_) StateFile::remove(host, "/mnt");
    return view;
  }
  FakeHost::MaybeResult answer(const Argv& argv) {
    if (argv[0] == "crm_attribute") return CommandResult{0, action};
    if (argv[0] == "cibadmin")
      return CommandResult{0, R"(<status><node_state uname="node3" crmd="offline"/></status>)"};
    if (argv[0] == "stonith_admin") {
      requests.push_back(joined(argv));
      return fencer();
    }
    if (argv[0] != "crm_mon") return std::nullopt;
    return CommandResult{0, "<result><summary><cluster_options " + options +
                                R"(/></summary><nodes><node name="node2" online="true" unclean="false"/>)" +
                                "<node name=\"node3\" " + node3 + "/></nodes>" + resources + history +
                                "</result>"};
  }

  Clock::time_point stop_at_;
};

TEST_F(ResidentTest, HasALostMemberFencedAndThenRemovesItsLink) {
  run_for(seconds(60));
  EXPECT_THAT(requests, testing::ElementsAre(
                            "stonith_admin --reboot node3 --timeout 30 --tolerance 2 --tag o2member-node1"));
  EXPECT_EQ(host.members(), (Names{"node1", "node2"}));
  EXPECT_THAT(host.held_locks, IsEmpty());
}

TEST_F(ResidentTest, RunsNoProgramWhileNoMemberIsLost) {
  view.members.insert(4);
  host.set_connections({{3, 0}, {4, 0}});
  run_for(seconds(60));
  EXPECT_EQ(host.calls_text(), "");
}

TEST_F(ResidentTest, HasAMemberFencedThatRebootedBeforeCorosyncLostIt) {
  view.members.insert(4);
  node3 = R"(online="true" unclean="true")";
  run_for(seconds(60));
  EXPECT_EQ(requests.size(), 1U);
  EXPECT_FALSE(is_linked());
}

TEST_F(ResidentTest, LeavesACleanMemberWithoutAConnectionAlone) {
  view.members.insert(4);
  node3 = R"(online="true" unclean="false")";
  run_for(seconds(600));
  EXPECT_THAT(requests, IsEmpty());
  EXPECT_TRUE(is_linked());
}

TEST_F(ResidentTest, KeepsAMemberWithoutPacemakerWhoseFenceIsOlderThanItsLink) {
  view.members.insert(4);
  record_fence(800);
  node3 = R"(online="true" unclean="false" pending="true")";
  run_for(seconds(60));
  EXPECT_TRUE(is_linked());
}

TEST_F(ResidentTest, RemovesAFencedMemberThatHasStartedOnlyCorosync) {
  view.members.insert(4);
  record_fence(host.wall_time());
  node3 = R"(online="true" unclean="false" pending="true")";
  run_for(seconds(60));
  EXPECT_THAT(requests, IsEmpty());
  EXPECT_FALSE(is_linked());
}

TEST_F(ResidentTest, RequestsPacemakersOwnAction) {
  action = "off\n";
  run_for(seconds(60));
  EXPECT_THAT(requests, testing::ElementsAre(HasSubstr("stonith_admin --fence node3 ")));
}

TEST_F(ResidentTest, RequestsNothingThatPacemakerWouldNotDo) {
  view.quorate = false;
  run_for(seconds(60));
  view.quorate = true;
  for (const char* off :
       {R"(stonith-enabled="false")", R"(stonith-enabled="true" maintenance-mode="true")"}) {
    options = off;
    run_for(seconds(60));
  }
  options = R"(stonith-enabled="true")";
  node3 = R"(online="false" unclean="false")";  // Pacemaker was stopped there, and the volume was not
  run_for(seconds(60));
  EXPECT_THAT(requests, IsEmpty());
  EXPECT_TRUE(is_linked());
}

TEST_F(ResidentTest, LeavesAPendingFenceAloneUntilItsTimeout) {
  history = R"(<fence_event action="reboot" target="node3" status="pending"/>)";
  run_for(seconds(30));
  EXPECT_THAT(requests, IsEmpty());
  run_for(seconds(45));
  EXPECT_EQ(requests.size(), 1U);
}

TEST_F(ResidentTest, WaitsForThePriorityDelay) {
  options += R"( priority-fencing-delay-ms="20000")";
  run_for(seconds(20));
  EXPECT_THAT(requests, IsEmpty());
  run_for(seconds(35));
  EXPECT_EQ(requests.size(), 1U);
}

TEST_F(ResidentTest, RepeatsAFailedRequestAndKeepsTheLink) {
  fencer = [] { return CommandResult{1, "No such device"}; };
  run_for(seconds(40));
  EXPECT_EQ(requests.size(), 3U);
  EXPECT_TRUE(is_linked());
}

TEST_F(ResidentTest, RequestsNothingWhileNoResourceIsManaged) {
  resources = R"(<resources><resource managed="false"/></resources>)";
  run_for(seconds(60));
  EXPECT_THAT(requests, IsEmpty());
}

TEST_F(ResidentTest, ANodeThatReturnsFromAMinorityDoesNotTrustItsCib) {
  view = {.quorate = false, .members = {1}};
  host.on_pause = [this, healed = host.now() + seconds(20)] {
    if (host.now() >= healed) view = {.quorate = true, .members = {1, 3, 4}};
  };
  run_for(seconds(600));
  EXPECT_THAT(requests, IsEmpty());
}

TEST_F(ResidentTest, RequestsNothingIfTheViewChangesDuringTheLastQuery) {
  host.intercept([&](const Argv& argv) -> FakeHost::MaybeResult {
    if (argv[0] == "crm_attribute") view.members.insert(4);
    return std::nullopt;
  });
  run_for(seconds(20));
  EXPECT_THAT(host.calls_text(), HasSubstr("crm_attribute"));
  EXPECT_THAT(requests, IsEmpty());
}

TEST_F(ResidentTest, HasAMemberFencedThatIsBackWithoutPacemaker) {
  node3 = R"(online="true" unclean="true")";
  host.on_pause = [this, back = host.now() + seconds(6)] {
    if (host.now() >= back) view.members.insert(4);
  };
  run_for(seconds(60));
  EXPECT_THAT(requests, testing::ElementsAre(testing::ContainsRegex("--tolerance 3[0-9] ")));
}

TEST_F(ResidentTest, AFenceOfAnEarlierIncarnationRemovesNoLink) {
  fencer = [this] {
    record_fence(800);
    return CommandResult{0, ""};
  };
  run_for(seconds(60));
  EXPECT_EQ(requests.size(), 1U);
  EXPECT_TRUE(is_linked());
}

TEST_F(ResidentTest, RequestsTheFenceButLeavesTheLinksToARunningAction) {
  host.locks_taken = {kUuid};
  run_for(seconds(60));
  EXPECT_EQ(requests.size(), 1U);
  EXPECT_TRUE(is_linked());
}

TEST_F(ResidentTest, LeavesTheVolumesOfTheWatchAlone) {
  host.files[Region::watch_marker_path(kUuid)] = "";
  run_for(seconds(60));
  EXPECT_EQ(host.calls_text(), "");
}

TEST_F(ResidentTest, ASecondProcessEndsAtOnce) {
  host.locks_taken = {"resident"};
  run_for(seconds(60));
  EXPECT_EQ(host.calls_text(), "");
}

using ResidentAgentTest = AgentTest;

TEST_F(ResidentAgentTest, StartAndMonitorStartTheProcessUnlessItRuns) {
  started_with({"node2"});
  EXPECT_THAT(host.daemons, testing::ElementsAre(std::string("o2member resident --configfs ") + kRoot));
  host.set_connections({{3, 0}});
  set_meta("interval", "20000");
  EXPECT_EQ(run("monitor"), Ocf::success);
  EXPECT_EQ(host.daemons.size(), 2U);
  host.locks_taken = {"resident"};
  EXPECT_EQ(run("monitor"), Ocf::success);
  EXPECT_EQ(host.daemons.size(), 2U);
}

TEST_F(ResidentAgentTest, AWaitingMountRemovesAMemberThatWasFenced) {
  manager.states["node2"] = {NodeState::online, NodeState::down};
  host.blocking_nodes = {"node2"};
  started_with({"node2"});
  EXPECT_EQ(host.members(), Names{"node1"});
}

TEST_F(ResidentAgentTest, AnOldNotificationDoesNotLinkAFencedNodeAgain) {
  started_with({"node2"});
  manager.states = {{"node2", {NodeState::online}}, {"node3", {NodeState::down}}};
  set_notify_lists("node1 node2 node3", " ", "node2");
  set_meta("notify_type", "post");
  set_meta("notify_operation", "stop");
  const GetMembers members = [] { return Names{"node1", "node2"}; };
  EXPECT_EQ(Agent(host, manager, environment, {}, members).run("notify"), Ocf::success);
  EXPECT_EQ(host.members(), Names{"node1"});
}

TEST_F(ResidentAgentTest, NoActionChangesTheLinksOfTheWatch) {
  host.add_links({"node2", "node1"});
  host.files[Region::watch_marker_path(kUuid)] = "";
  EXPECT_TRUE(exits_with("start", Ocf::installed, "`o2member watch` manages the members"));
  set_notify_lists("node1", "node3", " ");
  EXPECT_EQ(notify("pre", "start"), Ocf::success);
  EXPECT_EQ(run("stop"), Ocf::success);
  EXPECT_EQ(host.members(), (Names{"node1", "node2"}));
}

}  // namespace
}  // namespace o2member
