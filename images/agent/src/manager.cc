// SPDX-License-Identifier: GPL-2.0-or-later
#include "manager.h"

#include <algorithm>
#include <cstring>

namespace o2member {

namespace {

constexpr long kMaxCallId = 1L << 31;
constexpr long kMaxOptionMs = 1L << 31;
constexpr long kDefaultFenceTimeoutMs = 60'000;
const std::vector<std::string> kCibStatusCommand = {"cibadmin", "--query", "--scope", "status"};

// Returns the name and exit code of the newest operation, such as "stop 0", or an empty string while a start
// or stop is pending. The history also keeps older operations, for example the recurring monitor from before
// a stop.
std::string last_operation_result(const Xml& history) {
  long newest = -1;
  std::string result;
  for (const Xml& operation : history.all("lrm_rsc_op")) {
    // A pending operation has no call id and no result yet.
    const long call =
        operation.get("@op-status") == "-1" ? -1 : parse_number(operation.get("@call-id"), kMaxCallId);
    if (call < 0 && operation.get("@operation") != "monitor") return {};
    if (call < 0 || call < newest) continue;
    newest = call;
    result = operation.get("concat(@operation, ' ', @rc-code)");
  }
  return result;
}

// Returns the result of the newest operation of `resource` on a node, such as "stop 0". An empty `resource`
// selects every o2member resource, because a resource can be renamed while it runs.
Names last_operation_results(const Xml& node, const std::string& resource) {
  Names results;
  for (const Xml& history : node.all(".//lrm_resource[@provider='o2lab'][@type='o2member']"))
    if (resource.empty() || strip_clone_suffix(history.get("@id")) == strip_clone_suffix(resource))
      results.insert(last_operation_result(history));
  return results;
}

enum class ResourceState { none, stopped, running };

ResourceState last_resource_state(const Xml& node, const std::string& resource) {
  const Names results = last_operation_results(node, resource);
  if (results.empty()) return ResourceState::none;
  return set_minus(results, {"stop 0", "monitor 7"}).empty() ? ResourceState::stopped
                                                             : ResourceState::running;
}

Names parse_stopped_nodes(const Xml& status, const std::string& resource) {
  Names stopped;
  for (const Xml& node : status.all("node_state"))
    if (last_resource_state(node, resource) == ResourceState::stopped) stopped.insert(node.get("@uname"));
  return stopped;
}

// Converts a Pacemaker timestamp such as "2026-12-18 15:31:04Z" to seconds since 1970, or to 0 if it is
// invalid. Newer versions of Pacemaker add fractional seconds and, outside UTC, an offset such as "+01:00".
std::time_t parse_time(const std::string& text) {
  std::tm local{};
  const char* rest = ::strptime(text.c_str(), "%Y-%m-%d %H:%M:%S", &local);
  if (rest == nullptr) return 0;
  rest += std::strspn(rest, ".0123456789");
  std::tm zone{};
  if (::strptime(rest, "%z", &zone) == nullptr) return 0;
  return ::timegm(&local) - zone.tm_gmtoff;
}

}  // namespace

std::map<std::string, NodeState> Pacemaker::parse_node_states(const Xml& crm_mon_xml) {
  // With fencing disabled, Pacemaker reports a lost node as clean although the node may still be running.
  const bool fencing = crm_mon_xml.get("summary/cluster_options/@stonith-enabled") == "true";
  std::map<std::string, NodeState> states;
  for (const Xml& member : crm_mon_xml.all("nodes/node[@online][@unclean]"))
    states.emplace(member.get("@name"), member.get("@unclean") != "false" ? NodeState::unclean
                                        : member.get("@online") == "true" ? NodeState::online
                                        : fencing                         ? NodeState::down
                                                                          : NodeState::unclean);
  return states;
}

Names Pacemaker::parse_inactive_nodes(const Xml& status, const Names& fenced, const std::string& resource) {
  Names inactive;
  // Pacemaker 2.1.7 and later write "0" instead of "offline".
  for (const Xml& node : status.all("node_state[@crmd='offline' or @crmd='0']"))
    if (last_resource_state(node, "") != ResourceState::running &&
        (last_resource_state(node, resource) == ResourceState::stopped ||
         fenced.contains(node.get("@uname"))))
      inactive.insert(node.get("@uname"));
  return inactive;
}

Names Pacemaker::nodes_where_stopped(const Names& nodes, const std::string& resource) {
  if (nodes.empty()) return {};
  return intersection(nodes, parse_stopped_nodes(run_xml_query(kCibStatusCommand), resource));
}

Names Pacemaker::nodes_where_start_failed(const Names& nodes, const std::string& resource) {
  Names failed;
  if (nodes.empty()) return failed;
  for (const Xml& node : run_xml_query(kCibStatusCommand).all("node_state"))
    for (const std::string& result : last_operation_results(node, resource))
      if (nodes.contains(node.get("@uname")) && result.starts_with("start ") && result != "start 0")
        failed.insert(node.get("@uname"));
  return failed;
}

Xml Pacemaker::run_xml_query(const std::vector<std::string>& argv) {
  const CommandResult result = run_query(argv);
  if (result.status != 0) host_.log(result.error_text(argv[0]));
  return Xml(result.status == 0 ? result.output : "");
}

// Pacemaker reports fencing times by the wall clock, but `linked_at` uses the monotonic clock. Each fencing
// time is therefore converted by subtracting its age from the current monotonic time. The wall clock may have
// been set since the node was linked, as happens after a boot, but is unlikely to have been set in the short
// time since the fencing.
Names Pacemaker::nodes_fenced_since(const Xml& crm_mon_xml, const Timestamps& linked_at) {
  constexpr std::chrono::seconds kRounding{1};
  Names fenced;
  for (const auto& [node, when] : parse_fence_times(crm_mon_xml)) {
    const auto from = linked_at.find(node);
    const std::chrono::seconds age(host_.wall_time() - when);
    if (from == linked_at.end() || host_.now() - age + kRounding >= from->second) fenced.insert(node);
  }
  return fenced;
}

// A node counts as rebooted only if it runs no o2member resource at all, because another resource could have
// mounted the same volume. A node that has started only corosync has no result of a probe to show that.
Names Pacemaker::nodes_rebooted_since(const Timestamps& linked_at) {
  if (linked_at.empty()) return {};
  const Xml crm_mon_xml = run_xml_query(kCrmMonNodesCommand);
  const Names fenced = nodes_fenced_since(crm_mon_xml, linked_at);
  Names rebooted;
  for (const auto& [node, state] : parse_node_states(crm_mon_xml))
    if (state == NodeState::online && linked_at.contains(node) && fenced.contains(node))
      rebooted.insert(node);
  if (rebooted.empty()) return {};
  const Xml status = run_xml_query(kCibStatusCommand);
  Names idle = parse_inactive_nodes(status, rebooted, "");
  idle.merge(parse_stopped_nodes(status, ""));
  return intersection(rebooted, idle);
}

// Pacemaker does not pass `requires` to agents. crm_resource resolves it from the resource, its template, its
// parents and the defaults.
std::string Pacemaker::read_requires_meta_attribute(const std::string& resource) {
  if (resource.empty()) return {};
  const CommandResult result =
      host_.run({"crm_resource", "--resource", resource, "--meta", "--get-parameter", "requires"});
  if (result.status == kCrmExitDisconnected || result.status == kCrmExitNoSuchObject ||
      result.status == kExitCommandNotFound)
    return {};
  if (result.status != 0) fail(result.error_text("crm_resource"));
  // crm_resource prints the value as a line with a single word. Lines with several words are warnings or the
  // "not found" message.
  for (const std::string& line : split_lines(result.output))
    if (const auto words = split_words(line); words.size() == 1) return words[0];
  return {};
}

std::map<std::string, NodeState> Pacemaker::states_of(const Names& nodes, const Timestamps& linked_at) {
  std::map<std::string, NodeState> states;
  if (nodes.empty()) return states;
  const Xml crm_mon_xml = run_xml_query(kCrmMonNodesCommand);
  const auto reported = parse_node_states(crm_mon_xml);
  for (const std::string& node : nodes)
    states[node] = reported.contains(node) ? reported.at(node) : NodeState::unknown;
  if (std::ranges::none_of(states, [](const auto& entry) { return entry.second == NodeState::down; }))
    return states;
  // A node in maintenance mode or with an unmanaged resource is reported as clean when Pacemaker stops on it,
  // for example for an upgrade, but it keeps using the volume.
  const Xml history = run_xml_query(kCibStatusCommand);
  Names fenced = nodes_fenced_since(crm_mon_xml, linked_at);
  // If the time at which a node became a member is unknown, its resource history shows whether its last
  // fencing still counts. Fencing erases the history, so a node that has a history has rejoined the cluster
  // since.
  for (const Xml& node : history.all("node_state[lrm]"))
    if (!linked_at.contains(node.get("@uname"))) fenced.erase(node.get("@uname"));
  const Names inactive = parse_inactive_nodes(history, fenced, resource_);
  for (auto& [node, state] : states)
    if (state == NodeState::down && !inactive.contains(node))
      state = history ? NodeState::detached : NodeState::unknown;
  return states;
}

FenceState Pacemaker::query_fence_state() {
  std::vector<std::string> command = kCrmMonNodesCommand;
  command.back() += ",resources";
  const Xml status = run_xml_query(command);
  const auto option = [&](const char* xpath, long fallback) {
    const long value = parse_number(status.get(xpath), kMaxOptionMs);
    return Milliseconds(value > 0 ? value : fallback);
  };
  FenceState state{.nodes = parse_node_states(status),
                   .to_be_fenced = {},
                   .being_fenced = {},
                   .timeout = option("summary/cluster_options/@stonith-timeout-ms", kDefaultFenceTimeoutMs),
                   .priority_delay = option("summary/cluster_options/@priority-fencing-delay-ms", 0)};
  if (status.get("summary/cluster_options/@stonith-enabled") == "true" &&
      status.get("summary/cluster_options/@maintenance-mode") != "true" &&
      !status.all("resources//resource[@managed='true']").empty())
    for (const Xml& node : status.all("nodes/node[@unclean='true']"))
      state.to_be_fenced.insert(node.get("@name"));
  for (const Xml& event : status.all(".//fence_event[@status='pending']"))
    state.being_fenced.insert(event.get("@target"));
  return state;
}

std::string Pacemaker::query_fence_option() {
  const CommandResult action =
      run_query({"crm_attribute", "--name", "stonith-action", "--query", "--quiet", "--default", "reboot"});
  if (action.status != 0) fail(action.error_text("crm_attribute"));
  const Names words = split_names(action.output);
  return words.contains("off") || words.contains("poweroff") ? "--fence" : "--reboot";
}

// The fencer merges concurrent requests if they have the same action and come from clients with different
// names. It names a client by its program, tag and pid, and the pids of two nodes can be equal.
bool Pacemaker::fence(const std::string& option, const std::string& node, Milliseconds timeout,
                      Clock::time_point since) {
  const auto seconds = [](Clock::duration time) {
    return std::to_string(std::chrono::ceil<std::chrono::seconds>(time).count());
  };
  // The fencer allows `timeout` for each device, and adds their delays.
  const CommandResult result = host_.run_at_most(
      {"stonith_admin", option, node, "--timeout", seconds(timeout), "--tolerance",
       seconds(host_.now() - since), "--tag", "o2member-" + host_.read_trimmed("/proc/sys/kernel/hostname")},
      timeout * 10);
  if (result.status != 0) host_.log(result.error_text("the fence of " + node));
  return result.status == 0;
}

std::map<std::string, std::time_t> parse_fence_times(const Xml& crm_mon_xml) {
  std::map<std::string, std::time_t> fenced;
  for (const Xml& event :
       crm_mon_xml.all(".//fence_event[@status='success'][@action='off' or @action='reboot']")) {
    std::time_t& last = fenced[event.get("@target")];
    last = std::max(last, parse_time(event.get("@completed")));
  }
  return fenced;
}

std::string may_still_write_reason(const std::string& node, NodeState state) {
  const std::string fence = "`stonith_admin --reboot " + node + "`";
  if (state == NodeState::online)
    return "Pacemaker does not confirm that the volume has stopped there (`crm_resource --refresh --node " +
           node + "`)";
  if (state == NodeState::unclean) return "it is not fenced (" + fence + ", with stonith-enabled=true)";
  if (state == NodeState::detached)
    return "its Pacemaker was stopped while the volume was still mounted (start Pacemaker there, or " +
           fence + ")";
  return "its state is unknown to Pacemaker (start Pacemaker there, or " + fence + ")";
}

}  // namespace o2member
