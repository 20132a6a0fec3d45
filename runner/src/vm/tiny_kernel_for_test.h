// SPDX-License-Identifier: GPL-2.0-or-later
// A minimal guest kernel for unit tests that start a real QEMU.
#pragma once

#include <string>

namespace o2lab {

/// What the tiny guest does after it has written its text.
enum class TinyKernelAction {
  halt,          ///< wait for ever, interrupts off
  reset_on_key,  ///< reset the machine once a byte has come on the serial port
};

/// Creates an image of less than 400 bytes for NodeSpec::kernel, so that a test with a real QEMU takes no
/// longer than QEMU itself: an ELF file with a PVH note (Xen, docs/misc/pvh.pandoc) whose code writes `text`
/// to the first serial port.
std::string tiny_kernel(const std::string& text, TinyKernelAction then);

}  // namespace o2lab
