// SPDX-License-Identifier: GPL-2.0-or-later
// An example run that the tests of the reports share.
#pragma once

#include <vector>

#include "base/event_log.h"
#include "judge/result.h"

namespace o2lab {

/// Returns a made-up run of six cases, with all verdicts and with texts that need escaping. It starts at
/// 2026-11-22T15:50:03.123Z.
RunResult example_run();
/// Returns the events of example_run().
std::vector<Event> example_events();

}  // namespace o2lab
