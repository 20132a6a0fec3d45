// SPDX-License-Identifier: GPL-2.0-or-later
// Reduces a failing program to a short and simple one that still fails.
#pragma once

#include <functional>

#include "fuzz/program.h"

namespace o2lab {

/// Removes operations, nodes and format options, and simplifies operations and their numbers, as long as
/// `fails` returns true. The result is the last program for which it did, or else `program`.
///
/// The sequence of candidates depends only on the answers. A caller that remembers the answers can therefore
/// abandon the function when a candidate has crashed the nodes, and call it again on new nodes.
///
/// If the finding is that of a call, then its directory and its file are tried first.
FuzzProgram shrink_fuzz_program(FuzzProgram program, const std::function<bool(const FuzzProgram&)>& fails,
                                const FuzzFinding& finding = {});

}  // namespace o2lab
