// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/memory_dump.h"

#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <future>
#include <set>

#include "base/error.h"
#include "base/time/timed_wait.h"
#include "base/wait.h"

namespace o2lab {

namespace {

/// Timeout for pausing a domain. QEMU stops the vCPUs at once, but may then wait forever for pending disk
/// requests.
constexpr Duration kPauseTimeout = 20s;

/// Runs `work` in parallel for all domains that are not in `failures`. A domain whose work throws or times
/// out is added to `failures` with the reason. `while_running` is called once all work has started, with a
/// function that reports whether a node's work has ended.
void run_on_each_domain(
    const std::map<int, Domain*>& domains, const Deadline& deadline, std::map<int, std::string>& failures,
    const std::function<void(int, Domain&)>& work,
    const std::function<void(const std::function<bool(int)>& ended)>& while_running = {}) {
  struct Task {
    std::atomic<bool> ended = false;
    std::future<void> future;
  };
  std::map<int, Task> running;
  for (const auto& [node, domain] : domains) {
    if (failures.count(node) > 0) continue;
    Task& task = running[node];
    task.future = std::async(std::launch::async, [&work, &task, number = node, machine = domain] {
      try {
        work(number, *machine);
      } catch (...) {
        task.ended = true;
        throw;
      }
      task.ended = true;
    });
  }
  if (while_running)
    while_running([&](int node) {
      const auto at = running.find(node);
      return at == running.end() || at->second.ended;
    });
  for (auto& [node, task] : running) {
    try {
      if (!wait_for_future(task.future, deadline)) {
        failures[node] = "its QEMU did not respond in time and was killed";
        // Killing QEMU closes its monitor connection, which makes libvirt's call return.
        if (const pid_t pid = domains.at(node)->pid(); pid > 0) ::kill(pid, SIGKILL);
      }
      task.future.get();
    } catch (const std::exception& error) {
      failures.emplace(node, error.what());
    }
  }
}

}  // namespace

std::string memory_dump_name(int node) {
  return fmt::format("node{}.vmcore", node);
}

MemoryDumpResults dump_memory(const std::map<int, Domain*>& domains, const fs::path& dir,
                              const std::function<void(bool)>& bypass_disk_faults, Duration limit) noexcept {
  MemoryDumpResults out;
  try {
    const Deadline deadline = Deadline::in_host_time(limit);
    const TimePoint begun = Clock::now();
    std::set<int> already_paused;  // nodes that were already paused; they are not resumed
    std::map<int, TimePoint> paused_at;
    for (const auto& [node, domain] : domains) {
      // Send SIGCONT first, because a QEMU that was stopped with SIGSTOP does not respond to libvirt.
      if (const pid_t pid = domain->pid(); pid > 0) ::kill(pid, SIGCONT);
      if (domain->is_paused()) already_paused.insert(node);
    }
    const auto bypass = [&](bool on) {
      try {
        if (bypass_disk_faults) bypass_disk_faults(on);
      } catch (const std::exception&) {
        // The error is ignored. A node whose QEMU still waits for a disk is later reported as failed.
      }
    };
    const auto wait_until_all_paused = [&](const std::function<bool(int)>& ended) {
      try {
        WaitHub().wait(
            "all vCPUs to stop", Deadline::in_host_time(std::min(kPauseTimeout, limit)),
            [&] {
              bool all = true;
              for (const auto& [node, domain] : domains) {
                if (paused_at.count(node) > 0) continue;
                const bool finished = ended(node);  // checked first: after that, is_paused() is final
                if (domain->is_paused()) paused_at[node] = Clock::now();
                all = all && (finished || paused_at.count(node) > 0);
              }
              return PredicateResult{all, "some vCPUs are still running"};
            },
            5ms);
      } catch (const Error&) {
        // The timeout is ignored here. Each node that did not stop is later reported as failed.
      }
      bypass(true);
    };
    run_on_each_domain(
        domains, Deadline::at(std::min(deadline.when(), Deadline::in_host_time(2 * kPauseTimeout).when())),
        out.error_by_node,
        [&](int node, Domain& domain) {
          if (already_paused.count(node) == 0) domain.suspend();
        },
        wait_until_all_paused);
    bypass(false);
    const std::map<int, std::string> not_paused = out.error_by_node;
    TimePoint first = TimePoint::max();
    TimePoint last = TimePoint::min();
    for (const auto& [node, at] : paused_at) {
      if (not_paused.count(node) > 0) continue;
      first = std::min(first, at);
      last = std::max(last, at);
    }
    if (first <= last) out.pause_time_spread = last - first;
    run_on_each_domain(domains, deadline, out.error_by_node, [&](int node, Domain& domain) {
      const fs::path file = dir / memory_dump_name(node);
      domain.dump_memory(file);
      if (::access(file.c_str(), R_OK) != 0)
        fail(ErrorKind::infra, "{}: the hypervisor wrote the memory dump, but this process cannot read it",
             file.native());
    });
    // Resume nodes even if they could not be dumped.
    std::map<int, std::string> not_resumed = not_paused;
    run_on_each_domain(domains, deadline, not_resumed, [&](int node, Domain& domain) {
      if (already_paused.count(node) == 0) domain.resume();
    });
    for (const auto& [node, reason] : out.error_by_node) fs::remove(dir / memory_dump_name(node));
    out.total_time = Clock::now() - begun;
  } catch (const std::exception& error) {
    for (const auto& [node, domain] : domains) out.error_by_node.emplace(node, error.what());
  }
  return out;
}

}  // namespace o2lab
