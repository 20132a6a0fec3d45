// SPDX-License-Identifier: GPL-2.0-or-later
// Builds a base kernel plus patches. All commands call the kernel build scripts through this class.
#pragma once

#include <cstdio>
#include <optional>
#include <string>
#include <vector>

#include "kernel/build_script.h"
#include "kernel/kernel_ref.h"
#include "kernel/usable_fixes.h"

namespace o2lab {

struct KernelBuild;

/// Tells the scripts that the user has not requested this build, so they do not store its variables.
inline constexpr const char* kOnDemandVariable = "O2LAB_ON_DEMAND";

/// Returns true if the kernel lacks gfs2.ko, because `make lab-test` or `make smoke` did not need it
/// (kernel-config/lib/minimal.sh).
bool has_deferred_modules(const KernelBuild& kernel);

/// A part of a series file: a named group of consecutive patches.
struct SeriesPart {
  std::string name;
  int patch_count = 0;
  std::string title;
};

struct SeriesPatch {
  fs::path file;
  std::string part;  ///< name of the part that has this patch; empty if the series has no parts
};

/// A kernel that has the vmlinux of the whole series, and modules that are built from other patches.
struct ModuleRecipe {
  std::string flavour;
  std::string series_end;                  ///< last part of the series; "none": no part; empty: all parts
  std::vector<std::string> omitted_fixes;  ///< numbers of patches in kernel-config/fixes
  std::vector<fs::path> extra_patches;     ///< applied after the series
  /// The source to use if the user has not set KERNEL_SRC. Empty: the source of the flavour's existing build.
  std::string default_source;
};

/// The kernel to which posted patches are applied. kernel-config/try.sh describes the values.
struct PostingBase {
  std::string name;
  bool whole_kernel = false;  ///< compile vmlinux too, not only the modules
  fs::path work_dir;          ///< holds the applied patches between calls
  std::string flavour = {};   ///< replaces the flavour of `name`, and keeps its source and patches
};

/// Runs the kernel build scripts. Every method throws the errors of run_build_script(), and copies the
/// script's output to `progress` unless that is null. An argument `series` is a value for SERIES of
/// kernel-config/build.sh. If `series` is empty, the environment variable SERIES applies, or else the
/// membership patch series.
class KernelBuilder {
 public:
  /// `source` overrides the environment variable KERNEL_SRC; an empty string acts like an unset variable.
  KernelBuilder(fs::path repository, const StopFd& stop, std::optional<std::string> source = {})
      : repository_(std::move(repository)), stop_(stop), source_(std::move(source)) {}

  const fs::path& repository() const { return repository_; }

  /// Lists the parts of a series. Throws ErrorKind::input if the series has no patch.
  std::vector<SeriesPart> list_parts(const std::string& flavour, const std::string& series) const;
  /// Lists the lab's fixes and the membership patch series, each patch in the version that fits the flavour's
  /// source.
  std::vector<SeriesPatch> list_patches(const std::string& flavour) const;
  /// Lists the files that a series names, without fixes and without choosing versions. If the series is a
  /// mailbox or a directory of patches, remarks about omitted mails go to stderr.
  std::vector<SeriesPatch> list_series_files(const std::string& series) const;

  /// Builds a kernel from the variables of a request (build_request.h).
  void build(const KernelRef& kernel, BuildVariables variables, std::FILE* progress) const;
  /// Builds the modules of every prefix of the series, as KernelRef::with_prefixes() of the flavour. The
  /// first build may take minutes.
  void build_prefixes(const std::string& flavour, const std::string& series, std::FILE* progress) const;
  /// Builds the kernel `link`.with_prefixes() for one step of a bisection. Its module set (prefix) 1 is built
  /// from the first `count` of `patches`; if `count` is 0, use module set 0. Writes a series file into
  /// `work_dir`.
  void build_first_patches(const std::string& flavour, const std::vector<SeriesPatch>& patches, size_t count,
                           const fs::path& work_dir, const KernelRef& link, std::FILE* progress) const;
  void build_modules(const ModuleRecipe& recipe, const KernelRef& link, std::FILE* progress) const;
  /// Builds a kernel tree in the configuration of `flavour`, with no patches but those of its additions.
  void build_tree(const std::string& flavour, const fs::path& tree, const KernelRef& link,
                  std::FILE* progress) const;

  /// Applies the patches that read_posting() wrote to `posting_dir`, and writes applied.json in the work
  /// directory.
  void apply_posting(const PostingBase& base, const fs::path& posting_dir, std::FILE* progress) const;
  /// Builds the base with the first `count` patches of apply_posting(), and returns that kernel.
  KernelRef build_posting(const PostingBase& base, size_t count, std::FILE* progress) const;
  /// Like build_posting() for an unpatched base, with the lab's fixes that fit, except `left_out`.
  KernelRef build_posting_with_fixes(const PostingBase& base, size_t count, const FixNumbers& left_out,
                                     std::FILE* progress) const;
  /// Builds the base without the patches, but compiles each module that they change.
  KernelRef build_base_with_changed_modules(const PostingBase& base, std::FILE* progress) const;

 private:
  /// Returns the source that the caller or the user has chosen; empty if neither has.
  std::string chosen_source() const;
  /// Returns KERNEL and KERNEL_SRC for a build with other patches. The source is the chosen one, or else the
  /// one that was last requested. Throws ErrorKind::input for a kernel without a source.
  BuildVariables source_variables(const std::string& flavour) const;
  std::string run_build_sh(const std::string& mode, BuildVariables variables, const std::string& series,
                           std::FILE* progress) const;
  std::string run_try_sh(const std::string& step, const PostingBase& base, const std::string& argument,
                         std::FILE* progress, BuildVariables variables = {}) const;

  fs::path repository_;
  const StopFd& stop_;
  std::optional<std::string> source_;
};

}  // namespace o2lab
