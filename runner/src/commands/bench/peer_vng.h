// SPDX-License-Identifier: GPL-2.0-or-later
// Runs virtme-ng (vng), as a comparison for the time of `o2lab up -- COMMAND`.
#pragma once

#include <string>
#include <vector>

#include "commands/bench/plain_qemu.h"

namespace o2lab {

/// Returns the path of virtme-ng: $VNG, or else `vng` in PATH, or else an empty path. Throws an input error
/// if $VNG is not executable.
fs::path find_vng();
/// Returns a message that explains how to get virtme-ng.
std::string vng_hint();

/// True if virtme-ng can boot a kernel with this .config: its guests use files of the host as root file
/// system, over 9p or virtiofs.
bool vng_can_boot(const std::string& config);

/// The kernel that virtme-ng boots.
struct VngKernel {
  std::string flavour;  ///< flavour of the same kernel in o2lab
  fs::path image;       ///< kernel image; virtme-ng finds the modules relative to it
  std::string missing;  ///< the reason why no kernel is usable, with a remedy
};
/// Returns the kernel `flavour` if virtme-ng can boot it, otherwise stock.
VngKernel kernel_for_vng(const fs::path& repository, const std::string& flavour);

/// Returns true if there is a virtiofsd that virtme-ng can use. The virtiofsd of QEMU 7 and older takes
/// different arguments, and virtme-ng would waste 3 s waiting for it.
bool virtiofsd_usable();

/// Returns the command line that boots `image` on `machine`, runs `true` and exits.
std::vector<std::string> vng_command(const fs::path& vng, const fs::path& image, const PlainMachine& machine,
                                     bool virtiofs);

}  // namespace o2lab
