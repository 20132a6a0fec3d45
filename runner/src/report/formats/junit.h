// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the results of a run as JUnit XML, for CI systems.
#pragma once

#include <string>

#include "base/fd.h"
#include "judge/result.h"

namespace o2lab {

/// Returns junit.xml in the format that GitLab and the JUnit plugin of Jenkins read. Each gtest suite becomes
/// a testsuite, in the order in which the suites first ran. A testcase has its time in seconds and its suite
/// as classname. The verdict fail becomes <failure> and error becomes <error>, both with the failure class as
/// type. A skip has its reason. Characters that are illegal in XML 1.0 are replaced.
/// Times are real time. The files of a failed case are listed as attachments below `attachment_dir`.
std::string junit_xml(const RunResult& run, const fs::path& attachment_dir = {});

/// Returns the path by which a CI system finds the run directory. GitLab needs a path relative to
/// $CI_PROJECT_DIR, and Jenkins an absolute one.
fs::path junit_attachment_dir(const fs::path& run_dir);

}  // namespace o2lab
