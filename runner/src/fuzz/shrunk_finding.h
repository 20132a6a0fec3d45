// SPDX-License-Identifier: GPL-2.0-or-later
// A finding with the smallest program that shows it.
#pragma once

#include "fuzz/known_bugs.h"

namespace o2lab {

struct ShrunkFinding {
  FuzzProgram program;
  FuzzFinding finding;
  std::vector<std::string> symptoms = {};  ///< of `finding` and of all other findings of `program`
  int64_t original_length = 0;             ///< the number of operations before shrinking
  bool is_reproducible = false;            ///< if false, `program` is the volume's whole history
};

/// Returns a name such as "stale-data-clone-punch" for the folder of a bug.
std::string name_of(const ShrunkFinding& shrunk);
/// Returns the predicates by which a run recognises the bug `name` once it has this finding.
std::vector<KnownFuzzBug> predicates_for(const std::string& name, const ShrunkFinding& shrunk);
/// Returns whether `shrunk` is most likely the bug of `earlier` again.
bool is_duplicate_of(const ShrunkFinding& earlier, const ShrunkFinding& shrunk);

}  // namespace o2lab
