// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/libvirt_hypervisor.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <libvirt/virterror.h>
#include <poll.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

#include "base/error.h"
#include "base/files/large_files_dir_for_test.h"
#include "base/files/paths.h"
#include "base/process/process.h"
#include "base/process/supervisor.h"
#include "vm/libvirt_connection.h"
#include "vm/tiny_kernel_for_test.h"

namespace o2lab {
namespace libvirt_hypervisor_test {

using testing::HasSubstr;
using What = DomainEvent::What;
using Reason = DomainEvent::Reason;

// Collects events, so that a test can wait for them.
class Events {
 public:
  void add(const DomainEvent& event) {
    const std::lock_guard lock(mutex_);
    events_.push_back(event);
    changed_.notify_all();
  }
  bool wait_for(const std::string& domain, What what, Reason reason = Reason::none) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, 20s, [&] {
      for (const DomainEvent& e : events_)
        if (e.domain == domain && e.what == what && e.reason == reason) return true;
      return false;
    });
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<DomainEvent> events_;
};

// A lab of tiny guests on the embedded driver, for use in a supervised process.
class TinyLab {
 public:
  TinyLab() {
    hypervisor_->on_event([this](const DomainEvent& e) { events.add(e); });
  }
  ~TinyLab() {
    hypervisor_.reset();
    std::error_code ignored;
    fs::remove_all(dir, ignored);
  }

  NodeSpec spec(int number, TinyKernelAction then = TinyKernelAction::halt) {
    NodeSpec spec;
    spec.name = fmt::format("o2lab-test{}-node{}", ::getpid(), number);
    spec.number = number;
    spec.memory_mib = 64;
    spec.kernel = dir / fmt::format("kernel{}", number);
    write_file(spec.kernel, tiny_kernel("alive\n", then));
    spec.console_socket = dir / fmt::format("console{}", number);
    listeners_.push_back(listen_unix(spec.console_socket));
    return spec;
  }
  // Accepts the console connection of the node with the `index`-th spec, from 0.
  void accept(size_t index) {
    pollfd incoming{listeners_.at(index).get(), POLLIN, 0};
    ::poll(&incoming, 1, 20000);
    consoles_[index] = UniqueFd(::accept4(incoming.fd, nullptr, nullptr, SOCK_CLOEXEC));
  }
  // Accepts the console and returns its first line, or what has arrived when the time is up.
  std::string console_line(size_t index) {
    std::string text;
    const Deadline deadline = Deadline::in(20s);
    accept(index);
    pollfd readable{consoles_.at(index).get(), POLLIN, 0};
    char byte = 0;
    while (::poll(&readable, 1, deadline.poll_ms(20000)) > 0 && ::read(readable.fd, &byte, 1) == 1 &&
           byte != '\n')
      text += byte;
    return text;
  }
  // Sends the byte that the guest of `index` waits for after it has written its line.
  void press_key(size_t index) { EXPECT_EQ(::write(consoles_.at(index).get(), "k", 1), 1); }
  Hypervisor& hypervisor() { return *hypervisor_; }

  const fs::path dir = make_dir_for_large_files();
  Events events;

