// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <string>
#include <vector>

#include "caseapi/case_spec.h"
#include "commands/try/patch_answer.h"
#include "commands/try/patch_memory.h"
#include "commands/try/patch_progress.h"
#include "commands/try/posting_kernels.h"
#include "run/strategy.h"
#include "worker/run_options.h"

namespace o2lab {

/// What a kept result depends on beside the run: the case, its topology and the image that it boots.
std::string key_of_case(const RunOptions& run, const RegisteredCase& one);

/// What does a posting break or mend? Turns the trials of PatchTrials into those of labs, and fills in the
/// answer.
class PatchStrategy : public Strategy {
 public:
  struct Options {
    PatchTrials::Options trials;
    std::vector<const RegisteredCase*> cases;
    std::map<std::string, Duration> durations;        ///< as last seen
    bool is_suite = false;                            ///< its results are not kept, as its files may change
    std::vector<std::string> words_to_try_case = {};  ///< see the function of that name
  };
  /// The kernels without and with all patches must compile.
  PatchStrategy(const Options& options, const RunOptions& run, PostingKernels& builds, PatchAnswer& answer,
                const StopFd& stop);

  void begin(WorkerPool& labs) override;
  std::optional<Trial> next(const Trial*) override;
  void take(const Trial& trial, CaseResult& result) override;
  Answer answer(WorkerPool& labs) override;

 private:
  const RegisteredCase& case_named(const std::string& test) const;
  std::vector<std::string> way_to(const Difference& difference);

  const Options options_;
  const RunOptions& run_;
  PostingKernels& builds_;
  PatchAnswer& answer_;
  const StopFd& stop_;
  const PatchMemory memory_;
  const std::vector<ChangedLine> lines_;
  LineProbes probes_;
  PatchTrials trials_;
  PatchProgress progress_;
  const std::function<bool(const std::vector<const RegisteredCase*>&, const RegisteredCase&)> fits_;
  std::vector<const RegisteredCase*> running_;
  std::string probed_;                       ///< name of the kernel with probes; empty if no line takes one
  std::map<std::string, std::string> keys_;  ///< of each case in memory_
  fs::path run_dir_;
  std::vector<PatchTrial> begun_;  ///< by Trial::side
};

}  // namespace o2lab
