// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which clock speed the nodes can use, depending on the accelerator and the host, and creates the lab
// clock.
#pragma once

#include <memory>
#include <string>

#include "base/time/lab_clock.h"
#include "vm/node_spec.h"

namespace o2lab {

/// The NodeClock::rate of a KVM node that skips idle time (qemu-clock/kvm_clock.c).
inline constexpr int kSkippingClockRate = 0;

/// Creates the clock of a lab whose nodes run on `accel`. Returns null if real time was requested and the
/// clock of the host is sufficient. `connect` is the libvirt URI, empty for the embedded driver. Throws
/// ErrorKind::input or ErrorKind::environment if the nodes could not follow the lab clock.
std::unique_ptr<LabClock> make_lab_clock(const fs::path& file, ClockSpeed pace, Accel accel,
                                         const std::string& connect);

/// Returns the speed to use if the user chose none: "auto" for TCG nodes that can follow the lab clock,
/// otherwise real time.
ClockSpeed default_clock_speed(Accel accel, const std::string& connect);

/// Replaces "auto" with a constant rate for KVM nodes that may not skip idle time
/// (worker/kvm_choice.h). The rate is 8, 2 or 1, depending on the host's load. A KVM CPU that appears eight
/// times slower is still as fast as an emulated one.
ClockSpeed speed_for_accel(ClockSpeed pace, Accel accel, double load_per_cpu);

/// Returns the clock settings for a NodeSpec, so that the node follows `clock`.
NodeClock node_clock(const LabClock* clock, Accel accel);

}  // namespace o2lab
