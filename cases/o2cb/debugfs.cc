// SPDX-License-Identifier: GPL-2.0-or-later
// Cases that check that the debugfs files of o2hb, o2net and o2dlm are correct and safe to read at any time.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <sstream>

#include "caseapi/lab.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace debugfs_cases {

constexpr const char* kDebugfs = "/sys/kernel/debug/";

std::string read_debugfs_file(Node& node, const std::string& file) {
  return node.sh("cat " + (kDebugfs + file));
}

/// Formats a node list as the kernel does, such as "1 2 3 \n".
std::string format_nodes_like_kernel(const NodeSet& nodes) {
  std::string out;
  for (const int node : nodes) out += fmt::format("{} ", node);
  return out + "\n";
}

/// Returns the connections in o2net/sock_containers, sorted, such as "10.77.0.1 - 10.77.0.2 node2 ok, …". The
/// ports are omitted, because either end may have opened the connection.
std::string list_o2net_connections(Node& node) {
  std::vector<std::string> found;
  std::istringstream lines(read_debugfs_file(node, "o2net/sock_containers"));
  std::string endpoints;
  for (std::string line; std::getline(lines, line);) {
    char from[64] = "", to[64] = "", name[64] = "";
    int handshake = -1;
    if (std::sscanf(line.c_str(), " sock: %63[0-9.]:%*d -> %63[0-9.]:%*d", from, to) == 2)
      endpoints = fmt::format("{} - {}", from, to);
    else if (std::sscanf(line.c_str(), " remote node: %63s", name) == 1)
      endpoints += fmt::format(" {}", name);
    else if (std::sscanf(line.c_str(), " handshake ok: %d", &handshake) == 1)
      found.push_back(endpoints + (handshake == 1 ? " ok" : " not agreed"));
  }
  std::sort(found.begin(), found.end());
  return fmt::format("{}", fmt::join(found, ", "));
}

/// Returns the peers in o2net/stats if each has sent and received messages. Otherwise returns "bad: " and the
/// offending line.
std::string peers_with_traffic(Node& node) {
  NodeSet peers;
  std::istringstream lines(read_debugfs_file(node, "o2net/stats"));
  for (std::string line; std::getline(lines, line);) {
    unsigned version = 0, peer = 0;
    unsigned long sent = 0, received = 0;
    if (std::sscanf(line.c_str(), "%u,%u,%lu,%*d,%*d,%*d,%lu,%*d", &version, &peer, &sent, &received) != 4 ||
        version != 1 || sent == 0 || received == 0)
      return "bad: " + line;
    peers.insert(static_cast<int>(peer));
  }
  return text_of(peers);
}

/// Returns the lock owners in o2dlm/UUID/locking_state, or "bad: " and the line of a lock without a name or
/// an owner.
std::string list_lock_owners(Node& node, const std::string& domain) {
  NodeSet owners;
  std::istringstream lines(read_debugfs_file(node, fmt::format("o2dlm/{}/locking_state", domain)));
  std::string name;
  for (std::string line; std::getline(lines, line);) {
    if (line.rfind("NAME:", 0) == 0) name = line.substr(5);
    int version = 0, owner = -1;
    if (line.rfind("LRES:", 0) != 0) continue;
    if (std::sscanf(line.c_str(), "LRES:%d,%d,", &version, &owner) != 2 || version != 1 || name.empty())
      return "bad: " + line;
    owners.insert(owner);
    name.clear();
  }
  return text_of(owners);
}

void wait_for_expected_text(Lab& lab, const std::string& what, const std::string& wanted,
                            const std::function<std::string()>& now) {
  lab.hub().wait(
      what, Deadline::in(lab.topology().dead_latest() + 20s),
      [&] {
        const std::string seen = now();
        return PredicateResult{seen == wanted, seen};
      },
      250ms, WaitHub::Ask::polled);
}

