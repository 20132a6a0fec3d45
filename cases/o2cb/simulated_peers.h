// SPDX-License-Identifier: GPL-2.0-or-later
// An o2cb cluster of one real node and simulated peers. The host writes the peers' heartbeat slots into the
// disk image, in step with the node's heartbeat, so a case decides what each iteration of o2hb reads.
#pragma once

#include <gtest/gtest.h>

#include <fstream>

#include "base/text/strings.h"
#include "caseapi/lab.h"

namespace o2lab::simulated_peers {

/// The number of the real node. It connects to lower numbers and accepts connections from higher ones.
inline constexpr int kSelf = 5;

inline std::string address_of(int number) {
  return fmt::format("127.0.0.{}", number);
}
inline int port_of(int number) {
  return 7000 + number;
}

/// The option of all cases with simulated peers, which share one checkpoint.
inline void one_real_node(CaseSpec& spec) {
  spec.nodes = 1;
  spec.ready = Ready::o2cb;
  spec.stack = "o2cb";
  spec.storage = "plain";
}

/// A part of the kernel log.
struct KernelLog {
  std::string text;

  int count(const std::string& wanted) const {
    int found = 0;
    for (size_t at = text.find(wanted); at != std::string::npos; at = text.find(wanted, at + 1)) ++found;
    return found;
  }
  /// Checks how often each text occurs.
  void expect(const std::map<std::string, int>& counts) const {
    for (const auto& [wanted, times] : counts)
      EXPECT_EQ(count(wanted), times) << "occurrences of \"" << wanted << "\" in the kernel log:\n" << text;
  }
};

/// The real node. Its node table is replaced by kSelf and `peers`, all on its loopback interface.
class RealNode {
 public:
  RealNode(Lab& lab, NodeSet peers, int dead_threshold) : lab_(lab) {
    sh(fmt::format("rmdir node/node1; echo {} > heartbeat/dead_threshold; dmesg -c > /dev/null",
                   dead_threshold));
    peers.insert(kSelf);
    add_nodes(peers);
    set_local(true);
  }

  Lab& lab() const { return lab_; }
  /// Runs commands in the cluster's configfs directory, and returns their output without the last newline.
  std::string sh(const std::string& commands) const {
    return without_line_end(lab_.node(1).sh(in_cluster_dir(commands), 90s));
  }
  std::unique_ptr<RemoteProcess> start(const std::string& commands) const {
    return lab_.node(1).start(in_cluster_dir(commands));
  }
  /// Runs one system call, such as "rmdir node/5". Returns "ok" or the name of the errno.
  std::string call(const std::string& arguments) const { return sh("o2work call " + arguments); }
  /// Returns the first line of each of these files in debugfs, each followed by "|".
  std::string read_debugfs(const std::string& files) const {
    return sh(fmt::format(
        R"(cd /sys/kernel/debug; for f in {}; do read -r line < $f; printf '%s|' "$line"; done)", files));
  }
  /// Returns what the kernel has logged since the last call.
  KernelLog take_log() const { return {sh("dmesg -c")}; }

  void add_nodes(const NodeSet& numbers) const {
    std::string commands = "cd node; mkdir " + text_of(numbers);
    for (const int number : numbers)
      commands += fmt::format("; echo {1} > {0}/ipv4_port; echo {2} > {0}/ipv4_address; echo {0} > {0}/num",
                              number, port_of(number), address_of(number));
    sh(commands);
  }
  void set_local(bool local) const { sh(fmt::format("echo {:d} > node/{}/local", local, kSelf)); }

 private:
  std::string in_cluster_dir(const std::string& commands) const {
    return fmt::format("set -e; cd {}; {}", o2cb_script::cluster_dir(lab_.topology()), commands);
  }

  Lab& lab_;
};

using Sector = std::vector<std::byte>;
inline constexpr uint32_t kSectorBytes = 512;

/// Returns the on-disk form of `block`, with a valid checksum.
inline Sector encode(const HeartbeatBlock& block) {
  Sector sector(kSectorBytes);
  const auto put = [&](size_t offset, size_t width, uint64_t value) {
    for (size_t i = 0; i < width; ++i) sector[offset + i] = static_cast<std::byte>(value >> (8 * i));
  };
  put(0, 8, block.sequence);
  put(8, 1, static_cast<uint64_t>(block.node));
  put(16, 8, block.generation);
  put(24, 4, block.dead_ms);
  put(12, 4, heartbeat_checksum(sector));
  return sector;
}

/// A disk heartbeat region in the free space at the end of the volume. `letter` (A to F) selects its name
/// and its location.
class DiskRegion {
 public:
  static constexpr uint32_t kSlots = 32;

