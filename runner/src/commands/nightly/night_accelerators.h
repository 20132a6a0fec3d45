// SPDX-License-Identifier: GPL-2.0-or-later
// What a night does on a host with KVM: it compares the accelerators once, and repeats under TCG the cases
// that have failed under KVM.
#pragma once

#include "commands/nightly/night.h"
#include "judge/finding_id.h"

namespace o2lab {

/// Runs `o2lab doctor --compare` if `row` is the main configuration and the host is untested. Call it after
/// the build of the row, and before its cases.
void compare_accelerators_if_untested(Night& night, const Configuration& row);
/// Returns the conclusion of each comparison of this night.
std::vector<std::string> accelerator_remarks(const Night& night, const Configuration& row);

/// The results change no verdict, and stay out of the configuration's history.
void rerun_kvm_failures_under_tcg(Night& night, const Configuration& row);
/// Returns the result of that rerun as a suffix for the note of a failure; empty if there was none.
std::string tcg_rerun_suffix(const Night& night, const Configuration& row, const std::string& case_name,
                             const FindingId& finding);

}  // namespace o2lab
