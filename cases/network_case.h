// SPDX-License-Identifier: GPL-2.0-or-later
// Workloads for the network cases, and checks of the virtual switch's frame counters.
#pragma once

#include <gtest/gtest.h>

#include <cstdio>
#include <map>
#include <mutex>

#include "caseapi/lab.h"

namespace o2lab {

/// Directed network links, as pairs of sending node and receiving node.
using Links = std::vector<std::pair<int, int>>;

/// A workload in which every node appends to its own file and keeps reading the file of the next node. Each
/// record therefore needs a lock that another node holds. The nodes cannot share one file, because
/// ocfs2_file_write_iter() (fs/ocfs2/file.c) reads the file size before it takes the inode lock.
class SharedWork {
 public:
  explicit SharedWork(Lab& lab) : lab_(lab) {
    const std::vector<Node*> nodes = lab.nodes();
    for (Node* node : nodes)
      node->sh(fmt::format("rm -f {}; : >>{}", kStopReadersFlagFile, file_written_by_node(node->number())));
    for (Node* node : nodes) writers_.push_back(lab.append(*node, file_written_by_node(node->number())));
    for (Node* node : nodes) {
      const int next = node->number() % static_cast<int>(nodes.size()) + 1;
      readers_.push_back(node->start(
          fmt::format("exec bash -c 'while [ ! -e {} ]; do cat {} > /dev/null || exit; sleep 0.1; done'",
                      kStopReadersFlagFile, file_written_by_node(next))));
    }
  }
  /// Waits until each node has written `more` additional records.
  void wait_for(int64_t more, Duration limit) {
    std::vector<int64_t> goals;
    for (const auto& writer : writers_) goals.push_back(writer->acknowledged() + more);
    lab_.wait_until(fmt::format("{} more records of every node", more), limit, [&] {
      PredicateResult seen{true, ""};
      for (size_t i = 0; i < goals.size(); ++i) {
        seen.done = seen.done && writers_[i]->acknowledged() >= goals[i];
        seen.last += fmt::format("{}node {} has {} of {}", i == 0 ? "" : ", ", writers_[i]->node(),
                                 writers_[i]->acknowledged(), goals[i]);
      }
      return seen;
    });
  }
  /// Stops the workload. Every node must see each acknowledged record exactly once.
  void check() {
    for (const auto& writer : writers_) writer->stop();
    for (Node* node : lab_.nodes()) node->sh(fmt::format("touch {}", kStopReadersFlagFile));
    for (const auto& reader : readers_) reader->wait(Deadline::in(60s)).check();
    for (Node* reader : lab_.nodes())
      for (const auto& writer : writers_) lab_.check_appended(*reader, *writer);
  }

 private:
  static constexpr const char* kStopReadersFlagFile = "/run/stop-reading";
  static std::string file_written_by_node(int node) { return fmt::format("/mnt/shared{}", node); }

  Lab& lab_;
  std::vector<std::unique_ptr<Appender>> writers_;
  std::vector<std::unique_ptr<RemoteProcess>> readers_;
};

/// Selects one of the frame counters that the virtual switch keeps for each link.
using LinkCounter = uint64_t LinkStats::*;
/// Records the counters of the virtual switch at construction, to check later that a fault has affected each
/// link.
class LinkCounters {
 public:
  LinkCounters(Lab& lab, Links links) : lab_(lab), links_(std::move(links)) {
    for (const auto& [from, to] : links_) initial_stats_.push_back(stats(from, to));
  }
  /// Expects the counter `count` to have increased on every link. `name` labels the counter in the failure
  /// message.
  void expect_each(const char* name, LinkCounter count) const {
    for (size_t i = 0; i < links_.size(); ++i) {
      const auto& [from, to] = links_[i];
      EXPECT_GT(stats(from, to).*count, initial_stats_[i].*count) << name << " from " << from << " to " << to;
    }
  }

 private:
  LinkStats stats(int from, int to) const { return lab_.cluster().network().pair_stats(from, to); }
  Lab& lab_;
  const Links links_;
  std::vector<LinkStats> initial_stats_;
};

/// Competing traffic: every node keeps sending bursts of UDP datagrams to every other node. A burst is large
/// enough to delay the frames that follow it.
class Bursts {
 public:
  /// Size of one burst in bytes: three UDP datagrams with their Ethernet, IP and UDP headers.
  static constexpr size_t kBytes = 3 * (14 + 20 + 8 + 1350);

  explicit Bursts(Lab& lab) : lab_(lab) {
    for (Node* node : lab.nodes()) node->sh(fmt::format("rm -f {}", kStopSendersFlagFile));
    for (Node* node : lab.nodes()) {
      std::string others;
      for (const Node* other : lab.nodes())
        if (other != node) others += fmt::format(" 10.77.0.{}", other->number());
      senders_.push_back(node->start(
          fmt::format(
              "exec bash -c 'while [ ! -e {} ]; do for to in{}; do for i in 1 2 3; do printf %1350s > /dev/udp/$to/9; done; ping -c 1 -W 20 $to; done; done'",
              kStopSendersFlagFile, others),
          [this, number = node->number()](const StampedLine& line) { record_ping_time(number, line.text); }));
    }
  }
  /// Stops the bursts. Takes each node's longest round trip of a ping that followed a burst, and returns the
  /// minimum over all nodes.
  Duration stop() {
    for (Node* node : lab_.nodes()) node->sh(fmt::format("touch {}", kStopSendersFlagFile));
    for (const auto& sender : senders_) sender->wait(Deadline::in(60s));
    const std::lock_guard lock(mutex_);
    Duration minimum = Duration::max();
    for (const Node* node : lab_.nodes()) minimum = std::min(minimum, longest_ping_by_node_[node->number()]);
    return minimum;
  }

 private:
  static constexpr const char* kStopSendersFlagFile = "/run/stop-bursts";
  void record_ping_time(int node, const std::string& text) {
    double ms = 0;
    const size_t at = text.find("time=");
    if (at == std::string::npos || std::sscanf(text.c_str() + at, "time=%lf", &ms) != 1) return;
    const std::lock_guard lock(mutex_);
    longest_ping_by_node_[node] =
        std::max(longest_ping_by_node_[node],
                 std::chrono::duration_cast<Duration>(std::chrono::duration<double, std::milli>(ms)));
  }

  Lab& lab_;
  std::mutex mutex_;
  std::map<int, Duration> longest_ping_by_node_;
  // Declared last, because the threads of these processes use the members above.
  std::vector<std::unique_ptr<RemoteProcess>> senders_;
};

// Names in earlier releases, which existing cases may use.
using Count = LinkCounter;
using Counted = LinkCounters;

}  // namespace o2lab
