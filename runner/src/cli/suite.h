// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "cli/run.h"
#include "suite/suite_image.h"

namespace o2lab {

/// --suite and what belongs to it, for `o2lab run`. With it, the words behind -- are its command and no
/// cases.
void add_suite_options(Args& args, RunArguments& options);
/// Throws an input error if a suite has no command, or if cases are named as well.
void check_suite(const RunArguments& options);

/// The suite that the user gave, registered as a case, and its folder as a disk for the nodes.
class SuiteOfUser {
 public:
  /// Throws as SuiteImage does, and an environment error if there is no image for its nodes.
  SuiteOfUser(const RunArguments& given, const StopFd& stop);
  /// The given options, with this case as the only one.
  const RunArguments& options() const { return options_; }

 private:
  RunArguments options_;
  const fs::path dir_;
  const SuiteImage image_;
};

}  // namespace o2lab
