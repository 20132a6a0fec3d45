// SPDX-License-Identifier: GPL-2.0-or-later
#include "sbd.h"

#include "test/fake_host.h"

namespace o2member {
namespace {

constexpr seconds kMsgwait{30};
constexpr seconds kWatchdog{15};

/// Simulates the sbd tool on in-memory disks, and the sbd daemon of node2. msgwait is 30 s, and the watchdog
/// timeout is 15 s.
class Sbd : public testing::Test {
 protected:
  Sbd() {
    host.on_run = [this](const Argv& argv) { return run(argv); };
    host.on_pause = [this] { simulate_node2(); };
  }

  FakeHost host;
  std::vector<std::string> disks{"/dev/sbd"};
  std::map<std::string, std::string> slots;       ///< the content of node2's slot, by disk
  Names unwritable;                               ///< disks that drop writes
  Names unreadable;                               ///< disks that fail reads
  std::optional<Names> members = Names{"node1"};  ///< corosync's members
  int sent = 0;
  bool running = true;  ///< sbd is running on node2
  /// The time that node2 takes to reboot. With nullopt it stays off.
  std::optional<seconds> boots_in;
  int boots = 1;
  bool alive = true;

  /// Fences node2. Returns the error text, or an empty string on success.
  std::string reset(Milliseconds limit = seconds(600)) {
    begun_ = host.now();
    return error_of(
        [&] { fence_by_sbd(host, disks, "node2", "reset", limit, "node2", [this] { return members; }); });
  }
  seconds elapsed() { return std::chrono::duration_cast<seconds>(host.now() - begun_); }
  void start_sbd() {
    for (auto& [disk, message] : slots) message = "clear";
    running = true;
  }

  std::function<void()> on_second;

 private:
  std::optional<CommandResult> run(const Argv& argv) {
    if (argv[0] == "sh") {
      ++sent;
      for (size_t i = 4; i + 1 < argv.size(); ++i)
        if (argv[i] == "-d" && !unwritable.contains(argv[i + 1]))
          slots[argv[i + 1]] = argv.back() + "\tnode1";
      return CommandResult{0, ""};
    }
    if (argv[0] != "sbd") return std::nullopt;
    if (unreadable.contains(argv[2])) return CommandResult{1, "== disk " + argv[2] + " unreadable!\n"};
    if (argv[3] == "dump")
      return CommandResult{
          0,
          "==Dumping header on disk " + argv[2] +
              "\nHeader version     : 2.1\nTimeout (watchdog) : 15\nTimeout (allocate) : 2\nTimeout (loop)     : 1\nTimeout (msgwait)  : 30\n"};
    const std::string message = slots.contains(argv[2]) ? slots[argv[2]] : "clear";
    return CommandResult{0, "0\tnode1\tclear\t\n1\tnode2\t" + message + "\n2\tnode20\treset\tnode1\n"};
  }

  // node2 obeys a message immediately. After a reboot its sbd clears the slot.
  void simulate_node2() {
    const auto has_message = [&](const char* message) {
      return std::ranges::any_of(slots, [&](const auto& slot) { return slot.second.starts_with(message); });
    };
    if (alive && running && (has_message("reset") || has_message("off"))) {
      alive = false;
      if (has_message("off")) boots_in.reset();
      died_ = host.now();
    }
    if (!alive && boots_in && host.now() - died_ >= *boots_in) {
      alive = true;
      ++boots;
      start_sbd();
    }
    if (on_second) on_second();
  }

