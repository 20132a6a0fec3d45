// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/host/accel_runs.h"

#include <cstdlib>

#include "base/error.h"
#include "base/installed.h"
#include "base/process.h"
#include "commands/host/accel_comparison.h"
#include "report/outcome.h"
#include "vm/kvm_approval.h"
#include "worker/lab_context.h"

namespace o2lab {

namespace {

RunResult run_under_accelerator(Accel accel, std::vector<std::string> argv, const fs::path& dir,
                                const StopFd& stop) {
  const fs::path results = dir / name_of(accel);
  argv.insert(argv.begin(), {fs::read_symlink("/proc/self/exe"), "run", "--accel", name_of(accel), "--clock",
                             "skip", "--results", results});
  fmt::print("\n== the cases with --accel {}\n", name_of(accel));
  std::fflush(stdout);
  Process process = Process::start({argv, {{kInvokedNameEnvVar, invoked_program_name()}}, {}});
  std::optional<ExitStatus> status;
  while (!status && !stop.raised()) status = process.wait(Deadline::in_host_time(200ms));
  if (!status) {
    process.stop(40s);
    fail(ErrorKind::infra, "the comparison was interrupted");
  }
  if (!fs::exists(results / "latest/results.json"))
    fail(status->code == exit_code(ErrorKind::input) ? ErrorKind::input : ErrorKind::environment,
         "the run with --accel {} has no results: {}", name_of(accel), status->text());
  return read_run(results / "latest");
}

}  // namespace

int run_under_both_accelerators(const RunOptions& options, const std::vector<std::string>& patterns, int jobs,
                                const StopFd& stop) {
  // A part of the default selection must not pass for the whole.
  for (const char* name : {"GTEST_FILTER", "GTEST_REPEAT", "GTEST_TOTAL_SHARDS", "GTEST_SHARD_INDEX"})
    ::unsetenv(name);
  // The lab of the clock checks has set this to a file in its runtime directory, which is gone.
  ::unsetenv("LIBVIRT_LOG_OUTPUTS");
  const KvmApprovalFile file = KvmApprovalFile::of_this_host();
  const fs::path dir = options.results_dir / "accelerators" / new_run_id();
  std::vector<std::string> arguments = patterns;
  arguments.insert(arguments.end(),
                   {"--kernel", options.flavour, "--jobs", jobs == 0 ? "auto" : std::to_string(jobs),
                    "--shrink", "0", "--bundles", "0", "--gtest_brief=1"});
  const RunResult kvm = run_under_accelerator(Accel::kvm, arguments, dir, stop);
  arguments.insert(arguments.end(), {"--seed", std::to_string(kvm.seed)});
  const AccelComparison comparison =
      compare_accelerator_runs(run_under_accelerator(Accel::tcg, arguments, dir, stop), kvm);
  fmt::print("\n{}\n", comparison.table);
  std::fflush(stdout);
  write_file(dir / "comparison.txt", comparison.table + comparison.reason + "\n");
  if (comparison.outcome == AccelComparison::Outcome::inconclusive)
    fail(ErrorKind::environment, "the comparison is inconclusive: {}", comparison.reason);
  const bool is_better = comparison.outcome == AccelComparison::Outcome::kvm_is_better;
  if (patterns.empty()) {
    file.write(is_better, comparison.reason);
    fmt::print("{}\n", file.read().text());
  } else {
    fmt::print("{}; only a comparison without --cases changes --accel auto\n", comparison.reason);
  }
  return is_better ? 0 : 1;
}

}  // namespace o2lab
