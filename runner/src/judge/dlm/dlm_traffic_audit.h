// SPDX-License-Identifier: GPL-2.0-or-later
// Checks the recorded traffic of fs/dlm against its protocol. lab/docs/dev/dlm-protocol.md lists the rules.
#pragma once

#include <functional>
#include <vector>

#include "base/event_log.h"
#include "judge/audit_result.h"
#include "net/dlm_capture.h"

namespace o2lab {

inline constexpr const char* kDlmTrafficAuditName = "dlm_follows_its_protocol";

/// Passes each event of the traffic to its argument, as read_dlm_capture() does.
using DlmTraffic = std::function<void(const std::function<void(const DlmWireEvent&)>&)>;

/// `timeline` supplies the boots of the nodes.
AuditResult audit_dlm_traffic(const DlmTraffic& traffic, const std::vector<Event>& timeline);

}  // namespace o2lab
