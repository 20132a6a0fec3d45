// SPDX-License-Identifier: GPL-2.0-or-later
#include "health.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cstdlib>

#include "volume.h"

namespace o2member {

namespace {

constexpr Milliseconds kDiskReadTimeout{10'000};
constexpr Milliseconds kHeartbeatTimeout{5000};  // a heartbeat that is unchanged for this long has stopped
// older records are discarded: the problem may have ended in between
constexpr Milliseconds kMaxCheckGap{300'000};
// consecutive unacknowledged segments; o2net's keepalives ensure traffic
constexpr unsigned long kStalledRetries = 3;

// Returns the device path, or nullopt if the kernel has removed the device.
std::optional<std::string> device_of(Host& host, const Mount& mount) {
  for (const std::string& line : split_lines(host.read_trimmed("/sys/dev/block/" + mount.device + "/uevent")))
    if (line.starts_with("DEVNAME=")) return "/dev/" + line.substr(line.find('=') + 1);
  return std::nullopt;
}

// Returns MAJOR:MINOR of a mounted volume without reading its disk, or an empty string without debugfs.
std::string device_number(Host& host, const std::string& uuid) {
  const auto words = split_words(fs_state(host, uuid).value_or(""));  // Device => Id: 8,0
  return words.size() < 4 ? "" : replaced(words[3], ",", ":");
}

unsigned long parse_hex(const std::string& text) {
  return std::strtoul(text.c_str(), nullptr, 16);
}

// Returns after how many stall timeouts this node must be fenced, or 0 for never. Both ends of a broken
// connection see the same symptom, so nodes drop out in stages until the remaining ones are connected:
//   1. nodes that reach only a minority, except the lowest-numbered node;
//   2. the lowest-numbered node, if it reaches only a minority;
//   3. nodes that cannot reach a lower-numbered node.
int timeouts_until_self_fence(const ClusterTree& tree, const Connections& connections) {
  const auto any_lower = [&](const Names& nodes) {
    return std::ranges::any_of(nodes, [&](const std::string& node) {
      return tree.nodes().at(node) < tree.nodes().at(tree.local_node());
    });
  };
  const bool stalled_to_lower = any_lower(connections.stalled);
  const bool connected_to_lower = any_lower(connections.working);
  if (connections.working.empty() && stalled_to_lower) return 1;
  if (connections.working.size() + 1 < connections.stalled.size())
    return stalled_to_lower || connected_to_lower ? 1 : 2;
  return stalled_to_lower ? 3 : 0;
}

std::string seconds_text(Clock::duration time) {
  return std::to_string(time / std::chrono::seconds(1)) + " s";
}

}  // namespace

// o2net keeps a connection open even if no data gets through, so only TCP's counters show a stall.
Connections Connections::to(Host& host, const ClusterTree& tree, const Names& peers) {
  enum Column { local = 1, remote = 2, state = 3, retransmits = 6, probes = 8 };
  const long port =
      parse_number(host.read_trimmed(tree.node_path(tree.local_node()) + "/ipv4_port"), kMaxPort);
  const auto is_o2net = [&](const std::string& end) {
    return static_cast<long>(parse_hex(end.substr(end.find(':') + 1))) == port;
  };
  Connections all;
  for (const auto& words : split_rows(host.read_trimmed("/proc/net/tcp"), probes + 1)) {
    if (words[state] != "01" || !(is_o2net(words[local]) || is_o2net(words[remote]))) continue;
    const bool stalled = std::max(parse_hex(words[retransmits]), parse_hex(words[probes])) >= kStalledRetries;
    for (const std::string& peer : peers)
      if (parse_hex(words[remote]) ==
          ::inet_addr(host.read_trimmed(tree.node_path(peer) + "/ipv4_address").c_str()))
        (stalled ? all.stalled : all.working).insert(peer);
  }
  all.stalled = minus(all.stalled, all.working);
  all.absent = minus(minus(peers, all.working), all.stalled);
  return all;
}

bool disk_is_gone(Host& host, const Mount& mount) {
  return !device_of(host, mount);
}

std::string disk_error(Host& host, const Mount& mount) {
  const auto device = device_of(host, mount);
  if (device && host.disk_responds(*device, kDiskReadTimeout)) return {};
  return "the disk " + mount.source + " of " + mount.point + (device ? " does not answer" : " is gone");
}

std::vector<Mount> shared_mounts(Host& host) {
  std::vector<Mount> shared;
  Names seen;
  for (const Mount& mount : read_mounts(host))
    if (mount.fstype == "ocfs2" && mount.super_options.find("heartbeat=none") == std::string::npos &&
        seen.insert(mount.device).second)
      shared.push_back(mount);
  return shared;
}

std::string Health::check(const std::vector<Mount>& mounts, const ClusterTree& tree, const Names& peers,
                          const GetMembers& members) {
  previous_ = read_record();
  if (host_.now() - previous_["look"] > kMaxCheckGap) previous_.clear();
  current_ = {{"look", host_.now()}};
  if (timeout_.count() > 0 && !peers.empty()) {
    bool disks_respond = true;
    for (const Mount& mount : mounts)
      if (const std::string text = disks_respond ? disk_error(host_, mount) : ""; !text.empty()) {
        report_problem(mount.device, text, disk_is_gone(host_, mount) ? Milliseconds(0) : timeout_);
        disks_respond = false;
      }
    // Peers that corosync has lost as well are left to the cluster manager's fencing.
    if (Connections::to(host_, tree, peers).working != peers)
      check_connections(disks_respond ? mounts : std::vector<Mount>{}, tree,
                        minus(peers, minus(peers, members().value_or(Names{}))));
  }
  std::string record;
  for (const auto& [key, since] : current_)
    record += key + " " + std::to_string(since.time_since_epoch() / Milliseconds(1)) + "\n";
  if (const int error = host_.replace(path_, record); error != 0) {
    host_.log("cannot write " + path_ + ": " + errno_text(error));
    remove_record();
  }
  return fatal_error_;
}

// A member that does not use the volume blocks no other node. A missing connection is normal for a peer that
// is about to mount or has rebooted. It counts as broken only if the peer has both a slot and a live
// heartbeat.
void Health::check_connections(const std::vector<Mount>& mounts, const ClusterTree& tree,
                               const Names& peers) {
  Names users = mounts.empty() ? peers : Names{};
  Names mounted;
  for (const Mount& mount : mounts) {
    const std::string device = device_of(host_, mount).value_or(mount.source);
    const auto slots = slot_holders(host_, device);
    const auto heartbeat_values = heartbeats(host_, device);
    for (const std::string& peer : peers) {
      const long number = tree.nodes().at(peer);
      const bool has_slot = !slots || slots->contains(number);
      const bool is_heartbeating = heartbeat_values.contains(number) &&
                                   (track_duration(heartbeat_values.at(number)) < kHeartbeatTimeout ||
                                    !previous_.contains(heartbeat_values.at(number)));
      if (has_slot || is_heartbeating) users.insert(peer);
      if (has_slot && is_heartbeating) mounted.insert(peer);
    }
  }
  Connections connections = Connections::to(host_, tree, users);
  // A working connection to a member of any volume shows that this node is not the isolated one.
  connections.working = Connections::to(host_, tree, peers).working;
  const Names absent = minus(connections.absent, mounted);
  connections.stalled.merge(minus(connections.absent, absent));
  if (!absent.empty())
    report_problem("absent", "OCFS2 has no connection to " + joined(absent, ", "), std::nullopt);
  if (const int timeouts = timeouts_until_self_fence(tree, connections); !connections.stalled.empty())
    report_problem("stalled",
                   "OCFS2's connection to " + joined(connections.stalled, ", ") +
                       " is broken although corosync's connection works",
                   timeouts > 0 ? std::optional(timeouts * timeout_) : std::nullopt);
}

Clock::duration Health::track_duration(const std::string& key) {
  current_[key] = previous_.contains(key) ? previous_.at(key) : current_.at("look");
  return host_.now() - current_[key];
}

void Health::report_problem(const std::string& key, const std::string& text,
                            std::optional<Milliseconds> fence_after) {
  if (const auto duration = track_duration(key); fence_after && duration >= *fence_after) {
    fatal_error_ = text;
    current_["fatal"] = host_.now();
  } else {
    host_.log(text + ", for " + seconds_text(duration) +
              (fence_after ? "; this node will be fenced after " + seconds_text(*fence_after) : ""));
  }
}

Timestamps Health::read_record() const {
  Timestamps timestamps;
  for (const auto& words : split_rows(host_.read_trimmed(path_), 2))
    if (const long since = parse_number(words[1], 1L << 42); since >= 0)
      timestamps.emplace(words[0], Milliseconds(since));
  return timestamps;
}

void check_health_or_reset(Host& host, const ClusterTree& tree, Milliseconds timeout,
                           const GetMembers& members) {
  Names peers;
  std::vector<Mount> mounts = shared_mounts(host);
  for (const std::string& uuid : regions_of(host, tree.path())) {
    Region region(host, tree, uuid);
    if (!region.is_mounted()) continue;
    Names others = region.peers();
    if (others.empty())
      std::erase_if(mounts, [number = device_number(host, uuid)](const Mount& mount) {
        return mount.device == number;
      });
    peers.merge(others);
  }
  const std::string fatal_error =
      Health(host, kWatchHealthRecord, timeout).check(mounts, tree, peers, members);
  if (fatal_error.empty()) return;
  host.log(fatal_error + ": resetting this node so that the other nodes can recover it");
  for (const std::string& uuid : regions_of(host, tree.path()))
    if (Region region(host, tree, uuid); region.is_mounted()) region.remove(tree.local_node());
}

}  // namespace o2member
