// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/node.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>

#include <thread>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/process/process.h"
#include "vm/fake_hypervisor_for_test.h"

namespace o2lab {
namespace node_test {

using testing::HasSubstr;

class NodeTest : public testing::Test {
 protected:
  NodeTest() {
    kernel_.boot = image_.root = kernel_.modules = dir_ / "absent";
    plan_.run_id = "test";
    plan_.kernel = &kernel_;
    plan_.image = &image_;
    plan_.runtime_dir = dir_;
    plan_.console_log = dir_ / "node1.log";
    services_ = {&events_, &hub_, &hypervisor_, &readers_, nullptr};
  }
  ~NodeTest() override {
    std::error_code ignored;
    fs::remove_all(dir_, ignored);
  }
  UniqueFd console_of(const NodeSpec& spec) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    spec.console_socket.native().copy(address.sun_path, sizeof address.sun_path - 1);
    UniqueFd fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    EXPECT_EQ(::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    return fd;
  }
  /// Makes the test connect to the console and trace sockets of every new domain, as QEMU would.
  void stand_in_for_qemu() {
    hypervisor_.before_create([this](const NodeSpec& spec) {
      console_ = connect_unix(spec.console_socket);
      trace_ = connect_unix(spec.trace_socket);
    });
  }
  Error error_of_power_on(Node& node) {
    try {
      node.power_on();
    } catch (const Error& e) {
      return e;
    }
    return Error(ErrorKind::input, "it started");
  }

