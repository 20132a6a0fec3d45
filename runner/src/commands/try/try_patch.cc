// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/try_patch.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <thread>

#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/input_limits.h"
#include "base/shell_words.h"
#include "base/text/count_text.h"
#include "bugs/kernel_bugs.h"
#include "campaign/fuzz_trials.h"
#include "caseapi/case_stacks.h"
#include "commands/try/call_distances.h"
#include "commands/try/patch_fuzzer.h"
#include "commands/try/patch_sweeper.h"
#include "commands/try/posting_kernels.h"
#include "kernel/build_record.h"
#include "kernel/builds.h"
#include "kernel/kernel_ref.h"
#include "kernel/lockdep_build.h"
#include "run/admission.h"
#include "run/run_trials.h"

namespace o2lab {

namespace {

/// Reads a pipe or standard input to its end. The build scripts cannot open the pipes of this process, so
/// they get a copy.
std::string read_pipe(const std::string& input, const StopFd& stop) {
  const UniqueFd fd(input == "-" ? ::dup(STDIN_FILENO) : ::open(input.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd || ::isatty(fd.get()) == 1)
    fail(ErrorKind::input, "{}: neither a pipe nor a file: use, for example, b4 am -o- ID | {} try -", input,
         invoked_program_name());
  std::string text;
  std::array<char, 65536> bytes{};
  // Reading stops just above the limit, and kernel-config/mail.sh reports the error.
  while (text.size() <= size_limit::kSource.max_bytes) {
    std::array<pollfd, 2> wake{{{fd.get(), POLLIN, 0}, {stop.get(), POLLIN, 0}}};
    if (::poll(wake.data(), wake.size(), -1) < 0) continue;
    if (stop.raised()) fail(ErrorKind::infra, "interrupted while reading the patch");
    const ssize_t count = ::read(fd.get(), bytes.data(), bytes.size());
    if (count < 0) fail_errno("read " + input);
    if (count == 0) break;
    text.append(bytes.data(), static_cast<size_t>(count));
  }
  return text;
}

Posting read_inputs(const fs::path& repository, std::vector<std::string> inputs, const fs::path& scratch,
                    const StopFd& stop) {
  int pipes = 0;
  for (std::string& input : inputs) {
    std::error_code ignored;
    if (input != "-" && !fs::is_fifo(input, ignored)) continue;
    const fs::path copy =
        scratch / (input == "-" && pipes == 0 ? "standard input" : fmt::format("pipe {}", pipes + 1));
    ++pipes;
    write_file(copy, read_pipe(input, stop));
    input = copy;
  }
  try {
    return read_posting(repository, inputs, scratch / "mail", stop);
  } catch (const Error& error) {
    const std::string text = error.what(), prefix = scratch.native() + "/";
    throw Error(error.kind(), text.starts_with(prefix) ? text.substr(prefix.size()) : text);
  }
}

/// Extracts the compiler's message from a build error, without the paths of this host.
std::string compiler_message(std::string text) {
  text = text.substr(0, text.rfind(" (log "));
  if (const size_t stage = text.find(" failed: "); stage != std::string::npos) text.erase(0, stage + 9);
  constexpr std::string_view kWorkCopy = "/src/";
  if (const size_t at = text.rfind(kWorkCopy, text.find(": ")); at != std::string::npos)
    text.erase(0, at + kWorkCopy.size());
  return text;
}

/// Replaces the name try-HASH by the flavour, because that name does not reveal an instrumented, slow kernel.
RunOptions with_real_flavour(RunOptions run) {
  run.flavour = build_record_of(load_kernel(run.repository, run.flavour)).flavour.value_or(run.flavour);
  return run;
}

/// Makes a copy of the kernel with all `patches` that has kprobes on the changed lines, if any line can have
/// one.
PatchStrategy::Kernels prepare_kernels(const fs::path& repository, PostingKernels& builds, size_t patches) {
  const std::vector<ChangedLine> lines = builds.lines();
  const KernelRef patched(builds.kernel(patches));
  const fs::path patched_dir = load_kernel(repository, patched.name()).dir;
  PatchStrategy::Kernels kernels{
      [&builds](size_t count) { return builds.kernel(count); }, lines,
      LineProbes(lines, find_line_addresses(patched_dir / "modules", LineProbes::lines_to_locate(lines))),
      ""};
  if (kernels.probes.empty()) return kernels;
  const fs::path dir = kernels.probes.copy_kernel_with_probe_script(patched_dir);
  kernels.with_probes = patched.with_probes().name();
  const fs::path link = patched.with_probes().dir(repository);
  fs::remove(link);
  fs::create_directory_symlink(dir, link);
  return kernels;
}

/// Registers the fuzzer's cases, which invalidates pointers to other cases, and returns the file system to
/// fuzz. Throws if its image is missing, so that this is not noticed only after all cases have run.
std::string prepare_fuzzing(const TrySetup& setup, const std::vector<std::string>& paths) {
  std::string file_system =
      setup.fuzz_file_system.empty() ? file_system_to_fuzz(paths) : setup.fuzz_file_system;
  const CaseSpec& spec = find_case(kFuzzSearchCase + register_fuzz_cases(file_system))->spec;
  load_image(setup.run.repository, topology_of_case(spec, setup.run.topology).image);
  return file_system;
}

PatchStrategy::Lockdep plan_lockdep(const CasesToTry& chosen, const KernelBuild& base,
                                    PostingKernels& builds) {
  if (chosen.lockdep_cases.empty()) return {};
  const bool is_cached = is_lockdep_kernel_cached(base);
  if (!is_cached)
    fmt::print(
        stderr,
        "o2lab: unless a regression ends the run, its last {} will run under lockdep; {}: --no-lockdep omits that\n",
        format_count_with_noun(chosen.lockdep_cases.size(), "case"), first_lockdep_build_text());
  const auto build = [&builds](size_t count) {
    try {
      return builds.kernel_with_lockdep(count);
    } catch (const Error& error) {
      if (error.kind() != ErrorKind::kernel) throw;
      throw Error(error.kind(), compiler_message(error.what()));
    }
  };
  return {chosen.lockdep_cases, is_cached, build};
}

PatchStrategy::Fixes plan_fixes(const CasesToTry& chosen, PostingKernels& builds, size_t patches) {
  return {chosen.cases_with_fixes, [&builds, patches] { return builds.choose_fixes(patches); },
          [&builds](size_t count) { return builds.kernel_with_fixes(count); }};
}

/// A failure that a known bug of the base explains is not compared. A bug that only the patch brings back is.
SweepStrategy::Options sweep_options_for(const RunOptions& run, const CasesToTry& chosen,
                                         const std::string& kernel) {
  SweepStrategy::Options out{
      .scenarios = chosen.scenarios, .kernel = load_kernel(run.repository, kernel), .out = stderr};
  out.later_scenarios = chosen.later_scenarios;
  KnownBugPolicy policy = run.known_bugs;
  policy.reference = load_kernel(run.repository, run.flavour);
  out.known.excuse_known_bugs([&run, policy](const std::string& flavour) {
    return bugs_of_kernel(load_kernel(run.repository, flavour), run.repository, policy);
  });
  return out;
}

}  // namespace

std::string base_kernel_label(const std::string& base, const std::string& flavour) {
  const KernelRef kernel(base);
  const std::string named = kernel.base().name();
  if (named == flavour || flavour == "stock") return base;
  return named == "stock" ? kernel.with_base(flavour).name() : base + ", flavour " + flavour;
}

std::vector<std::string> args_to_try_case(const TrySetup& setup, const std::vector<std::string>& inputs) {
  if (!setup.built_change.kernel.empty()) return {"run"};
  std::error_code ignored;
  const bool one_file = inputs.size() == 1 && fs::is_regular_file(inputs.front(), ignored);
  std::vector<std::string> out{"try", one_file ? fs::path(inputs.front()).filename().native() : "PATCH"};
  if (setup.base != kDefaultBase) out.insert(out.end(), {"--kernel", kernel_name_for_users(setup.base)});
  if (setup.whole) out.emplace_back("--whole");
  // Always name the topology, because its default depends on options that this command omits.
  out.insert(
      out.end(),
      {"--topology", setup.run.topology.empty() ? std::string(kShortTimeoutsTopology) : setup.run.topology,
       "--cases"});
  return out;
}

PatchTestResult try_patch(const TrySetup& setup, const std::vector<std::string>& inputs, const StopFd& stop) {
  RunOptions run = setup.run;
  PostingKernels builds(KernelBuilder(run.repository, stop), setup.base, setup.whole);
  PatchTestResult answer;
  answer.base_kernel_name = setup.base;
  answer.parallel_jobs = setup.limits.workers;
  answer.host_cpu_count = std::max(1U, std::thread::hardware_concurrency());
  std::vector<std::string> words{"try"};
  for (const auto* part : {&inputs, &setup.typed_options})
    words.insert(words.end(), part->begin(), part->end());
  answer.repeat_command = invoked_program_name() + " " + shell_line(words);

  if (setup.built_change.kernel.empty()) {
    answer.posted_patches = read_inputs(run.repository, inputs, builds.work_dir(), stop);
    answer.apply_result = builds.apply(answer.posted_patches);
  } else {
    answer.repeat_command = run.command;
    answer.posted_patches.titles = {answer.posted_patches.title =
                                        "the changes of " + setup.built_change.kernel};
    answer.apply_result = builds.adopt(setup.built_change);
  }
  if (answer.apply_result.outcome != "applies") return answer;
  for (const std::string& path : answer.apply_result.paths)
    if (setup.unattended && !path.ends_with(".c") && !path.ends_with(".h")) answer.unsafe_build_file = path;
  if (!answer.unsafe_build_file.empty()) return answer;

  PatchStrategy::Options options = setup.strategy;
  options.trials.patches = answer.posted_patches.titles.size();
  options.trials.seed = run.seed;
  options.args_to_try_case = args_to_try_case(setup, inputs);
  setup.prepare_run();
  run.flavour = builds.kernel(0);
  const KernelBuild base = load_kernel(run.repository, run.flavour);
  answer.base_kernel_name = base_kernel_label(setup.base, build_record_of(base).flavour.value_or("stock"));
  answer.linux_version = base.release.substr(0, base.release.find('+'));
  run.known_bugs.kernel_for_steps = base;
  std::string records;
  for (const Bug& bug : bugs_of_kernel(base, run.repository, run.known_bugs).possible)
    records += read_file_or_empty(bug.toml_file);
  options.known_bugs_hash = std::hash<std::string>{}(records);
  answer.base_description = describe(base);
  if (setup.requires_fixes && has_patches(base))
    fail(ErrorKind::input,
         "--fixes: the baseline has patches already: omit the option, or use --kernel debian");
  const std::string fuzzed = setup.fuzz_time ? prepare_fuzzing(setup, answer.apply_result.paths) : "";
  const CasesToTry chosen = setup.cases(run, answer.apply_result.paths);
  options.cases = chosen.cases;
  try {
    answer.compiler_warnings = builds.new_warnings(options.trials.patches);
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::kernel) throw;
    answer.compile_error = compiler_message(error.what());
    return answer;
  }
  answer.kernel_identical_to_base =
      have_same_binaries(base.dir, load_kernel(run.repository, builds.kernel(options.trials.patches)).dir);
  if (answer.kernel_identical_to_base) return answer;
  answer.skipped_cases_by_reason = chosen.left_out;
  answer.unselected_case_count = chosen.further;
  // Shrinking the fault schedule does not help to compare two kernels.
  run.max_shrink_tries = 0;
  std::optional<PatchFuzzer> fuzzer;
  if (setup.fuzz_time) {
    const FuzzSettings settings{.file_system = fuzzed,
                                .kernel = builds.kernel(options.trials.patches),
                                .seed = run.seed,
                                .seconds = to_seconds(*setup.fuzz_time)};
    // Each finding is compared with the base, so the search can keep the operations that the lab's fixes
    // repair.
    std::vector<Bug> bugs = bugs_of_kernel(base, run.repository, run.known_bugs).possible;
    std::erase_if(bugs, [](const Bug& bug) { return !bug.is_unfixed; });
    options.fuzzer = &fuzzer.emplace(run, FuzzState{settings}, known_fuzz_bugs_of(bugs),
                                     load_kernel(run.repository, settings.kernel), options.trials);
  }
  std::optional<PatchSweeper> sweeper;
  if (!chosen.scenarios.empty()) {
    const ChangedFunctions functions = builds.changed_functions(options.trials.patches);
    SweepStrategy::Options sweep = sweep_options_for(run, chosen, builds.kernel(options.trials.patches));
    sweep.distances = distances_from_change(sweep.kernel.dir / "modules", functions, builds.lines());
    options.sweeper = &sweeper.emplace(run, sweep, functions, setup.sweep_time);
  }
  options.first_cases = chosen.first_cases;
  options.lockdep = plan_lockdep(chosen, base, builds);
  options.lockdep.is_required = setup.requires_lockdep;
  options.fixes = plan_fixes(chosen, builds, options.trials.patches);
  options.fixes.is_required = setup.requires_fixes;
  if (setup.requires_sweep && !chosen.sweep_omission.empty())
    answer.missing_step = "no task was parked: " + chosen.sweep_omission;
  options.budget_end = setup.limits.budget_end;
  PatchStrategy strategy(options, run, prepare_kernels(run.repository, builds, options.trials.patches),
                         PatchCache(cache_dir() / "try"), fits_this_host(with_real_flavour(run)), answer,
                         stop);
  run_trials(strategy, run, setup.limits, stop);
  return answer;
}

}  // namespace o2lab
