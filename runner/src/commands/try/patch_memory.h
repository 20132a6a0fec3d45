// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "commands/try/line_probes.h"
#include "commands/try/patch_trials.h"

namespace o2lab {

/// What `o2lab try` keeps from one patch for the next. A file that cannot be read counts as none.
class PatchMemory {
 public:
  explicit PatchMemory(fs::path dir) : dir_(std::move(dir)) {}

  /// `key`: all that the result depends on: kernel, image, case. Only a pass is kept, until the case fails: a
  /// cached failure would hide that a later patch breaks the case in the same way.
  std::optional<TrialResults> without_patch(const std::string& key) const;
  void keep_without_patch(const std::string& key, const TrialResults& results) const;

  /// Notes which cases ran the functions of these lines.
  void keep_callers(const std::vector<LineRun>& runs) const;

  struct Candidate {
    std::string name;
    std::string about;  ///< what the case guards
    Duration takes{};
  };
  /// Sorts the cases: those that ran a changed function for an earlier patch, then a changed file, then those
  /// that mention a changed file; among equals the shortest first.
  std::vector<std::string> right_cases_first(std::vector<Candidate> cases,
                                             const std::vector<ChangedLine>& lines) const;

 private:
  const fs::path dir_;
};

}  // namespace o2lab
