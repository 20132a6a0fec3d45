// SPDX-License-Identifier: GPL-2.0-or-later
// The test fixture for the resource agent, with a fake cluster manager.
#pragma once

#include <deque>

#include "agent.h"
#include "fake_host.h"

namespace o2member {

/// Returns the states that the test has queued for each node, in order. The last state repeats.
class FakeClusterManager : public ClusterManager {
 public:
  std::map<std::string, std::deque<NodeState>> states;
  std::vector<std::string> queried;
  Names running;   ///< online nodes that are not known to have stopped
  Names rebooted;  ///< nodes that were fenced since they were linked and are online again
  Names failed;    ///< nodes whose last action is a failed start
  using ClusterManager::states_of;
  std::map<std::string, NodeState> states_of(const Names& nodes, const Timestamps& /*since*/) override {
    std::map<std::string, NodeState> all;
    for (const std::string& node : nodes) all[node] = next_state(node);
    return all;
  }
  Names nodes_where_stopped(const Names& nodes, const std::string&) override {
    return set_minus(nodes, running);
  }
  Names nodes_where_start_failed(const Names& nodes, const std::string&) override {
    return intersection(nodes, failed);
  }
  std::string requirement;  ///< the meta attribute `requires`
  std::string read_requires_meta_attribute(const std::string&) override { return requirement; }
  Names nodes_rebooted_since(const Timestamps& since) override {
    Names result;
    for (const auto& [node, moment] : since)
      if (rebooted.contains(node)) result.insert(node);
    return result;
  }

 private:
  NodeState next_state(const std::string& node) {
    queried.push_back(node);
    auto& command_results = states[node];
    if (command_results.empty()) return NodeState::unknown;
    const NodeState state = command_results.front();
    if (command_results.size() > 1) command_results.pop_front();
    return state;
  }
};

/// This machine is node1 of a clone on node1, node2, node3, node10.
class AgentTest : public testing::Test {
 protected:
  FakeHost host;
  FakeClusterManager manager;
  /// The environment in which Pacemaker 2.1.5 starts the agent, with all the meta attributes that it passes.
  Environment environment{
      {"OCF_RESKEY_device", "/dev/shared0"},
      {"OCF_RESKEY_directory", "/mnt"},
      {"OCF_RESKEY_crm_feature_set", "3.16.1"},
      {"OCF_RESKEY_CRM_meta_clone", "0"},
      {"OCF_RESKEY_CRM_meta_clone_max", "8"},
      {"OCF_RESKEY_CRM_meta_clone_node_max", "1"},
      {"OCF_RESKEY_CRM_meta_globally_unique", "false"},
      {"OCF_RESKEY_CRM_meta_name", "start"},
      {"OCF_RESKEY_CRM_meta_notify", "true"},
      {"OCF_RESKEY_CRM_meta_notify_active_uname", " "},
      {"OCF_RESKEY_CRM_meta_notify_all_uname", "node1"},
      {"OCF_RESKEY_CRM_meta_notify_available_uname", "node1"},
      {"OCF_RESKEY_CRM_meta_notify_start_uname", "node1"},
      {"OCF_RESKEY_CRM_meta_notify_stop_uname", " "},
      {"OCF_RESKEY_CRM_meta_on_node", "node1"},
      {"OCF_RESKEY_CRM_meta_on_node_uuid", "1"},
      {"OCF_RESKEY_CRM_meta_timeout", "60000"},
      {"OCF_RESOURCE_INSTANCE", "volume"},
      {"OCF_RESOURCE_PROVIDER", "o2lab"},
      {"OCF_RESOURCE_TYPE", "o2member"},
  };

  void set_meta(const std::string& name, const std::string& value) {
    environment["OCF_RESKEY_CRM_meta_" + name] = value;
  }
  void set_notify_lists(const std::string& active, const std::string& start, const std::string& stop) {
    set_meta("notify_active_uname", active);
    set_meta("notify_start_uname", start);
    set_meta("notify_stop_uname", stop);
  }
  Ocf run(const std::string& action) { return Agent(host, manager, environment).run(action); }
  /// Runs the action. Succeeds if it exits with `code` and has logged `text`.
  testing::AssertionResult exits_with(const std::string& action, Ocf code, const std::string& text) {
    const Ocf exit_code = run(action);
    return testing::AssertionResult(exit_code == code && host.log_text().find(text) != std::string::npos)
           << "exit code " << static_cast<int>(exit_code) << ", log: " << host.log_text();
  }
  /// Checks that an action has exited with `expected`, and returns the changes that it made.
  std::string calls_of(Ocf exit_code, Ocf expected = Ocf::success) {
    EXPECT_EQ(exit_code, expected) << host.log_text();
    return host.calls_text();
  }
  Ocf notify(const std::string& type, const std::string& operation) {
    set_meta("notify_type", type);
    set_meta("notify_operation", operation);
    return run("notify");
  }
  /// Starts the resource with these peers, then clears the recorded calls and the log.
  void started_with(const Names& peers) {
    set_notify_lists(joined(peers), "node1", " ");
    ASSERT_EQ(run("start"), Ocf::success) << host.log_text();
    host.calls.clear();
    host.logged.clear();
  }
  void TearDown() override {
    EXPECT_THAT(host.unexpected_changes, IsEmpty());
    EXPECT_FALSE(host.fenced) << "the local node's link was removed while the volume was mounted";
  }
};

}  // namespace o2member
