// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/stall_allowance.h"

#include "caseapi/lab.h"
#include "model/stall_fences.h"

namespace o2lab {

namespace {

/// Without the blank that other users of this tolerance append, so that its end does not end theirs.
constexpr const char* kHungTaskTitle = "hung task:";
/// After a release, the next heartbeat or keepalive must still stop the timer.
constexpr Duration kTimeToCatchUp = 3 * O2cbTimeouts::heartbeat_period;

}  // namespace

StallAllowance::StallAllowance(Lab& lab, int node, int peer) : lab_(lab) {
  lab.record().tolerate_reports(kHungTaskTitle);
  if (!lab.has_disk_heartbeat()) return;
  for (const PossibleFence& fence : fences_during_stall(
           lab.topology().timeouts(), numbers_of(lab.survivors()), node, peer, lab.topology().numbers))
    permissions_.push_back(lab.oracle().permit_death(
        fence.node, fence.is_by_quorum ? Cause::quorum : Cause::disk_timeout, Clock::now() + fence.earliest));
}

StallAllowance::~StallAllowance() {
  lab_.record().stop_tolerating_reports(kHungTaskTitle);
  for (const size_t index : permissions_) lab_.oracle().end_permission(index, Clock::now() + kTimeToCatchUp);
}

}  // namespace o2lab
