// SPDX-License-Identifier: GPL-2.0-or-later
// Builds the kernels of one investigation, and runs its case on them.
#pragma once

#include "commands/nightly/investigation/investigations.h"
#include "commands/nightly/investigation/kernel_tree.h"

namespace o2lab {

class InvestigationTrials {
 public:
  InvestigationTrials(Night& night, Investigation& investigation);
  InvestigationTrials(const InvestigationTrials&) = delete;
  InvestigationTrials& operator=(const InvestigationTrials&) = delete;
  /// Returns the tree of --git to the commit of the night.
  ~InvestigationTrials();

  KernelTree& tree() { return tree_; }
  /// Runs up to `count` trials in parallel, and returns the results of those that end in time. Throws for an
  /// error of the host.
  std::string run(const std::string& kernel, int count);
  /// Runs `o2lab bisect` on the patches, and adds its answer to the remark. Returns false if the time is up.
  bool bisect_patches();

 private:
  ChildResult build(const std::string& kernel, const fs::path& root);
  ChildCommand trial_command(const std::string& kernel, const fs::path& root, const fs::path& results) const;
  char judge_run(const RunResult& run, const fs::path& root) const;
  char judge(const CaseResult& result) const;

  Night& night_;
  Investigation& investigation_;
  KernelTree tree_;
  fs::path dir_;
  std::map<std::string, Configuration> rows_;  ///< for each kernel that is built
  bool has_moved_tree_ = false;
};

}  // namespace o2lab
