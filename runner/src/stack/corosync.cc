// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/corosync.h"

#include <fmt/format.h>

#include "base/error.h"

namespace o2lab {

Corosync::Corosync(Cluster& cluster, WaitHub& hub) : cluster_(cluster), hub_(hub) {}

void Corosync::start(const std::vector<Node*>& nodes) {
  const std::string script =
      stack_config::start_corosync(cluster_.topology(), cluster_.size(), kTokenTimeout);
  on_each(nodes, [&](Node& node) { node.sh(script, kCommandTimeout); });
  mark_as_started(nodes);
  wait_members(nodes, numbers_of(started()));
}

void Corosync::mark_as_started(const std::vector<Node*>& nodes) {
  started_nodes_.merge(numbers_of(nodes));
}

void Corosync::stop(Node& node) {
  started_nodes_.erase(node.number());
  node.sh("corosync-cfgtool -H", kCommandTimeout);
  // The stop command only requests corosync's shutdown. Wait until the process has exited, because a node can
  // run only one corosync at a time.
  wait_ended(hub_, node, "corosync", kCommandTimeout);
}

void Corosync::start_again(Node& node) {
  node.sh("corosync", kCommandTimeout);
}

void Corosync::wait_members(const std::vector<Node*>& viewers, const NodeSet& expected, Duration token) {
  hub_.wait(
      fmt::format("corosync's members to be nodes {}", text_of(expected)),
      Deadline::in(formed_latest(cluster_.size(), token)),
      [&] {
        PredicateResult seen{true, ""};
        for (Node* node : viewers) {
          const NodeSet now = members_of(*node);
          seen.done = seen.done && now == expected;
          seen.last += fmt::format("{}{} sees {}", seen.last.empty() ? "" : ", ", node->name(), text_of(now));
        }
        return seen;
      },
      500ms, WaitHub::Ask::polled);
}

std::vector<Node*> Corosync::started() const {
  std::vector<Node*> nodes;
  for (Node* node : cluster_.running_nodes())
    if (started_nodes_.count(node->number()) > 0) nodes.push_back(node);
  return nodes;
}

Node& Corosync::any() const {
  const std::vector<Node*> nodes = started();
  if (nodes.empty()) fail(ErrorKind::input, "corosync is not running on any node");
  return *nodes.front();
}

void Corosync::keep_logs(const std::vector<std::string>& files) {
  for (Node* node : cluster_.running_nodes())
    for (const std::string& file : files) {
      const CommandResult text = node->run("cat " + file, kCommandTimeout);
      write_file(
          cluster_.plan().log_dir / fmt::format("{}.{}", node->name(), fs::path(file).filename().native()),
          text.out);
    }
}

NodeSet Corosync::members_of(Node& node) {
  return parse_nodes(
      node.run(
              "corosync-cmapctl -b runtime.members. | sed -n 's/^runtime[.]members[.]\\([0-9]*\\)[.]status .*= joined$/\\1/p' | tr '\\n' ' '",
              kCommandTimeout)
          .out,
      cluster_.topology());
}

}  // namespace o2lab
