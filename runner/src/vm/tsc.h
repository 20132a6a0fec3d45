// SPDX-License-Identifier: GPL-2.0-or-later
// Measures the frequency of the host's time stamp counter (TSC).
#pragma once

namespace o2lab {

/// Rate of this host's time stamp counter (TSC) in kHz, measured over 20 ms, once per process; 0 when the
/// host has none. TCG guests read the host's counter (QEMU, cpu_get_host_ticks).
unsigned host_tsc_khz();

/// Returns the TSC frequency to pass on the guests' kernel command line. The value is rounded, because
/// measurements differ by a kHz or two and a checkpoint is valid for only one command line.
unsigned guest_tsc_khz();

}  // namespace o2lab
