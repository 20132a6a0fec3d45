// SPDX-License-Identifier: GPL-2.0-or-later
// One case body on several cluster stacks and file systems. On another than its own it is a case with a name
// of its own, Suite.Name/dlm or Suite.Name/dlm_gfs2, and so has its own results, history and bundles.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "caseapi/case_spec.h"

namespace o2lab {

/// Puts a cluster on this stack: its mode, its state of readiness, and a topology with the image of the
/// stack. Throws input when there is no such stack, or it cannot mount this file system.
void put_on_stack(CaseSpec& spec, const std::string& stack, const std::string& file_system);

/// Sets the fields that follow from the stack of the case (stack_in()), however the case has declared it: the
/// heartbeat mode, the state that Ready::mounted stands for, and the topology unless the case names one.
void apply_stack_defaults(CaseSpec& spec);

/// The topology of a case with all that the case says itself. `of_run`: as for topology_in().
Topology topology_of_case(const CaseSpec& spec, const std::string& of_run);

/// The case that `name` (Suite.Name/dlm) makes of a registered one; empty when it makes none.
std::optional<RegisteredCase> case_on_other_stack(const std::string& name);

/// What the user has asked for with --stack and --fs.
struct StackChoice {
  std::vector<std::string> stacks;
  std::vector<std::string> file_systems;
};

/// Registers the cases on other stacks that `choice` and `patterns` ask for, and returns the patterns that
/// select the run: as given without a choice, else the names of its cases. A pattern takes the cases that say
/// that they are for the stack, a whole name any case that can run there. `nightly`: whether patterns take
/// Nightly() cases. Throws input when nothing is left.
std::vector<std::string> choose_stacks(StackChoice choice, const std::vector<std::string>& patterns,
                                       bool nightly);

}  // namespace o2lab
