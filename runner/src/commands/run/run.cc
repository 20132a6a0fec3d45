// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab run: builds what the selected cases need, and runs them.
#include "commands/run/run.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>

#include "base/error.h"
#include "bugs/expected_failures.h"
#include "caseapi/case_stacks.h"
#include "caseapi/settings.h"
#include "cli/builds/case_requirements.h"
#include "cli/builds/prepare_run.h"
#include "cli/cases/mainline_cases.h"
#include "cli/cases/selection.h"
#include "cli/gtest_flags.h"
#include "cli/setting_options.h"
#include "cli/suite.h"
#include "commands/run/default_selection.h"
#include "commands/run/known_failures.h"
#include "commands/run/omission_strategy.h"
#include "commands/run/resume.h"
#include "commands/run/run_remote.h"
#include "commands/run/run_strategy.h"
#include "commands/run/xfstests_strategy.h"
#include "report/formats/terminal_text.h"
#include "report/outcome.h"
#include "run/admission.h"
#include "run/gtest_front.h"
#include "run/run_trials.h"
#include "script/suite_case.h"
#include "worker/lab_context.h"

namespace o2lab {

namespace {

/// True if a resumed run has nothing left to do. A case that ended with an infrastructure error, or that did
/// not fit into the time budget, must run again.
bool is_run_complete(const Journal& journal) {
  return journal.is_run_finished() && std::ranges::none_of(journal.run().cases, [](const CaseResult& one) {
           return one.verdict == Verdict::error || is_skipped_for_budget(one);
         });
}

/// A retry after a known race would falsify the result of such a run.
bool looks_for_rare_failures(const RunArguments& options) {
  return options.repeat > 1 || testing::GTEST_FLAG(repeat) != 1 || options.until_fail ||
         options.until_confident > 0;
}

void check_options_for_verify(const RunArguments& options) {
  reject_gtest_selection("--known-bugs verify");
  if (!options.against.empty() || !options.suite.empty() || options.runs_xfstests || options.until_fail ||
      options.until_confident > 0 || !options.resume_dir.empty())
    fail(ErrorKind::input,
         "--known-bugs verify chooses its own trials: omit suites, --baseline, --resume and --until-...");
}

int verify_omissions(RunArguments options, const ExpectedFailures& expected, const StopFd& stop) {
  options.run.known_bugs.lists_omitted_steps = true;
  std::vector<std::string> cases;
  for (const RegisteredCase* one : cases_selected_by(options))
    if (const std::string reason = case_skip_reason(options.run, one->spec); reason.empty())
      cases.push_back(one->full_name());
    else
      print_wrapped(stdout, "o2lab: {} is skipped: {}\n", one->full_name(), reason);
  OmissionStrategy strategy(cases, expected, options.repeat);
  return run_trials(strategy, options.run, pool_limits_for(options), stop);
}

}  // namespace

void build_for_arguments(const RunArguments& options, const StopFd& stop) {
  if (!options.resume_dir.empty() || !options.plan.empty()) return;
  build_for_cases(options.run, cases_selected_by(options), stop,
                  options.build_only ? BuildExtent::complete : BuildExtent::minimal);
}

int run_cases(const RunArguments& given, const StopFd& stop) {
  if (given.known_bugs == "verify") check_options_for_verify(given);
  std::optional<ExternalSuite> suite;
  if (!given.suite.empty()) suite.emplace(given, stop);
  RunArguments options = suite ? suite->options() : given;
  if (!suite) fit_default_selection_to_kernel(options, stop);
  options.run.known_bugs.is_strict = options.run.known_bugs.omits_no_step = given.known_bugs == "strict";
  for (const RegisteredCase* one : cases_selected_by(options)) {
    apply_setting_options(options.settings, *one);
    check_script_against_options(one->spec, options.run);
  }
  if (const std::optional<RemoteHost> host = parse_remote_host(options.run.libvirt_uri))
    return run_remote(*host, options, stop);
  if (!options.against.empty()) return run_against(options, stop);
  if (!options.plan.empty() && options.patterns.empty()) {
    print_remark("the plan has no case in leg {} for shard {}", options.leg, options.line.shard.index);
    return 4;
  }
  reject_unknown_patterns(options.patterns);
  if (testing::GTEST_FLAG(list_tests)) return list_cases_with_gtest(cases_selected_by(options));
  assign_kernels_with_options(options.run, cases_selected_by(options), stop);
  if (!options.build_only) check_host_for_run(options.run);
  build_for_arguments(options, stop);
  assign_lockdep_kernel(options.run, cases_selected_by(options));
  assign_kernels_with_modules(options.run, options, stop);
  build_layers_for_cases(options.run, cases_selected_by(options), stop);
  if (options.compares_with_unpatched) prepare_unpatched_comparison(options, stop);
  if (options.build_only) return 0;
  const ExpectedFailures expected = expected_failures_for_run(options);
  if (options.known_bugs == "verify") return verify_omissions(options, expected, stop);
  if (suite)
    set_test_judge([&expected, flavour = options.run.flavour](CaseResult& test) {
      test.flavour = flavour;
      expected.apply_to_result(test);
    });
  ResumeState earlier;
  if (!options.resume_dir.empty()) earlier = load_resume_state(options);
  if (is_run_complete(earlier.journal)) {
    print_remark("{}: nothing is left to run", options.resume_dir);
    return report_finished_run(options.resume_dir);
  }
  RunOptions worker_options = options.run;
  const std::optional<NamedBaseline> baseline =
      options.runs_xfstests ? std::optional(load_xfstests_baseline(options)) : std::nullopt;
  worker_options.is_expected_failure = [&](const CaseResult& result, const fs::path& run_dir) {
    return (baseline && baseline->known_failure(result)) || expected.is_expected_failure(result, run_dir);
  };
  if (!looks_for_rare_failures(options))
    worker_options.find_known_race = [&expected](const CaseResult& result, const fs::path& run_dir) {
      return expected.known_race_in(result, run_dir);
    };
  report_omitted_cases(options);
  const std::unique_ptr<RunStrategy> strategy =
      baseline ? std::make_unique<XfstestsStrategy>(options, expected, *baseline, std::move(earlier),
                                                    pool_limits_for(options), fits_this_host(options.run))
               : std::make_unique<RunStrategy>(options, expected, std::move(earlier),
                                               pool_limits_for(options), fits_this_host(options.run));
  strategy->set_warnings(kernel_warnings_by_case(options.run, cases_selected_by(options)));
  return run_trials(*strategy, worker_options, strategy->limits(), stop);
}

int run_cases_printing_json(RunArguments options, const StopFd& stop) {
  if (testing::GTEST_FLAG(list_tests))
    fail(ErrorKind::input, "--json has no effect with --gtest_list_tests: use {} list --json",
         invoked_program_name());
  // A remote host gets the option --json too, and its output is passed through.
  if (parse_remote_host(options.run.libvirt_uri)) return run_cases(options, stop);
  if (options.run.run_id.empty()) options.run.run_id = new_run_id();
  // GoogleTest and the build scripts write to stdout as well, so the file descriptor itself is redirected.
  std::fflush(stdout);
  const UniqueFd json_out(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0));
  if (!json_out || ::dup2(STDERR_FILENO, STDOUT_FILENO) < 0) fail_errno("redirect stdout");
  const int code = run_cases(options, stop);
  std::fflush(stdout);
  if (::dup2(json_out.get(), STDOUT_FILENO) < 0) fail_errno("restore stdout");
  fmt::print("{}", read_file_or_empty(options.run.results_dir / options.run.run_id / "results.json"));
  std::fflush(stdout);
  return code;
}

}  // namespace o2lab
