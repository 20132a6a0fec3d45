// SPDX-License-Identifier: GPL-2.0-or-later
// The kernels that `o2lab try` compares, and what their builds reveal about the posted patches.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/files/temporary_dir.h"
#include "kernel/changed_functions.h"
#include "kernel/changed_lines.h"
#include "kernel/kernel_builder.h"
#include "kernel/posting.h"

namespace o2lab {

/// A change that exists as a kernel and not as patches, such as a pull request.
struct BuiltChange {
  std::string kernel;
  std::vector<std::string> paths;  ///< the changed files
};

/// The kernels of one posting on one base. Build progress goes to stderr.
class PostingKernels {
 public:
  /// See PostingBase for `base` and `whole_kernel`.
  PostingKernels(KernelBuilder builder, std::string base, bool whole_kernel);

  const fs::path& work_dir() const { return work_dir_.path(); }
  /// Applies the patches to the base. Call it before the methods below.
  PatchFit apply(const Posting& posting);
  /// Replaces apply(). The change counts as one patch, and the base must be the name of a built kernel.
  PatchFit adopt(const BuiltChange& change);
  /// Returns the name of the kernel with the first `patches` patches, and builds it on the first call. Throws
  /// a kernel error with the compiler's message if the patches do not compile.
  const std::string& kernel(size_t patches);
  /// The same with lockdep. The first call may compile a whole kernel.
  const std::string& kernel_with_lockdep(size_t patches);
  /// Builds the base and the kernel with all `patches`, both with those of the lab's fixes that fit both.
  /// Returns the other fixes.
  FixNumbers choose_fixes(size_t patches);
  /// Like kernel(), with the fixes of choose_fixes(). Throws a kernel error if one of them does not fit.
  const std::string& kernel_with_fixes(size_t patches);
  ChangedFunctions changed_functions(size_t patches);
  std::vector<ChangedLine> lines() const;
  /// Returns the compiler warnings that the first `patches` patches add in the changed files.
  std::vector<std::string> new_warnings(size_t patches);

 private:
  std::vector<std::string> warnings(size_t patches);
  /// Returns all fixes that the new kernel lacks.
  FixNumbers build_without_fixes(size_t patches, const FixNumbers& fixes);

  const KernelBuilder builder_;
  const TemporaryDir work_dir_;
  const PostingBase base_;
  std::vector<std::string> changed_paths_;
  bool has_patches_ = true;
  std::map<size_t, std::string> kernels_, kernels_with_lockdep_,
      kernels_with_fixes_;  ///< by number of patches
  FixNumbers left_out_fixes_;
};

}  // namespace o2lab
