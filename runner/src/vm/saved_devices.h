// SPDX-License-Identifier: GPL-2.0-or-later
// Saves and restores the device state of a paused node, for checkpoints.
#pragma once

#include <libvirt/libvirt.h>

#include <string>

#include "base/fd.h"

namespace o2lab {

/// Writes the device state of a suspended domain to `file`. The guest's memory is omitted, because it is
/// already in a file (QEMU migration with x-ignore-shared). The domain cannot run again afterwards. Throws
/// ErrorKind::node_gone or ErrorKind::infra; `who` names the domain in the message.
void save_devices(virDomainPtr domain, const std::string& who, const fs::path& file);

/// Loads the state written by save_devices() into a domain that was started with `-incoming defer`. The
/// domain stays suspended. Throws ErrorKind::node_gone or ErrorKind::infra on failure.
void load_devices(virDomainPtr domain, const std::string& who, const fs::path& file);

}  // namespace o2lab
