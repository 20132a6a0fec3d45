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

/// Hashes of the kernels and the guest image that cases run on. The hashes must not change when a run is
/// resumed, and must be the same for all shards of a run.
struct RunInputHashes {
  std::map<std::string, std::string> kernel_hashes;  ///< maps the flavour of each built kernel to its hash
  std::string image_hash;                            ///< hash of the default image
  bool operator==(const RunInputHashes&) const = default;
};

/// Returns the kernel flavours that the nodes of the case `spec` boot, if --kernel is `run_options.flavour`.
std::set<std::string> kernel_flavours_for_case(const RunOptions& run_options, const CaseSpec& spec);

/// Returns the hashes of the default image and of the kernels that `cases` need, as built on this host.
RunInputHashes hash_run_inputs(const RunOptions& run_options,
                               const std::vector<const RegisteredCase*>& cases);

/// Returns a one-line message, without a full stop, about the first kernel or image whose hash differs
/// between `before` and `current`. Returns an empty string if all hashes are equal.
std::string changed_inputs_error(const RunInputHashes& before, const RunInputHashes& current);

}  // namespace o2lab