/// Checks the debugfs lists on `node` while the nodes in `all` have the volume mounted.
void check_debugfs_lists(Lab& lab, Node& node, const NodeSet& all) {
  const std::string uuid = lab.o2cb().uuid();
  NodeSet peers = all;
  peers.erase(node.number());
  std::string connections;
  for (const int peer : peers)
    connections += fmt::format("{}{} - {} node{} ok", connections.empty() ? "" : ", ",
                               o2cb_script::address(node.number()), o2cb_script::address(peer), peer);
  EXPECT_EQ(read_debugfs_file(node, "o2hb/livenodes"), format_nodes_like_kernel(all)) << node.name();
  EXPECT_EQ(read_debugfs_file(node, "o2hb/" + uuid + "/livenodes"), format_nodes_like_kernel(all))
      << node.name();
  EXPECT_EQ(read_debugfs_file(node, "o2hb/" + uuid + "/pinned"), "1\n") << node.name();
  EXPECT_EQ(read_debugfs_file(node, "o2net/connected_nodes"), format_nodes_like_kernel(peers)) << node.name();
  wait_for_expected_text(lab, node.name() + " to list its connections", connections,
                         [&] { return list_o2net_connections(node); });
  EXPECT_EQ(peers_with_traffic(node), text_of(peers)) << node.name();
  wait_for_expected_text(lab, node.name() + " to have no message in flight", "",
                         [&] { return read_debugfs_file(node, "o2net/send_tracking"); });
}

/// Makes every node create a file and then write to all files. Every node then owns some locks and knows all
/// of them.
void write_files_on_all_nodes(Lab& lab) {
  for (Node* node : lab.survivors()) node->sh("echo made > /mnt/$(hostname) && sync /mnt/$(hostname)");
  for (Node* node : lab.survivors()) node->sh("for f in /mnt/node*; do echo used >> $f && sync $f; done");
}

/// Checks the debugfs files with three nodes, kills node 3, and checks the files again. The callback
/// `declare_dead` must return once the survivors know that node 3 is dead.
void check_debugfs_before_and_after_node_death(Lab& lab, const std::function<void()>& declare_dead) {
  const std::string uuid = lab.o2cb().uuid();
  write_files_on_all_nodes(lab);
  for (Node* node : lab.nodes()) {
    check_debugfs_lists(lab, *node, {1, 2, 3});
    EXPECT_EQ(list_lock_owners(*node, uuid), "1 2 3") << node->name();
  }
  lab.step("node 3 dies");
  lab.kill(lab.node(3));
  declare_dead();
  for (Node* node : lab.survivors()) {
    wait_for_expected_text(lab, node->name() + " to list a new owner for the locks of node 3", "1 2",
                           [&] { return list_lock_owners(*node, uuid); });
    check_debugfs_lists(lab, *node, {1, 2});
  }
}

LAB_CASE(
    Debugfs, ListsAreRightInDiskMode, OnStack("o2cb"), Nightly(),
    Guards(
        "with disk heartbeat, debugfs lists exactly the live nodes, their connections and the lock owners, before and after a node dies")) {
  Node& node = lab.node(1);
  const std::string uuid = lab.o2cb().uuid();
  const int elapsed = std::stoi(read_debugfs_file(node, "o2hb/" + uuid + "/elapsed_time_in_ms"));
  EXPECT_LE(elapsed, lab.topology().write_timeout_latest() / 1ms) << "ms since the last heartbeat write";
  for (const char* of_global_heartbeat : {"live_regions", "quorum_regions", "failed_regions"})
    EXPECT_EQ(read_debugfs_file(node, std::string("o2hb/") + of_global_heartbeat), "\n")
        << of_global_heartbeat;
  check_debugfs_before_and_after_node_death(lab, [&] {
    lab.o2cb().wait_live(lab.survivors(), {1, 2}, Deadline::in(lab.topology().dead_latest() + 10s));
  });
}

