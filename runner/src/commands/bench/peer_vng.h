// SPDX-License-Identifier: GPL-2.0-or-later
// Runs virtme-ng (vng), as a comparison for the time of `o2lab up -- COMMAND`.
#pragma once

#include <string>
#include <vector>

#include "commands/bench/plain_qemu.h"

namespace o2lab {

/// Returns the path of virtme-ng: $VNG, or else `vng` in PATH, or else an empty path. Throws ErrorKind::input
/// if $VNG is not executable.
fs::path find_virtme_ng();
/// Returns a message that explains how to get virtme-ng.
std::string virtme_ng_install_hint();

/// True if virtme-ng can boot a kernel with this .config: its guests use files of the host as root file
/// system, over 9p or virtiofs.
bool virtme_ng_can_boot(const std::string& config);

/// The kernel that virtme-ng boots.
struct VirtmeNgKernel {
  std::string flavour;             ///< the o2lab kernel flavour that is timed against this kernel
  fs::path image;                  ///< kernel image; virtme-ng finds the modules relative to it
  std::string unavailable_reason;  ///< why virtme-ng has no usable kernel, and how to fix that
};
/// Returns the o2lab kernel named `flavour` if virtme-ng can boot it, and otherwise Debian's stock kernel.
VirtmeNgKernel kernel_for_virtme_ng(const fs::path& repository, const std::string& flavour);

/// Returns true if there is a virtiofsd that virtme-ng can use. The virtiofsd of QEMU 7 and older takes
/// different arguments, and virtme-ng would waste 3 s waiting for it.
bool virtiofsd_usable();

/// Returns the command line that boots `image` on `machine`, runs `true` and exits.
std::vector<std::string> virtme_ng_command(const fs::path& vng, const fs::path& image,
                                           const QemuMachineConfig& machine, bool virtiofs);

}  // namespace o2lab
