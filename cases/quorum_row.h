// SPDX-License-Identifier: GPL-2.0-or-later
// Helpers that state which o2cb quorum decision each node must make after a network fault, and that compare
// the actual decisions with it.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <map>

#include "caseapi/lab.h"
#include "model/quorum_rule.h"

namespace o2lab {

/// The expected quorum decision of each node, as returned by verdicts_after_cuts(). A node without an entry
/// must make no decision.
using Verdicts = std::map<int, std::string>;

/// Describes the decision of a node that stays up, with connections to `connected` of `heartbeating` nodes
/// (itself included).
inline std::string stays(int connected, int heartbeating) {
  return fmt::format("stays with {} of {}", connected, heartbeating);
}
/// Describes the decision of a node that stays up because its half of the cluster includes the lowest node
/// number.
inline std::string stays_with_lowest(int connected, int heartbeating, int lowest) {
  return fmt::format("stays with {} of {}, {} among them", connected, heartbeating, lowest);
}
/// Describes the decision of a node that fences itself because it is connected to a minority.
inline std::string fences(int connected, int heartbeating) {
  return fmt::format("fences with {} of {}", connected, heartbeating);
}
/// Describes the decision of a node that fences itself because its half of the cluster lacks the lowest node
/// number.
inline std::string fences_without_lowest(int connected, int heartbeating, int lowest) {
  return fmt::format("fences with {} of {}, {} not among them", connected, heartbeating, lowest);
}

inline std::string verdict_of(const QuorumDecision& decision) {
  const auto [is_fenced, connected, heartbeating, lowest] = decision;
  if (decision.is_tie())
    return (is_fenced ? fences_without_lowest : stays_with_lowest)(connected, heartbeating, lowest);
  return (is_fenced ? fences : stays)(connected, heartbeating);
}

/// Returns the decisions of the `heartbeating` nodes if the two sides of each cut have lost their
/// connections. The node numbers must ascend; see AnyAscendingShape().
inline Verdicts verdicts_after_cuts(const NodeSet& heartbeating,
                                    const std::vector<std::pair<NodeSet, NodeSet>>& cuts) {
  Verdicts out;
  for (const int node : heartbeating) {
    NodeSet connected = heartbeating;
    for (const auto& [one, other] : cuts)
      for (const int peer : heartbeating)
        if ((one.contains(node) && other.contains(peer)) || (other.contains(node) && one.contains(peer)))
          connected.erase(peer);
    connected.insert(node);
    if (connected != heartbeating) out[node] = verdict_of(decide_quorum(node, heartbeating, connected));
  }
  return out;
}

/// Returns the decisions if the heartbeating nodes are split into two sides.
inline Verdicts verdicts_after_split(const NodeSet& one, const NodeSet& other) {
  NodeSet all = one;
  all.insert(other.begin(), other.end());
  return verdicts_after_cuts(all, {{one, other}});
}

/// Returns the decision that a console line reports. Unlike the tracepoint, the console also shows the
/// decisions of a kernel without the membership patch series, and those of a node that fences itself.
inline std::string decision_from_console(const Event& event) {
  std::string title = event.fields.value("title", "");
  int connected = 0, heartbeating = 0, lowest = 0, needed = 0;
  char reachable_initial = 0;
  if (std::sscanf(title.c_str(), "not fencing this node, heartbeating: %d, connected: %d, lowest: %d (%c",
                  &heartbeating, &connected, &lowest, &reachable_initial) == 4) {
    if (connected * 2 != heartbeating) return stays(connected, heartbeating);
    return reachable_initial == 'r' ? stays_with_lowest(connected, heartbeating, lowest) : title;
  }
  if (std::sscanf(
          title.c_str(),
          "fencing this node because it is only connected to %d nodes and %d is needed to make a quorum out of %d",
          &connected, &needed, &heartbeating) == 3)
    return fences(connected, heartbeating);
  if (std::sscanf(
          title.c_str(),
          "fencing this node because it is connected to a half-quorum of %d out of %d nodes which doesn't include the lowest active node %d",
          &connected, &heartbeating, &lowest) == 3)
    return fences_without_lowest(connected, heartbeating, lowest);
  return title;
}

/// Returns the decision that an o2quo_decision trace event reports.
inline std::string decision_from_trace(const Event& event) {
  const auto number = [&](const char* name) { return std::atoi(event.fields.value(name, "-1").c_str()); };
  const std::string reason = event.fields.value("reason", "");
  const int connected = number("connected"), heartbeating = number("heartbeating"), lowest = number("lowest");
  const bool fence = event.fields.value("verdict", "") == "fence";
  if (!fence && reason == "majority") return stays(connected, heartbeating);
  if (!fence && reason == "half_with_lowest") return stays_with_lowest(connected, heartbeating, lowest);
  if (fence && reason == "minority") return fences(connected, heartbeating);
  if (fence && reason == "half_without_lowest") return fences_without_lowest(connected, heartbeating, lowest);
  return event.fields.dump();
}

/// Formats decisions as "1 stays with 2 of 3; 3 fences with 1 of 3". They are sorted by node, and then by
/// time.
inline std::string verdicts_text(const std::multimap<int, std::string>& verdicts) {
  std::string out;
  for (const auto& [node, verdict] : verdicts)
    out += fmt::format("{}{} {}", out.empty() ? "" : "; ", node, verdict);
  return out.empty() ? "no decision" : out;
}

/// Returns the kernel's timestamp of a console line such as "[   36.006035] o2net: …".
inline double guest_seconds(const Event& event) {
  double seconds = 0;
  std::sscanf(event.fields.value("text", "").c_str(), "[%lf]", &seconds);
  return seconds;
}

/// Expects the given quorum decisions, and no others, from the time of its construction. Construct it before
/// injecting the fault, and call verify() afterwards.
class QuorumExpectation {
 public:
  /// `extra_time` extends the deadline for faults that take longer to detect than a cut in both directions.
  QuorumExpectation(Lab& lab, Verdicts verdicts, Duration extra_time = 0s)
      : QuorumExpectation(lab, std::move(verdicts),
                          between(quorum_window(lab).not_before, quorum_window(lab).within + extra_time)) {}
  QuorumExpectation(Lab& lab, Verdicts verdicts, Window window)
      : lab_(lab),
        expected_decisions_(std::move(verdicts)),
        decision_time_window_(window),
        first_event_index_(lab.events().position()) {
    for (const auto& [node, verdict] : expected_decisions_)
      if (verdict.rfind("fences", 0) == 0)
        fences_.push_back(lab.expect_fence(lab.node(node), Cause::quorum, window));
  }