 private:
  std::unique_ptr<Hypervisor> hypervisor_ = make_libvirt_hypervisor({"", dir, {}});
  std::vector<UniqueFd> listeners_;
  std::map<size_t, UniqueFd> consoles_;
};

// Returns why the embedded driver cannot be used on this host, or an empty string.
std::string obstacle() {
#ifdef __SANITIZE_ADDRESS__
  // libvirt allocates between fork and exec in a process with threads; GCC 12's ASan allocator has no fork
  // handler.
  return "libvirt's driver deadlocks under AddressSanitizer";
#else
  if (find_program("qemu-system-x86_64").empty()) return "no QEMU: make deps";
  if (::geteuid() == 0 && ::getpwnam("libvirt-qemu") == nullptr) return "no user libvirt-qemu: make deps";
  return {};
#endif
}

// Runs a test in its own process, as the embedded driver takes one root per process, and under a supervisor,
// as in a run.
void in_a_process(const std::function<void()>& body, int expected = 0) {
  if (const std::string skip_reason = obstacle(); !skip_reason.empty()) GTEST_SKIP() << skip_reason;
  const pid_t pid = ::fork();
  if (pid == 0)
    ::_exit(run_under_supervisor([&] {
      // An earlier test may have changed the user ID. That closes /proc/PID/fd, through which QEMU opens the
      // guest's RAM, to processes without CAP_SYS_PTRACE.
      ::prctl(PR_SET_DUMPABLE, 1);
      // The supervisor would print the reason of an exception far from the name of the test.
      EXPECT_NO_THROW(body());
      return testing::Test::HasFailure() ? 1 : 0;
    }));
  int status = 0;
  ASSERT_EQ(::waitpid(pid, &status, 0), pid);
  EXPECT_EQ(WIFEXITED(status) ? WEXITSTATUS(status) : -1, expected);
}

TEST(LibvirtHypervisor, RunsSuspendsResumesAndDestroysANode) {
  in_a_process([] {
    TinyLab lab;
    EXPECT_THAT(lab.hypervisor().version(), HasSubstr("QEMU"));
    const NodeSpec spec = lab.spec(1);
    const std::unique_ptr<Domain> node = lab.hypervisor().create(spec);
    EXPECT_EQ(lab.console_line(0), "alive");
    EXPECT_TRUE(node->active());
    EXPECT_NE(process_start_ticks(node->pid()), 0U);
    EXPECT_GT(node->cpu_time(), Duration::zero());
    EXPECT_TRUE(lab.events.wait_for(spec.name, What::started));
    node->suspend();
    EXPECT_TRUE(lab.events.wait_for(spec.name, What::suspended));
    node->resume();
    node->inject_nmi();
    node->destroy();
    EXPECT_TRUE(lab.events.wait_for(spec.name, What::stopped, Reason::destroyed));
    EXPECT_FALSE(node->active());
    node->destroy();
    EXPECT_GT(node->cpu_time(), Duration::zero());
    try {
      node->suspend();
      ADD_FAILURE() << "a destroyed node was suspended";
    } catch (const Error& e) {
      EXPECT_EQ(e.kind(), ErrorKind::node_gone) << e.what();
    }
  });
}

TEST(LibvirtHypervisor, TcgGuestsGetBatchScheduling) {
  in_a_process([] {
    TinyLab lab;
    NodeSpec spec = lab.spec(1);
    spec.accel = Accel::tcg;
    const int before = ::sched_getscheduler(0);
    const std::unique_ptr<Domain> node = lab.hypervisor().create(spec);
    EXPECT_EQ(::sched_getscheduler(node->pid()), SCHED_BATCH);
    EXPECT_EQ(::sched_getscheduler(0), before);
  });
}

// Over the system bus, libvirt would have systemd-machined move the node into another cgroup.
TEST(LibvirtHypervisor, NodesStayInTheCallersCgroup) {
  in_a_process([] {
    const fs::path dir = make_runtime_dir();
    const UniqueFd bus = listen_unix(dir / "bus");
    ::fcntl(bus.get(), F_SETFL, 0);  // accept4() blocks until shutdown()
    const std::string address = "unix:path=" + (dir / "bus").native();
    ::setenv("DBUS_SYSTEM_BUS_ADDRESS", address.c_str(), 1);
    TinyLab lab;
    // A client would wait for an answer, so the bus hangs up.
    std::atomic<bool> is_contacted = false;
    std::thread server([&] {
      for (UniqueFd client; (client = UniqueFd(::accept4(bus.get(), nullptr, nullptr, SOCK_CLOEXEC)));)
        is_contacted = true;
    });
    const std::unique_ptr<Domain> node = lab.hypervisor().create(lab.spec(1));
    ::shutdown(bus.get(), SHUT_RDWR);
    server.join();
    EXPECT_FALSE(is_contacted);
    EXPECT_EQ(read_file(fmt::format("/proc/{}/cgroup", node->pid())), read_file("/proc/self/cgroup"));
    // The commands of a script case can still use the bus.
    EXPECT_EQ(run_program({"printenv", "DBUS_SYSTEM_BUS_ADDRESS"}, Deadline::in(20s)).out, address + "\n");
    fs::remove_all(dir);
  });
}

TEST(LibvirtHypervisor, ResetOfTheGuestEndsIt) {
  in_a_process([] {
    TinyLab lab;
    const NodeSpec spec = lab.spec(1, TinyKernelAction::reset_on_key);
    const std::unique_ptr<Domain> node = lab.hypervisor().create(spec);
    EXPECT_EQ(lab.console_line(0), "alive");
    lab.press_key(0);
    EXPECT_TRUE(lab.events.wait_for(spec.name, What::shutdown));
    EXPECT_TRUE(lab.events.wait_for(spec.name, What::stopped, Reason::shutdown));
    EXPECT_FALSE(node->active());
  });
}

TEST(LibvirtHypervisor, RestoredNodesContinueFromTheSavedState) {
  in_a_process([] {
    TinyLab lab;
    NodeSpec first = lab.spec(1, TinyKernelAction::reset_on_key);
    first.memory_file = lab.dir / "memory";
    {
      const std::unique_ptr<Domain> node = lab.hypervisor().create(first);
      EXPECT_EQ(lab.console_line(0), "alive");
      node->suspend();
      node->save_devices(lab.dir / "devices");
    }
    const std::string memory = read_file(first.memory_file);
    EXPECT_EQ(memory.size(), size_t{first.memory_mib} << 20);
    // Restore two nodes at once. Neither boots: both continue where the saved one waited for a key.
    std::vector<NodeSpec> specs;
    std::vector<std::unique_ptr<Domain>> nodes;
    for (int number = 2; number <= 3; ++number) {
      specs.push_back(lab.spec(number, TinyKernelAction::reset_on_key));
      specs.back().number = first.number;
      specs.back().memory_file = lab.dir / fmt::format("memory{}", number);
      write_file(specs.back().memory_file, memory);
      specs.back().saved_devices = lab.dir / "devices";
      nodes.push_back(lab.hypervisor().create(specs.back()));
    }
    for (size_t i = 0; i < nodes.size(); ++i) {
      lab.accept(i + 1);
      lab.press_key(i + 1);
      nodes[i]->resume();
      EXPECT_TRUE(lab.events.wait_for(specs[i].name, What::shutdown));
    }
  });
}

TEST(LibvirtHypervisor, KilledQemuIsSeenAndCounted) {
  in_a_process([] {
    TinyLab lab;
    const NodeSpec spec = lab.spec(1);
    const std::unique_ptr<Domain> node = lab.hypervisor().create(spec);
    const Duration used = node->cpu_time();
    EXPECT_GT(used, Duration::zero());
    ::kill(node->pid(), SIGKILL);
    EXPECT_TRUE(lab.events.wait_for(spec.name, What::stopped, Reason::failed));
    EXPECT_GE(node->cpu_time(), used) << "the last known value is kept";
    EXPECT_FALSE(node->active());
  });
}

TEST(LibvirtHypervisor, NodesStartInParallel) {
  in_a_process([] {
    TinyLab lab;
    std::vector<NodeSpec> specs;
    for (int n = 1; n <= 3; ++n) specs.push_back(lab.spec(n));
    std::vector<std::unique_ptr<Domain>> nodes(specs.size());
    {
      std::vector<std::jthread> threads;
      for (size_t i = 0; i < specs.size(); ++i)
        threads.emplace_back([&, i] { nodes[i] = lab.hypervisor().create(specs[i]); });
    }
    for (size_t i = 0; i < specs.size(); ++i) EXPECT_EQ(lab.console_line(i), "alive");
  });
}

TEST(LibvirtHypervisor, NodeEndsWithItsObject) {
  in_a_process([] {
    TinyLab lab;
    const NodeSpec spec = lab.spec(1);
    const pid_t pid = lab.hypervisor().create(spec)->pid();
    EXPECT_TRUE(lab.events.wait_for(spec.name, What::stopped, Reason::destroyed));
    EXPECT_EQ(process_start_ticks(pid), 0U);
  });
}

TEST(LibvirtHypervisor, KillOfTheRunnerLeavesNoQemu) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  const UniqueFd in(ends[0]);
  {
    const UniqueFd out(ends[1]);
    in_a_process(
        [&] {
          TinyLab lab;
          remove_at_exit(lab.dir, {});
          const std::unique_ptr<Domain> node = lab.hypervisor().create(lab.spec(1));
          const pid_t pid = node->pid();
          EXPECT_EQ(::write(out.get(), &pid, sizeof pid), static_cast<ssize_t>(sizeof pid));
          ::raise(SIGKILL);
        },
        128 + SIGKILL);
  }
  if (testing::Test::IsSkipped()) return;
  pid_t pid = 0;
  ASSERT_EQ(::read(in.get(), &pid, sizeof pid), static_cast<ssize_t>(sizeof pid));
  EXPECT_EQ(process_start_ticks(pid), 0U);
}

