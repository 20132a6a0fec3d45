// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of the storage set-up "lvm" for a cluster in which Pacemaker starts lvmlockd and activates the
// volumes.
#pragma once

#include <cstdint>
#include <string>

namespace o2lab {

/// Returns a script for every boot. It configures LVM, and links /dev/sharedN to the device that the logical
/// volume gets when it is activated.
std::string prepare_managed_lvm_script(int volumes);

/// Returns a script that creates the group "lab" with its inactive volumes. lvmlockd must run.
std::string create_logical_volumes_script(int volumes, uint64_t volume_bytes);

}  // namespace o2lab
