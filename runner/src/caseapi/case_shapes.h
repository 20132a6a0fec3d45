// SPDX-License-Identifier: GPL-2.0-or-later
// The shape of a cluster: its node numbers, spare slots and read-only mounts. These functions decide which
// shape a case gets (lab/docs/dev/shapes.md).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "caseapi/case_spec.h"

namespace o2lab {

/// Nodes numbered from 1, and the slots of the topology.
inline constexpr const char* kPlainShape = "plain";
/// The value of --shape with which the seed selects the shape.
inline constexpr const char* kRandomShape = "random";

std::vector<std::string> shape_names();
std::string shape_for_seed(uint64_t seed);
/// Leaves only the last --shape in the arguments of a run, and replaces `random` by what the seed selects.
void name_drawn_shape(std::vector<std::string>& args, uint64_t seed);

/// Gives the topology the named shape of the case, or limits its own shape to what the case can hold under.
/// Call it before the settings of the case are applied.
void choose_shape(const CaseSpec& spec, Topology& topology);
/// Derives the slots, and throws ErrorKind::input if the stack or the case cannot have the shape.
void complete_shape(const CaseSpec& spec, Topology& topology);

/// Returns why the stack cannot have the numbers of nodes 1 to `nodes`, or an empty string.
std::string node_numbers_error(const Topology& topology, int nodes);
/// Returns why the disk cannot hold the journals of the slots, or an empty string.
std::string journal_space_error(const Topology& topology);

}  // namespace o2lab
