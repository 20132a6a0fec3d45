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
// If the previous health check is older than this, its record is discarded, because a problem may have ended
// and begun again in between.
constexpr Milliseconds kMaxCheckGap{300'000};
// A TCP connection counts as stalled after this many consecutive unacknowledged retransmissions or probes.
// o2net's keepalives ensure that there is always traffic.
constexpr unsigned long kMinRetransmitsForStall = 3;

// Returns the device path, or nullopt if the kernel has removed the device.
std::optional<std::string> device_path_of(Host& host, const Mount& mount) {
  for (const std::string& line :
       split_lines(host.read_trimmed("/sys/dev/block/" + mount.major_minor + "/uevent")))
    if (line.starts_with("DEVNAME=")) return "/dev/" + line.substr(line.find('=') + 1);
  return std::nullopt;
}

// Returns MAJOR:MINOR of a mounted volume without reading its disk, or an empty string without debugfs.
std::string device_number_of_volume(Host& host, const std::string& uuid) {
  const auto words = split_words(read_debugfs_fs_state(host, uuid).value_or(""));  // Device => Id: 8,0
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
int stall_timeouts_before_fencing(const ConfigfsCluster& tree, const O2netConnections& connections) {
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

std::string format_seconds(Clock::duration time) {
  return std::to_string(time / std::chrono::seconds(1)) + " s";
}

}  // namespace

// o2net keeps a connection open even if no data gets through, so only TCP's counters show a stall.
O2netConnections O2netConnections::read_for_peers(Host& host, const ConfigfsCluster& tree,
                                                  const Names& peers) {
  enum Column { local = 1, remote = 2, state = 3, retransmits = 6, probes = 8 };
  const long port =
      parse_number(host.read_trimmed(tree.node_path(tree.local_node()) + "/ipv4_port"), kMaxPort);
  const auto is_o2net = [&](const std::string& end) {
    return static_cast<long>(parse_hex(end.substr(end.find(':') + 1))) == port;
  };
  O2netConnections all;
  for (const auto& words : split_rows(host.read_trimmed("/proc/net/tcp"), probes + 1)) {
    if (words[state] != "01" || !(is_o2net(words[local]) || is_o2net(words[remote]))) continue;
    const bool stalled =
        std::max(parse_hex(words[retransmits]), parse_hex(words[probes])) >= kMinRetransmitsForStall;
    for (const std::string& peer : peers)
      if (parse_hex(words[remote]) ==
          ::inet_addr(host.read_trimmed(tree.node_path(peer) + "/ipv4_address").c_str()))
        (stalled ? all.stalled : all.working).insert(peer);
  }
  all.stalled = set_minus(all.stalled, all.working);
  all.absent = set_minus(set_minus(peers, all.working), all.stalled);
  return all;
}

bool disk_is_gone(Host& host, const Mount& mount) {
  return !device_path_of(host, mount);
}

std::string disk_error(Host& host, const Mount& mount) {
  const auto device = device_path_of(host, mount);
  if (device && host.disk_responds(*device, kDiskReadTimeout)) return {};
  return "the disk " + mount.source + " of " + mount.point + (device ? " does not answer" : " is gone");
}

std::vector<Mount> clustered_ocfs2_mounts(Host& host) {
  std::vector<Mount> shared;
  Names seen;
  for (const Mount& mount : read_mounts(host))
    if (mount.fstype == "ocfs2" && mount.super_options.find("heartbeat=none") == std::string::npos &&
        seen.insert(mount.major_minor).second)
      shared.push_back(mount);
  return shared;
}

std::string HealthChecker::check(const std::vector<Mount>& mounts, const ConfigfsCluster& tree,
                                 const Names& peers, const GetMembers& members) {
  previous_problems_ = read_record();
  if (host_.now() - previous_problems_["look"] > kMaxCheckGap) previous_problems_.clear();
  current_problems_ = {{"look", host_.now()}};
  if (stall_timeout_.count() > 0 && !peers.empty()) {
    bool disks_respond = true;
    for (const Mount& mount : mounts)
      if (const std::string text = disks_respond ? disk_error(host_, mount) : ""; !text.empty()) {
        report_problem(mount.major_minor, text,
                       disk_is_gone(host_, mount) ? Milliseconds(0) : stall_timeout_);
        disks_respond = false;
      }
    // A peer that is no longer a corosync member is not checked, because the cluster manager will fence it.
    if (O2netConnections::read_for_peers(host_, tree, peers).working != peers)
      check_connections(disks_respond ? mounts : std::vector<Mount>{}, tree,
                        set_minus(peers, set_minus(peers, members().value_or(Names{}))));
  }
  std::string record;
  for (const auto& [key, since] : current_problems_)
    record += key + " " + std::to_string(since.time_since_epoch() / Milliseconds(1)) + "\n";
  if (const int error = host_.replace_file(record_path_, record); error != 0) {
    host_.log("cannot write " + record_path_ + ": " + errno_text(error));
    remove_record();
  }
  return fatal_error_;
}

// Only connections to peers that use the volume matter, because an idle member blocks no other node. A
// missing connection is normal for a peer that is about to mount or has rebooted. The connection counts as
// broken only if the peer has both an OCFS2 slot and a running disk heartbeat.
void HealthChecker::check_connections(const std::vector<Mount>& mounts, const ConfigfsCluster& tree,
                                      const Names& peers) {
  Names users = mounts.empty() ? peers : Names{};
  Names mounted;
  for (const Mount& mount : mounts) {
    const std::string device = device_path_of(host_, mount).value_or(mount.source);
    const auto slots = nodes_in_slot_map(host_, device);
    const auto heartbeat_values = read_disk_heartbeats(host_, device);
    for (const std::string& peer : peers) {
      const long number = tree.nodes().at(peer);
      const bool has_slot = !slots || slots->contains(number);
      const bool is_heartbeating =
          heartbeat_values.contains(number) &&
          (track_condition_duration(heartbeat_values.at(number)) < kHeartbeatTimeout ||
           !previous_problems_.contains(heartbeat_values.at(number)));
      if (has_slot || is_heartbeating) users.insert(peer);
      if (has_slot && is_heartbeating) mounted.insert(peer);
    }
  }
  O2netConnections connections = O2netConnections::read_for_peers(host_, tree, users);
  // A working connection to a member of any volume shows that this node is not the isolated one.
  connections.working = O2netConnections::read_for_peers(host_, tree, peers).working;
  const Names absent = set_minus(connections.absent, mounted);
  connections.stalled.merge(set_minus(connections.absent, absent));
  if (!absent.empty())
    report_problem("absent", "OCFS2 has no connection to " + joined(absent, ", "), std::nullopt);
  if (const int timeouts = stall_timeouts_before_fencing(tree, connections); !connections.stalled.empty())
    report_problem("stalled",
                   "OCFS2's connection to " + joined(connections.stalled, ", ") +
                       " is broken although corosync's connection works",
                   timeouts > 0 ? std::optional(timeouts * stall_timeout_) : std::nullopt);
}

Clock::duration HealthChecker::track_condition_duration(const std::string& key) {
  current_problems_[key] =
      previous_problems_.contains(key) ? previous_problems_.at(key) : current_problems_.at("look");
  return host_.now() - current_problems_[key];
}

void HealthChecker::report_problem(const std::string& key, const std::string& text,
                                   std::optional<Milliseconds> fence_after) {
  if (const auto duration = track_condition_duration(key); fence_after && duration >= *fence_after) {
    fatal_error_ = text;
    current_problems_["fatal"] = host_.now();
  } else {
    host_.log(text + ", for " + format_seconds(duration) +
              (fence_after ? "; this node will be fenced after " + format_seconds(*fence_after) : ""));
  }
}

Timestamps HealthChecker::read_record() const {
  Timestamps timestamps;
  for (const auto& words : split_rows(host_.read_trimmed(record_path_), 2))
    if (const long since = parse_number(words[1], 1L << 42); since >= 0)
      timestamps.emplace(words[0], Milliseconds(since));
  return timestamps;
}

void reset_node_if_unhealthy(Host& host, const ConfigfsCluster& tree, Milliseconds timeout,
                             const GetMembers& members) {
  Names peers;
  std::vector<Mount> mounts = clustered_ocfs2_mounts(host);
  for (const std::string& uuid : list_regions(host, tree.path())) {
    Region region(host, tree, uuid);
    if (!region.is_mounted()) continue;
    Names others = region.peers();
    if (others.empty())
      std::erase_if(mounts, [number = device_number_of_volume(host, uuid)](const Mount& mount) {
        return mount.major_minor == number;
      });
    peers.merge(others);
  }
  const std::string fatal_error =
      HealthChecker(host, kWatchHealthRecordName, timeout).check(mounts, tree, peers, members);
  if (fatal_error.empty()) return;
  host.log(fatal_error + ": resetting this node so that the other nodes can recover it");
  for (const std::string& uuid : list_regions(host, tree.path()))
    if (Region region(host, tree, uuid); region.is_mounted()) region.remove(tree.local_node());
}

}  // namespace o2member