  const fs::path dir_ = make_runtime_dir();
  EventLog events_;
  WaitHub hub_;
  FakeHypervisor hypervisor_;
  ReaderLoop readers_;
  KernelBuild kernel_;
  ImageBuild image_;
  NodePlan plan_;
  NodeServices services_;
  UniqueFd console_;
  UniqueFd trace_;
};

TEST_F(NodeTest, PanicDuringDomainCreationIsReportedFromTheConsole) {
  hypervisor_.before_create([&](const NodeSpec& spec) {
    const UniqueFd console = console_of(spec);
    const std::string panic = "[    0.412345] Kernel panic - not syncing: VFS: Unable to mount root fs\r\n";
    EXPECT_EQ(::write(console.get(), panic.data(), panic.size()), static_cast<ssize_t>(panic.size()));
    hub_.wait("the line", Deadline::in(10s), [&] {
      return PredicateResult{!events_.since(0, [](const Event& e) { return e.kind == "line"; }).empty(),
                             "no line"};
    });
    fail(ErrorKind::infra, "qemu unexpectedly closed the monitor");
  });
  Node node(services_, plan_);
  const Error error = error_of_power_on(node);
  EXPECT_EQ(error.kind(), ErrorKind::kernel);
  EXPECT_THAT(error.what(), HasSubstr("Unable to mount root fs"));
  EXPECT_FALSE(node.running());
}

TEST_F(NodeTest, InitThatGivesUpEndsTheWaitForTheBoot) {
  stand_in_for_qemu();
  Node node(services_, plan_);
  node.power_on();
  const std::string line =
      "o2lab: not ready: cannot attach the modules disk\r\n[    4.2] sd 0:0:0:0: attached\r\n";
  ASSERT_EQ(::write(console_.get(), line.data(), line.size()), static_cast<ssize_t>(line.size()));
  EXPECT_THAT([&] { node.wait_ready(Deadline::in(30s)); },
              testing::ThrowsMessage<Error>(HasSubstr("init has given up: o2lab: not ready: cannot attach")));
  console_.reset();
  node.power_off();
}

TEST_F(NodeTest, ReadyLineCountsIfAKernelMessageInterruptsIt) {
  stand_in_for_qemu();
  const RunKeys keys;
  services_.keys = &keys;
  Node node(services_, plan_);
  node.power_on();
  const std::string lines = "o2lab: ready nod[    6.686009] sd 0:0:0:0: attached\r\ne=1 woken=0.752\r\n";
  ASSERT_EQ(::write(console_.get(), lines.data(), lines.size()), static_cast<ssize_t>(lines.size()));
  // The SSH login follows the wait for the boot, and fails because no guest runs.
  EXPECT_THAT([&] { node.wait_ready(Deadline::in(30s)); },
              testing::ThrowsMessage<Error>(HasSubstr("SSH failed")));
  console_.reset();
  node.power_off();
}

TEST_F(NodeTest, RestoredNodeStaysPausedUntilWakeSendsTheTime) {
  stand_in_for_qemu();
  Node node(services_, plan_);
  node.power_on({dir_ / "memory", dir_ / "devices"});
  const NodeSpec spec = hypervisor_.spec_of(node.domain_name());
  EXPECT_EQ(spec.memory_file, dir_ / "memory");
  EXPECT_EQ(spec.saved_devices, dir_ / "devices");
  EXPECT_THAT(hypervisor_.calls(), testing::ElementsAre("create " + node.domain_name()));
  const int64_t before = wall_offset_ns() + to_ns(Clock::now());
  node.wake();
  EXPECT_THAT(hypervisor_.calls(), testing::Contains("resume " + node.domain_name()));
  char text[64] = {};
  ASSERT_GT(::read(trace_.get(), text, sizeof text - 1), 0);
  int64_t sent_time = 0;
  ASSERT_EQ(std::sscanf(text, "wake=%ld\n", &sent_time), 1) << text;
  EXPECT_GE(sent_time, before);
  EXPECT_LT(sent_time, before + to_ns(TimePoint(10s)));
  console_.reset();
  node.power_off();
}

TEST_F(NodeTest, InitCommandReturnsWhenInitRepliesInTheTrace) {
  stand_in_for_qemu();
  Node node(services_, plan_);
  node.power_on();
  node.wake();  // returns once the trace port is open
  char woken[64];
  ASSERT_GT(::read(trace_.get(), woken, sizeof woken), 0);
  const auto answer = [&](const std::string& to, const std::string& with) {
    std::string received(to.size(), '\0');
    EXPECT_EQ(::recv(trace_.get(), received.data(), received.size(), MSG_WAITALL),
              static_cast<ssize_t>(to.size()));
    EXPECT_EQ(received, to);
    const std::string line =
        "      o2lab-init-1       [000] .....     9.250000: tracing_mark_write: " + with + "\n";
    EXPECT_EQ(::write(trace_.get(), line.data(), line.size()), static_cast<ssize_t>(line.size()));
  };
  std::thread init([&] {
    answer("order=1 clock_step=5\n", "order=1 clock_step=5");
    answer("order=2 clock_tick=1\n", "order=2 failed=22");
  });
  node.run_init_command("clock_step=5");
  try {
    node.run_init_command("clock_tick=1");
    ADD_FAILURE() << "the failed command did not throw";
  } catch (const Error& error) {
    EXPECT_THAT(error.what(), HasSubstr("node1: cannot carry out clock_tick=1: Invalid argument"));
  }
  init.join();
  console_.reset();
  node.power_off();
}

TEST_F(NodeTest, PanicStopsQemuIfTheMemoryIsWantedAndKillsItOtherwise) {
  stand_in_for_qemu();
  for (const bool wanted : {true, false}) {
    const Process qemu = Process::start({{"sleep", "1000"}, {}, {}});
    hypervisor_.set_pid(qemu.pid());
    Node node(services_, plan_);
    node.on_gone([&](const NodeGone& gone) {
      EXPECT_EQ(gone.reports.size(), 1u);
      return wanted;
    });
    node.power_on();
    for (const char* line :
         {"Kernel panic - not syncing: sysrq triggered crash", "Rebooting in 3 seconds.."}) {
      EXPECT_TRUE(node.running());
      const std::string text = fmt::format("[    9.412345] {}\r\n", line);
      EXPECT_EQ(::write(console_.get(), text.data(), text.size()), static_cast<ssize_t>(text.size()));
    }
    hub_.wait("its end", Deadline::in(10s), [&] { return PredicateResult{!node.running(), "it runs"}; });
    siginfo_t state{};
    EXPECT_EQ(::waitid(P_PID, static_cast<id_t>(qemu.pid()), &state, WSTOPPED | WEXITED | WNOWAIT), 0);
    EXPECT_EQ(state.si_code, wanted ? CLD_STOPPED : CLD_KILLED);
    EXPECT_EQ(node.memory_kept(), wanted);
    node.power_off();
    EXPECT_FALSE(node.memory_kept());
    EXPECT_EQ(hypervisor_.calls().back(), (wanted ? "destroy " : "create ") + node.domain_name());
    console_.reset();
  }
}

TEST_F(NodeTest, SelfFenceMessageAloneDoesNotMarkTheNodeDead) {
  stand_in_for_qemu();
  Node node(services_, plan_);
  node.power_on();
  const std::string_view output =
      "[    9.412345] *** ocfs2 is very sorry to be fencing this system by restarting ***\r\n"
      "[    9.512345] and goes on\r\n";
  EXPECT_EQ(::write(console_.get(), output.data(), output.size()), static_cast<ssize_t>(output.size()));
  hub_.wait("both lines", Deadline::in(10s), [&] {
    const size_t lines = events_.since(0, [](const Event& e) { return e.is("console", "line"); }).size();
    return PredicateResult{lines == 2, fmt::format("{} lines", lines)};
  });
  EXPECT_TRUE(node.running());
}

TEST_F(NodeTest, CreateFailureWithoutConsoleOutputKeepsTheHypervisorError) {
  hypervisor_.before_create([](const NodeSpec&) { fail(ErrorKind::environment, "no memory"); });
  Node node(services_, plan_);
  const Error error = error_of_power_on(node);
  EXPECT_EQ(error.kind(), ErrorKind::environment);
  EXPECT_THAT(error.what(), HasSubstr("no memory"));
  EXPECT_FALSE(node.running());
}

}  // namespace node_test
}  // namespace o2lab
