// SPDX-License-Identifier: GPL-2.0-or-later
// Implements `o2lab run --suite`, which runs an external test suite on the nodes as one case.
#pragma once

#include "cli/run_arguments.h"
#include "suite/suite_image.h"

namespace o2lab {

/// Declares --suite, --on and --timeout. If --suite is given, the arguments after "--" are the suite's
/// command instead of case names.
void add_suite_options(Args& args, RunArguments& options);
/// Throws ErrorKind::input if --suite is given without a command, or together with case names, --stack or
/// --fs.
void validate_suite_options(const RunArguments& options);

/// The user's external suite. The constructor registers the suite as a case and packs its directory into a
/// disk image for the nodes.
class ExternalSuite {
 public:
  /// Throws if the suite's directory cannot be packed (see SuiteImage). Throws ErrorKind::environment if the
  /// "suite" guest image is not built.
  ExternalSuite(const RunArguments& given, const StopFd& stop);
  /// Returns the options passed to the constructor, with the external suite as the only selected case.
  const RunArguments& options() const { return options_; }

 private:
  RunArguments options_;
  const fs::path suite_dir_;
  const SuiteImage image_;
};

}  // namespace o2lab
