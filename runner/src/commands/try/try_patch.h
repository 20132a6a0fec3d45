// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <vector>

#include "commands/try/patch_strategy.h"
#include "run/worker_pool.h"

namespace o2lab {

struct CasesToTry {
  std::vector<const RegisteredCase*> cases;
  std::map<std::string, size_t> left_out;  ///< see PatchAnswer
  size_t further = 0;
};

inline constexpr const char* kUsualBase = "stock@none";

/// How postings are tried.
struct TrySetup {
  RunOptions run;
  WorkerPool::Limits limits;
  PatchStrategy::Options strategy;
  std::string base;
  bool whole = false;       ///< compile whole kernels
  bool unattended = false;  ///< do not build what changes the build itself
  /// Throws if this host cannot run nodes.
  std::function<void()> make_ready;
  /// Returns the cases for a patch that changes these paths, on the kernel `run.flavour`.
  std::function<CasesToTry(const RunOptions& run, const std::vector<std::string>& paths)> cases;
  std::vector<std::string> typed_options;  ///< those that matter to who repeats it
};

/// The name of a base that was built as `flavour`: with --whole, lab takes the place of stock.
std::string base_as_built(const std::string& base, const std::string& flavour);

/// The arguments of o2lab that try the posting again on a host that has only its file, up to the name of a
/// case.
std::vector<std::string> words_to_try_case(const TrySetup& setup, const std::vector<std::string>& inputs);

/// Reads, applies, builds and runs a posting. `inputs`: files and folders, or - for standard input. Throws an
/// input error for what is no patch.
PatchAnswer try_patch(const TrySetup& setup, const std::vector<std::string>& inputs, const StopFd& stop);

}  // namespace o2lab
