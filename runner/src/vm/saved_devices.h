// SPDX-License-Identifier: GPL-2.0-or-later
// Saves and restores the device state of a paused node, for checkpoints.
#pragma once

#include <libvirt/libvirt.h>

#include <string>

#include "base/fd.h"

namespace o2lab {

/// Writes the state of all devices of a suspended domain to `file`, without the memory, which is in a file
/// already (QEMU migration with x-ignore-shared, migration/ram.c). Returns when everything is written; the
/// domain cannot run again. Throws node_gone or infra with the domain's name `who` and QEMU's message.
void save_devices(virDomainPtr domain, const std::string& who, const fs::path& file);

/// Loads the state written by save_devices() into a domain that was started with `-incoming defer`; the
/// domain stays suspended. Throws the same errors.
void load_devices(virDomainPtr domain, const std::string& who, const fs::path& file);

}  // namespace o2lab
