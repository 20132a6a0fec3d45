// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the kernel's last messages from the RAM of a dead node. A real-time kernel prints them from a thread,
// which a reset does not wait for, and `dmesg -n 1` hides them on any kernel.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// Returns the last five seconds of the kernel's log as console lines. `ram` is a file with the physical
/// memory of an x86-64 guest. The log is found through VMCOREINFO
/// (Documentation/admin-guide/kdump/vmcoreinfo.rst), so other copies of a message never count. Returns
/// nothing if that is missing or ambiguous, before Linux 5.10, and if log_buf_len= has moved the log.
std::vector<std::string> read_printk_tail(int ram);

/// Returns the lines of `tail` after the last one that is in `console`.
std::vector<std::string> lines_not_printed(const std::vector<std::string>& tail,
                                           const std::vector<std::string>& console);

}  // namespace o2lab