TEST(LibvirtHypervisor, StartFailureReportsTheReason) {
  in_a_process([] {
    TinyLab lab;
    const auto error_of = [&](const NodeSpec& spec) {
      try {
        lab.hypervisor().create(spec);
      } catch (const Error& e) {
        return e;
      }
      return Error(ErrorKind::infra, "it started");
    };
    NodeSpec spec = lab.spec(1);
    spec.kernel = lab.dir / "absent";
    EXPECT_EQ(error_of(spec).kind(), ErrorKind::input);
    EXPECT_THAT(error_of(spec).what(), HasSubstr("absent"));

    const UniqueFd taken(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    ASSERT_EQ(::bind(taken.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
    ASSERT_EQ(::listen(taken.get(), 1), 0);
    ASSERT_EQ(::getsockname(taken.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
    spec = lab.spec(2);
    spec.ssh_port = ntohs(address.sin_port);
    EXPECT_EQ(error_of(spec).kind(), ErrorKind::environment) << error_of(spec).what();
    EXPECT_THAT(error_of(spec).what(), HasSubstr("host forwarding"));
  });
}

TEST(LibvirtErrors, ErrorKindSeparatesHostProblemsFromLabProblems) {
  EXPECT_EQ(kind_of_libvirt_error(VIR_ERR_NO_DOMAIN, 0, "Domain not found"), ErrorKind::node_gone);
  EXPECT_EQ(kind_of_libvirt_error(VIR_ERR_INTERNAL_ERROR, 0,
                                  "internal error: … Could not set up host forwarding rule 'tcp:…'"),
            ErrorKind::environment);
  EXPECT_EQ(kind_of_libvirt_error(VIR_ERR_INTERNAL_ERROR, 0, "internal error: something else"),
            ErrorKind::infra);
}

TEST(LibvirtErrors, ErrorKindDoesNotDependOnTheLocale) {
  EXPECT_EQ(kind_of_libvirt_error(VIR_ERR_NO_DOMAIN, 0, "Domain nicht gefunden"), ErrorKind::node_gone);
  EXPECT_EQ(kind_of_libvirt_error(VIR_ERR_SYSTEM_ERROR, EACCES, "…: Keine Berechtigung"),
            ErrorKind::environment);
  EXPECT_EQ(
      kind_of_libvirt_error(VIR_ERR_SYSTEM_ERROR, ENOSPC, "…: Auf dem Gerät ist kein Speicherplatz mehr"),
      ErrorKind::environment);
  EXPECT_EQ(kind_of_libvirt_error(VIR_ERR_SYSTEM_ERROR, EPIPE, "…: Datenübergabe unterbrochen (broken pipe)"),
            ErrorKind::infra);
}

TEST(LibvirtErrors, EmbeddedRootIsEscapedInTheUri) {
  EXPECT_EQ(embedded_driver_uri("/tmp/a b&c"), "qemu:///embed?root=/tmp/a%20b%26c");
}

}  // namespace libvirt_hypervisor_test
}  // namespace o2lab
