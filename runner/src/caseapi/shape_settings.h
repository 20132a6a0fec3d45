// SPDX-License-Identifier: GPL-2.0-or-later
// The parsers for the settings of a cluster's shape. Each throws ErrorKind::input for an invalid value.
#pragma once

#include "caseapi/case_spec.h"

namespace o2lab {

void set_node_numbers(const SettingValue& value, Topology& out);
/// Parses "node2 node3" or "2 3".
std::set<int> read_only_nodes_of(const SettingValue& value);
/// An option applies to all cases of a run, so it changes only those that hold under any shape.
void set_case_shape(const SettingValue& value, CaseSpec& out);

}  // namespace o2lab
