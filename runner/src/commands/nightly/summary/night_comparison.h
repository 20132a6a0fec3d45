// SPDX-License-Identifier: GPL-2.0-or-later
// Stores the results of a configuration in its history, and compares them with earlier nights or with the
// base.
#pragma once

#include "commands/nightly/morning/nightly_report.h"
#include "commands/nightly/night.h"

namespace o2lab {

struct NightComparison {
  NightlyReport report;
  std::vector<StoredCase> tonight, earlier;
  std::vector<StoredRun> runs;  ///< of both
  /// By run ID, for tonight's runs and for the last good runs of its findings.
  std::map<std::string, KernelInfo> kernels;
};

NightComparison compare_configuration(const Night& night, const Configuration& row);
/// Compares only the cases of this shard, and writes no file that shards share.
NightComparison compare_shard_with_base(const Night& night, const Configuration& row);

/// Bounds the size of the history, and keeps ItemKind::state_file beside it. Also stores the runs of the main
/// configuration in the user's default history, which `o2lab history`, `morning` and `plan` read.
void close_history_of(const Night& night, const Configuration& row);

}  // namespace o2lab
