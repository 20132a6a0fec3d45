// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab fuzz: parses the options, and builds the kernels.
#include <unistd.h>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/text/user_text.h"
#include "bugs/kernel_bugs.h"
#include "campaign/fuzz_strategy.h"
#include "cli/builds/prepare_run.h"
#include "cli/command.h"
#include "cli/duration_option.h"
#include "cli/known_bugs_option.h"
#include "kernel/kernel_ref.h"
#include "run/kernel_choice.h"
#include "stack/file_systems.h"
#include "stack/stack.h"
#include "worker/lab_control.h"
#include "worker/lab_record.h"

namespace o2lab {

namespace {

constexpr const char* kNoReference = "none";

struct FuzzArguments {
  RunOptions run = default_run_options();
  std::optional<Duration> time;
  std::string file_system = kDefaultFileSystem;
  std::string against;
  fs::path known_file;
  fs::path resume_dir;
  int jobs = 0;
  int nodes = 2;
  bool until_fail = false;
  std::string lab;
};

/// Implements fuzz_program of lab/steps.bash.
int send_program_to_lab(const std::string& lab) {
  std::string saved;
  read_within_limit(UniqueFd(::dup(STDIN_FILENO)), "standard input", size_limit::kSource, saved);
  const std::string program = normalize_user_text(saved);
  for (const std::string& line : send_lab_request(
           find_lab(lab, repository_root()).ssh_user_key_file.parent_path(), {{"fuzz_program", program}}))
    fmt::print("{}\n", line);
  return 0;
}

std::string reference_kernel_for(const FuzzArguments& arguments) {
  if (arguments.against == kNoReference) return "";
  if (!arguments.against.empty()) {
    if (const std::string error = flavour_error(arguments.run.repository, arguments.against); !error.empty())
      fail(ErrorKind::input, "--baseline {}: {}", arguments.against, error);
    return arguments.against;
  }
  const KernelRef kernel(arguments.run.flavour);
  return kernel.is_external() || kernel.variant() == "none" ? "" : kernel.base().with_variant("none").name();
}

int run_fuzz(const FuzzArguments& arguments, FuzzState state, const StopFd& stop) {
  RunOptions run = arguments.run;
  std::vector<KnownFuzzBug> known;
  if (!arguments.known_file.empty()) known = load_known_fuzz_bugs(arguments.known_file);
  const std::string& stack = file_system_named(state.settings.file_system).default_stack;
  const std::string image = stack.empty() ? "default" : stack_named(stack).image;
  prepare_run(run, stop, image);
  load_image(run.repository, image);
  const std::string reference = state.settings.reference;
  ensure_kernel_built(run.repository, run.flavour, stop, stdout);
  if (!reference.empty()) ensure_kernel_built(run.repository, reference, stop, stdout);
  const KernelBuild kernel = load_kernel(run.repository, run.flavour);
  run.known_bugs.is_strict = state.settings.is_strict;
  if (!reference.empty()) run.known_bugs.reference = load_kernel(run.repository, reference);
  std::error_code ignored;
  if (arguments.known_file.empty() ||
      fs::equivalent(arguments.known_file, run.repository / "cases/fuzz-known.toml", ignored))
    known = known_fuzz_bugs_of(bugs_of_kernel(kernel, run.repository, run.known_bugs).possible);
  FuzzStrategy strategy(
      run, std::move(state),
      {std::move(known), kernel, kernel_name_for_users(reference), stdout, arguments.until_fail});
  return run_fuzz_strategy(strategy, run, arguments.jobs, stop);
}

}  // namespace

int fuzz_command(Args& args) {
  FuzzArguments arguments;
  RunOptions& run = arguments.run;
  add_duration_option(
      args, "--budget", arguments.time,
      "Search for this much real time, such as 90s, 10m or 1h30m. Findings are still shrunk and confirmed after that")
      .shows_default("10m");
  args.add_flag("--until-fail", arguments.until_fail,
                "End the search at the first finding that is not a known bug");
  args.add("--fs", arguments.file_system, "File system: ocfs2 on o2cb, or gfs2 on dlm")
      .checked_by([](std::string& name) { return file_system_name_error(name); })
      .shows_default();
  add_kernel_option(args, run.flavour);
  args.add("--baseline", arguments.against,
           "Also try each finding on this kernel, or on none. Default: the unpatched kernel, FLAVOUR@none")
      .checked_by(kernel_option_error)
      .shows_type("KERNEL");
  add_jobs_option(args, arguments.jobs, "Search in N labs");
  const Args::Option nodes =
      args.add(
              "--nodes", arguments.nodes,
              "Nodes in each lab. A volume is mounted on one of them or on all. Failovers need 3. Default: 3, of which only failovers use all")
          .in_range(2, kMaxFuzzNodes);
  args.add("--seed", run.seed, "Seed of the volumes and programs. Default: derived from the clock");
  args.add(
          "--known-failures", arguments.known_file,
          "File that lists the known failures, in the format of cases/fuzz-known.toml. Default: that file, and the bugs in cases/bugs")
      .existing_file();
  add_known_bugs_option(args, run.known_bugs).excludes(args.declared_option("--known-failures"));
  const Args::Option resume =
      args.add("--resume", arguments.resume_dir,
               "Continue the run in this directory, in a new run directory. --budget sets a new total time")
          .shows_type("DIR");
  for (const char* other : {"--fs", "--kernel", "--baseline", "--seed", "--nodes"})
    resume.excludes(args.declared_option(other));
  add_host_options(args, run);
  args.add("--lab", arguments.lab, "Run the program on standard input in this lab").group("");
  args.set_help_footer(
      R"(Runs random programs of file system calls on the nodes and compares the results with a model. Each
finding is shrunk, confirmed on new nodes and written to findings/NAME/ in the run directory: steps.sh,
bug.toml and report.txt. With one --seed, GTEST_TOTAL_SHARDS and GTEST_SHARD_INDEX give each host other programs.
Exit: 0 no findings but those of known bugs, 1 a new finding, 3 host error, 4 no program ran.
  o2lab fuzz --budget 1h
  o2lab fuzz --fs gfs2 --budget 10m
  o2lab run results/latest/findings/NAME/steps.sh)");
  if (!args.parse()) return 0;
  if (!arguments.lab.empty()) return send_program_to_lab(arguments.lab);
  if (arguments.time && *arguments.time <= Duration::zero())
    fail(ErrorKind::input, "--budget: must be positive, such as 90s, 10m or 1h");

  FuzzState state;
  if (resume.was_given()) {
    state = FuzzState::load(arguments.resume_dir);
    run.flavour = state.settings.kernel;
    run.seed = state.settings.seed;
  }
  normalize_run_options(run, args.command_line());
  run.warnings = warn_of_unused_variables({run.flavour});
  const Shard& shard = args.command_line().shard;
  if (!resume.was_given())
    state.settings = {
        arguments.file_system, run.flavour,    reference_kernel_for(arguments), run.seed, 600, shard.index,
        shard.total,           arguments.nodes};
  if (!resume.was_given())
    state.settings.has_failovers = !nodes.was_given() || arguments.nodes >= kMinFailoverNodes;
  if (run.known_bugs.is_strict) state.settings.is_strict = true;
  if (arguments.time) state.settings.seconds = to_seconds(*arguments.time);
  if (resume.was_given() && state.elapsed_seconds >= state.settings.seconds && state.suspects.empty() &&
      state.bugs.empty())
    fail(ErrorKind::input,
         "--resume {}: the run has already searched for {:.0f} s: set a longer total with --budget",
         arguments.resume_dir.native(), state.elapsed_seconds);
  return run_supervised([&](const StopFd& stop) { return run_fuzz(arguments, state, stop); });
}

}  // namespace o2lab