LAB_CASE(
    Debugfs, ListsAreRightInUserMode, UserMode(), Part("10"),
    Guards(
        "in user mode, debugfs lists exactly the linked nodes, their connections and the lock owners, before and after a node dies")) {
  check_debugfs_before_and_after_node_death(lab, [&] {
    for (Node* node : lab.survivors())
      EXPECT_EQ(lab.region(*node, lab.o2cb().uuid()).unlink(3),
                fmt::format("ok, {} 3 down, global 3 down", lab.o2cb().uuid()));
  });
}

/// Returns whether the regions of volumes 0 and 1 are pinned, such as "1 0".
std::string regions_pinned_flags(Lab& lab, Node& node) {
  std::string out;
  for (const int volume : {0, 1})
    out += read_debugfs_file(node, fmt::format("o2hb/{}/pinned", lab.o2cb().uuid(volume)));
  return fmt::format("{} {}", out.at(0), out.at(2));
}

/// Expects a mount to pin the heartbeat region of its own volume until the umount.
void expect_mount_pins_region(Lab& lab) {
  Node& node = lab.node(1);
  const std::string dir = o2cb_script::cluster_dir(lab.topology()) + "/heartbeat/" + lab.o2cb().uuid(0);
  EXPECT_EQ(regions_pinned_flags(lab, node), "0 0");
  lab.o2cb().mount(node, 0);
  EXPECT_EQ(regions_pinned_flags(lab, node), "1 0");
  EXPECT_EQ(lab.calls(node).rmdir(dir), "EBUSY");
  lab.o2cb().mount(node, 1);
  EXPECT_EQ(regions_pinned_flags(lab, node), "1 1");
  lab.o2cb().umount(node, 0);
  EXPECT_EQ(regions_pinned_flags(lab, node), "0 1");
  lab.o2cb().umount(node, 1);
  EXPECT_EQ(regions_pinned_flags(lab, node), "0 0");
  EXPECT_EQ(regions_pinned_flags(lab, lab.node(2)), "0 0") << "the mount on node 1 pinned a region on node 2";
}

LAB_CASE(
    Debugfs, MountPinsItsRegionInDiskMode, OnStack("o2cb"), Nightly(), Nodes(2), Volumes(2),
    Until(Ready::heartbeat),
    Guards("with disk heartbeat, a mount pins the region of its own volume and no other, until umount")) {
  expect_mount_pins_region(lab);
}

LAB_CASE(
    Debugfs, MountPinsItsRegionInUserMode, Nightly(), Nodes(2), Volumes(2), Until(Ready::heartbeat),
    UserMode(), Part("10"),
    Guards(
        "in user mode, a mount pins only the region of its own volume, and after umount the node's own link can be removed")) {
  expect_mount_pins_region(lab);
  const std::string uuid = lab.o2cb().uuid(0);
  EXPECT_EQ(lab.region(lab.node(1), uuid).unlink(1), fmt::format("ok, {} 1 down", uuid));
  EXPECT_EQ(lab.region(lab.node(1), uuid).link(1), fmt::format("ok, {} 1 up", uuid));
}

/// Returns the process, node and message type of every entry in o2net/send_tracking, such as "mkdir 2 500, ".
std::string list_o2net_messages_in_flight(Node& node) {
  std::string out;
  std::istringstream lines(read_debugfs_file(node, "o2net/send_tracking"));
  for (std::string line; std::getline(lines, line);) {
    char value[64] = "";
    for (const char* wanted : {" process name: %63s", " node: %63s"})
      if (std::sscanf(line.c_str(), wanted, value) == 1) out += std::string(value) + " ";
    if (std::sscanf(line.c_str(), " message type: %63s", value) == 1) out += std::string(value) + ", ";
  }
  return out;
}

