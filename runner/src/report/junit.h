// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the results of a run as JUnit XML, for CI systems.
#pragma once

#include <string>

#include "judge/result.h"

namespace o2lab {

/// Returns junit.xml in the format that GitLab and the JUnit plugin of Jenkins read. Each gtest suite becomes
/// a testsuite, in the order in which the suites first ran. A testcase has its time in seconds and its suite
/// as classname. The verdict fail becomes <failure> and error becomes <error>, both with the failure class as
/// type. A skip has its reason. Characters that are illegal in XML 1.0 are replaced.
std::string junit_xml(const RunResult& run);

}  // namespace o2lab
