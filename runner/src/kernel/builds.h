// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "base/fd.h"

namespace o2lab {

/// The output of kernel-config/build.sh in build/kernel/FLAVOUR.
struct KernelBuild {
  std::string flavour;
  fs::path dir;      ///< resolved path, so that a rebuild during a run changes nothing in it
  fs::path boot;     ///< image for QEMU: bzImage where there is one, else vmlinux by PVH
  fs::path initrd;   ///< empty unless the flavour needs one (stock)
  fs::path modules;  ///< modules.erofs
  std::string release;
  unsigned least_memory_mib = 0;  ///< minimum for a node
  nlohmann::json info;            ///< build.json: source version, series, hash, build ids
  bool has_prefixes = false;  ///< it holds the modules of every prefix of its series (build.sh --prefixes)
};

/// The output of images/build.sh in build/image/FLAVOUR.
struct ImageBuild {
  std::string flavour;
  fs::path dir;
  fs::path root;  ///< root.erofs
  nlohmann::json info;
};

/// Throws input for an unknown flavour, environment with the remedy for one that is not built or not
/// readable.
KernelBuild load_kernel(const fs::path& repository, const std::string& flavour);
/// The same for the folder `dir`, the target of a link in build/kernel; the build gets the name `flavour`.
KernelBuild read_kernel(const fs::path& dir, const std::string& flavour, const std::string& remedy);
/// What the kernel was built from, in one line: "Debian 6.12.122 + 53 fixes + 30 membership patches", "Debian
/// 6.12.122, unpatched, debug config", "Linux 7.3.0 from linux-next + mine.patch, lab config".
std::string describe(const KernelBuild& build);
/// The same for a cluster in which the nodes of `others` run other kernels: "…; node2: Debian 6.12.122,
/// unpatched".
std::string describe(const KernelBuild& build, const std::map<int, const KernelBuild*>& others);
/// Whether the build applied any patch to its source.
bool has_patches(const KernelBuild& build);
/// "stock" (Debian's ready-made kernel with our fs/ocfs2), or "lab" if only that is built.
std::string default_kernel(const fs::path& repository);
/// The value of KERNEL_SRC that builds from the same source again: "6.12", or the path of a tree or tarball.
std::string source_of(const KernelBuild& build);
ImageBuild load_image(const fs::path& repository, const std::string& flavour);
/// Whether the source is Linux `version` ("6.12") or later.
bool is_since(const KernelBuild& build, const std::string& version);
/// Why this kernel cannot run a case that needs `part` of the series: build.json says that it was built
/// without that part, or from a source tree that does not have it. Empty when the part is there, or when an
/// older build does not say.
std::string lacks_part(const KernelBuild& build, const std::string& part);

/// Whether this image is built here; unknown names are allowed.
bool image_is_built(const fs::path& repository, const std::string& flavour);
/// Why there is no such flavour, and what to do; empty if there is one, built or not.
std::string flavour_problem(const fs::path& repository, const std::string& flavour);
/// Whether the flavour is built here; throws like load_kernel for an unknown flavour.
bool kernel_is_built(const fs::path& repository, const std::string& flavour);

}  // namespace o2lab
