// SPDX-License-Identifier: GPL-2.0-or-later
// Writes a finding of the fuzzer as a folder that can be moved to cases/bugs/.
#pragma once

#include <optional>

#include "base/fd.h"
#include "fuzz/search.h"
#include "kernel/builds.h"

namespace o2lab {

/// A distinct finding of a run, and what is known about it.
struct FuzzBug {
  std::string name;
  ShrunkFinding shrunk;
  /// Whether the program fails on new nodes with the kernel under test, and with the kernel to compare with.
  /// Empty until it has run there.
  std::optional<bool> is_confirmed = {}, fails_on_reference = {};
  std::string trace = {};                        ///< the calls with their results, from the confirmation
  std::vector<std::string> other_symptoms = {};  ///< of the findings that were merged into this one
};

/// Writes steps.sh, bug.toml and report.txt into `dir`. `reference` describes the kernel to compare with.
void write_bug_folder(const fs::path& dir, const FuzzBug& bug, const KernelBuild& kernel,
                      const std::string& reference);

/// Returns one line, such as "3 operations, confirmed on new nodes, also on stock@none".
std::string status_of(const FuzzBug& bug, const std::string& reference);

}  // namespace o2lab
