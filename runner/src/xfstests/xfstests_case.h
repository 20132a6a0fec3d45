// SPDX-License-Identifier: GPL-2.0-or-later
// Registers each test of xfstests as a case, named Xfstests.CONFIGURATION/TEST.
#pragma once

#include <string>

#include "caseapi/case_spec.h"
#include "xfstests/configuration.h"
#include "xfstests/test_list.h"

namespace o2lab {

/// The two parts of the name of a case, such as o2cb and generic/420.
struct XfstestName {
  std::string configuration, test;
  auto operator<=>(const XfstestName&) const = default;  // NOLINT(modernize-use-nullptr): a false positive
};
/// Splits CaseSpec::name or CaseResult::name.
XfstestName split_xfstest_name(const std::string& name);
/// Returns the same test in the nearest configuration that an unpatched kernel can run.
XfstestName mainline_counterpart_of(XfstestName name);
std::string case_name_of_xfstest(const XfstestName& name);

/// Registers a test of the suite in `dir`, and returns the full name of the case. The directory of the file
/// `topology` must have the suite's disk and set-up script. `limit` is in real time. With `may_hang`, the
/// test runs even if a known bug makes it hang.
std::string register_xfstest(const fs::path& dir, const Xfstest& test,
                             const XfstestsConfiguration& configuration, const fs::path& topology,
                             Duration limit, bool may_hang);

}  // namespace o2lab
