// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_builder.h"

#include <fmt/ranges.h>

#include <cstdlib>
#include <sstream>

#include "base/error.h"
#include "base/strings.h"
#include "kernel/builds.h"

namespace o2lab {

namespace {

constexpr const char* kKernelBuildScript = "kernel-config/build.sh";

/// Parses lines of the form "PART<TAB>/PATH". Any other line is a remark of the script and goes to stderr.
std::vector<SeriesPatch> parse_patch_list(const std::string& output) {
  std::vector<SeriesPatch> patches;
  for (const std::string& line : split_lines(output)) {
    if (const size_t tab = line.find("\t/"); tab != std::string::npos)
      patches.push_back({line.substr(tab + 1), line.substr(0, tab)});
    else
      fmt::print(stderr, "{}\n", line);
  }
  return patches;
}

/// Returns the KERNEL_SRC that builds from the same source again, which may be newer than the recorded one.
std::string source_for_rebuild(const KernelBuild& build) {
  const nlohmann::json source = build.info.value("source", nlohmann::json::object());
  const std::string recorded = source.value("recorded", "");
  const std::string version = source.value("version", "");
  return source_of(build) + (recorded.empty() || recorded == version ? "" : "@" + version);
}

}  // namespace

bool has_deferred_modules(const KernelBuild& kernel) {
  return kernel.info.contains("deferred");
}

std::string KernelBuilder::chosen_source() const {
  const char* from_environment = std::getenv("KERNEL_SRC");
  return source_.value_or(from_environment == nullptr ? "" : from_environment);
}

BuildVariables KernelBuilder::source_variables(const std::string& flavour) const {
  std::string source = chosen_source();
  const KernelRef base = KernelRef(flavour).base();
  if (source.empty() && fs::exists(base.dir(repository_) / "build.json"))
    source = source_for_rebuild(load_kernel(repository_, base.name()));
  if (source.empty() && !source_) return {};
  return {{"KERNEL_SRC", source}};
}

std::string KernelBuilder::run_build_sh(const std::string& mode, BuildVariables variables,
                                        const std::string& series, std::FILE* progress) const {
  variables.merge(
      source_variables(variables.contains("KERNEL") ? variables["KERNEL"] : default_kernel(repository_)));
  if (!series.empty()) variables["SERIES"] = fs::absolute(series).native();
  return run_build_script(repository_, {kKernelBuildScript, mode}, variables, stop_, progress);
}

std::string KernelBuilder::run_try_sh(const std::string& step, const PostingBase& base,
                                      const std::string& argument, std::FILE* progress) const {
  BuildVariables variables{{"WHOLE", base.whole_kernel ? "yes" : "no"}};
  if (source_) variables["KERNEL_SRC"] = *source_;
  return run_patch_script(repository_, {"kernel-config/try.sh", step, base.name, base.work_dir, argument},
                          variables, stop_, progress);
}

std::vector<SeriesPart> KernelBuilder::list_parts(const std::string& series) const {
  std::vector<SeriesPart> parts;
  std::istringstream in(run_build_sh("--parts", {}, series, nullptr));
  SeriesPart part;
  while (std::getline(in, part.name, '\t') && in >> part.patch_count && in.ignore() &&
         std::getline(in, part.title))
    parts.push_back(part);
  if (parts.empty()) fail(ErrorKind::input, "the series has no patches, so there is nothing to test");
  return parts;
}

std::vector<SeriesPatch> KernelBuilder::list_patches(const std::string& flavour) const {
  return parse_patch_list(run_build_sh("--patches", {{"KERNEL", flavour}}, "", nullptr));
}

std::vector<SeriesPatch> KernelBuilder::list_series_files(const std::string& series) const {
  return parse_patch_list(run_patch_script(repository_, {kKernelBuildScript, "--entries"},
                                           {{"SERIES", fs::absolute(series).native()}}, stop_, nullptr));
}

void KernelBuilder::build(const KernelRef& kernel, std::FILE* progress) const {
  if (kernel.has_variant()) {
    run_build_script(repository_, {"kernel-config/variant.sh", kernel.name()},
                     source_variables(kernel.name()), stop_, progress);
    return;
  }
  // A flavour custom-HASH keeps the source of the kernel from which it was derived.
  BuildVariables variables =
      kernel.name().starts_with("custom-") ? source_variables(kernel.name()) : BuildVariables();
  variables["KERNEL"] = kernel.name();
  if (source_) variables["KERNEL_SRC"] = *source_;
  run_build_script(repository_, {kKernelBuildScript}, variables, stop_, progress);
}

void KernelBuilder::build_deferred_modules(const KernelBuild& kernel, std::FILE* progress) const {
  run_build_script(repository_, {kKernelBuildScript},
                   {{"KERNEL", "stock"},
                    {"KERNEL_LINK", kernel.flavour},
                    {"KERNEL_SRC", source_for_rebuild(kernel)},
                    {"SERIES", kernel.info.value("series", "")},
                    {"FIXES", "all"},
                    {"O2LAB_MINIMAL", ""}},
                   stop_, progress);
}

void KernelBuilder::build_prefixes(const std::string& flavour, const std::string& series,
                                   std::FILE* progress) const {
  run_build_sh("--prefixes", {{"KERNEL", flavour}}, series, progress);
}

void KernelBuilder::build_first_patches(const std::string& flavour, const std::vector<SeriesPatch>& patches,
                                        size_t count, const fs::path& work_dir, const KernelRef& link,
                                        std::FILE* progress) const {
  // All prefixes of a series share the vmlinux of the whole series. A series file with two parts, split after
  // `count` patches, is therefore enough to get the modules. build.sh recognises the first line.
  std::string text = "# every prefix has the fixes\n";
  for (size_t i = 0; i < patches.size(); ++i) {
    if (i == 0) text += count == 0 ? "# part all: all\n" : "# part here: up to this step\n";
    if (i == count && count > 0) text += "# part rest: the rest\n";
    text += patches[i].file.native() + "\n";
  }
  std::error_code ignored;
  fs::create_directories(work_dir, ignored);
  const fs::path series = work_dir / fmt::format("series-{}", count);
  write_file(series, text);
  run_build_sh("--prefixes", {{"KERNEL", flavour}, {"KERNEL_LINK", link.name()}}, series, progress);
}

void KernelBuilder::build_modules(const ModuleRecipe& recipe, const KernelRef& link,
                                  std::FILE* progress) const {
  std::string patches;
  for (const fs::path& patch : recipe.extra_patches) patches += (patches.empty() ? "" : " ") + patch.native();
  BuildVariables variables{{"KERNEL", recipe.flavour},
                           {"KERNEL_LINK", link.name()},
                           {"SERIES_END", recipe.series_end},
                           {"PATCHES", patches},
                           {"WITHOUT", fmt::format("{}", fmt::join(recipe.omitted_fixes, " "))}};
  if (!recipe.default_source.empty() && chosen_source().empty())
    variables["KERNEL_SRC"] = recipe.default_source;
  run_build_sh("--modules", std::move(variables), "", progress);
}

void KernelBuilder::build_tree(const std::string& flavour, const fs::path& tree, const KernelRef& link,
                               std::FILE* progress) const {
  run_build_script(
      repository_, {kKernelBuildScript},
      {{"KERNEL", flavour}, {"KERNEL_SRC", tree.native()}, {"SERIES", "none"}, {"KERNEL_LINK", link.name()}},
      stop_, progress);
}

void KernelBuilder::apply_posting(const PostingBase& base, const fs::path& posting_dir,
                                  std::FILE* progress) const {
  run_try_sh("apply", base, posting_dir, progress);
}

KernelRef KernelBuilder::build_posting(const PostingBase& base, size_t count, std::FILE* progress) const {
  const std::string line = last_output_line(run_try_sh("build", base, std::to_string(count), progress));
  return KernelRef(line.substr(line.rfind(' ') + 1));
}

}  // namespace o2lab
