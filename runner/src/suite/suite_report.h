// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the test results of an external suite in its output and in the files that it wrote.
#pragma once

#include "base/fd.h"
#include "suite/test_result.h"

namespace o2lab {

/// The files in which the results of a suite may be found.
struct SuiteOutputs {
  fs::path command_output_file;  ///< file with the output of the suite's command
  fs::path written_files_dir;   ///< directory with the files that the suite created or changed; may not exist
  fs::path original_files_dir;  ///< directory with the original versions of those files
};

/// Returns the tests from the first result format that is present, in this order: xfstests, JUnit files, the
/// output of `prove`, TAP.
TestReport read_suite_results(const SuiteOutputs& outputs);

}  // namespace o2lab