  Clock::time_point begun_{};
  Clock::time_point died_{};
};

TEST_F(Sbd, SucceedsIfTheMessageRemainsForMsgwait) {
  EXPECT_EQ(reset(), "");
  EXPECT_FALSE(alive);
  EXPECT_GE(elapsed(), kMsgwait);
  EXPECT_LE(elapsed(), kMsgwait + seconds(2));
  EXPECT_EQ(sent, 1);
}

TEST_F(Sbd, FailsIfTheMessageWasNotWritten) {
  unwritable = {"/dev/sbd"};
  EXPECT_THAT(reset(), HasSubstr("the message to node2 is not on the disk"));
  EXPECT_TRUE(alive);
}

TEST_F(Sbd, FailsIfTheMessageCannotBeReadBack) {
  on_second = [&] { unreadable = {"/dev/sbd"}; };
  EXPECT_THAT(reset(seconds(100)), HasSubstr("without confirmation"));
}

TEST_F(Sbd, RequiresTheMessageOnAMajorityOfDisks) {
  disks = {"/dev/a", "/dev/b", "/dev/c"};
  unwritable = {"/dev/a"};
  EXPECT_EQ(reset(), "");
  alive = true;
  slots.clear();
  unwritable = {"/dev/a", "/dev/c"};
  EXPECT_THAT(reset(), HasSubstr("not on the disk"));
}

TEST_F(Sbd, ResendsTheMessageAfterSbdRestarts) {
  running = false;
  on_second = [&, at = 0]() mutable {
    if (++at == 3) start_sbd();
  };
  EXPECT_EQ(reset(), "");
  EXPECT_EQ(sent, 2);
  EXPECT_FALSE(alive) << "the second message has reset the node";
  EXPECT_GE(elapsed(), kMsgwait + seconds(2));
}

TEST_F(Sbd, FailsIfSbdKeepsRestarting) {
  running = false;
  on_second = [&, at = 0]() mutable {
    if (++at % 3 != 0) return;
    start_sbd();
    running = false;
  };
  EXPECT_THAT(reset(seconds(300)), HasSubstr("without confirmation"));
  EXPECT_TRUE(alive);
}

TEST_F(Sbd, ANodeThatBootsFasterThanMsgwaitIsResetTwiceAtMost) {
  boots_in = kWatchdog + seconds(5);
  EXPECT_EQ(reset(), "");
  EXPECT_EQ(sent, 2);
  EXPECT_EQ(boots, 3);
  EXPECT_TRUE(alive) << "the node stays up after the second reset";
}

TEST_F(Sbd, ANodeThatBootsFasterThanItsWatchdogIsSwitchedOff) {
  boots_in = kWatchdog - seconds(5);
  EXPECT_EQ(reset(seconds(120)), "");
  EXPECT_EQ(sent, 3);
  EXPECT_FALSE(alive);
  EXPECT_THAT(host.log_text(), HasSubstr("SBD_DELAY_START"));
}

TEST_F(Sbd, FailsImmediatelyIfTheTimeoutIsTooShort) {
  EXPECT_THAT(reset(seconds(40)), HasSubstr("sbd needs 50000 ms to fence a node, but the timeout is 40000"));
  EXPECT_EQ(sent, 0);
}

TEST_F(Sbd, ReadsDisksFromTheSbdConfiguration) {
  EXPECT_TRUE(sbd_disks(host, {}).empty());
  host.files["/etc/default/sbd"] = "# SBD_DEVICE=\"/dev/old\"\nSBD_DEVICE=\"/dev/a; /dev/b\"\nSBD_OPTS=\n";
  EXPECT_EQ(sbd_disks(host, {}), (std::vector<std::string>{"/dev/a", "/dev/b"}));
  EXPECT_EQ(sbd_disks(host, {{"SBD_DEVICE", "/dev/c"}}), std::vector<std::string>{"/dev/c"});
}

TEST_F(Sbd, DetectsCommandsThatRelyOnSbdMessage) {
  EXPECT_TRUE(runs_unverified_sbd_message("sh -c \"sbd -d /dev/a message \\$0 reset\""));
  EXPECT_TRUE(runs_unverified_sbd_message("/usr/sbin/sbd message node2 off"));
  EXPECT_FALSE(runs_unverified_sbd_message("o2member sbd"));
  EXPECT_FALSE(runs_unverified_sbd_message("/usr/local/sbin/power off"));
}

TEST_F(Sbd, FailsWhileTheNodeIsACorosyncMember) {
  running = false;
  members = Names{"node1", "Node2"};
  EXPECT_THAT(reset(), HasSubstr("without confirmation"));
  EXPECT_THAT(host.log_text(), HasSubstr("still in corosync"));
  on_second = [&] { members.reset(); };
  EXPECT_THAT(reset(), HasSubstr("without confirmation"))
      << "a corosync that stops responding does not show that the node has left";
}

TEST_F(Sbd, MsgwaitCountsFromWhenCorosyncLosesTheNode) {
  running = false;
  members = Names{"node1", "node2"};
  on_second = [&] {
    if (elapsed() > seconds(100)) members = Names{"node1"};
  };
  EXPECT_EQ(reset(), "");
  EXPECT_EQ(elapsed(), seconds(100) + kMsgwait);
}

TEST_F(Sbd, FailsIfCorosyncNeverResponds) {
  host.files["/etc/corosync/corosync.conf"] = "";
  members.reset();
  EXPECT_THAT(reset(), HasSubstr("without confirmation"));
}

class FenceAgent : public testing::Test {
 protected:
  FenceAgent() {
    host.files["/etc/default/sbd"] = "SBD_DEVICE=/dev/sbd\n";
    host.command_results["sbd -d /dev/sbd dump"] = {0, "Timeout (watchdog) : 5\nTimeout (msgwait)  : 10\n"};
    host.command_results["sh"] = {0, ""};
    set_slot("clear");
  }
  void set_slot(const std::string& message) {
    host.command_results["sbd -d /dev/sbd list"] = {0,
                                                    "0\tnode1\tclear\t\n1\tnode2\t" + message + "\tnode1\n"};
  }
  int run(const std::string& options) {
    return run_fence_agent(host, options, output, [] { return Names{"node1"}; });
  }
  FakeHost host;
  std::string output;
};

TEST_F(FenceAgent, SucceedsOnlyIfTheMessageIsReadBack) {
  EXPECT_EQ(run("action=reboot\nport=node2\n"), 1);
  EXPECT_THAT(host.log_text(), HasSubstr("is not on the disk"));
  set_slot("reset");
  EXPECT_EQ(run("action=reboot\nnodename=node2\nport=node2\n"), 0) << host.log_text();
  EXPECT_THAT(host.calls_text(), HasSubstr("-d /dev/sbd message node2 reset"));
  set_slot("off");
  EXPECT_EQ(run("nodename=node2\naction=off\n"), 0);
  EXPECT_THAT(host.calls_text(), HasSubstr("-d /dev/sbd message node2 off"));
}

TEST_F(FenceAgent, ListsNodesThatHaveASlot) {
  EXPECT_EQ(run("action=list\n"), 0);
  EXPECT_EQ(output, "node1\nnode2\n");
  EXPECT_EQ(run("action=monitor\n"), 0);
  EXPECT_EQ(run("action=monitor\ndevices=/dev/other\n"), 1) << "that disk cannot be read";
}

TEST_F(FenceAgent, RejectsUnsupportedActionAndMissingNode) {
  EXPECT_EQ(run("action=on\nport=node2\n"), 1);
  EXPECT_EQ(run("action=off\n"), 1);
  EXPECT_THAT(host.log_text(), HasSubstr("off: no target node"));
}

}  // namespace
}  // namespace o2member
