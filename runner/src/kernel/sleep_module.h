// SPDX-License-Identifier: GPL-2.0-or-later
// Names the lab's module for the fault unlock-sleep (kernel-config/sleep).
#pragma once

namespace o2lab {

/// Cases request it like a module of Linux, but no kernel option builds it.
inline constexpr const char* kSleepModule = "o2sleep";

}  // namespace o2lab
