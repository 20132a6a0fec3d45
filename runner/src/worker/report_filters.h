// SPDX-License-Identifier: GPL-2.0-or-later
// Filters for the kernel reports that do not fail a case. A filter is empty if it does not apply to the case.
#pragma once

#include "caseapi/lab.h"
#include "worker/live_cluster.h"

namespace o2lab {

/// For a reproducer that mounts damaged images. The first ignored report becomes a warning in `record`.
LiveCluster::ReportFilter damaged_image_filter(const CaseSpec& spec, CaseRecord& record);

/// For the lab's own cases (bugs/lockdep_reports.h). The bug of an ignored report is recorded as tolerated.
/// The filter includes damaged_image_filter().
LiveCluster::ReportFilter known_lockdep_filter(const RegisteredCase& test_case, Lab& lab);

/// Call this after the body. Returns why the pass of a lockdep reproducer would prove nothing, or an empty
/// string.
std::string lockdep_reproducer_skip_reason(const RegisteredCase& test_case, Lab& lab);

}  // namespace o2lab
