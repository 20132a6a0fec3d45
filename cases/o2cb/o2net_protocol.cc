// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that check what o2net sends, and when, against simulated peers. Unlike a real node, such a peer can
// connect out of turn, stay silent, or keep sending after a refused handshake.
#include "o2cb/simulated_peer_sockets.h"

namespace o2lab::simulated_peers {
namespace o2net_protocol_cases {

using Socket = PeerSockets::Socket;

constexpr int kLower = 2, kHigher = 6, kSecondHigher = 7, kNotHeartbeating = 8, kUnknown = 9;
constexpr int kNoHandler = 1;  ///< O2NET_ERR_NO_HNDLR
constexpr Handshake kSettings;
constexpr Handshake kChangedSettings{.idle = 4500ms, .keepalive = 2400ms, .reconnect = 1200ms};

/// Returns handshakes with one wrong field each, by the log message that refuses them.
std::map<std::string, Handshake> wrong_handshakes() {
  return {{"Advertised net protocol version 12", {.version = 12}},
          {"uses a heartbeat timeout of 12000 ms", {.dead_threshold = 7}},
          {"uses a network idle timeout of 9000 ms", {.idle = 9s}},
          {"uses a keepalive delay of 1000 ms", {.keepalive = 1s}}};
}

Window around(Duration time) {
  return between(time - 700ms, time + kHostSlack);
}

/// A running region without live peers.
struct Fixture {
  explicit Fixture(Lab& case_lab) : lab(case_lab) {
    set_o2net_timeouts(node, kSettings);
    EXPECT_EQ(region.start(), "ok");
  }
  std::string connected_nodes() const { return node.read_debugfs("o2net/connected_nodes"); }
  /// Sends a keepalive request, and returns the time of the reply.
  TimePoint ping(Socket socket) {
    sockets.send(socket, message(Magic::keepalive_request));
    return sockets.expect(socket, message(Magic::keepalive_reply));
  }
  TimePoint expect_keepalive(Socket socket) {
    return sockets.expect(socket, message(Magic::keepalive_request));
  }

