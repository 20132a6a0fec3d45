// SPDX-License-Identifier: GPL-2.0-or-later
// Generates the libvirt domain XML of a node.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "vm/node_spec.h"

namespace o2lab {

/// The user as which a libvirt daemon with security drivers starts QEMU.
struct QemuUser {
  /// names of libvirt's security drivers, such as dac or apparmor; if empty, the domain gets no security
  /// label
  std::vector<std::string> security_models;
  uid_t user = 0;
  gid_t group = 0;
};

/// Returns the libvirt domain XML of a node (libvirt.org/formatdomain.html): q35, qboot, direct kernel boot,
/// and only the devices that the node uses, all directly on the root bus (a PCIe root port costs boot time).
/// A domain lasts for one power-on: reset, power-off and crash all end it. Throws ErrorKind::input when the
/// spec contradicts itself. `host_cpus` lists the host CPUs on which QEMU may run; empty means all.
std::string domain_xml(const NodeSpec& spec, const QemuUser& user = {}, const std::string& host_cpus = {});

/// Returns whether the QEMU of the node preloads the library of vm/clock_library.h.
bool needs_clock_library(const NodeSpec& spec);

}  // namespace o2lab
