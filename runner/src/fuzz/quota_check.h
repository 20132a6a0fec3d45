// SPDX-License-Identifier: GPL-2.0-or-later
// Checks the quota accounting of a volume after the fuzzer's programs have run on it.
#pragma once

#include <functional>

#include "fuzz/calls.h"

namespace o2lab {

using FuzzCallFunction = std::function<FuzzCallResult(const FuzzOperation&)>;

/// Mounts the volume, removes all its files and returns the first finding: "wrong-quota", or
/// "quota-check-CALL-fails-ERRNO". The caller must unmount the volume.
std::optional<FuzzFinding> check_fuzz_quotas(const FuzzVolume& volume, const FuzzCallFunction& call);

}  // namespace o2lab
