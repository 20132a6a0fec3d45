// SPDX-License-Identifier: GPL-2.0-or-later
#include "stack/o2cb.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <sstream>

#include "base/text/strings.h"
#include "stack/o2cb_files.h"
#include "stack/o2cb_script.h"

namespace o2lab {

NodeSet parse_nodes(const std::string& text) {
  NodeSet out;
  std::istringstream in(text);
  for (int number = 0; in >> number;) out.insert(number);
  return out;
}

NodeSet parse_nodes(const std::string& text, const Topology& topology) {
  return topology.numbers.nodes_of(parse_nodes(text));
}

NodeSet numbers_of(const std::vector<Node*>& nodes) {
  NodeSet out;
  for (const Node* node : nodes) out.insert(node->number());
  return out;
}

std::string text_of(const NodeSet& nodes) {
  return nodes.empty() ? "none" : fmt::format("{}", fmt::join(nodes, " "));
}

void O2cb::configure_node(Node& node, const Topology& topology) {
  node.sh(o2cb_script::configure(topology, cluster_.size(), node.number(), cluster_.plan().record), 60s);
}

void O2cb::configure(const std::vector<Node*>& nodes) {
  on_each(nodes, [&](Node& node) { configure_node(node, cluster_.topology()); });
}

void O2cb::configure_with_threshold(Node& node, unsigned dead_threshold) {
  Topology other = cluster_.topology();
  other.dead_threshold = dead_threshold;
  configure_node(node, other);
}

void O2cb::unconfigure(const std::vector<Node*>& nodes) {
  on_each(nodes, [&](Node& node) { node.sh(o2cb_script::unconfigure(cluster_.topology()), 60s); });
}

void O2cb::format(Node& node) {
  uuids_.clear();
  for (int volume = 0; volume < cluster_.plan().volumes; ++volume) {
    const CommandResult result = node.run(o2cb_script::mkfs(cluster_.topology(), volume), 60s);
    // Report only the first line of stderr. mkfs.ocfs2 prints its usage after it.
    if (!result.ok())
      fail(ErrorKind::check, "{}: {}: {}", node.name(),
           o2cb_script::mkfs_failure_message(cluster_.topology()),
           result.err.empty() ? result.status_text() : first_line(result.err));
    uuid(volume);
  }
}

std::string O2cb::uuid(int volume) {
  return uuids_.get(volume, [this](int wanted) {
    // The volume's UUID is in its superblock, which is block 2 for any block size:
    // ocfs2_dinode.id2.i_super.s_uuid (fs/ocfs2/ocfs2_fs.h).
    constexpr std::array<uint64_t, 4> kBlockSizes{4096, 2048, 1024, 512};
    constexpr std::string_view kSignature = "OCFSV2";
    constexpr uint64_t kUuid = 192 + 144;
    std::string text;
    for (const uint64_t block : kBlockSizes) {
      const std::vector<std::byte> super =
          cluster_.disk(wanted).read(cluster_.volume_offset() + 2 * block, kUuid + 16);
      if (std::memcmp(super.data(), kSignature.data(), kSignature.size()) != 0) continue;
      for (size_t i = kUuid; i < super.size(); ++i)
        text += fmt::format("{:02X}", std::to_integer<unsigned>(super[i]));
      break;
    }
    return text;
  });
}

void O2cb::start_heartbeat(Node& node) {
  for (int volume = 0; volume < cluster_.plan().volumes; ++volume) start_heartbeat(node, volume);
}

void O2cb::start_heartbeat(Node& node, int volume) {
  if (has_global_heartbeat(cluster_.topology())) {
    std::vector<std::string> regions;
    for (int each = 0; each < cluster_.plan().volumes; ++each) regions.push_back(uuid(each));
    node.sh(global_heartbeat_script(cluster_.topology(), cluster_.size(), regions),
            global_heartbeat_timeout(cluster_.topology(), cluster_.plan().volumes));
    return;
  }
  if (user_mode())
    node.sh(o2cb_script::make_region(cluster_.topology(), uuid(volume), cluster_.size(), node.number()));
  else
    node.sh(o2cb_script::start_heartbeat(volume), 60s);
}

void O2cb::stop_heartbeat(Node& node) {
  for (int volume = 0; volume < cluster_.plan().volumes; ++volume) stop_heartbeat(node, volume);
}

void O2cb::stop_heartbeat(Node& node, int volume) {
  if (user_mode())
    node.sh(o2cb_script::remove_region(cluster_.topology(), uuid(volume), node.number()));
  else
    node.sh(o2cb_script::stop_heartbeat(volume), 60s);
}

void O2cb::mount(Node& node, int volume, Duration limit) {
  node.sh(o2cb_script::mount_with_options(cluster_.topology(), volume), limit);
}

std::unique_ptr<RemoteProcess> O2cb::begin_mount(Node& node, int volume) {
  return node.start(o2cb_script::mount_with_options(cluster_.topology(), volume));
}

void O2cb::umount(Node& node, int volume) {
  node.sh("umount -i " + o2cb_script::mount_point(volume), 60s);
}

void O2cb::start_heartbeat_everywhere(const std::vector<Node*>& nodes) {
  on_each(nodes, [&](Node& node) { start_heartbeat(node); });
  wait_heartbeat_everywhere(nodes);
}

void O2cb::wait_heartbeat_everywhere(const std::vector<Node*>& nodes) {
  const NodeSet all = numbers_of(nodes);
  const Deadline deadline = Deadline::in(cluster_.topology().dead_latest() + 20s);
  wait_live(nodes, all, deadline);
  wait_connected(nodes, all, deadline);
  if (user_mode()) return;
  // Read the region locations now, while all regions exist. The heartbeat records need them later.
  for (int volume = 0; volume < cluster_.plan().volumes; ++volume) heartbeat_region(*nodes[0], volume);
}

void O2cb::mount_everywhere(const std::vector<Node*>& nodes) {
  start_heartbeat_everywhere(nodes);
  mount_with_running_heartbeat(nodes);
}

void O2cb::mount_with_running_heartbeat(const std::vector<Node*>& nodes) {
  // One node mounts first and writes the slot map. The other nodes can then mount in parallel with little
  // contention for the super lock.
  const std::vector<Node*> rest(nodes.begin() + 1, nodes.end());
  for (int volume = 0; volume < cluster_.plan().volumes; ++volume) {
    mount(*nodes[0], volume);
    if (!rest.empty()) on_each(rest, [&](Node& node) { mount(node, volume); });
  }
  if (user_mode()) return;
  // Drop the heartbeat reference from start_heartbeat(). The mount holds its own, so umount then stops the
  // heartbeat, as it does in production.
  on_each(nodes, [&](Node& node) { stop_heartbeat(node); });
}

NodeSet O2cb::live_nodes(Node& node) {
  return parse_nodes(node.sh("cat /sys/kernel/debug/o2hb/livenodes"), cluster_.topology());
}

NodeSet O2cb::connected_nodes(Node& node) {
  NodeSet out = parse_nodes(node.sh("cat /sys/kernel/debug/o2net/connected_nodes"), cluster_.topology());
  out.erase(node.number());
  return out;
}

NodeSet O2cb::domain_map(Node& node, const std::string& name, int volume) {
  const std::string file = fmt::format("/sys/kernel/debug/o2dlm/{}/dlm_state", uuid(volume));
  const std::string state = node.sh(fmt::format("cat {} 2>/dev/null || true", file));
  if (state.empty()) return {};
  const std::string key = fmt::format("\n{}:", name);
  const size_t at = state.find(key);
  if (at == std::string::npos) fail(ErrorKind::infra, "{}: {} has no {}", node.name(), file, name);
  return parse_nodes(state.substr(at + key.size()), cluster_.topology());
}

void wait_view(WaitHub& hub, const std::string& what, const std::vector<Node*>& viewers, Deadline deadline,
               const std::function<NodeSet(Node&)>& view,
               const std::function<NodeSet(const Node&)>& expected) {
  hub.wait(
      what, deadline,
      [&] {
        PredicateResult seen{true, ""};
        for (Node* node : viewers) {
          const NodeSet now = view(*node);
          if (now == expected(*node)) continue;
          seen.done = false;
          seen.last += fmt::format("{}{} sees {}", seen.last.empty() ? "" : ", ", node->name(), text_of(now));
          if (!deadline.passed()) break;  // only a timeout's message needs the remaining views
        }
        return seen;
      },
      250ms, WaitHub::Ask::polled);
}

void O2cb::wait_live(const std::vector<Node*>& viewers, const NodeSet& expected, Deadline deadline) {
  wait_view(
      hub_, fmt::format("heartbeat of nodes {}", text_of(expected)), viewers, deadline,
      [&](Node& node) { return live_nodes(node); }, [&](const Node&) { return expected; });
}

void O2cb::wait_connected(const std::vector<Node*>& viewers, const NodeSet& among, Deadline deadline) {
  wait_view(
      hub_, fmt::format("connections among nodes {}", text_of(among)), viewers, deadline,
      [&](Node& node) { return connected_nodes(node); },
      [&](const Node& node) {
        NodeSet others = among;
        others.erase(node.number());
        return others;
      });
}

void O2cb::wait_domain(const std::vector<Node*>& viewers, const NodeSet& expected, Deadline deadline,
                       int volume) {
  wait_view(
      hub_, fmt::format("DLM domain of volume {} to be nodes {}", volume, text_of(expected)), viewers,
      deadline, [&](Node& node) { return domain_nodes(node, volume); },
      [&](const Node&) { return expected; });
}

void O2cb::set_known_regions(const std::map<int, HeartbeatRegion>& regions) {
  for (const auto& known : regions) {
    HeartbeatRegion region = known.second;
    region.numbers = cluster_.topology().numbers;
    heartbeat_regions_.get(known.first, [&](int) { return region; });
  }
}

HeartbeatRegion O2cb::heartbeat_region(Node& node, int volume) {
  return heartbeat_regions_.get(volume, [&](int wanted) {
    const std::string dir =
        fmt::format("{}/heartbeat/{}", o2cb_script::cluster_dir(cluster_.topology()), uuid(wanted));
    std::istringstream values(node.sh(fmt::format("cd {} && cat start_block block_bytes blocks", dir)));
    HeartbeatRegion region{.numbers = cluster_.topology().numbers};
    uint64_t start_block = 0;
    if (!(values >> start_block >> region.block_bytes >> region.blocks))
      fail(ErrorKind::infra, "{}: cannot read the location of the heartbeat region from {}", node.name(),
           dir);
    region.start_byte = cluster_.volume_offset() + start_block * region.block_bytes;
    return region;
  });
}

}  // namespace o2lab
