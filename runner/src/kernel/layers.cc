// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/layers.h"

#include <fmt/ranges.h>

#include "base/error.h"
#include "base/files/sha256.h"
#include "base/text/parse_json.h"
#include "kernel/build_record.h"
#include "kernel/build_script.h"

namespace o2lab {

namespace {

fs::path layer_copy_path(const char* kind, const std::string& flavour, const std::set<std::string>& names) {
  return fmt::format("build/layers/{}-{}-{:.12}", kind, flavour,
                     sha256_of(fmt::format("{}", fmt::join(names, " "))));
}

}  // namespace

fs::path LayerBuilder::find_or_build(const fs::path& copy, const char* script, const fs::path& base,
                                     const std::set<std::string>& names) {
  std::error_code ignored;
  if (fs::is_directory(repository_ / copy, ignored)) return directories_[copy] = repository_ / copy;
  std::vector<std::string> command{script, base.native()};
  command.insert(command.end(), names.begin(), names.end());
  const std::string output = run_patch_script(repository_, command, {}, stop_, nullptr);
  const std::string line = last_output_line(output);
  if (progress_ != nullptr) fmt::print(progress_, "{}", output.substr(0, output.rfind(line)));
  return directories_[copy] = line.substr(line.find('/'));
}

const ImageBuild& LayerBuilder::with_packages(const ImageBuild& base, const std::set<std::string>& packages) {
  if (packages.empty()) return base;
  const fs::path copy = layer_copy_path("packages", base.flavour, packages);
  if (const auto known = images_.find(copy); known != images_.end()) return known->second;
  ImageBuild image = base;
  image.dir = find_or_build(copy, "images/layer/build.sh", base.dir, packages);
  image.root = image.dir / "root.erofs";
  image.info = try_parse_json(read_file(image.dir / "image.json"));
  if (!image.info.is_object())
    fail(ErrorKind::environment, "{}: the layer is damaged: remove this directory", image.dir.native());
  return images_[copy] = std::move(image);
}

const KernelBuild& LayerBuilder::with_modules(const KernelBuild& base, const std::set<std::string>& modules) {
  if (modules.empty()) return base;
  const fs::path copy = layer_copy_path("modules", base.flavour, modules);
  if (const auto known = kernels_.find(copy); known != kernels_.end()) return known->second;
  const fs::path dir = find_or_build(copy, "kernel-config/add-modules.sh", base.dir, modules);
  KernelBuild kernel = base;
  kernel.modules = dir / "modules.erofs";
  // The hash is part of the checkpoint key.
  kernel.info["hash"] = build_record_of(base).hash + "+" + read_file(dir / "hash");
  return kernels_[copy] = std::move(kernel);
}

bool needs_ext4_disks(const KernelBuild& kernel) {
  return build_record_of(kernel).disk_format == "ext4";
}

fs::path root_disk_for(const KernelBuild& kernel, const ImageBuild& image) {
  return build_record_of(kernel).root_disk.value_or(image.root.native());
}

fs::path LayerBuilder::ext4_copy_of(const fs::path& erofs, const std::string& id) {
  return find_or_build(layer_copy_path("ext4", erofs.stem(), {id}), "images/layer/ext4.sh", erofs, {}) /
         "disk.ext4";
}

const KernelBuild& LayerBuilder::with_mountable_disks(const KernelBuild& base, const ImageBuild& image) {
  if (!needs_ext4_disks(base)) return base;
  const std::string kernel_hash = build_record_of(base).hash, image_hash = image_record_of(image).hash;
  const fs::path key = layer_copy_path("ext4", base.flavour, {kernel_hash, image_hash});
  if (const auto known = kernels_.find(key); known != kernels_.end()) return known->second;
  KernelBuild kernel = base;
  kernel.modules = ext4_copy_of(base.modules, kernel_hash);
  const fs::path root = ext4_copy_of(image.root, image_hash);
  const std::string root_hash = read_file(root.parent_path() / "hash");
  kernel.info["root_disk"] = root.native();
  kernel.info["root_disk_hash"] = root_hash;
  kernel.info["hash"] =
      fmt::format("{}+{}+{}", kernel_hash, read_file(kernel.modules.parent_path() / "hash"), root_hash);
  return kernels_[key] = std::move(kernel);
}

}  // namespace o2lab
