// SPDX-License-Identifier: GPL-2.0-or-later
// The result of `o2lab triage`: the known bugs that the logs show, and how to boot the logged kernels.
#pragma once

#include "bugs/bug.h"
#include "triage/node_summary.h"

namespace o2lab {

struct DiagnosedBug {
  const Bug* bug = nullptr;
  std::string doubt;  ///< why the bug is only possible; empty for a specific match
  std::vector<std::string> nodes;
  LogEntry evidence;
  std::vector<std::string> fixes;  ///< paths of patches, or notes; empty if no fix is known
};

struct BootAdvice {
  std::string release;
  std::string command;  ///< empty if the lab cannot boot the kernel
  std::string note;
  bool operator==(const BootAdvice&) const = default;
};

struct Diagnosis {
  std::vector<NodeSummary> nodes;
  std::vector<DiagnosedBug> bugs;  ///< specific matches first
  std::vector<BootAdvice> kernels;
};

std::vector<LogSignature> signatures_of(const std::vector<Bug>& bugs);
/// `nodes` must come from a scan for signatures_of(bugs). The result points into `bugs`.
Diagnosis diagnose(std::vector<NodeSummary> nodes, const std::vector<Bug>& bugs, const fs::path& repository);

}  // namespace o2lab
