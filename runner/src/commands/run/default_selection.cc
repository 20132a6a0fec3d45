// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/default_selection.h"

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "base/text/count_text.h"
#include "caseapi/settings.h"
#include "cli/builds/prepare_run.h"
#include "cli/cases/cases_for_changes.h"
#include "cli/gtest_flags.h"
#include "cli/setting_options.h"
#include "commands/run/run_remote.h"
#include "kernel/build_request.h"
#include "kernel/changed_files.h"
#include "kernel/kernel_abilities.h"
#include "kernel/kernel_request.h"
#include "report/formats/terminal_text.h"

namespace o2lab {

namespace {

std::vector<std::string> changed_files_of_run(const RunOptions& run) {
  return changed_files_of(KernelRef(run.flavour).dir(run.repository));
}

/// True for Debian's configuration and source, with no patches but the lab's. A resumed or remote run has
/// only the build, and not the variables. A variant may have a planted defect.
bool is_known_without_build(const RunOptions& run) {
  const KernelRef kernel(run.flavour);
  return kernel.base().is_debian() ||
         (kernel.name() == "stock" && changed_files_of_run(run).empty() &&
          !KernelRequest::from_variables(effective_variables(run.repository, kernel)).has_patches());
}

bool builds_kernel_later(const RunArguments& options) {
  return !options.against.empty() || last_value_of(options.settings, "Config") != nullptr;
}

/// All shards need the same cases, whatever their clones of the tree contain. The user's own topology may
/// have an image without the stack dlm.
bool can_add_cases(const RunArguments& options) {
  const std::string& topology = options.run.topology;
  return (options.selection == "lab-test" || options.selection == "smoke") && !builds_kernel_later(options) &&
         gtest_shard().total == 1 &&
         (topology.empty() || topology == kAutoTopology || topology == kShortTimeoutsTopology ||
          topology == kKernelDefaultsTopology);
}

void add_cases_on_changed_stack(RunArguments& options) {
  const std::vector<std::string> files = changed_files_of_run(options.run);
  const StackChoice stack = cluster_stack_for_changed_files(files);
  if (!stack.stacks.empty() && can_add_cases(options)) {
    report_omitted_cases(options);
    print_remark("your kernel changes {}, so the run adds the {} cases of --stack {} --fs {}",
                 *std::ranges::find_if(files, is_only_covered_by_dlm_stack),
                 add_cases_to_choice(options, selection_on_stack(options, stack)),
                 fmt::join(stack.stacks, ","), fmt::join(stack.file_systems, ","));
    return;
  }
  // What a tree or a package changes is not always known.
  const bool may_have_changes = !stack.stacks.empty() || KernelRef(options.run.flavour).is_from_files() ||
                                kernel_request().has_source_path() ||
                                (builds_kernel_later(options) && kernel_request().has_patches());
  if (may_have_changes)
    print_remark(
        "this run omits the general cases for fs/gfs2 and fs/dlm: use --fs gfs2, or FS=gfs2 with make");
}

/// The selection smoke must stay short enough to follow each edit.
void add_regression_cases(RunArguments& options) {
  if (options.selection != "lab-test" || !can_add_cases(options)) return;
  const std::vector<std::string> files = changed_files_of_run(options.run);
  std::vector<std::string> names = regression_cases_for_changed_files(files);
  std::erase_if(names, [&](const std::string& name) {
    return !options.file_systems.empty() &&
           std::ranges::count(options.file_systems, find_case(name)->spec.file_system) == 0;
  });
  if (names.empty()) return;
  if (options.patterns.empty()) report_omitted_cases(options);
  print_remark("your kernel changes {}, so the run adds {} from Races.* and Bug.*",
               *std::ranges::find_if(files, is_cluster_code),
               format_count_with_noun(add_cases_to_choice(options, names), "case"));
}

}  // namespace

void fit_default_selection_to_kernel(RunArguments& options, const StopFd& stop) {
  RunOptions& run = options.run;
  if (!options.typed_patterns.empty() || gtest_filter_names_cases() || !options.plan.empty() ||
      options.runs_xfstests || is_known_without_build(run))
    return;
  if (!testing::GTEST_FLAG(list_tests) && options.resume_dir.empty() && !builds_kernel_later(options)) {
    kernel_request().reject_unused_config({run.flavour});
    if (!options.build_only && !parse_remote_host(run.libvirt_uri)) check_host_for_run(run);
    build_for_run(run, stop);
  }
  options.omitted_from_lab_test = cases_omitted_on_kernel(run);
  if (options.file_systems.empty() && options.stacks.empty() && options.storages.empty() &&
      abilities_of(run.repository, run.flavour).lacks_file_system("ocfs2")) {
    run.warnings.emplace_back("the kernel has no ocfs2.ko, so only GFS2 is tested, as with --fs gfs2");
    print_remark("warning: {}", run.warnings.back());
    options.file_systems = {"gfs2"};
  }
  if (!options.file_systems.empty()) {
    options.patterns.clear();
    select_cases_by_cluster_stack(options, run.topology);
  } else if (options.patterns.empty()) {
    add_cases_on_changed_stack(options);
  }
  if (options.stacks.empty() && options.storages.empty()) add_regression_cases(options);
}

}  // namespace o2lab
