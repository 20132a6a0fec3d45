// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

#include "commands/bench/plain_qemu.h"

namespace o2lab {

/// Finds the program of virtme-ng: $VNG, otherwise `vng` in PATH; empty if there is none. Throws an input
/// error if $VNG is no program.
fs::path find_vng();
/// Message that says how to install it.
std::string vng_hint();

/// True if virtme-ng can boot a kernel with this .config: its guests use files of the host as root file
/// system, over 9p or virtiofs.
bool vng_can_boot(const std::string& config);

/// The kernel that virtme-ng boots.
struct VngKernel {
  std::string flavour;  ///< flavour of the same kernel in o2lab
  fs::path image;       ///< kernel image; its modules, if any, are below a folder above it
  std::string missing;  ///< why there is none, and what to do
};
/// Returns the kernel `flavour` if virtme-ng can boot it, otherwise stock.
VngKernel kernel_for_vng(const fs::path& repository, const std::string& flavour);

/// True if there is a virtiofsd that virtme-ng can use. The one of QEMU 7 and older takes other arguments,
/// and virtme-ng would wait 3 s for it in vain.
bool virtiofsd_usable();

/// Command line that boots `image` on such a machine, runs `true` in it and ends.
std::vector<std::string> vng_command(const fs::path& vng, const fs::path& image, const PlainMachine& machine,
                                     bool virtiofs);

}  // namespace o2lab
