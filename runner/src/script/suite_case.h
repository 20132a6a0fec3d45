// SPDX-License-Identifier: GPL-2.0-or-later
// Runs a user's external test suite (`o2lab run --suite`) as a case, and turns each of its tests into a
// result.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "caseapi/case_spec.h"
#include "judge/result.h"

namespace o2lab {

/// The external test program that the case runs on its nodes.
struct SuiteProgram {
  fs::path dir;                        ///< the suite's directory, at the same path on host and nodes
  std::string command;                 ///< a shell command, run in that directory
  bool on_all_nodes = false;           ///< run on all nodes in parallel instead of only on node1
  Duration limit = kDefaultTimeLimit;  ///< the time limit of the command
  static constexpr Duration kDefaultTimeLimit = 900s;
};

/// Registers the program as a case and returns its full name, Suite.NAME, with NAME derived from its
/// directory. The file `topology` (SuiteImage::topology()) defines the nodes and volumes. Each test that the
/// program reports becomes a separate result, Suite.NAME/TEST (suite/test_result.h). A process can register
/// only one program.
std::string register_suite(SuiteProgram program, const fs::path& topology);

/// Sets a function that can adjust the result of each test before the suite's case is judged. A test that
/// fails as expected then does not fail the suite.
void set_test_judge(std::function<void(CaseResult&)> judge);

bool is_summary_of_failed_tests(const std::string& text);

/// Removes the summary finding ("3 of 40 tests failed: a, b, c") from a suite's result, so that only its
/// other findings can fail the suite itself. `results` holds the suite's result, followed by the results of
/// its tests.
std::vector<CaseResult> without_summary_finding(std::vector<CaseResult> results);

}  // namespace o2lab
