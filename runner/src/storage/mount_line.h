// SPDX-License-Identifier: GPL-2.0-or-later
// Parses mount options, alone or in a line pasted from a server.
#pragma once

#include <string>
#include <vector>

#include "storage/volume_identity.h"

namespace o2lab {

/// Returns the options of a list, of a mount command, or of a line of fstab, /proc/mounts, mount(8) or
/// findmnt(8). The file system of a line becomes an option for take_identity_options(). Options are not
/// validated.
std::vector<std::string> mount_options_in(const std::string& text);

/// Removes the options that describe the volume or the server instead of the mount, and returns what they
/// state. mount.ocfs2 adds heartbeat= itself, for example, and the kernel refuses fstab's nofail.
VolumeIdentity take_identity_options(std::vector<std::string>& options);

}  // namespace o2lab