  size_t since() const { return first_event_index_; }

  /// Waits until `observer` reports its connection to each of `peers` as idle. From then on, the quorum
  /// decision of `observer` is pending.
  void wait_idle(int observer, const NodeSet& peers) {
    for (const int peer : peers)
      lab_.wait_event(fmt::format("node {} to report node {} as idle", observer, peer), first_event_index_,
                      decision_time_window_.within, [&](const Event& event) {
                        return event.node == observer && is_idle_timeout_event(event, peer);
                      });
  }

  /// Waits for the expected decisions and compares them with the actual ones. If some node must make no
  /// decision, also waits until the deadline has passed. With `check_delay`, also checks that each decision
  /// was delayed long enough for the heartbeat of a dead peer to time out.
  void verify(bool check_delay = true) {
    if (!lab_.has_o2cb() && expected_decisions_.empty()) {
      // Only o2cb nodes make quorum decisions of their own. On the other cluster stacks, the case only waits
      // long enough for the peers to fence a node.
      lab_.let_pass("time for a fence", time_to_detect_and_fence(lab_));
      return expect_all_alive(lab_, first_event_index_);
    }
    // `decision_time_window_` applies only to nodes that fence themselves. A node that stays up may decide
    // later, because it may notice the fault only through the o2net idle timeout.
    const Duration latest = std::max(decision_time_window_.within, quorum_window(lab_).within);
    for (const auto& [node, verdict] : expected_decisions_)
      lab_.wait_until(fmt::format("node {} to decide", node), time_left(latest) + 5s, [&, n = node] {
        const auto so_far = quorum_decisions_in_events("console", "quorum_decision", decision_from_console);
        return PredicateResult{so_far.count(n) != 0, verdicts_text(so_far)};
      });
    for (ExpectedFence& fence : fences_) fence.wait();
    if (expected_decisions_.size() < static_cast<size_t>(lab_.cluster().size()) && time_left(latest) > 0s)
      lab_.let_pass("time for an unexpected decision", time_left(latest));
    compare_decisions();
    if (!check_delay) return;
    for (const auto& [node, verdict] : expected_decisions_) check_decision_delay(node);
  }

