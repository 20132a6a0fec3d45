// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/run/default_selection.h"

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "caseapi/settings.h"
#include "cli/cases_for_changes.h"
#include "cli/gtest_flags.h"
#include "cli/prepare_run.h"
#include "cli/setting_options.h"
#include "commands/run/run_remote.h"
#include "kernel/build_request.h"
#include "kernel/changed_files.h"
#include "kernel/kernel_abilities.h"
#include "kernel/kernel_request.h"

namespace o2lab {

namespace {

/// True for Debian's configuration and source, with no patches but the lab's.
bool is_known_without_build(const RunOptions& run) {
  const KernelRef base = KernelRef(run.flavour).base();
  return base.is_debian() ||
         (base.name() == "stock" &&
          !KernelRequest::from_variables(effective_variables(run.repository, base)).has_patches());
}

void select_only_gfs2(RunArguments& options) {
  options.run.warnings.emplace_back("the kernel has no ocfs2.ko, so only GFS2 is tested, as with --fs gfs2");
  fmt::print(stderr, "o2lab: warning: {}\n", options.run.warnings.back());
  options.file_systems = {"gfs2"};
  options.patterns.clear();
  select_cases_by_cluster_stack(options, options.run.topology);
}

void add_cases_for_changed_files(RunArguments& options) {
  const RunOptions& run = options.run;
  if (!options.patterns.empty() || (options.selection != "lab-test" && options.selection != "smoke") ||
      !kernel_is_built(run.repository, run.flavour))
    return;
  const KernelBuild kernel = load_kernel(run.repository, run.flavour);
  const std::vector<std::string> files = changed_files_of(kernel);
  const StackChoice stack = cluster_stack_for_changed_files(files);
  if (!stack.stacks.empty()) {
    report_omitted_cases(options);
    fmt::print(stderr, "o2lab: your kernel changes {}, so the run adds the {} cases of --stack {} --fs {}\n",
               *std::ranges::find_if(files, is_only_covered_by_dlm_stack), add_cases_on_stack(options, stack),
               fmt::join(stack.stacks, ","), fmt::join(stack.file_systems, ","));
  } else if (fs::path(source_of(kernel)).is_absolute()) {
    // The base of a tree or a package is not always known.
    fmt::print(stderr,
               "o2lab: these cases do not test fs/gfs2 or fs/dlm: use --fs gfs2, or FS=gfs2 with make\n");
  }
}

}  // namespace

void fit_default_selection_to_kernel(RunArguments& options, const StopFd& stop) {
  const RunOptions& run = options.run;
  if (!options.typed_patterns.empty() || gtest_filter_names_cases() || !options.plan.empty() ||
      options.runs_xfstests || is_known_without_build(run))
    return;
  if (!testing::GTEST_FLAG(list_tests) && options.resume_dir.empty() && options.against.empty() &&
      last_value_of(options.settings, "Config") == nullptr) {
    kernel_request().reject_unused_config({run.flavour});
    if (!options.build_only && !parse_remote_host(run.libvirt_uri)) check_host_for_run(run);
    build_for_run(run, stop);
  }
  options.omitted_from_lab_test = cases_omitted_on_kernel(run);
  if (!options.file_systems.empty() || !options.stacks.empty() || !options.storages.empty()) return;
  if (abilities_of(run.repository, run.flavour).lacks_file_system("ocfs2"))
    select_only_gfs2(options);
  else
    add_cases_for_changed_files(options);
}

}  // namespace o2lab
