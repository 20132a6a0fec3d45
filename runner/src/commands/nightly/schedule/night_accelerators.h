// SPDX-License-Identifier: GPL-2.0-or-later
// What a night does about accelerators: it has an untested KVM host judged, repeats under TCG the cases that
// have failed under KVM, and decides whether this host can repeat a finding.
#pragma once

#include "commands/nightly/night.h"
#include "judge/failure/finding_id.h"

namespace o2lab {

/// Runs `o2lab doctor --compare` if `row` is the main configuration and the host needs it (KvmApproval). Call
/// it after the build of the row, and before its cases. `dir` is the directory of the row or of its shard.
void compare_accelerators_if_needed(Night& night, const Configuration& row, const fs::path& dir);
/// Notes for the report if this shard has KVM, but may not use it for all cases.
void record_unapproved_host(const Night& night, const Configuration& row);
/// Returns the logs of the comparisons of this night.
std::vector<fs::path> accelerator_logs(const Night& night, const Configuration& row);
/// Returns the conclusion of each comparison, and the notes of record_unapproved_host().
std::vector<std::string> accelerator_remarks(const Night& night, const Configuration& row);

/// Returns why the row cannot run a case with this accelerator and clock on this host; empty if it can.
std::string obstacle_to_rerun(const Night& night, const Configuration& row, const AccelAndClock& used);

/// The results change no verdict, and stay out of the configuration's history.
void rerun_kvm_failures_under_tcg(Night& night, const Configuration& row);
/// Returns the result of that rerun as a suffix for the note of a failure; empty if there was none.
std::string tcg_rerun_suffix(const Night& night, const Configuration& row, const std::string& case_name,
                             const FindingId& finding);

}  // namespace o2lab