  Lab& lab;
  RealNode node{lab, {kLower, kHigher, kSecondHigher, kNotHeartbeating}, kSettings.dead_threshold};
  DiskRegion region{node, 'A'};
  PeerSockets sockets{node};
};

void check_refused_connections(Fixture& f) {
  f.lab.step("connect from addresses that may not connect");
  for (const int peer : {kLower, kSelf, kNotHeartbeating})
    EXPECT_EQ(f.sockets.receive_until_closed(f.sockets.connect(peer)).hex, "") << "node " << peer;
  const Socket first = f.sockets.connect(kUnknown, "", 3);
  for (const Socket pending : {first, first + 1, first + 2})
    EXPECT_EQ(f.sockets.receive_until_closed(pending).hex, "");
  f.node.take_log().expect({{"Unexpected connect attempt", 2}, {"connect from unknown node", 3}});
}

/// Sends a connection's first data right after the peer's connect timer has expired. That periodic timer
/// closes any connection whose handshake is not complete.
Socket connect_after_expiry(Fixture& f, int peer, const std::string& hex) {
  f.lab.wait_event("the connect timer to expire", f.lab.events().position(), 20s,
                   line_of(1, fmt::format("No connection established with node {}", peer)));
  return f.sockets.connect(peer, hex);
}

void check_refused_handshakes(Fixture& f) {
  f.lab.step("send no handshake");
  const Socket silent = connect_after_expiry(f, kHigher, "");
  f.sockets.expect(silent, kSettings.hex());
  EXPECT_EQ(f.connected_nodes(), "|");
  EXPECT_EQ(f.sockets.receive_until_closed(silent).hex, "");

  f.lab.step("send wrong handshakes, each followed by two requests");
  std::map<std::string, int> expected = {{"Accepted connection", 0}, {"No longer connected", 0}};
  for (const auto& [refusal, handshake] : wrong_handshakes()) {
    const Socket socket = f.sockets.connect(
        kHigher, handshake.hex() + message(Magic::keepalive_request) + message(Magic::request));
    EXPECT_EQ(f.sockets.receive_until_closed(socket).hex, kSettings.hex()) << refusal;
    expected[refusal] = 1;
  }
  f.node.take_log().expect(expected);
}

void check_keepalives(Fixture& f, Socket socket) {
  f.lab.step("answer a keepalive, postpone the next one, then stay silent");
  f.expect_keepalive(socket);
  f.sockets.send(socket, message(Magic::keepalive_reply));
  f.lab.let_pass("a part of the keepalive delay", 900ms);
  const TimePoint last_message = f.ping(socket);
  f.lab.interval("last message to keepalive", f.expect_keepalive(socket) - last_message,
                 around(kSettings.keepalive));
  f.node.take_log().expect({{"has been idle", 0}, {"Accepted connection from", 1}});
  f.lab.interval("last message to the keepalive after the idle timeout",
                 f.expect_keepalive(socket) - last_message, around(kSettings.idle + kSettings.keepalive));
  f.ping(socket);
  f.node.take_log().expect({{"has been idle", 1},
                            {"No longer connected", 0},
                            {fmt::format("established with node {}", kHigher), 0}});
}

LAB_CASE(
    Connections, OnlyLiveHigherNodesWithEqualTimeoutsAreAccepted, one_real_node,
    Guards(
        "o2net accepts one connection from each live higher node, answers only after a matching handshake, sends keepalives, and closes its sockets")) {
  Fixture f(lab);
  f.region.join({kHigher, kSecondHigher});
  check_refused_connections(f);
  check_refused_handshakes(f);

  lab.step("send a handshake and a request in one segment; the reconnect delay may differ");
  const Socket socket =
      connect_after_expiry(f, kHigher, Handshake{.reconnect = 9s}.hex() + message(Magic::request));
  f.sockets.expect(socket, kSettings.hex() + message(Magic::status, kNoHandler));
  check_keepalives(f, socket);

  lab.step("connect a second time, then send an invalid message on the first connection");
  EXPECT_EQ(f.sockets.receive_until_closed(f.sockets.connect(kHigher)).hex, "");
  EXPECT_EQ(f.connected_nodes(), fmt::format("{}|", kHigher));
  EXPECT_EQ(f.node.call("write idle_timeout_ms 9000"), "EINVAL") << "a peer is connected";
  f.sockets.send(socket, message(Magic::invalid));
  f.sockets.receive_until_closed(socket);
  lab.let_pass("the timers of the closed connection must not fire", kSettings.idle + 1s);
  f.node.take_log().expect({{"already has an open connection", 1},
                            {"No longer connected", 1},
                            {"has been idle", 0},
                            {"failed with", 0}});

  lab.step("change the timeouts, connect, and remove the cluster");
  set_o2net_timeouts(f.node, kChangedSettings);
  const Socket last = connect_after_expiry(f, kSecondHigher, kChangedSettings.hex());
  f.sockets.expect(last, kChangedSettings.hex());
  f.expect_keepalive(last);
  EXPECT_EQ(f.region.remove(), "ok");
  f.sockets.receive_until_closed(last);
  EXPECT_EQ(f.node.sh("cat /sys/kernel/debug/o2net/sock_containers"), "");
  lab.o2cb().unconfigure(lab.nodes());
  lab.let_pass("no timer may outlive the module", kSettings.idle + kSettings.reconnect);
}

/// The connections that the real node makes to kLower. A listener for the next one is always ready.
struct Attempts {
  /// Waits for the next connection and its handshake. Returns the time since the previous one.
  Duration accept(const Handshake& expected = kSettings) {
    current = listener;
    const TimePoint previous = std::exchange(accepted_at, sockets.expect(current, expected.hex()));
    listener = sockets.listen(kLower);
    return accepted_at - previous;
  }
  /// Closes the current connection, and returns the time until the next one.
  Duration close_and_accept() {
    const TimePoint closed = sockets.close(current).at;
    accept();
    return std::max<Duration>(accepted_at - closed, 0s);
  }