LAB_CASE(
    Debugfs, MessageThatIsNotAnsweredIsTracked, OnStack("o2cb"), Nightly(), Nodes(2),
    Guards(
        "o2net/send_tracking lists each unanswered message with its process and target node until the reply arrives")) {
  Node& node = lab.node(1);
  node.sh("mkdir /mnt/first");  // Node 1 now holds all existing locks that the next mkdir needs.
  std::unique_ptr<RemoteProcess> maker;
  {
    const Undo cut = lab.cut({1}, {2});
    // A new inode needs new locks, so node 1 sends a DLM_MASTER_REQUEST_MSG to every member.
    maker = node.start("exec mkdir /mnt/made-while-cut-off");
    lab.hub().wait(
        "mkdir to wait for node 2", Deadline::in(15s),
        [&] {
          const std::string now = list_o2net_messages_in_flight(node);
          return PredicateResult{now.find("mkdir 2 500, ") != std::string::npos, now};
        },
        250ms, WaitHub::Ask::polled);
  }
  maker->wait(Deadline::in(30s)).check();
  wait_for_expected_text(lab, "send_tracking to be empty", "",
                         [&] { return read_debugfs_file(node, "o2net/send_tracking"); });
  EXPECT_EQ(lab.node(2).sh("ls /mnt | grep made"), "made-while-cut-off\n");
}

LAB_CASE(Debugfs, ListsOfO2netAreReadInSilence, OnStack("o2cb"), Nightly(), Nodes(2), Part("00"),
         Guards("reading o2net's debugfs files triggers no kernel warning about a buggy .next function")) {
  // The case checks only o2net. The locking_state file of o2dlm has the same bug (lockres_seq_next), with and
  // without the membership patch series.
  const std::string count_warnings = "dmesg | grep -cE 'buggy .next function (sc|nst)_seq_next' || true";
  for (Node* node : lab.nodes()) {
    const std::string before = node->sh(count_warnings);
    for (const char* file : {"sock_containers", "stats", "send_tracking"})
      read_debugfs_file(*node, std::string("o2net/") + file);
    EXPECT_EQ(node->sh(count_warnings), before) << node->name();
  }
}

/// The processes that read debugfs in a loop stop when this file exists on their node.
constexpr const char* kStopReadingFlagFile = "/run/stop-reading";

/// A process that reads all debugfs lists on a node in a loop, and prints the lines that match no known
/// format.
class DebugfsReaderProcess {
 public:
  explicit DebugfsReaderProcess(Node& node) : node_(node) {
    process_ = node.start(fmt::format(
        "exec bash -c 'cd {}\n"
        "while [ ! -e {} ]; do\n"
        "  grep -Evx \"([0-9]+ )*\" o2hb/livenodes o2hb/*/livenodes o2net/connected_nodes\n"
        "  grep -Evx \"1(,[0-9]+){{7}}\" o2net/stats\n"
        "  grep -Ev \"^(0*[0-9a-f]+:|  [a-z ]+: .*)$\" o2net/sock_containers o2net/send_tracking\n"
        "  grep -Ev \"^((NAME|LRES|RMAP|LVBX|LOCK):.*|)$\" o2dlm/*/locking_state\n"
        "  cat o2hb/*/pinned o2dlm/*/dlm_state o2dlm/*/mle_state o2dlm/*/purge_list >/dev/null\n"
        "  echo round\n"
        "done 2>/dev/null'",  // files disappear with their region or domain
        kDebugfs, kStopReadingFlagFile));
  }

  bool read_enough() const { return process_->lines().size() >= 10; }

  /// Stops the reader, and fails the case for each line that matches no known format.
  void stop() {
    node_.sh(fmt::format("touch {}", kStopReadingFlagFile));
    process_->wait(Deadline::in(30s));
    node_.sh(fmt::format("rm {}", kStopReadingFlagFile));
    for (const StampedLine& line : process_->lines()) {
      if (line.text != "round") {
        ADD_FAILURE() << node_.name() << " read: " << line.text;
      }
    }
  }

 private:
  Node& node_;
  std::unique_ptr<RemoteProcess> process_;
};

