// SPDX-License-Identifier: GPL-2.0-or-later
#include "health.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cstdlib>

#include "stall_flag.h"
#include "volume.h"

namespace o2member {

namespace {

constexpr const char* kStallFlagPrefix = "disk-stalled-";
constexpr const char* kFlagOfAnyVolume = "disk-stalled-any";
constexpr Milliseconds kDiskReadTimeout{10'000};
// If the previous health check is older than this, its record is discarded, because a problem may have ended
// and begun again in between.
constexpr Milliseconds kMaxCheckGap{300'000};
// A TCP connection counts as stalled after this many consecutive unacknowledged retransmissions or probes.
// o2net's keepalives ensure that there is always traffic.
constexpr unsigned long kMinRetransmitsForStall = 3;

std::string heartbeat_key_prefix(const Mount& mount) {
  return "beat-" + mount.major_minor + "-";
}

// Returns MAJOR:MINOR of a mounted volume without reading its disk, or an empty string without debugfs.
std::string device_number_of_volume(Host& host, const std::string& uuid) {
  const auto words = split_words(read_debugfs_fs_state(host, uuid).value_or(""));  // Device => Id: 8,0
  return words.size() < 4 ? "" : replaced(words[3], ",", ":");
}

// Without debugfs, all volumes share one flag.
std::string stall_flag_of(Host& host, const ConfigfsCluster& tree, const Mount& mount) {
  for (const std::string& uuid : list_regions(host, tree.path()))
    if (device_number_of_volume(host, uuid) == mount.major_minor) return kStallFlagPrefix + uuid;
  return kFlagOfAnyVolume;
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

std::optional<std::string> device_path_of(Host& host, const Mount& mount) {
  for (const std::string& line :
       split_lines(host.read_trimmed("/sys/dev/block/" + mount.major_minor + "/uevent")))
    if (line.starts_with("DEVNAME=")) return "/dev/" + line.substr(line.find('=') + 1);
  return std::nullopt;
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
    std::vector<ReadableDisk> disks;
    bool are_all_readable = true;
    for (const Mount& mount : mounts) {
      const std::string text = disk_error(host_, mount);
      if (text.empty()) {
        check_writes(mount, disks.emplace_back(read_heartbeats(mount, tree)), tree, peers);
        continue;
      }
      are_all_readable = false;
      keep_heartbeats_of(mount);
      if (disk_is_gone(host_, mount)) {
        report_problem(mount.major_minor, text, Milliseconds(0));
        break;
      }
      // The peers raise their flags only after they have waited for each of their disks.
      if (mounts.size() > 1) previous_problems_.try_emplace(mount.major_minor, host_.now());
      const bool has_working_peer = has_peer_without_stall(mount, tree, peers, members);
      report_stall(mount, tree, text + (has_working_peer ? "" : " on any node"), has_working_peer);
    }
    if (!are_all_readable) disks.clear();
    // A peer that is no longer a corosync member is not checked, because the cluster manager will fence it.
    if (O2netConnections::read_for_peers(host_, tree, peers).working != peers)
      check_connections(disks, tree, intersection(peers, members().value_or(Names{})));
  }
  std::string record;
  for (const auto& [key, since] : current_problems_)
    record += key + " " + std::to_string(since.time_since_epoch() / Milliseconds(1)) + "\n";
  if (const int error = host_.replace_file(record_path_, record); error != 0) {
    host_.log("cannot write " + record_path_ + ": " + errno_text(error));
    remove_record();
  }
  for (const auto& [key, since] : current_problems_)
    if (key.starts_with(kStallFlagPrefix)) raise_stall_flag(host_, key);
  return fatal_error_;
}

bool HealthChecker::has_stalled_disk(const std::string& flag) const {
  return read_record().contains(flag) && !last_check_is_older_than(kMaxCheckGap);
}

// Older versions raise no flag, so they count as working. So does every peer while corosync does not answer.
bool HealthChecker::has_peer_without_stall(const Mount& mount, const ConfigfsCluster& tree,
                                           const Names& peers, const GetMembers& members) const {
  const std::optional<Names> reachable = members();
  if (!reachable) return true;
  const auto last_beat_of = [&](const std::string& node) -> std::optional<Clock::time_point> {
    const std::string prefix = heartbeat_key_prefix(mount) + std::to_string(tree.nodes().at(node)) + "-";
    const auto next = previous_problems_.lower_bound(prefix);
    if (next == previous_problems_.end() || !next->first.starts_with(prefix)) return std::nullopt;
    return next->second;
  };
  // Under the watch, a member need not have the volume mounted, and then it does not check the disk. It may
  // still have a block from before a crash, which counts for one stall timeout. If all peers are idle, they
  // count, because they may want to mount.
  Names users = peers;
  std::erase_if(users, [&, own = last_beat_of(tree.local_node())](const std::string& peer) {
    const auto beat = last_beat_of(peer);
    return !beat || (own && *own - *beat > stall_timeout_);
  });
  const std::string flag = stall_flag_of(host_, tree, mount);
  std::set<long> stalled = host_.nodes_with_stalled_disk(kFlagOfAnyVolume);
  for (const std::string& uuid : list_regions(host_, tree.path()))
    if (flag == kFlagOfAnyVolume || flag == kStallFlagPrefix + uuid)
      stalled.merge(host_.nodes_with_stalled_disk(kStallFlagPrefix + uuid));
  return std::ranges::any_of(users.empty() ? peers : users, [&](const std::string& peer) {
    return reachable->contains(peer) && !stalled.contains(tree.nodes().at(peer));
  });
}

// A fence helps only the nodes whose disks work, so the stall timeout runs only while there is one. It thus
// starts again when a stall of all nodes ends for some of them first. Reads and writes share their key,
// because hung writes may also block some reads.
void HealthChecker::report_stall(const Mount& mount, const ConfigfsCluster& tree, const std::string& text,
                                 bool has_working_peer) {
  track_condition_duration(stall_flag_of(host_, tree, mount));
  if (has_working_peer)
    report_problem(mount.major_minor, text, stall_timeout_);
  else
    report_problem("all-" + mount.major_minor, text, std::nullopt);
}

// A block counts as beating until two checks have seen the same value.
HealthChecker::ReadableDisk HealthChecker::read_heartbeats(const Mount& mount, const ConfigfsCluster& tree) {
  ReadableDisk disk{.device = device_path_of(host_, mount).value_or(mount.source), .is_beating = {}};
  for (const auto& [number, value] : read_disk_heartbeats(host_, disk.device)) {
    const std::string key = heartbeat_key_prefix(mount) + std::to_string(number) + "-" + value;
    disk.is_beating[number] =
        track_condition_duration(key) < kHeartbeatTimeout || !previous_problems_.contains(key);
  }
  // A read that fails shows neither that a stall of the writes has ended, nor that it goes on.
  if (disk.is_beating.empty() && keep_heartbeats_of(mount))
    for (const std::string& key : {mount.major_minor, stall_flag_of(host_, tree, mount)})
      if (previous_problems_.contains(key)) track_condition_duration(key);
  return disk;
}

bool HealthChecker::keep_heartbeats_of(const Mount& mount) {
  const size_t before = current_problems_.size();
  for (const auto& entry : previous_problems_)
    if (entry.first.starts_with(heartbeat_key_prefix(mount))) current_problems_.insert(entry);
  return current_problems_.size() > before;
}

void HealthChecker::check_writes(const Mount& mount, const ReadableDisk& disk, const ConfigfsCluster& tree,
                                 const Names& peers) {
  const auto own = disk.is_beating.find(tree.nodes().at(tree.local_node()));
  if (own == disk.is_beating.end() || own->second) return;
  const std::string text = "the disk " + mount.source + " of " + mount.point + " takes no writes from ";
  const bool has_writing_peer = std::ranges::any_of(peers, [&](const std::string& peer) {
    const auto found = disk.is_beating.find(tree.nodes().at(peer));
    return found != disk.is_beating.end() && found->second;
  });
  report_stall(mount, tree, text + (has_writing_peer ? "this node" : "any node"), has_writing_peer);
}

// Only connections to peers that use the volume matter, because an idle member blocks no other node. A
// missing connection is normal for a peer that is about to mount or has rebooted. The connection counts as
// broken only if the peer has both an OCFS2 slot and a running disk heartbeat.
void HealthChecker::check_connections(const std::vector<ReadableDisk>& disks, const ConfigfsCluster& tree,
                                      const Names& peers) {
  Names users = disks.empty() ? peers : Names{};
  Names mounted;
  for (const ReadableDisk& disk : disks) {
    const auto slots = nodes_in_slot_map(host_, disk.device);
    for (const std::string& peer : peers) {
      const long number = tree.nodes().at(peer);
      const bool has_slot = !slots || slots->contains(number);
      const bool is_heartbeating = disk.is_beating.contains(number) && disk.is_beating.at(number);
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
