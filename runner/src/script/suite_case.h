// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "caseapi/case_spec.h"
#include "judge/result.h"

namespace o2lab {

/// A program of the user that a case runs on its nodes (`o2lab run --suite`).
struct SuiteProgram {
  fs::path dir;                 ///< its folder, the same path on this host and on the nodes
  std::string command;          ///< for the node's shell, run in that folder
  bool everywhere = false;      ///< on all nodes at the same time instead of node1 alone
  Duration limit = kTimeLimit;  ///< that the command may take
  static constexpr Duration kTimeLimit = 900s;
};

/// Registers the program as a case and returns its full name: Suite.NAME, with NAME from its folder. The case
/// has the nodes and volumes of the topology in this file (SuiteImage::topology()). Each test that the
/// program reports becomes a result of its own: Suite.NAME/TEST (suite/test_result.h). A process has one
/// program.
std::string register_suite(SuiteProgram program, const fs::path& topology);

/// Judges each test by `judge`, as if it were a case, before the case of the program is judged: a test that
/// fails as expected does not fail it.
void judge_tests_by(std::function<void(CaseResult&)> judge);

/// Takes the result of a case followed by those of its tests. Removes the finding of a suite that only sums
/// up its tests ("3 of 40 tests failed: a, b, c"), so that the suite itself fails only by its other findings.
std::vector<CaseResult> without_count_of_tests(std::vector<CaseResult> results);

}  // namespace o2lab
