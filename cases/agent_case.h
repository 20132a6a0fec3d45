// SPDX-License-Identifier: GPL-2.0-or-later
// Helpers that call the resource agent ocf:o2lab:o2member directly, with the environment that Pacemaker would
// set.
#pragma once

#include "failover_case.h"

namespace o2lab {
namespace agent_stack_cases {

/// Exit codes of the OCF resource agent API.
enum Ocf { kDone = 0, kFailed = 1, kArgs = 2, kInstalled = 5, kNotRunning = 7 };

/// Resource parameters, by name without the prefix OCF_RESKEY_.
using Settings = std::map<std::string, std::string>;

/// Returns the options that the cases of the resource agent share: a nightly case in user mode on `nodes`
/// nodes.
inline CaseOption Agents(int nodes, Ready until) {
  return [=](CaseSpec& spec) {
    for (const CaseOption& option :
         {OnTopology("stack-three-node"), Nodes(nodes), Until(until), UserMode(), Part("10"), Nightly()})
      option(spec);
  };
}

/// Returns the node lists that Pacemaker passes to the notify and start actions. Pacemaker passes a single
/// space for an empty list.
inline Settings notify_lists(const std::string& active, const std::string& start, const std::string& stop) {
  return {{"CRM_meta_notify_active_uname", active},
          {"CRM_meta_notify_start_uname", start},
          {"CRM_meta_notify_stop_uname", stop}};
}

/// Calls the resource agent on one node, as an instance of a clone resource for the first volume.
class Agent {
 public:
  Agent(Lab& lab, int node, std::string directory = "/")
      : lab_(lab), node_(lab.node(node)), working_directory_(std::move(directory)) {}

  /// Runs `action` with the default parameters of a clone, overridden by `overrides`. Expects the exit code
  /// `code`, and `text` on stderr.
  void expect(Ocf code, const std::string& action, const Settings& overrides = {},
              const std::string& text = "") {
    Settings parameters = {{"device", o2cb_script::device(0)},
                           {"directory", o2cb_script::mount_point(0)},
                           {"CRM_meta_clone_max", "8"},
                           {"CRM_meta_notify", "true"},
                           {"CRM_meta_timeout", "60000"}};
    for (const auto& [name, value] : overrides) parameters[name] = value;
    std::string command = "cd " + working_directory_ + " && PATH=/run/manager:$PATH";
    for (const auto& [name, value] : parameters) command += " OCF_RESKEY_" + name + "=" + shell_quoted(value);
    lab_.step(fmt::format("{} on {}", action, node_.name()));
    const CommandResult result =
        node_.run(command + " /usr/lib/ocf/resource.d/o2lab/o2member " + action, 120s);
    EXPECT_EQ(result.exit_status, code) << action << " on " << node_.name() << ": " << result.err;
    EXPECT_NE(result.err.find(text), std::string::npos) << action << " does not report: " << text << "\n"
                                                        << result.err;
  }
  /// Runs the notify action, which must succeed. `type` is "pre" or "post", and `operation` is "start" or
  /// "stop".
  void notify(const std::string& type, const std::string& operation, Settings parameters) {
    parameters["CRM_meta_notify_type"] = type;
    parameters["CRM_meta_notify_operation"] = operation;
    expect(kDone, "notify", parameters);
  }
  /// Runs the start action for a volume that the lab has already mounted, so that the agent manages that
  /// mount.
  void adopt_existing_mount() {
    expect(kDone, "start", notify_lists(format_membership_links(numbers_of(lab_.nodes())), " ", " "));
  }

  /// Replaces crm_mon and cibadmin by scripts that report `nodes` as online and clean, with the volume
  /// stopped.
  void fake_volume_stopped_on(const NodeSet& nodes) {
    std::string crm_mon_nodes, cib_node_states;
    for (const int number : nodes) {
      crm_mon_nodes += fmt::format(R"(<node name="node{}" online="true" unclean="false"/>)", number);
      cib_node_states += fmt::format(
          R"(<node_state uname="node{}" crmd="online"><lrm_resource provider="o2lab" type="o2member">)"
          R"(<lrm_rsc_op operation="stop" call-id="9" rc-code="0"/></lrm_resource></node_state>)",
          number);
    }
    install_fake_tool(
        "crm_mon",
        R"(<pacemaker-result><summary><cluster_options stonith-enabled="true"/></summary><nodes>)" +
            crm_mon_nodes + "</nodes></pacemaker-result>");
    install_fake_tool("cibadmin", "<status>" + cib_node_states + "</status>");
  }

  std::string membership_links() { return membership_links_on(lab_, node_); }
  bool mounted() { return node_.run("grep -q ' /mnt ocfs2 ' /proc/mounts").ok(); }
  /// Expects that the volume is not mounted and that its heartbeat region does not exist.
  void expect_no_mount_or_heartbeat_region() {
    EXPECT_FALSE(mounted()) << node_.name();
    EXPECT_EQ(lab_.region(node_, lab_.o2cb().uuid()).remove(), "ENOENT") << node_.name();
  }
  Node& node() { return node_; }
  void adopt() { adopt_existing_mount(); }            ///< name in earlier releases
  std::string links() { return membership_links(); }  ///< name in earlier releases
  /// Name in earlier releases.
  void report_all_stopped(const NodeSet& nodes) { fake_volume_stopped_on(nodes); }
  /// Name in earlier releases.
  void expect_nothing_left() { expect_no_mount_or_heartbeat_region(); }

 private:
  void install_fake_tool(const std::string& tool, const std::string& text) {
    node_.sh(
        fmt::format("mkdir -p /run/manager && cat > /run/manager/{0} <<'END' && chmod +x /run/manager/{0}\n"
                    "#!/bin/sh\necho '{1}'\nEND",
                    tool, text));
  }

  Lab& lab_;
  Node& node_;
  const std::string working_directory_;  ///< working directory in which the agent is called
};

// Aliases for the names in earlier releases, which existing cases may use.
inline Settings lists(const std::string& active, const std::string& start, const std::string& stop) {
  return notify_lists(active, start, stop);
}

}  // namespace agent_stack_cases
}  // namespace o2lab
