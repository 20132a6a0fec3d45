// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/host/accel_runs.h"

#include <algorithm>
#include <cstdlib>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/temporary_dir.h"
#include "base/process/process.h"
#include "base/text/parse_json.h"
#include "cli/o2lab_program.h"
#include "commands/host/accel_comparison.h"
#include "commands/host/host_check_result.h"
#include "report/outcome.h"
#include "vm/kvm_approval.h"
#include "worker/lab_context.h"

namespace o2lab {

namespace {

class HostComparison {
 public:
  HostComparison(const RunOptions& options, const std::vector<std::string>& patterns, int jobs,
                 const StopFd& stop)
      : options_(options), patterns_(patterns), jobs_(jobs), stop_(stop) {}

  int run() {
    // The build has printed its own error.
    if (const ExitStatus built = run_child(with_cases({"run", "--build-only"})); !built.ok())
      return built.signal == 0 && built.code == exit_code(ErrorKind::input) ? built.code : 3;

    const std::vector<HostCheckResult> checks = check_host_and_clock();
    fmt::print("{}", host_checks_text(checks));
    if (lacks_requirement(checks)) return 3;
    if (std::ranges::none_of(checks, &HostCheckResult::is_clock_check))
      fail(ErrorKind::environment, "the comparison is inconclusive: the clock under KVM was not checked");
    for (const HostCheckResult& one : checks)
      if (one.is_clock_check && one.level != CheckLevel::good)
        return store(false,
                     fmt::format("a check of the clock has failed: {}: {}", one.checked_item, one.text));

    const AccelComparison comparison = compare_runs();
    if (comparison.outcome == AccelComparison::Outcome::inconclusive)
      fail(ErrorKind::environment, "the comparison is inconclusive: {}", comparison.reason);
    const bool is_better = comparison.outcome == AccelComparison::Outcome::kvm_is_better;
    if (patterns_.empty()) return store(is_better, comparison.reason);
    fmt::print("{}; only a comparison without --cases changes --accel auto\n", comparison.reason);
    return is_better ? 0 : 1;
  }

 private:
  std::vector<std::string> with_cases(std::vector<std::string> arguments) const {
    arguments.insert(arguments.end(), patterns_.begin(), patterns_.end());
    arguments.insert(arguments.end(), {"--kernel", options_.flavour});
    return arguments;
  }

  /// `output` gets the standard output, without the messages on the standard error.
  ExitStatus run_child(std::vector<std::string> argv, const fs::path& output = {}) const {
    argv.insert(argv.begin(), o2lab_program());
    if (!output.empty()) argv.insert(argv.begin(), {"sh", "-c", R"(exec "$@" >"$0")", output});
    std::fflush(stdout);
    Process process = Process::start({argv, {{kInvokedNameEnvVar, invoked_program_name()}}, {}});
    while (!stop_.raised())
      if (const std::optional<ExitStatus> status = process.wait(Deadline::in_host_time(200ms)))
        return *status;
    process.stop(40s);
    fail(ErrorKind::infra, "the comparison was interrupted");
  }

  std::vector<HostCheckResult> check_host_and_clock() const {
    const TemporaryDir dir(fs::temp_directory_path());
    const fs::path output = dir.path() / "checks.json";
    const ExitStatus status = run_child(
        {"doctor", "--json", "--kernel", options_.flavour, "--results", options_.results_dir}, output);
    const nlohmann::json checks = try_parse_json(read_file_or_empty(output));
    if (!checks.is_array())
      fail(ErrorKind::environment, "the checks of the host have no results: {}", status.text());
    return host_checks_from_json(checks);
  }

  RunResult run_cases(Accel accel, const std::vector<std::string>& further, const fs::path& dir) const {
    const fs::path results = dir / name_of(accel);
    std::vector<std::string> argv = with_cases(
        {"run", "--accel", name_of(accel), "--clock", "skip", "--results", results, "--jobs",
         jobs_ == 0 ? "auto" : std::to_string(jobs_), "--shrink", "0", "--bundles", "0", "--gtest_brief=1"});
    argv.insert(argv.end(), further.begin(), further.end());
    fmt::print("\n== the cases with --accel {}\n", name_of(accel));
    const ExitStatus status = run_child(argv);
    if (!fs::exists(results / "latest/results.json"))
      fail(status.code == exit_code(ErrorKind::input) ? ErrorKind::input : ErrorKind::environment,
           "the run with --accel {} has no results: {}", name_of(accel), status.text());
    return read_run(results / "latest");
  }

  AccelComparison compare_runs() const {
    const fs::path dir = options_.results_dir / "accelerators" / new_run_id();
    const RunResult kvm = run_cases(Accel::kvm, {}, dir);
    AccelComparison comparison =
        compare_accelerator_runs(run_cases(Accel::tcg, {"--seed", std::to_string(kvm.seed)}, dir), kvm);
    fmt::print("\n{}\n", comparison.table);
    std::fflush(stdout);
    write_file(dir / "comparison.txt", comparison.table + comparison.reason + "\n");
    return comparison;
  }

  /// Returns the exit code.
  int store(bool is_approved, const std::string& reason) const {
    if (options_.flavour != kKnownGoodKernel) {
      fmt::print("{}; only a comparison without --kernel changes --accel auto\n", reason);
      return is_approved ? 0 : 1;
    }
    const KvmApprovals approvals = KvmApprovals::of_this_host();
    approvals.write(is_approved, reason);
    fmt::print("{}\n", approvals.read().text());
    return is_approved ? 0 : 1;
  }

  const RunOptions& options_;
  const std::vector<std::string>& patterns_;
  int jobs_;
  const StopFd& stop_;
};

}  // namespace

int compare_accelerators(const RunOptions& options, const std::vector<std::string>& patterns, int jobs,
                         const StopFd& stop) {
  // A part of the default selection must not pass for the whole.
  for (const char* name : {"GTEST_FILTER", "GTEST_REPEAT", "GTEST_TOTAL_SHARDS", "GTEST_SHARD_INDEX"})
    ::unsetenv(name);
  // These describe the kernel under test.
  if (options.flavour == kKnownGoodKernel)
    for (const char* name : {"KERNEL", "KERNEL_SRC", "KERNEL_CONFIG", "KERNEL_LINK", "SERIES", "FIXES"})
      ::unsetenv(name);
  return HostComparison(options, patterns, jobs, stop).run();
}

}  // namespace o2lab
