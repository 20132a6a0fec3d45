// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab bisect --step: builds the commit in the working directory and judges it for `git bisect run`.
#include <fmt/format.h>

#include "base/error.h"
#include "base/files/installed.h"
#include "bugs/bug.h"
#include "cli/cases/selection.h"
#include "commands/bisect/bisect.h"
#include "commands/bisect/bisect_links.h"
#include "commands/bisect/bisect_record.h"
#include "commands/bisect/bisect_step_strategy.h"
#include "kernel/kernel_builder.h"
#include "kernel/kernel_ref.h"
#include "report/formats/terminal_text.h"
#include "run/run_trials.h"
#include "worker/preflight.h"

namespace o2lab {

namespace {

const RegisteredCase& case_by_full_name(const BisectOptions& options) {
  for (const RegisteredCase& one : all_cases())
    if (options.patterns.size() == 1 && one.full_name() == options.patterns.front()) return one;
  fail(ErrorKind::input,
       "o2lab bisect --step CASE: give the full name of one case; `{} list` prints the names",
       invoked_program_name());
}

/// Builds the commit and returns the name of the build; empty if the commit does not compile.
std::string build_commit(const BisectOptions& options, const std::string& flavour, const std::string& link,
                         const StopFd& stop) {
  if (KernelRef(flavour).is_binary())
    fail(ErrorKind::input, "bisect --step: kernel {} is not built from this tree: use --kernel lab", flavour);
  try {
    KernelBuilder(options.run.repository, stop)
        .build_tree(flavour, fs::current_path(), KernelRef(link), stdout);
    return link;
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::kernel) throw;
    print_wrapped(stdout, "o2lab: skipping this commit: {}\n", error.what());
    return {};
  }
}

int judge_commit(const BisectOptions& options, const StopFd& stop) {
  const RegisteredCase& one = case_by_full_name(options);
  // git bisect runs this command for one commit at a time, so there is no known failure to compare with.
  const Symptom& symptom = options.symptom;
  if (symptom == Symptom())
    fail(ErrorKind::input, "o2lab bisect --step: describe the failure with --verdict or --console");
  check_host_requirements(options.run.results_dir);
  require_image(options.run, options.run.topology, one.spec, stop);
  BisectKernelSymlinks links(options.run.repository);
  const std::string link = build_commit(options, effective_flavour(one.spec, options.run.flavour),
                                        links.add_link_for_step("step").name(), stop);
  if (link.empty()) return kBisectInconclusive;
  RunOptions run_options = options.run;
  run_options.flavour = link;
  run_options.max_shrink_tries = 0;
  BisectStepStrategy strategy(one.full_name(), link, options);
  const int code = run_trials(strategy, run_options, {}, stop);
  return code == 3 ? kGitBisectAbort : code;
}

}  // namespace

int run_bisect_step(const BisectOptions& options, const StopFd& stop) {
  try {
    return judge_commit(options, stop);
  } catch (const std::exception& error) {
    print_remark("{}", error.what());
    return kGitBisectAbort;
  }
}

}  // namespace o2lab
