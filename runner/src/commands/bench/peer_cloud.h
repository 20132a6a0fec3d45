// SPDX-License-Identifier: GPL-2.0-or-later
// Boots a plain Debian cloud image, as a comparison for the boot time of a lab node.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "commands/bench/plain_qemu.h"

namespace o2lab {

/// Returns the output directory of images/cloud/build.sh, which holds the image and its SSH keys.
fs::path cloud_image_dir(const fs::path& repository);

/// Returns why the image cannot be booted, with a remedy. Returns an empty string if it can be booted.
std::string cloud_image_error(const fs::path& repository);

/// QEMU command line for this image. Changes to the disk are discarded. The SSH server listens on
/// 127.0.0.1:`port`, and the guest has no other network access.
std::vector<std::string> cloud_image_qemu_command(const fs::path& image, const QemuMachineConfig& machine,
                                                  uint16_t port);

/// True if this is systemd's console line about starting the SSH server.
bool is_sshd_started_line(const std::string& line);

/// Boots the image and then stops QEMU. Returns the time from starting QEMU until a command over SSH has
/// completed. If the boot fails, throws ErrorKind::infra or ErrorKind::timeout with the last console line.
Duration boot_and_time_cloud_image(const fs::path& image, const QemuMachineConfig& machine,
                                   const StopFd& stop);

}  // namespace o2lab
