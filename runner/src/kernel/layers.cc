// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/layers.h"

#include <fmt/ranges.h>

#include "base/error.h"
#include "base/sha256.h"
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
  image.info = nlohmann::json::parse(read_file(image.dir / "image.json"), nullptr, false);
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
  kernel.info["hash"] = base.info.value("hash", "") + "+" + read_file(dir / "hash");
  return kernels_[copy] = std::move(kernel);
}

}  // namespace o2lab
