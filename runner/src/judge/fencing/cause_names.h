// SPDX-License-Identifier: GPL-2.0-or-later
// Parses the names of the causes of a death.
#pragma once

#include "judge/fence_oracle.h"

namespace o2lab {

/// Throws ErrorKind::input unless name_of() returns `name` for a cause that a case can expect.
inline Cause cause_named(const std::string& name) {
  for (const Cause cause :
       {Cause::quorum, Cause::disk_timeout, Cause::own_link, Cause::panic, Cause::host_power, Cause::watchdog,
        Cause::poison_pill, Cause::guest_reboot, Cause::guest_power_off})
    if (name == name_of(cause)) return cause;
  fail(
      ErrorKind::input,
      "--cause {}: use quorum, disk_timeout, own_link, panic, host_power, watchdog, poison_pill, guest_reboot or guest_power_off",
      name);
}

}  // namespace o2lab
