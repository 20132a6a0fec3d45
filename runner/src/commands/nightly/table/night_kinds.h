// SPDX-License-Identifier: GPL-2.0-or-later
// The kinds of configurations. A kind lists its items, and has a command for each.
#pragma once

#include "commands/nightly/night.h"

namespace o2lab {

/// All cases of a configuration share one run; see night_cases.h.
inline constexpr const char* kCasesKind = "cases";

/// Starts the finding of an item that stands for the failures in the item's last run.
inline constexpr const char* kFailsInAnotherWay = "the case fails in another way";

struct ItemCommand {
  ChildCommand command = {};
  std::string skip_reason = {};  ///< if it is not empty, nothing runs
  bool is_resumable = false;     ///< `o2lab run --resume` continues an earlier attempt of the same night
};

struct ItemKind {
  const char* name;
  /// Needs no build, so that a wrong option is found before a night starts.
  std::vector<std::string> (*list)(Night&, const Configuration&);
  /// `results` is the item's own directory. The command exits like o2lab, or with 77 for a skip.
  ItemCommand (*command)(Night&, const Configuration&, const std::string& item,
                         const fs::path& results) = nullptr;
  /// Returns the findings of a failed item. Null: the lines `not ok` of its log.
  std::vector<std::string> (*findings)(const fs::path& results) = nullptr;
  /// Explains an item that has not passed. Null, or an empty result: the last line of its log.
  std::string (*error_reason)(const fs::path& results) = nullptr;
  const char* finding_to_retry = "";  ///< an item with only this finding gets a second attempt
  bool exits_with_0_despite_findings = false;
  LabUse labs = LabUse::one;
  bool has_runs = false;         ///< the run directories in `results` go into the history
  bool skips_by_chance = false;  ///< a skipped case of those runs is no loss of coverage
  bool builds_kernels = true;    ///< its commands may read the kernel tree
  bool needs_checkout = false;
  bool needs_base = false;           ///< its command compares with the kernel of --baseline
  const char* state_file = nullptr;  ///< a file in `results` that the next night gets
};

const ItemKind& item_kind_of(const Configuration& row);
/// Returns an empty string for the name of a kind.
std::string item_kind_error(const std::string& name);

}  // namespace o2lab
