// SPDX-License-Identifier: GPL-2.0-or-later
// Adds Debian packages to a built image, and modules to a built kernel. Each result is a cached layer.
#pragma once

#include <cstdio>
#include <map>
#include <set>
#include <string>

#include "kernel/builds.h"

namespace o2lab {

/// True if the kernel cannot mount EROFS, so that its read-only disks must be converted to ext4.
bool needs_ext4_disks(const KernelBuild& kernel);
/// Returns the root disk of a node. `kernel` is a result of LayerBuilder::with_mountable_disks().
fs::path root_disk_for(const KernelBuild& kernel, const ImageBuild& image);

/// Builds layers on first use. The methods throw the errors of run_build_script().
class LayerBuilder {
 public:
  /// Unless `progress` is null, each layer that has to be built prints one line there.
  LayerBuilder(fs::path repository, const StopFd& stop, std::FILE* progress)
      : repository_(std::move(repository)), stop_(stop), progress_(progress) {}

  /// Returns `base` with these packages, which is `base` itself for an empty set.
  const ImageBuild& with_packages(const ImageBuild& base, const std::set<std::string>& packages);
  /// Returns `base` with these modules, which is `base` itself for an empty set. Throws ErrorKind::kernel if
  /// the kernel was built from source, and without one of the modules.
  const KernelBuild& with_modules(const KernelBuild& base, const std::set<std::string>& modules);
  /// Returns `base` with its modules and `image` as ext4 if needs_ext4_disks(), and otherwise `base` itself.
  const KernelBuild& with_mountable_disks(const KernelBuild& base, const ImageBuild& image);
  /// Returns an ext4 copy of an EROFS image. `id` identifies the content.
  fs::path ext4_copy_of(const fs::path& erofs, const std::string& id);

  /// Returns the directory of each layer that this object has returned. The key is the path, relative to the
  /// repository, of a copy that is used instead of building the layer. Bundles and remote hosts have such
  /// copies.
  const std::map<fs::path, fs::path>& directories() const { return directories_; }

 private:
  fs::path find_or_build(const fs::path& copy, const char* script, const fs::path& base,
                         const std::set<std::string>& names);

  fs::path repository_;
  const StopFd& stop_;
  std::FILE* progress_;
  std::map<fs::path, fs::path> directories_;
  std::map<fs::path, ImageBuild> images_;
  std::map<fs::path, KernelBuild> kernels_;
};

}  // namespace o2lab
