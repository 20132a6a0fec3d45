// SPDX-License-Identifier: GPL-2.0-or-later
#include "health.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cstdlib>

#include "volume.h"

namespace o2member {

namespace {

constexpr Milliseconds kOneRead{10'000};
constexpr Milliseconds kSilence{5000};       // a heartbeat that stays the same for so long has stopped
constexpr Milliseconds kUnwatched{300'000};  // between two looks: trouble may have ended meanwhile
constexpr unsigned long kUnanswered = 3;     // segments in a row; o2net's keepalives see to traffic

// Nothing when the kernel has removed the device.
std::optional<std::string> device_of(Host& host, const Mount& mount) {
  for (const std::string& line : lines_of(host.text_of("/sys/dev/block/" + mount.device + "/uevent")))
    if (line.starts_with("DEVNAME=")) return "/dev/" + line.substr(line.find('=') + 1);
  return std::nullopt;
}

// MAJOR:MINOR of a mounted volume, without a read of its disk; empty without debugfs.
std::string device_number(Host& host, const std::string& uuid) {
  const auto words = words_of(fs_state(host, uuid).value_or(""));  // Device => Id: 8,0
  return words.size() < 4 ? "" : replaced(words[3], ",", ":");
}

unsigned long hex_of(const std::string& text) {
  return std::strtoul(text.c_str(), nullptr, 16);
}

// Both ends of a broken connection see the same, and cannot tell whose fault it is. So nodes give up in
// turns, each a timeout after the last, until the rest is connected: who reaches a minority; the lowest node,
// if it does; who misses a lower node. Returns this node's turn, or 0.
int turn_to_give_up(const ClusterTree& tree, const Connections& connections) {
  const auto any_lower = [&](const Names& nodes) {
    return std::ranges::any_of(
        nodes, [&](const std::string& node) { return tree.nodes().at(node) < tree.nodes().at(tree.own()); });
  };
  const bool misses_lower = any_lower(connections.stalled);
  const bool reaches_lower = any_lower(connections.working);
  if (connections.working.empty() && misses_lower) return 1;
  if (connections.working.size() + 1 < connections.stalled.size())
    return misses_lower || reaches_lower ? 1 : 2;
  return misses_lower ? 3 : 0;
}

std::string seconds_text(Clock::duration time) {
  return std::to_string(time / std::chrono::seconds(1)) + " s";
}

}  // namespace

// o2net keeps a connection that nothing gets through, so only TCP's counters tell.
Connections Connections::to(Host& host, const ClusterTree& tree, const Names& peers) {
  enum Column { local = 1, remote = 2, state = 3, retransmits = 6, probes = 8 };
  const long port = number_of(host.text_of(tree.node_path(tree.own()) + "/ipv4_port"), kLastPort);
  const auto is_o2net = [&](const std::string& end) {
    return static_cast<long>(hex_of(end.substr(end.find(':') + 1))) == port;
  };
  Connections all;
  for (const auto& words : rows_of(host.text_of("/proc/net/tcp"), probes + 1)) {
    if (words[state] != "01" || !(is_o2net(words[local]) || is_o2net(words[remote]))) continue;
    const bool stalled = std::max(hex_of(words[retransmits]), hex_of(words[probes])) >= kUnanswered;
    for (const std::string& peer : peers)
      if (hex_of(words[remote]) == ::inet_addr(host.text_of(tree.node_path(peer) + "/ipv4_address").c_str()))
        (stalled ? all.stalled : all.working).insert(peer);
  }
  all.stalled = minus(all.stalled, all.working);
  all.absent = minus(minus(peers, all.working), all.stalled);
  return all;
}

bool disk_is_gone(Host& host, const Mount& mount) {
  return !device_of(host, mount);
}

std::string disk_trouble(Host& host, const Mount& mount) {
  const auto device = device_of(host, mount);
  if (device && host.disk_answers(*device, kOneRead)) return {};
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

std::string Health::look(const std::vector<Mount>& mounts, const ClusterTree& tree, const Names& peers,
                         const AskMembers& members) {
  before_ = recorded();
  if (host_.now() - before_["look"] > kUnwatched) before_.clear();
  found_ = {{"look", host_.now()}};
  if (timeout_.count() > 0 && !peers.empty()) {
    bool disks_answer = true;
    for (const Mount& mount : mounts)
      if (const std::string text = disks_answer ? disk_trouble(host_, mount) : ""; !text.empty()) {
        trouble(mount.device, text, disk_is_gone(host_, mount) ? Milliseconds(0) : timeout_);
        disks_answer = false;
      }
    // Whom corosync has lost too is the cluster manager's business.
    if (Connections::to(host_, tree, peers).working != peers)
      look_at_connections(disks_answer ? mounts : std::vector<Mount>{}, tree,
                          minus(peers, minus(peers, members().value_or(Names{}))));
  }
  std::string record;
  for (const auto& [key, since] : found_)
    record += key + " " + std::to_string(since.time_since_epoch() / Milliseconds(1)) + "\n";
  if (const int error = host_.replace(path_, record); error != 0) {
    host_.say("cannot write " + path_ + ": " + errno_text(error));
    forget();
  }
  return fatal_;
}

// Nobody waits for a member that does not use the volume. And there is no connection either to one that is
// about to mount or has rebooted: only a slot and a heartbeat together show that it was closed.
void Health::look_at_connections(const std::vector<Mount>& mounts, const ClusterTree& tree,
                                 const Names& peers) {
  Names users = mounts.empty() ? peers : Names{};
  Names mounted;
  for (const Mount& mount : mounts) {
    const std::string device = device_of(host_, mount).value_or(mount.source);
    const auto slots = slot_holders(host_, device);
    const auto beats = heartbeats(host_, device);
    for (const std::string& peer : peers) {
      const long number = tree.nodes().at(peer);
      const bool has_slot = !slots || slots->contains(number);
      const bool writes = beats.contains(number) &&
                          (lasts(beats.at(number)) < kSilence || !before_.contains(beats.at(number)));
      if (has_slot || writes) users.insert(peer);
      if (has_slot && writes) mounted.insert(peer);
    }
  }
  Connections connections = Connections::to(host_, tree, users);
  // A member of another volume shows just as well that this node is not the one that is cut off.
  connections.working = Connections::to(host_, tree, peers).working;
  const Names absent = minus(connections.absent, mounted);
  connections.stalled.merge(minus(connections.absent, absent));
  if (!absent.empty()) trouble("absent", "OCFS2 has no connection to " + joined(absent, ", "), std::nullopt);
  if (const int turn = turn_to_give_up(tree, connections); !connections.stalled.empty())
    trouble(
        "stalled",
        "OCFS2's connection to " + joined(connections.stalled, ", ") + " is broken while corosync's works",
        turn > 0 ? std::optional(turn * timeout_) : std::nullopt);
}

Clock::duration Health::lasts(const std::string& key) {
  found_[key] = before_.contains(key) ? before_.at(key) : found_.at("look");
  return host_.now() - found_[key];
}

void Health::trouble(const std::string& key, const std::string& text, std::optional<Milliseconds> limit) {
  if (const auto lasted = lasts(key); limit && lasted >= *limit) {
    fatal_ = text;
    found_["fatal"] = host_.now();
  } else {
    host_.say(text + ", for " + seconds_text(lasted) +
              (limit ? "; this node is fenced after " + seconds_text(*limit) : ""));
  }
}

Moments Health::recorded() const {
  Moments moments;
  for (const auto& words : rows_of(host_.text_of(path_), 2))
    if (const long since = number_of(words[1], 1L << 42); since >= 0)
      moments.emplace(words[0], Milliseconds(since));
  return moments;
}

void keep_healthy(Host& host, const ClusterTree& tree, Milliseconds timeout, const AskMembers& members) {
  Names peers;
  std::vector<Mount> mounts = shared_mounts(host);
  for (const std::string& uuid : regions_of(host, tree.path())) {
    Region region(host, tree, uuid);
    if (!region.is_mounted()) continue;
    Names others = region.peers();
    if (others.empty())
      std::erase_if(mounts,
                    [own = device_number(host, uuid)](const Mount& mount) { return mount.device == own; });
    peers.merge(others);
  }
  const std::string fatal = Health(host, kWatchHealth, timeout).look(mounts, tree, peers, members);
  if (fatal.empty()) return;
  host.say(fatal + ": this node resets itself, so that the others can recover it");
  for (const std::string& uuid : regions_of(host, tree.path()))
    if (Region region(host, tree, uuid); region.is_mounted()) region.remove(tree.own());
}

}  // namespace o2member
