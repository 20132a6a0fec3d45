// SPDX-License-Identifier: GPL-2.0-or-later
// Turns on mutants of the kernel patched@mutants (lab/docs/dev/mutation.md). Checkpoints are made with no
// mutant on, so all mutants share them.
#pragma once

#include <string>

namespace o2lab {

class Cluster;

/// The environment variable with the mutants to turn on: "3,7-9".
inline constexpr const char* kMutantsVariable = "O2LAB_MUTANTS";
/// If this variable is not empty, the cluster is set up with the mutants on, instead of being restored.
inline constexpr const char* kMutantsFromLoadVariable = "O2LAB_MUTANTS_FROM_LOAD";

bool has_mutants(const std::string& kernel);
/// True if a mutant of this kernel is on. A failure is then intended, and needs no retry or diagnosis.
bool tests_mutants(const std::string& kernel);
bool tests_mutants_from_load(const std::string& kernel);

/// Sets the mutants on the running nodes, and on each node that boots later. Does nothing on other kernels.
void switch_mutants(Cluster& cluster);

}  // namespace o2lab
