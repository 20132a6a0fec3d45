// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the kernels and root images that have been built, and reads what each was built from.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "base/fd.h"

namespace o2lab {

/// The output of kernel-config/build.sh in build/kernel/FLAVOUR.
struct KernelBuild {
  std::string flavour;
  fs::path dir;      ///< the target of the link, so that a rebuild during a run does not affect the run
  fs::path boot;     ///< the kernel image for QEMU: bzImage if there is one, or else vmlinux (PVH boot)
  fs::path initrd;   ///< empty unless the flavour needs one (stock)
  fs::path modules;  ///< modules.erofs
  std::string release;
  unsigned least_memory_mib = 0;  ///< minimum memory of a node
  nlohmann::json info;            ///< build.json; kernel/build_record.h has its fields
  /// the build has the modules of every prefix of its series (build.sh --prefixes)
  bool has_prefixes = false;
};

/// The output of images/build.sh in build/image/FLAVOUR.
struct ImageBuild {
  std::string flavour;
  fs::path dir;
  fs::path root;        ///< root.erofs
  nlohmann::json info;  ///< image.json; kernel/build_record.h has its fields
};

/// Throws an input error for an unknown flavour. Throws an environment error, with the remedy, if the kernel
/// is not built or not readable.
KernelBuild load_kernel(const fs::path& repository, const std::string& flavour);
/// Like load_kernel(), for the build in `dir`. The build gets the name `flavour`, and errors end with
/// `remedy`.
KernelBuild read_kernel(const fs::path& dir, const std::string& flavour, const std::string& remedy);
/// Returns what the kernel was built from, in one line: "Debian 6.12.122 + 53 fixes + 30 membership patches",
/// "Debian 6.12.122, unpatched, debug config", "Linux 7.3.0 from linux-next + mine.patch, lab config".
std::string describe(const KernelBuild& build);
/// Describes a cluster in which the nodes in `others` run other kernels: "…; node2: Debian 6.12.122,
/// unpatched".
std::string describe(const KernelBuild& build, const std::map<int, const KernelBuild*>& others);
/// True if the build applied any patch to its source.
bool has_patches(const KernelBuild& build);
/// Returns "stock" (Debian's prebuilt kernel with the lab's fs/ocfs2). Returns "lab" if only that flavour is
/// built, or, in an installed program, if KERNEL_SRC is a path. Returns "custom" if KERNEL_CONFIG is set.
std::string default_kernel(const fs::path& repository);
/// Returns the value of KERNEL_SRC that selects the source of this build: "6.12", or the path of a tree or
/// tarball.
std::string source_of(const KernelBuild& build);
ImageBuild load_image(const fs::path& repository, const std::string& flavour);
/// True if the source is Linux `version` ("6.12") or later.
bool is_since(const KernelBuild& build, const std::string& version);
/// Returns why this kernel cannot run a case that needs `part` of the series: the build lacks that part, and
/// so does its source tree. Returns an empty string if the kernel has the part, or if its build.json is too
/// old to say.
std::string missing_part_reason(const KernelBuild& build, const std::string& part);
/// Name in earlier releases.
inline std::string lacks_part(const KernelBuild& build, const std::string& part) {
  return missing_part_reason(build, part);
}

/// True if this image has been built. An unknown name is not an error.
bool image_is_built(const fs::path& repository, const std::string& flavour);
/// Returns an error text with a remedy if the flavour is unknown; empty if it is known, whether built or not.
std::string flavour_error(const fs::path& repository, const std::string& flavour);
/// Name in earlier releases.
inline std::string flavour_problem(const fs::path& repository, const std::string& flavour) {
  return flavour_error(repository, flavour);
}
/// True if this kernel has been built. Throws like load_kernel() for an unknown flavour.
bool kernel_is_built(const fs::path& repository, const std::string& flavour);

}  // namespace o2lab
