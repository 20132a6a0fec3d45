// SPDX-License-Identifier: GPL-2.0-or-later
#include "manager.h"

#include "test/agent_fixture.h"

namespace o2member {
namespace {

std::string crm_mon(const std::string& fencing, const std::string& nodes, const std::string& events = "") {
  return "<?xml version=\"1.0\"?>\n<pacemaker-result api-version=\"2.25\" request=\"crm_mon\">\n  <summary>\n"
         "    <cluster_options stonith-enabled=\"" +
         fencing +
         "\" symmetric-cluster=\"true\"/>\n  </summary>\n"
         "  <nodes>\n" +
         nodes +
         "  </nodes>\n  <resources>\n    <resource id=\"vol\"><node name=\"node2\" id=\"2\" cached=\"true\"/></resource>\n  </resources>\n  <fence_history>" +
         events + "</fence_history>\n</pacemaker-result>\n";
}

std::string node(const std::string& name, const std::string& online, const std::string& unclean) {
  return "    <node name=\"" + name + "\" id=\"7\" online=\"" + online + "\" standby=\"false\" unclean=\"" +
         unclean + "\" shutdown=\"false\" expected_up=\"true\" type=\"member\"/>\n";
}

class PacemakerState : public testing::Test {
 protected:
  FakeHost host;
  Pacemaker manager{host};
};

TEST_F(PacemakerState, ParsesOnlineDownAndUnclean) {
  const auto states = Pacemaker::parse_node_states(
      Xml(crm_mon("true", node("node10", "false", "false") + node("node1", "true", "false") +
                              node("node2", "false", "true") + node("node3", "true", "true"))));
  EXPECT_EQ(states.at("node1"), NodeState::online);
  EXPECT_EQ(states.at("node10"), NodeState::down);
  EXPECT_EQ(states.at("node2"), NodeState::unclean);
  EXPECT_EQ(states.at("node3"), NodeState::unclean) << "a cluster member whose stop has failed";
  EXPECT_EQ(states.size(), 4U) << "node1 and node10 are distinct";
  EXPECT_TRUE(Pacemaker::parse_node_states(Xml("")).empty());
}

TEST_F(PacemakerState, OfflineNodeIsUncleanIfFencingIsDisabled) {
  const auto states = Pacemaker::parse_node_states(
      Xml(crm_mon("false", node("node1", "true", "false") + node("node2", "false", "false"))));
  EXPECT_EQ(states.at("node2"), NodeState::unclean);
  EXPECT_EQ(states.at("node1"), NodeState::online);
}

TEST_F(PacemakerState, StateIsUnknownIfCrmMonFails) {
  host.command_results["crm_mon"] = {102, crm_mon("true", node("node1", "true", "false"))};
  EXPECT_EQ(manager.state_of("node1"), NodeState::unknown);
  host.command_results["crm_mon"] = {0, crm_mon("true", node("node1", "true", "false"))};
  EXPECT_EQ(manager.state_of("node1"), NodeState::online);
}

std::string fence_at(const std::string& target, const std::string& completed,
                     const std::string& action = "reboot", const std::string& status = "success") {
  return "<fence_event action=\"" + action + "\" target=\"" + target + "\" status=\"" + status +
         "\" completed=\"" + completed + "\"/>";
}

std::string event(const std::string& target, const std::string& action, const std::string& status) {
  return fence_at(target, "2026-12-18 15:31:04Z", action, status);
}

std::string operation(const std::string& what, int call, int result) {
  return "<lrm_rsc_op id=\"volume_" + what + "\" operation=\"" + what + "\" call-id=\"" +
         std::to_string(call) + "\" rc-code=\"" + std::to_string(result) + "\" op-status=\"" +
         (call < 0 ? "-1" : "0") + "\"/>";
}

std::string history(const std::string& name, const std::string& operations,
                    const std::string& crmd = "offline") {
  return "<node_state id=\"7\" uname=\"" + name + "\" in_ccm=\"false\" crmd=\"" + crmd +
         "\" join=\"down\" expected=\"down\"><lrm id=\"7\"><lrm_resources><lrm_resource id=\"power\" "
         "type=\"fence_o2lab\" class=\"stonith\"><lrm_rsc_op operation=\"start\" call-id=\"9\" "
         "rc-code=\"0\" op-status=\"0\"/></lrm_resource><lrm_resource id=\"volume\" type=\"o2member\" "
         "class=\"ocf\" provider=\"o2lab\">" +
         operations + "</lrm_resource></lrm_resources></lrm></node_state>";
}

TEST_F(PacemakerState, DetachedNodeIsNotReportedAsDown) {
  std::string shown;
  const Names all = {"fenced", "stopped", "probed", "left", "found",
                     "failed", "midway",  "back",   "new",  "forgotten"};
  for (const std::string& name : all) shown += node(name, "false", "false");
  host.command_results["crm_mon"] = {
      0, crm_mon("true", shown,
                 event("fenced", "reboot", "success") + event("new", "off", "failed") +
                     event("forgotten", "on", "success"))};
  host.command_results["cibadmin"] = {
      0,
      "<status>\n<node_state id=\"7\" uname=\"fenced\" crmd=\"offline\" expected=\"down\"/><node_state id=\"7\" uname=\"forgotten\" crmd=\"offline\" expected=\"down\"/>" +
          history("stopped", operation("stop", 20, 0) + operation("monitor", 13, 0)) +
          history("probed", operation("monitor", 10, 7), "0") +
          history("left", operation("start", 11, 0) + operation("monitor", 13, 0)) +
          history("found", operation("monitor", 10, 0)) + history("failed", operation("stop", 20, 1)) +
          history("midway", operation("stop", -1, 193) + operation("monitor", 13, 0)) +
          history("back", operation("stop", 20, 0), "online") + "</status>\n"};
  const auto states = manager.states_of(all);
  for (const char* name : {"fenced", "stopped", "probed"})
    EXPECT_EQ(states.at(name), NodeState::down) << name;
  for (const char* name : {"left", "found", "failed", "midway", "back", "new", "forgotten"})
    EXPECT_EQ(states.at(name), NodeState::detached) << name;
  host.command_results["cibadmin"] = {102, "Connection refused"};
  EXPECT_EQ(manager.state_of("fenced"), NodeState::unknown);
}

// node2 was fenced, rejoined, and was then detached, so it may still write.
TEST_F(PacemakerState, IgnoresFencingOfAnEarlierIncarnation) {
  host.clock_set_to = 1'797'607'800;  // 15:30:00 on the day of event()
  host.pause(std::chrono::minutes(30));
  host.command_results["crm_mon"] = {
      0, crm_mon("true", node("node2", "false", "false") + node("node3", "true", "false"),
                 event("node2", "reboot", "success") + event("node3", "off", "success"))};
  host.command_results["cibadmin"] = {0, "<status><node_state uname=\"node2\" crmd=\"offline\"/>" +
                                             history("node3", operation("monitor", 10, 7), "online") +
                                             "</status>"};
  const Clock::time_point fenced = Clock::time_point{} + std::chrono::seconds(64);
  const auto later = fenced + std::chrono::seconds(5);
  const auto before = fenced - std::chrono::seconds(5);
  EXPECT_EQ(manager.states_of({"node2"}, {{"node2", later}}).at("node2"), NodeState::detached);
  EXPECT_EQ(manager.states_of({"node2"}, {{"node2", before}}).at("node2"), NodeState::down);
  EXPECT_EQ(manager.nodes_rebooted_since({{"node2", before}, {"node3", before}}), Names{"node3"});
  EXPECT_EQ(manager.nodes_rebooted_since({{"node3", later}}), Names{});
  host.command_results["cibadmin"].output =
      "<status>" + history("node3", operation("start", 11, 0), "online") + "</status>";
  EXPECT_EQ(manager.nodes_rebooted_since({{"node3", before}}), Names{}) << "node3 has the volume mounted";
}

TEST_F(PacemakerState, StartCountsAsFailedUntilTheNextActionBegins) {
  const std::string failed = operation("monitor", 5, 7) + operation("start", 11, 1);
  host.command_results["cibadmin"] = {0, "<status>" + history("failed", failed) + history("unasked", failed) +
                                             history("stopped", failed + operation("stop", 12, 0)) +
                                             history("again", failed + operation("start", -1, 193)) +
                                             history("runs", failed + operation("start", 13, 0)) +
                                             "</status>"};
  EXPECT_EQ(manager.nodes_where_start_failed({"failed", "stopped", "again", "runs"}, "volume:1"),
            Names{"failed"});
  EXPECT_EQ(manager.nodes_where_start_failed({"failed"}, "other"), Names{});
}

TEST_F(PacemakerState, PendingMonitorDoesNotHideTheStop) {
  const auto inactive = [](const std::string& operations) {
    return Pacemaker::parse_inactive_nodes(Xml("<status>" + history("node2", operations) + "</status>"), {});
  };
  EXPECT_EQ(inactive(operation("monitor", -1, 193) + operation("stop", 20, 0)), Names{"node2"});
  EXPECT_EQ(inactive(operation("monitor", -1, 193)), Names{});
}

TEST_F(PacemakerState, OnlineNodeIsStoppedOnlyIfItsHistoryShowsIt) {
  host.command_results["cibadmin"] = {
      0, "<status>" + history("stopped", operation("stop", 20, 0) + operation("monitor", 13, 0), "online") +
             history("probed", operation("monitor", 10, 7), "online") +
             history("running", operation("start", 11, 0) + operation("monitor", 13, 0), "online") +
             "<node_state id=\"7\" uname=\"back\" crmd=\"online\"/></status>"};
  const Names all = {"stopped", "probed", "running", "back", "unknown"};
  for (const char* resource : {"volume", "volume:2", ""})
    EXPECT_EQ(manager.nodes_where_stopped(all, resource), (Names{"probed", "stopped"})) << resource;
  EXPECT_EQ(manager.nodes_where_stopped(all, "other"), Names{});
  host.command_results["cibadmin"] = {102, "Connection refused"};
  EXPECT_EQ(manager.nodes_where_stopped(all, "volume"), Names{});
}

// The outputs are those of Pacemaker 2.1.5 and 3.0.
TEST_F(PacemakerState, ReadsTheRequiresAttribute) {
  const auto requirement_for = [&](int status, const std::string& output) {
    host.command_results["crm_resource --resource volume --meta --get-parameter requires"] = {status, output};
    return manager.read_requires_meta_attribute("volume");
  };
  EXPECT_EQ(requirement_for(0, "nothing\n"), "nothing");
  EXPECT_EQ(requirement_for(0, "warning: volume requires fencing but fencing is disabled\nfencing\n"),
            "fencing");
  EXPECT_EQ(requirement_for(0, "Attribute 'requires' not found for 'volume'\n"), "");
  EXPECT_EQ(
      requirement_for(
          105, "crm_resource: Resource 'volume' not found\nError performing operation: No such object\n"),
      "");
  EXPECT_EQ(requirement_for(102, "Error performing operation: Not connected\n"), "")
      << "a manual call without Pacemaker";
  EXPECT_THROW(requirement_for(124, "Error performing operation: Timeout occurred\n"), Failure);
  EXPECT_EQ(manager.read_requires_meta_attribute(""), "") << "a manual call without a resource id";
}

TEST_F(PacemakerState, QueriesAllNodesWithOneCommand) {
  host.command_results["crm_mon"] = {102, ""};
  EXPECT_EQ(manager.states_of({"node1", "node2"}).size(), 2U);
  EXPECT_EQ(host.logged.size(), 1U) << "one failed query logs one line";
  EXPECT_TRUE(manager.states_of({}).empty());
  EXPECT_EQ(host.logged.size(), 1U) << "an empty node set needs no query";
}

TEST(FenceHistory, ParsesTheLastSuccessOfEachNodeInAllTimeFormats) {
  const auto fenced = parse_fence_times(Xml(
      "<r><fence_history>" + fence_at("utc", "2026-12-18 15:31:04Z") +
      fence_at("utc", "2026-12-17 15:31:04Z") + fence_at("fraction", "2026-12-18 15:31:04.250000Z") +
      fence_at("east", "2026-12-18 16:31:04 +01:00") + fence_at("west", "2026-12-18 10:01:04.123456 -05:30") +
      fence_at("other", "Fri Dec 18 15:31:04 2026") + fence_at("on", "2026-12-18 15:31:04Z", "on") +
      fence_at("failed", "2026-12-18 15:31:04Z", "off", "failed") + "</fence_history></r>"));
  const std::time_t when = 1'797'607'864;
  const std::map<std::string, std::time_t> all = {
      {"utc", when}, {"fraction", when}, {"east", when}, {"west", when}, {"other", 0}};
  EXPECT_EQ(fenced, all);
  EXPECT_TRUE(parse_fence_times(Xml("no XML")).empty());
}

// `crm_resource --refresh` leaves this history for a node in maintenance mode.
TEST_F(PacemakerState, StopOfAnotherVolumeOrOldFencingDoesNotMeanDown) {
  host.command_results["cibadmin"] = {0,
                                      "<status>" + history("node2", operation("stop", 20, 0)) + "</status>"};
  for (const std::string& events : {std::string(), event("node2", "reboot", "success")}) {
    host.command_results["crm_mon"] = {0, crm_mon("true", node("node2", "false", "false"), events)};
    EXPECT_EQ(Pacemaker(host, "refreshed").state_of("node2"), NodeState::detached);
    EXPECT_EQ(Pacemaker(host, "volume:1").state_of("node2"), NodeState::down);
  }
}

}  // namespace
}  // namespace o2member
