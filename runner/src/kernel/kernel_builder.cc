// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_builder.h"

#include <fmt/ranges.h>

#include <sstream>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/text/strings.h"
#include "kernel/build_record.h"
#include "kernel/build_request.h"
#include "kernel/builds.h"
#include "kernel/changed_files.h"
#include "kernel/kernel_additions.h"
#include "kernel/kernel_argument.h"
#include "kernel/kernel_request.h"
#include "kernel/source_commit.h"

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

}  // namespace

bool has_deferred_modules(const KernelBuild& kernel) {
  return build_record_of(kernel).has_deferred_modules;
}

std::string KernelBuilder::chosen_source() const {
  return source_.value_or(kernel_request().source);
}

BuildVariables KernelBuilder::source_variables(const std::string& flavour) const {
  const KernelRef base = KernelRef(flavour).base();
  BuildVariables request = requested_variables(repository_, base);
  if (request.contains(kKernelFilesVariable)) request["KERNEL_SRC"] = source_of_built_tree(request);
  preserve_build_request(repository_, base);
  if (has_additions(base)) {
    const bool keeps_source = base.is_external() || chosen_source().empty();
    BuildVariables out{{"KERNEL", request["KERNEL"]},
                       {"KERNEL_SRC", keeps_source ? request["KERNEL_SRC"] : chosen_source()},
                       {"KERNEL_LINK", base.name()}};
    if (request["FIXES"] == kUsableFixes) out["FIXES"] = kUsableFixes;
    return out;
  }
  if (base.is_from_files())
    return {{"KERNEL", "lab"}, {"KERNEL_SRC", request["KERNEL_SRC"]}, {"KERNEL_LINK", base.name()}};
  return {{"KERNEL", flavour},
          {"KERNEL_SRC", chosen_source().empty() ? request["KERNEL_SRC"] : chosen_source()}};
}

std::string KernelBuilder::run_build_sh(const std::string& mode, BuildVariables variables,
                                        const std::string& series, std::FILE* progress) const {
  variables.merge(source_variables(variables.extract("KERNEL").mapped()));
  if (!series.empty()) variables["SERIES"] = fs::absolute(series).native();
  return run_build_script(repository_, {kKernelBuildScript, mode}, variables, stop_, progress);
}

std::string KernelBuilder::run_try_sh(const std::string& step, const PostingBase& base,
                                      const std::string& argument, std::FILE* progress,
                                      BuildVariables variables) const {
  variables.insert({{"WHOLE", base.whole_kernel ? "yes" : "no"}, {"FLAVOUR", base.flavour}});
  if (source_) variables["KERNEL_SRC"] = *source_;
  std::string name = base.name;
  if (const KernelRef typed(name);
      (has_additions(typed) || has_additions(typed.base())) && !fs::exists(name)) {
    const KernelRef kernel = resolve_kernel_argument(name);
    name = kernel.name();
    preserve_build_request(repository_, kernel.base());
    variables.merge(effective_variables(repository_, kernel.base()));
    variables["BASE_FLAVOUR"] = variables["KERNEL"];
  }
  variables.emplace("BASE_FLAVOUR", "");
  return run_patch_script(repository_, {"kernel-config/try.sh", step, name, base.work_dir, argument},
                          variables, stop_, progress);
}

std::vector<SeriesPart> KernelBuilder::list_parts(const std::string& flavour,
                                                  const std::string& series) const {
  std::vector<SeriesPart> parts;
  std::istringstream in(
      run_build_sh("--parts", {{"KERNEL", KernelRef(flavour).base().name()}}, series, nullptr));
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

void KernelBuilder::build(const KernelRef& kernel, BuildVariables variables, std::FILE* progress) const {
  if (kernel.is_from_files() && kernel_request().has_patches())
    fail(
        ErrorKind::input,
        "SERIES={}: a kernel that is given by its path gets no patches: unset SERIES, or give the tree as KERNEL_SRC",
        kernel_request().series);
  std::vector<std::string> command{kKernelBuildScript};
  if (variables.contains(kKernelFilesVariable)) {
    command = split_at(variables[kKernelFilesVariable], '\t');
    command.insert(command.begin(), {"kernel-config/binary.sh", kernel.name()});
    variables = {{"O2LAB_PROGRAM", invoked_program_name()}};
  } else if (kernel.has_variant()) {
    command = {"kernel-config/variant.sh", kernel.with_base(variables["KERNEL"]).name(), kernel.name()};
  } else if (variables.contains(kOnDemandVariable)) {
    variables["KERNEL_LINK"] = kernel.name();
  }
  run_patch_script(repository_, command, variables, stop_, progress);
  // The user's KERNEL_LINK leaves the usual link at an older build.
  if (variables.contains(kOnDemandVariable) || kernel_request().link.empty()) {
    record_source_commit(kernel.dir(repository_));
    record_changed_files(kernel.dir(repository_));
  }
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
  const auto [source, additions] = SourceAndAdditions::split(flavour);
  // Debian's configuration cannot be built from a tree.
  const bool needs_lab = KernelRef(flavour).is_external() || (source == "stock" && !additions.empty());
  run_build_script(repository_, {kKernelBuildScript},
                   request_with({{"KERNEL", needs_lab ? "lab" : source},
                                 {"KERNEL_SRC", tree.native()},
                                 {"SERIES", "none"},
                                 {"KERNEL_LINK", link.name()},
                                 {kOnDemandVariable, "yes"}},
                                additions),
                   stop_, progress);
}

void KernelBuilder::apply_posting(const PostingBase& base, const fs::path& posting_dir,
                                  std::FILE* progress) const {
  run_try_sh("apply", base, posting_dir, progress);
}

static KernelRef kernel_built_by_try_sh(const std::string& output) {
  const std::string line = last_output_line(output);
  return KernelRef(line.substr(line.rfind(' ') + 1));
}

KernelRef KernelBuilder::build_posting(const PostingBase& base, size_t count, std::FILE* progress) const {
  return kernel_built_by_try_sh(run_try_sh("build", base, std::to_string(count), progress));
}

KernelRef KernelBuilder::build_posting_with_fixes(const PostingBase& base, size_t count,
                                                  const FixNumbers& left_out, std::FILE* progress) const {
  return kernel_built_by_try_sh(run_try_sh("build_with_fixes", base, std::to_string(count), progress,
                                           {{kLeaveOutVariable, fix_numbers_text(left_out)}}));
}

KernelRef KernelBuilder::build_base_with_changed_modules(const PostingBase& base, std::FILE* progress) const {
  return kernel_built_by_try_sh(run_try_sh("build", base, "modules", progress));
}

}  // namespace o2lab
