// SPDX-License-Identifier: GPL-2.0-or-later
// The Hypervisor implementation that uses libvirt and QEMU.
#pragma once

#include <memory>
#include <string>

#include "vm/hypervisor.h"

namespace o2lab {

struct LibvirtOptions {
  /// The libvirt URI. If empty, the embedded driver runs in this process without a daemon. With
  /// qemu:///session, qemu:///system or a remote URI, paths and loopback ports refer to the daemon's host.
  std::string uri;
  /// A directory for this run only (embedded root, logs). It is below the run's runtime directory because it
  /// holds sockets.
  fs::path runtime_dir;
  /// libvirt's cache of QEMU's capabilities, shared by all runs of a user; empty: cache_dir()/libvirt-cache.
  fs::path capabilities_cache_dir;
};

/// Connects to libvirt. Throws ErrorKind::environment on failure. Create at most one per process, because
/// libvirt's embedded driver cannot change its root directory.
std::unique_ptr<Hypervisor> make_libvirt_hypervisor(const LibvirtOptions& options);

}  // namespace o2lab
