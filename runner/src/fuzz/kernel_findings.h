// SPDX-License-Identifier: GPL-2.0-or-later
// Turns the kernel reports of a case into findings of the fuzzer.
#pragma once

#include <optional>
#include <span>

#include "fuzz/program.h"
#include "judge/result.h"

namespace o2lab {

/// Returns whether the report is about damage to the volume, and leaves the kernel intact.
bool is_file_system_error(const CaseKernelReport& report);

/// Returns the finding for the first of `reports` from index `first_new` on. File system errors are ignored
/// from index `first_after_disk_fault` on, because the lab has caused them.
std::optional<FuzzFinding> first_kernel_finding(std::span<const CaseKernelReport> reports, size_t first_new,
                                                std::optional<size_t> first_after_disk_fault);

}  // namespace o2lab
