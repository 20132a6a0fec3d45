// SPDX-License-Identifier: GPL-2.0-or-later
// Identifies the kernels and the image that a run uses, to detect that they have changed.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "caseapi/case_spec.h"
#include "worker/run_options.h"

namespace o2lab {

/// Hashes of the kernels and the image that cases run on. They must not change when a run is resumed, and
/// must be the same for all shards of a run.
struct RunInputs {
  std::map<std::string, std::string> kernels;  ///< hash by flavour, for the kernels that are built
  std::string image;                           ///< hash of the default image
  bool operator==(const RunInputs&) const = default;
};

/// Returns the kernels that the nodes of this case use in a run on `run_options.flavour`.
std::set<std::string> flavours_of(const RunOptions& run_options, const CaseSpec& spec);

/// Returns the hashes on this host for these cases in a run on `run_options.flavour`.
RunInputs run_inputs(const RunOptions& run_options, const std::vector<const RegisteredCase*>& cases);

/// Describes the first difference between the inputs in one line without a full stop. Returns an empty string
/// if they are equal.
std::string differs(const RunInputs& before, const RunInputs& current);

}  // namespace o2lab
