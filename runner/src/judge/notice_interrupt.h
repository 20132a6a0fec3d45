// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the commands that Ctrl-C or the end of --budget has aborted from failing their case.
#pragma once

#include <poll.h>

#include "base/process/signals.h"
#include "judge/case_record.h"

namespace o2lab {

/// Call this before recording an error of another thread or of a destructor, either of which may meet the
/// interrupt before the case does. An earlier failure stays.
inline void notice_interrupt(CaseRecord& record) {
  if (pollfd stop{stop_signal_fd(), POLLIN, 0}; ::poll(&stop, 1, 0) > 0) record.mark_interrupted();
}

}  // namespace o2lab