  /// Expects that no node has made a decision yet.
  void expect_undecided() {
    EXPECT_EQ(verdicts_text(quorum_decisions_in_events("console", "quorum_decision", decision_from_console)),
              "no decision");
  }

  // Names in earlier releases, which existing cases may use.
  void judge(bool check_delay = true) { verify(check_delay); }

 private:
  static bool is_idle_timeout_event(const Event& event, int peer) {
    const std::string text = event.fields.value("text", "");
    return event.is(event_type::kConsoleLine) &&
           text.find(fmt::format("(num {})", peer)) != std::string::npos &&
           text.find("has been idle for") != std::string::npos;
  }

  Duration time_left(Duration timeout) const { return created_at_ + timeout - Clock::now(); }

  std::multimap<int, std::string> quorum_decisions_in_events(const std::string& source,
                                                             const std::string& kind,
                                                             std::string (*parse)(const Event&)) const {
    std::multimap<int, std::string> out;
    for (const Event& event : lab_.events().since(
             first_event_index_, [&](const Event& e) { return e.source == source && e.kind == kind; }))
      out.emplace(event.node, parse(event));
    return out;
  }

  void compare_decisions() {
    const std::multimap<int, std::string> wanted(expected_decisions_.begin(), expected_decisions_.end());
    EXPECT_EQ(verdicts_text(quorum_decisions_in_events("console", "quorum_decision", decision_from_console)),
              verdicts_text(wanted));
    // A node that resets itself loses its last trace events, so only the nodes that stay up must have one.
    if (!has_tracepoints(lab_)) return;
    // The trace event of a quorum decision may reach the host later than its console line.
    for (const auto& [node, verdict] : wanted)
      if (verdict.rfind("stays", 0) == 0)
        lab_.wait_until(fmt::format("the tracepoint of node {}", node), 20s, [&, n = node] {
          const auto so_far = quorum_decisions_in_events("trace", "o2quo_decision", decision_from_trace);
          return PredicateResult{so_far.count(n) != 0, verdicts_text(so_far)};
        });
    const auto traced = quorum_decisions_in_events("trace", "o2quo_decision", decision_from_trace);
    for (const auto& [node, verdict] : wanted) {
      if (verdict.rfind("stays", 0) == 0) {
        EXPECT_EQ(traced.count(node), 1u) << "tracepoint on node " << node;
      }
    }
    for (const auto& [node, verdict] : traced) {
      const auto known = expected_decisions_.find(node);
      EXPECT_EQ(verdict, known == expected_decisions_.end() ? "nothing" : known->second)
          << "tracepoint on node " << node;
    }
  }

  /// Checks that `node` delayed its decision long enough for the heartbeat of a dead peer to time out. The
  /// delay is measured with the node's own clock.
  void check_decision_delay(int node) {
    double lost_at = 0, decided_at = 0;
    for (const Event& event : lab_.events().since(first_event_index_, [&](const Event& e) {
           return e.node == node && e.is(event_type::kConsoleLine);
         })) {
      const std::string text = event.fields.value("text", "");
      if (lost_at == 0 && (text.find("has been idle for") != std::string::npos ||
                           text.find("No longer connected to") != std::string::npos))
        lost_at = guest_seconds(event);
      if (text.find("fencing this node") != std::string::npos) decided_at = guest_seconds(event);
    }
    EXPECT_GE(decided_at - lost_at, to_seconds(lab_.topology().still_up_delay()) - 0.1)
        << "hold of node " << node;
  }

  Lab& lab_;
  const Verdicts expected_decisions_;
  const Window decision_time_window_;
  const size_t first_event_index_;
  const TimePoint created_at_ = Clock::now();
  std::vector<ExpectedFence> fences_;
};

// Names in earlier releases, which existing cases may use.
using Row = QuorumExpectation;
/// Name in earlier releases.
inline std::string from_console(const Event& event) {
  return decision_from_console(event);
}
/// Name in earlier releases.
inline std::string from_trace(const Event& event) {
  return decision_from_trace(event);
}

}  // namespace o2lab
