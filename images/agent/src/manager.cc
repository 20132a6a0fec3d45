// SPDX-License-Identifier: GPL-2.0-or-later
#include "manager.h"

#include <algorithm>
#include <cstring>

namespace o2member {

namespace {

constexpr long kCalls = 1L << 31;
const std::vector<std::string> kHistory = {"cibadmin", "--query", "--scope", "status"};

// Name and exit code of the newest operation, as "stop 0"; empty while a start or stop is under way. Those
// before it stay in the history, a recurring monitor's after a stop for one.
std::string last_result(const Xml& history) {
  long newest = -1;
  std::string result;
  for (const Xml& operation : history.all("lrm_rsc_op")) {
    // What is under way has no number yet, and its end is not known.
    const long call = operation.get("@op-status") == "-1" ? -1 : number_of(operation.get("@call-id"), kCalls);
    if (call < 0 && operation.get("@operation") != "monitor") return {};
    if (call < 0 || call < newest) continue;
    newest = call;
    result = operation.get("concat(@operation, ' ', @rc-code)");
  }
  return result;
}

// Without `resource` any o2member counts: one may be given another id while it runs.
Names last_results(const Xml& node, const std::string& resource) {
  Names results;
  for (const Xml& history : node.all(".//lrm_resource[@provider='o2lab'][@type='o2member']"))
    if (resource.empty() || without_instance(history.get("@id")) == without_instance(resource))
      results.insert(last_result(history));
  return results;
}

enum class Past { none, stopped, running };

Past past_of(const Xml& node, const std::string& resource) {
  const Names results = last_results(node, resource);
  if (results.empty()) return Past::none;
  return minus(results, {"stop 0", "monitor 7"}).empty() ? Past::stopped : Past::running;
}

// "2026-12-18 15:31:04Z"; newer versions add a fraction, and where it is not UTC " +01:00" is the end.
std::time_t time_of(const std::string& text) {
  std::tm local{};
  const char* rest = ::strptime(text.c_str(), "%Y-%m-%d %H:%M:%S", &local);
  if (rest == nullptr) return 0;
  rest += std::strspn(rest, ".0123456789");
  std::tm zone{};
  if (::strptime(rest, "%z", &zone) == nullptr) return 0;
  return ::timegm(&local) - zone.tm_gmtoff;
}

}  // namespace

std::map<std::string, NodeState> Pacemaker::states_in(const Xml& shown) {
  // Without fencing Pacemaker calls a lost node clean and means that it does not care.
  const bool fencing = shown.get("summary/cluster_options/@stonith-enabled") == "true";
  std::map<std::string, NodeState> states;
  for (const Xml& member : shown.all("nodes/node[@online][@unclean]"))
    states.emplace(member.get("@name"), member.get("@unclean") != "false" ? NodeState::unclean
                                        : member.get("@online") == "true" ? NodeState::online
                                        : fencing                         ? NodeState::down
                                                                          : NodeState::unclean);
  return states;
}

Names Pacemaker::gone_in(const Xml& status, const Names& fenced, const std::string& resource) {
  Names gone;
  // "0" is what Pacemaker 2.1.7 and later say.
  for (const Xml& node : status.all("node_state[@crmd='offline' or @crmd='0']"))
    if (past_of(node, "") != Past::running &&
        (past_of(node, resource) == Past::stopped || fenced.contains(node.get("@uname"))))
      gone.insert(node.get("@uname"));
  return gone;
}

Names Pacemaker::stopped_on(const Names& nodes, const std::string& resource) {
  Names stopped;
  if (nodes.empty()) return stopped;
  for (const Xml& node : ask(kHistory).all("node_state"))
    if (nodes.contains(node.get("@uname")) && past_of(node, resource) == Past::stopped)
      stopped.insert(node.get("@uname"));
  return stopped;
}

Names Pacemaker::start_failed_on(const Names& nodes, const std::string& resource) {
  Names failed;
  if (nodes.empty()) return failed;
  for (const Xml& node : ask(kHistory).all("node_state"))
    for (const std::string& result : last_results(node, resource))
      if (nodes.contains(node.get("@uname")) && result.starts_with("start ") && result != "start 0")
        failed.insert(node.get("@uname"));
  return failed;
}

Xml Pacemaker::ask(const std::vector<std::string>& argv) {
  const CommandResult result = host_.run(argv);
  if (result.status != 0) host_.say(result.told(argv[0]));
  return Xml(result.status == 0 ? result.output : "");
}

// By its age: the clock that the history goes by may have been set since the node was linked, as it is after
// a boot, but hardly in the moments since the fencing.
Names Pacemaker::fenced_since(const Xml& shown, const Moments& since) {
  constexpr std::chrono::seconds kRounding{1};
  Names fenced;
  for (const auto& [node, when] : fenced_in(shown)) {
    const auto from = since.find(node);
    const std::chrono::seconds age(host_.date() - when);
    if (from == since.end() || host_.now() - age + kRounding >= from->second) fenced.insert(node);
  }
  return fenced;
}

// That no o2member runs there at all is asked for as well: the same volume may be mounted by another.
Names Pacemaker::back_since(const Moments& since) {
  if (since.empty()) return {};
  const Xml shown = ask(kShowNodes);
  const Names fenced = fenced_since(shown, since);
  Names back;
  for (const auto& [node, state] : states_in(shown))
    if (state == NodeState::online && since.contains(node) && fenced.contains(node)) back.insert(node);
  return stopped_on(back, "");
}

// Pacemaker hands agents no such attribute of a resource, but works it out for who asks: from the resource,
// its template, what it is in, and the defaults.
std::string Pacemaker::requirement_of(const std::string& resource) {
  if (resource.empty()) return {};
  const CommandResult result =
      host_.run({"crm_resource", "--resource", resource, "--meta", "--get-parameter", "requires"});
  if (result.status == kCrmDisconnected || result.status == kCrmNoSuch || result.status == kNoProgram)
    return {};
  if (result.status != 0) fail(result.told("crm_resource"));
  // Where there is none it says so, in a sentence, as it does with warnings.
  for (const std::string& line : lines_of(result.output))
    if (const auto words = words_of(line); words.size() == 1) return words[0];
  return {};
}

std::map<std::string, NodeState> Pacemaker::states_of(const Names& nodes, const Moments& since) {
  std::map<std::string, NodeState> states;
  if (nodes.empty()) return states;
  const Xml shown = ask(kShowNodes);
  const auto told = states_in(shown);
  for (const std::string& node : nodes)
    states[node] = told.contains(node) ? told.at(node) : NodeState::unknown;
  if (std::ranges::none_of(states, [](const auto& one) { return one.second == NodeState::down; }))
    return states;
  // A node with something unmanaged on it, or in maintenance, is called clean when its manager is stopped, as
  // for an upgrade, and goes on using the volume.
  const Xml history = ask(kHistory);
  Names fenced = fenced_since(shown, since);
  // Where no link tells the age of a node's life: fencing erases all its history, so who has any was back
  // since.
  for (const Xml& node : history.all("node_state[lrm]"))
    if (!since.contains(node.get("@uname"))) fenced.erase(node.get("@uname"));
  const Names gone = gone_in(history, fenced, resource_);
  for (auto& [node, state] : states)
    if (state == NodeState::down && !gone.contains(node))
      state = history ? NodeState::detached : NodeState::unknown;
  return states;
}

std::map<std::string, std::time_t> fenced_in(const Xml& shown) {
  std::map<std::string, std::time_t> fenced;
  for (const Xml& event : shown.all(".//fence_event[@status='success'][@action='off' or @action='reboot']")) {
    std::time_t& last = fenced[event.get("@target")];
    last = std::max(last, time_of(event.get("@completed")));
  }
  return fenced;
}

std::string why_unproven(const std::string& node, NodeState state) {
  const std::string fence = "`stonith_admin --reboot " + node + "`";
  if (state == NodeState::online)
    return "Pacemaker does not say that the volume has stopped there (`crm_resource --refresh --node " +
           node + "`)";
  if (state == NodeState::unclean) return "it is not fenced (" + fence + ", with stonith-enabled=true)";
  if (state == NodeState::detached)
    return "its Pacemaker was stopped and the volume there was not (start it, or " + fence + ")";
  return "Pacemaker does not say how it is (start it there, or " + fence + ")";
}

}  // namespace o2member
