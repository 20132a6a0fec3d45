// SPDX-License-Identifier: GPL-2.0-or-later
// The name of a kernel. This is the only place in the program that parses or composes such names.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

#include "base/fd.h"

namespace o2lab {

/// The Linux version of the kernel named `debian`. Must equal default_version in kernel-config/lib/common.sh.
inline constexpr const char* kDefaultDebianVersion = "6.12";

/// Refers to a kernel by name, whether or not that kernel exists. Users write these forms:
///
///     FLAVOUR           a configuration (stock, lab, debug, ...) with all of the lab's patches
///     FLAVOUR@VARIANT   the same configuration with other patches (kernel-config/variant.sh)
///     @VARIANT          for one node of a case: a variant of the kernel of the other nodes
///     debian[-VERSION]  Debian's binary kernel: 6.1, a package version, or a release as in `uname -r`
///     NAME+ADDITION     that kernel with lockdep, the fixes or another addition (kernel_additions.h)
///
/// kernel_argument.h makes the names tree-… and binary-… for the user's own files.
/// Commands derive further names for their own builds. Every name but @VARIANT is also the name of a link in
/// build/kernel. Names are stored in results and bundles, so their spelling must not change.
class KernelRef {
 public:
  /// Replaces other spellings by the stored one: patched by stock, and 6.1.0-18-amd64 by
  /// debian-6.1.0-18-amd64.
  explicit KernelRef(std::string name);
  /// Returns the name for a source or for a binary kernel in the user's files. `hash` identifies their paths.
  static KernelRef for_files(bool is_source, const std::string& file_name, const std::string& hash);
  /// Returns Debian's unpatched kernel of this Linux version.
  static KernelRef debian(const std::string& version);
  /// Returns the temporary build that the bisection in process `pid` makes for one step.
  static KernelRef for_bisection(pid_t pid, const std::string& step);
  /// Returns the directory with the links to all built kernels.
  static fs::path links_dir(const fs::path& repository);

  const std::string& name() const { return name_; }
  bool operator==(const KernelRef&) const = default;
  /// Returns the link to the build of this kernel. Without an argument, the path is relative to the
  /// repository.
  fs::path dir(const fs::path& repository = {}) const { return links_dir(repository) / name_; }

  /// True if the name has a valid syntax: letters, digits, "-._+~", and at most one "@" that has a
  /// variant after it.
  bool is_well_formed() const;
  /// Returns the kernel without its variant: stock for stock@05.
  KernelRef base() const;
  bool has_variant() const;
  /// Returns "05" for stock@05; empty if there is no variant.
  std::string variant() const;
  /// True for the form @VARIANT, which needs resolved_for().
  bool is_relative() const;
  bool is_debian() const { return !debian_version().empty(); }
  /// True for debian-ANYTHING, even if ANYTHING is not a version.
  bool has_debian_version_suffix() const;
  /// Returns "7.3" for debian-7.3 and kDefaultDebianVersion for debian; empty for any other kernel.
  std::string debian_version() const;
  /// True for the flavours with a configuration from the user, custom and custom-HASH, and their variants.
  bool is_custom() const;
  /// True for stock, lab and the other flavours, without a variant.
  bool is_flavour() const;
  /// True for the names of for_files().
  bool is_from_files() const;
  /// True if the lab compiles nothing of this kernel.
  bool is_binary() const;
  /// True for a kernel that is tested as the user has it, with no patches but those of its additions.
  bool is_external() const;
  /// Returns the process ID in a name that for_bisection() made; empty for any other kernel.
  std::optional<pid_t> bisection_pid() const;

  /// Returns this name with "@" and `variant` appended.
  KernelRef with_variant(const std::string& variant) const;
  /// Returns this name with another flavour and the same variant.
  KernelRef with_base(const std::string& flavour) const;
  /// Resolves @VARIANT for a case that runs on `case_kernel`. Returns any other name unchanged.
  KernelRef resolved_for(const KernelRef& case_kernel) const;
  /// Returns the build that has the modules of every prefix of the series (kernel-config/lib/prefixes.sh).
  KernelRef with_prefixes() const;
  /// Returns the copy of this kernel in which `o2lab try` sets kprobes on the changed lines.
  KernelRef with_probes() const;
  /// Returns the build of `o2lab repro` that has the bug (`bad`), or the build that does not.
  KernelRef for_bug(const std::string& bug_id, bool bad) const;

 private:
  std::string name_;
};

inline bool is_debian_name(const std::string& name) {
  return KernelRef(name).is_debian();
}

}  // namespace o2lab
