// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <algorithm>

#include "parameters.h"
#include "watch_core.h"

namespace o2member {

struct WatchOptions : SyncOptions {
  std::vector<std::string> devices;  ///< or UUIDs of 32 hexadecimal digits, of the volumes to keep members of
  std::string fence;                 ///< command that proves a node dead
  Milliseconds fence_limit{120'000};  ///< of one run of it
  WatchCore::Patience patience;
  bool patience_given = false;
  bool by_sbd = false;                               ///< `fence` uses `o2member sbd`
  Milliseconds stall_timeout{kStallSeconds * 1000};  ///< of disks, connections (Health) and the watch itself

  /// Where corosync's token timeout is this: a corosync that is restarted needs a part of it to join.
  WatchCore::Patience patience_with(Milliseconds token) const {
    return {.lost = patience_given ? patience.lost : std::max(patience.lost, token),
            .startup = patience.startup,
            .answer = fence_limit};
  }
};

/// Keeps the membership of volumes with corosync alone, until SIGTERM; then leaves those that are not mounted
/// any more. Returns the exit code.
int watch(const WatchOptions& options);

}  // namespace o2member
