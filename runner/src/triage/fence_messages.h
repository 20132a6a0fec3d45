// SPDX-License-Identifier: GPL-2.0-or-later
// Recognises which node was fenced and why, in the messages of o2cb, Pacemaker, dlm_controld, fenced and sbd.
#pragma once

#include <bitset>
#include <optional>
#include <string>

#include "console/kernel_report.h"

namespace o2lab {

/// Follows one boot of one node. Both methods return a description if their argument reports a fence.
class FenceTracker {
 public:
  std::optional<std::string> on_report(const KernelReport& report);
  std::optional<std::string> on_message(const std::string& message);

 private:
  std::optional<std::string> on_o2cb_message(std::string_view message);

  bool has_reason_ = false, has_eviction_ = false;
  std::bitset<256> is_connection_idle_;  ///< by node number
};

}  // namespace o2lab
