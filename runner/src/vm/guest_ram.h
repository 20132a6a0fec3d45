// SPDX-License-Identifier: GPL-2.0-or-later
// Access to the RAM of a guest that has ended, an optional capability of a Domain.
#pragma once

#include "base/fd.h"
#include "vm/hypervisor.h"

namespace o2lab {

class GuestRam {
 public:
  virtual ~GuestRam() = default;

  /// Returns the file with the RAM of this boot, which outlives QEMU until the caller closes it. The
  /// descriptor is invalid if there is no such file, after Domain::destroy(), and in every further call.
  virtual UniqueFd take_ram() = 0;

 protected:
  GuestRam() = default;
  GuestRam(const GuestRam&) = default;
  GuestRam& operator=(const GuestRam&) = default;
};

/// Calls take_ram() if there is a domain with that capability.
inline UniqueFd take_guest_ram(Domain* domain) {
  auto* guest = dynamic_cast<GuestRam*>(domain);
  return guest == nullptr ? UniqueFd() : guest->take_ram();
}

}  // namespace o2lab
