// SPDX-License-Identifier: GPL-2.0-or-later
// The timeline events of the fault unlock-sleep.
#pragma once

#include "base/event_types.h"

namespace o2lab::event_type {

/// The node's tasks start to sleep at random after unlocks.
inline constexpr EventType kUnlockSleepOn{event_source::kFault, "unlock_sleep_on"};
/// The node's tasks no longer sleep after unlocks.
inline constexpr EventType kUnlockSleepOff{event_source::kFault, "unlock_sleep_off"};

}  // namespace o2lab::event_type
