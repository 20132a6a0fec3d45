// SPDX-License-Identifier: GPL-2.0-or-later
// Implements `o2lab run --suite`, which runs an external test suite on the nodes as one case.
#pragma once

#include "cli/run.h"
#include "suite/suite_image.h"

namespace o2lab {

/// Declares --suite, --on and --timeout. If --suite is given, the arguments after "--" are the suite's
/// command instead of case names.
void add_suite_options(Args& args, RunArguments& options);
/// Throws an input error if a suite has no command, or if cases are named as well.
void check_suite(const RunArguments& options);

/// The user's external suite. The constructor registers the suite as a case and packs its directory into a
/// disk image for the nodes.
class SuiteOfUser {
 public:
  /// Throws as SuiteImage does, and an environment error if there is no image for its nodes.
  SuiteOfUser(const RunArguments& given, const StopFd& stop);
  /// Returns the given options, with the suite as the only selected case.
  const RunArguments& options() const { return options_; }

 private:
  RunArguments options_;
  const fs::path dir_;
  const SuiteImage image_;
};

}  // namespace o2lab