LAB_CASE(
    Debugfs, ListsAreReadWhileVolumesComeAndGo, Nightly(), Nodes(2), Until(Ready::heartbeat), FromPart("01"),
    Guards(
        "with disk heartbeat, the debugfs files stay readable and well-formed while nodes mount, unmount and connect")) {
  DebugfsReaderProcess first(lab.node(1)), second(lab.node(2));
  for (int round = 0; round < 2 || !first.read_enough() || !second.read_enough(); ++round) {
    on_each(lab.nodes(), [&](Node& node) { lab.o2cb().mount(node); });
    write_files_on_all_nodes(lab);
    lab.o2cb().umount(lab.node(1));
    lab.o2cb().umount(lab.node(2));
    lab.o2cb().stop_heartbeat(lab.node(2));
    lab.o2cb().start_heartbeat(lab.node(2));
    lab.o2cb().wait_live(lab.nodes(), {1, 2}, Deadline::in(lab.topology().dead_latest() + 20s));
    lab.o2cb().wait_connected(lab.nodes(), {1, 2}, Deadline::in(60s));
  }
  first.stop();
  second.stop();
}

LAB_CASE(
    Debugfs, FilesOfADomainGoBeforeItsThreads, OnStack("o2cb"), Nightly(), Nodes(1), Until(Ready::heartbeat),
    Part("00"),
    Guards(
        "the debugfs files of a DLM domain disappear before its threads end, even while a process has one of them open")) {
  Node& node = lab.node(1);
  const std::string directory = fmt::format("{}/o2dlm/{}", kDebugfs, lab.o2cb().uuid());
  const auto show_state = [&] { return node.run(fmt::format("cat {}/dlm_state", directory)).out; };
  lab.o2cb().mount(node);
  // An open debugfs file keeps the domain in memory after the domain's threads have exited.
  const auto holder = node.start(fmt::format(
      "exec bash -c 'exec < {}/locking_state && echo open && while [ ! -e {} ]; do sleep 0.1; done'",
      directory, kStopReadingFlagFile));
  lab.wait_until("the list to be open", 30s, [&] {
    return PredicateResult{!holder->lines().empty(), "it is not open"};
  });
  lab.o2cb().umount(node);
  EXPECT_EQ(show_state(), "") << "dlm_state of a domain that has ended";
  lab.o2cb().mount(node);
  EXPECT_NE(show_state(), "") << "dlm_state of the next domain";
  node.sh(fmt::format("touch {}", kStopReadingFlagFile));
  holder->wait(Deadline::in(30s)).check();
  node.sh(fmt::format("rm {}", kStopReadingFlagFile));
  EXPECT_NE(show_state(), "") << "dlm_state once the first domain is freed";
}

LAB_CASE(
    Debugfs, ListsAreReadWhileMembersComeAndGo, Nodes(2), Until(Ready::o2cb), UserMode(), Part("10"),
    Guards(
        "in user mode, the debugfs files stay readable and well-formed while regions, members and connections come and go")) {
  DebugfsReaderProcess first(lab.node(1)), second(lab.node(2));
  for (int round = 0; round < 8 || !first.read_enough() || !second.read_enough(); ++round) {
    on_each(lab.nodes(), [&](Node& node) {
      UserRegion region = lab.region(node, "A");
      EXPECT_EQ(region.make(), "ok");
      for (const int number : {3 - node.number(), node.number()})
        EXPECT_EQ(region.link(number), fmt::format("ok, A {0} up, global {0} up", number));
    });
    lab.o2cb().wait_connected(lab.nodes(), {1, 2}, Deadline::in(lab.topology().idle_timeout + 20s));
    on_each(lab.nodes(), [&](Node& node) {
      UserRegion region = lab.region(node, "A");
      for (const int number : {node.number(), 3 - node.number()})
        EXPECT_EQ(region.unlink(number), fmt::format("ok, A {0} down, global {0} down", number));
      EXPECT_EQ(region.remove(), "ok");
    });
  }
  first.stop();
  second.stop();
}

}  // namespace debugfs_cases
}  // namespace o2lab
