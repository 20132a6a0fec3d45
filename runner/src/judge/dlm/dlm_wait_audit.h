// SPDX-License-Identifier: GPL-2.0-or-later
// Bounds the time that fs/dlm takes for an ordinary mount or unmount. The kernel repairs a lost packet or
// wake-up with a timer of at least 5 s, so the audit looks for pauses of nearly that length in the traffic.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "judge/dlm/dlm_operations.h"
#include "judge/dlm/dlm_traffic_audit.h"

namespace o2lab {

inline constexpr const char* kDlmWaitAuditName = "dlm_needs_no_timeout";

/// By node: when it has sent a frame of any protocol, in ascending order.
using SignsOfLife = std::map<int, std::vector<TimePoint>>;
SignsOfLife read_signs_of_life(const fs::path& capture);

/// Uses the two functions only if the consoles show an operation that is long enough for such a pause.
AuditResult audit_dlm_waits(const std::vector<Event>& timeline, const DlmTraffic& traffic,
                            const std::function<SignsOfLife()>& signs_of_life);

}  // namespace o2lab
