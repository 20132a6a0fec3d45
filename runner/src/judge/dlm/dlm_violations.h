// SPDX-License-Identifier: GPL-2.0-or-later
// Collects the violations that the checks of fs/dlm's traffic find.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "judge/audit_result.h"
#include "net/dlm_capture.h"

namespace o2lab {

class DlmViolations {
 public:
  explicit DlmViolations(AuditResult& result) : result_(result) {}

  /// Adds a finding whose first line is `title`, and whose other lines quote `packets`. The title may have no
  /// variable parts but node numbers, modes and kinds of packets. It is reported once for all nodes.
  void add(const std::string& title, const std::vector<DlmWireEvent>& packets);
  void add(const std::string& title, const std::vector<DlmWireEvent>& packets, TimePoint at,
           const std::vector<int>& nodes);

 private:
  AuditResult& result_;
  std::set<std::string> titles_;
};

}  // namespace o2lab
