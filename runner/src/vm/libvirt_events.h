// SPDX-License-Identifier: GPL-2.0-or-later
// Receives libvirt's domain events.
#pragma once

#include <libvirt/libvirt.h>

#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "vm/hypervisor.h"

namespace o2lab {

/// Converts the domain events of one connection to DomainEvent. The listener is called on libvirt's event
/// thread.
class LibvirtEvents {
 public:
  /// Subscribes to the domain events of the connection. Throws ErrorKind::infra on failure.
  explicit LibvirtEvents(virConnectPtr connection);
  LibvirtEvents(const LibvirtEvents&) = delete;
  LibvirtEvents& operator=(const LibvirtEvents&) = delete;
  ~LibvirtEvents();

  void on_event(Hypervisor::Listener listener);
  void deliver(DomainEvent event);
  /// Call this before destroying a domain: its `stopped` event then has the reason `destroyed`, whatever
  /// reason libvirt reports.
  void expect_destroy(const std::string& domain);

 private:
  virConnectPtr connection_;
  std::vector<int> callback_ids_;
  std::mutex mutex_;
  Hypervisor::Listener listener_;
  std::set<std::string> domains_being_destroyed_;
};

}  // namespace o2lab