  DiskRegion(const RealNode& node, char letter)
      : node_(node),
        disk_(node.lab().cluster().disk(0)),
        name_(32, letter),
        first_sector_(disk_.size() / kSectorBytes - static_cast<uint64_t>(letter - 'A' + 1) * kSlots) {
    node_.sh(
        fmt::format("mkdir {0}; cd {0}; echo {1} > block_bytes; echo {2} > start_block; echo {3} > blocks",
                    dir(), kSectorBytes, first_sector_, kSlots));
  }

  const std::string& name() const { return name_; }
  std::string dir() const { return "heartbeat/" + name_; }
  std::string start_command() const {
    return fmt::format("o2work call write {}/dev 3 3<>{}", dir(), o2cb_script::device(0));
  }
  /// start() and remove() return "ok" or the name of the errno.
  std::string start() const { return node_.sh(start_command()); }
  std::string remove() const { return node_.call("rmdir " + dir()); }
  /// Starts the region, and calls `after_beat` after each heartbeat until the start has ended. Returns the
  /// result and the number of heartbeats, such as "ok after 5".
  std::string start_and_count_beats(const std::function<void()>& after_beat = [] {}) const {
    uint64_t sequence = own_block().sequence;
    int beats = 0;
    const auto starter = node_.start(start_command());
    poll("the start of the region to end", 60s, [&] {
      const bool ended = !starter->running();
      if (const uint64_t now = own_block().sequence; std::exchange(sequence, now) != now) {
        ++beats;
        after_beat();
      }
      return ended;
    });
    return fmt::format("{} after {}", starter->lines().at(0).text, beats);
  }

  Sector read(int slot) const { return disk_.read(offset_of(slot), kSectorBytes); }
  HeartbeatBlock own_block() const { return decode_heartbeat(read(kSelf), kSectorBytes).at(0); }
  void write(int slot, const Sector& sector) const {
    std::fstream image(disk_.path(), std::ios::in | std::ios::out | std::ios::binary);
    image.seekp(static_cast<std::streamoff>(offset_of(slot)));
    for (const std::byte byte : sector) image.put(static_cast<char>(byte));
    EXPECT_TRUE(image.flush().good()) << "cannot write to " << disk_.path();
  }
  /// Replaces the generation in the real node's slot, as a second server with the same number would.
  void overwrite_own_slot() const {
    HeartbeatBlock block = own_block();
    ++block.generation;
    write(kSelf, encode(block));
  }

  /// Waits for the next write of the real node. The node has then read all slots, and does not read them
  /// again for one heartbeat period.
  void wait_beat() const {
    const Sector before = read(kSelf);
    poll("the next heartbeat", 10s, [&] { return read(kSelf) != before; });
  }
  /// Writes one heartbeat for each peer, and waits until the real node has read it. Generation 0 signs off.
  void beat(const NodeSet& peers, uint64_t generation = 1) {
    ++sequence_;
    for (const int peer : peers)
      write(peer, encode({.sequence = sequence_, .node = peer, .generation = generation}));
    wait_beat();
  }
  /// Makes the peers live. They stay live for dead_threshold periods without further heartbeats.
  void join(const NodeSet& peers) {
    wait_beat();
    beat(peers);
    beat(peers);
  }
  void leave(const NodeSet& peers) {
    // o2hb forgets the changes that made a peer live only in the next iteration.
    wait_beat();
    beat(peers, 0);
  }

 private:
  uint64_t offset_of(int slot) const { return (first_sector_ + static_cast<uint64_t>(slot)) * kSectorBytes; }
  void poll(const std::string& what, Duration limit, const std::function<bool()>& done) const {
    node_.lab().hub().wait(
        what, Deadline::in(limit),
        [&] {
          return PredicateResult{done(), fmt::format("sequence {} in the own slot", own_block().sequence)};
        },
        250ms, WaitHub::Ask::polled);
  }

  const RealNode& node_;
  const SharedDisk& disk_;
  std::string name_;
  uint64_t first_sector_;
  uint64_t sequence_ = 0;
};

}  // namespace o2lab::simulated_peers