  PeerSockets& sockets;
  Socket listener = sockets.listen(kLower);
  Socket current = 0;
  TimePoint accepted_at = {};
};

void check_failed_attempts(Fixture& f, Attempts& attempts) {
  f.lab.step("close an attempt, ignore two, and answer four with wrong handshakes");
  f.sockets.close(attempts.current);
  f.lab.interval("closed attempt to the next", attempts.accept(), around(kSettings.reconnect));
  attempts.accept();
  f.lab.interval("ignored attempt to the next", attempts.accept(), around(kSettings.idle));
  for (const auto& [refusal, handshake] : wrong_handshakes()) {
    f.sockets.send(attempts.current, handshake.hex() + message(Magic::request));
    EXPECT_EQ(f.sockets.receive_until_closed(attempts.current).hex, "") << refusal;
    f.lab.interval("next attempt after: " + refusal, attempts.accept(), around(kSettings.idle));
  }
  f.node.take_log().expect({{"Disconnecting", 4},
                            {"Connected to", 0},
                            {"failed with", 0},
                            {fmt::format("established with node {}", kSelf), 0}});
}

/// o2net replaces a closed connection at once only if the connection was idle (o2net_start_connect()).
void check_reconnects(Fixture& f, Attempts& attempts) {
  const auto establish = [&](int ignored_keepalives) {
    f.sockets.send(attempts.current, kSettings.hex());
    for (int i = 0; i < ignored_keepalives; ++i) f.expect_keepalive(attempts.current);
  };
  f.lab.step("close an idle, a working and a recovered connection");
  establish(2);
  f.lab.interval("idle connection closed to the next", attempts.close_and_accept(), within(kHostSlack));
  establish(1);
  f.lab.interval("working connection closed to the next", attempts.close_and_accept(),
                 around(kSettings.idle));
  establish(2);
  f.ping(attempts.current);
  f.lab.interval("recovered connection closed to the next", attempts.close_and_accept(),
                 around(kSettings.idle));
  f.node.take_log().expect({{"Connected to", 3}, {"No longer connected", 3}, {"has been idle", 2}});
}

void check_second_region_causes_no_attempt(Fixture& f, Attempts& attempts) {
  f.lab.step("the peer joins a second region while o2net waits to reconnect");
  f.sockets.send(attempts.current, kSettings.hex());
  DiskRegion second(f.node, 'B');
  EXPECT_EQ(second.start(), "ok");
  second.beat({kLower});
  // Any message ends the idle state, and an invalid one also closes the connection.
  f.sockets.send(attempts.current, message(Magic::invalid));
  const TimePoint closed = f.sockets.receive_until_closed(attempts.current).at;
  second.beat({kLower});
  attempts.accept();
  f.lab.interval("invalid message to the next attempt", attempts.accepted_at - closed,
                 around(kSettings.idle));
  EXPECT_EQ(f.node.read_debugfs("o2hb/*/livenodes"), "2 5|2 5|");
  EXPECT_EQ(second.remove(), "ok");
}

void check_sender_is_woken(Fixture& f, Attempts& attempts) {
  f.lab.step("close the connection while a request to join a DLM domain waits for its reply");
  f.sockets.send(attempts.current, kSettings.hex());
  f.expect_keepalive(attempts.current);
  const auto join = f.node.start("o2work call mkdir /dlm/domain");
  EXPECT_EQ(f.sockets.receive(attempts.current, kHeaderBytes).hex.substr(0, 4), "fa55");
  attempts.close_and_accept();
  join->wait(Deadline::in(10s));
  EXPECT_EQ(join->lines().at(0).text, "EHOSTDOWN");
}

LAB_CASE(
    Connections, AttemptsArePacedAndEndWithTheHeartbeat, one_real_node,
    Guards(
        "o2net connects only to live lower nodes, retries after the delay that fits each failure, and fails a waiting sender when the connection closes")) {
  Fixture f(lab);
  Attempts attempts{f.sockets};
  const Socket higher = f.sockets.listen(kHigher);
  f.region.join({kHigher});
  f.region.leave({kHigher});
  EXPECT_EQ(f.sockets.close(higher).hex, "") << "the higher node is the one that connects";
  f.region.join({kLower});
  attempts.accepted_at = Clock::now();
  // The attempt may come before join() has returned.
  lab.interval("node up to the first attempt", std::max<Duration>(attempts.accept(), 0s),
               within(kSettings.reconnect * 4 / 5));
  check_failed_attempts(f, attempts);
  check_reconnects(f, attempts);
  check_second_region_causes_no_attempt(f, attempts);
  check_sender_is_woken(f, attempts);

  lab.step("the peer leaves while its connection is idle");
  f.sockets.send(attempts.current, kSettings.hex());
  for (int i = 0; i < 2; ++i) f.expect_keepalive(attempts.current);
  f.region.leave({kLower});
  f.sockets.receive_until_closed(attempts.current);
  f.node.take_log();
  lab.let_pass("no attempt may follow", kSettings.idle + kSettings.reconnect);
  f.node.take_log().expect({{"o2net:", 0}});

  lab.step("change the timeouts; the peer returns, at first without a route");
  set_o2net_timeouts(f.node, kChangedSettings);
  const std::string route = fmt::format("unreachable {} table local", address_of(kLower));
  f.node.sh("ip route add " + route);
  const size_t before = lab.events().position();
  f.region.join({kLower});
  const auto failed = line_of(1, "failed with errno -113");
  lab.wait_until("two failed attempts", kChangedSettings.idle, [&] {
    return PredicateResult{lab.events().since(before, failed).size() >= 2, "fewer"};
  });
  const std::vector<Event> failures = lab.events().since(before, failed);
  lab.interval("attempt without a route to the next", failures[1].at - failures[0].at,
               around(kChangedSettings.reconnect));
  f.node.sh("ip route del " + route);
  attempts.accept(kChangedSettings);
  f.sockets.send(attempts.current, kChangedSettings.hex());
  EXPECT_EQ(f.region.remove(), "ok");
  f.sockets.close(attempts.listener);
}

}  // namespace o2net_protocol_cases
}  // namespace o2lab::simulated_peers
