// SPDX-License-Identifier: GPL-2.0-or-later
// A fake Hypervisor for unit tests.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "vm/hypervisor.h"

namespace o2lab {

/// A hypervisor without VMs. It records calls, and fails or sends events on request. Its domains may outlive
/// it.
class FakeHypervisor : public Hypervisor {
 public:
  FakeHypervisor();

  std::unique_ptr<Domain> create(const NodeSpec& spec) override;
  std::string version() override { return "fake 1.0"; }
  bool was_disconnected() override { return std::exchange(disconnected_, false); }
  void on_event(Listener listener) override;

  /// Sets a hook that create() calls before the domain exists, with no lock held. It can open the node's
  /// sockets, or throw to make create() fail.
  void before_create(std::function<void(const NodeSpec&)> hook);
  /// Sets a hook that suspend() calls after the vCPUs have stopped, with no lock held. At this point QEMU
  /// waits for its disks.
  void in_suspend(std::function<void(const std::string& domain)> hook);
  /// Makes the next call of that name ("suspend", "resume", "destroy", "inject_nmi", "dump_memory",
  /// "save_devices") on that domain throw ErrorKind::infra.
  void fail_next(const std::string& domain, const std::string& call);
  /// Ends the domain as if by itself, with the events that libvirt sends. Returns false when it is not
  /// active.
  bool end(const std::string& domain, DomainEvent::Reason reason);
  /// Sets the pid that all domains report for QEMU. The default is 0, which is never signalled.
  void set_pid(pid_t pid);
  /// Simulates a restart of the libvirt daemon.
  void disconnect() { disconnected_ = true; }
  /// Sends any other event.
  void fire(DomainEvent::What what, const std::string& domain, const std::string& detail = {});

  /// "create o2lab-1-node1", "suspend o2lab-1-node1", … in order.
  std::vector<std::string> calls() const;
  /// The spec of the last create() of this domain; throws ErrorKind::infra when there was none.
  NodeSpec spec_of(const std::string& domain) const;
  std::vector<std::string> active_domains() const;

 private:
  struct State;
  class FakeDomain;
  std::shared_ptr<State> state_;
  bool disconnected_ = false;
};

}  // namespace o2lab
