// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "commands/bench/plain_qemu.h"

namespace o2lab {

/// Folder with the output of images/cloud/build.sh: a plain Debian, and the keys to log in.
fs::path cloud_image(const fs::path& repository);

/// Returns why it cannot be booted and what to do; empty if it can.
std::string cloud_missing(const fs::path& repository);

/// QEMU command line for this image. Changes to the disk are discarded. The SSH server listens on
/// 127.0.0.1:`port`, and the guest has no other network access.
std::vector<std::string> cloud_command(const fs::path& image, const PlainMachine& machine, uint16_t port);

/// True if this is systemd's console line about starting the SSH server.
bool ssh_server_started(const std::string& line);

/// Boots the image and ends it. Returns the time from exec to the answer to a command over SSH. Throws an
/// infra or timeout error with the last console line.
Duration boot_cloud(const fs::path& image, const PlainMachine& machine, const StopFd& stop);

}  // namespace o2lab
