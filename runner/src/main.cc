// SPDX-License-Identifier: GPL-2.0-or-later
// The entry point: finds the command that the user typed and converts uncaught errors to exit codes.
#include <fmt/format.h>

#include <algorithm>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "cli/command.h"
#include "cli/gtest_flags.h"
#include "cli/latest_run.h"
#include "cli/old_spellings.h"
#include "commands/run/resume.h"
#include "help/help_formats.h"
#include "help/help_request.h"
#include "help/short_help.h"
#include "kernel/kernel_argument.h"
#include "worker/script_link.h"

namespace o2lab {

using Command = int(Args&);
Command doctor_command, fuzz_command, sweep_command, build_command, cache_command, list_command, run_command,
    up_command, shell_command, exec_command, status_command, console_command, gdb_command, down_command,
    fault_command, heal_command, faults_command, cp_command, ssh_config_command, series_command,
    bisect_command, try_command, bench_command, plan_command, merge_command, repro_command, new_case_command,
    new_bug_command, report_command, history_command, compare_command, morning_command, triage_command,
    nightly_command;

/// Returns the exit code with which a command reports an error that usually has `code`.
using ErrorExitCode = int(const std::vector<std::string>& args, int code);
ErrorExitCode bisect_error_exit_code;

namespace {

struct CommandRow {
  const char* name;
  Command* run;
  const char* help;
  ErrorExitCode* error_exit_code = nullptr;  ///< null: the usual exit codes
};

/// Returns a row that is no command, but the heading for the commands after it.
constexpr CommandRow heading(const char* text) {
  return {"", nullptr, text};
}

/// The commands, in the order in which `o2lab help --all` lists them.
constexpr CommandRow kCommands[] = {
    heading("Set up this host"),
    {"doctor", doctor_command, "Check whether this host can run labs, and print a remedy for each problem"},
    {"build", build_command, "Build kernels and images for the nodes, and print their paths"},
    {"cache", cache_command, "Show the size of the cache, and remove what has not been used for some days"},
    {"bench", bench_command, "Benchmark the lab itself; each result is a ratio measured within one run"},
    heading("Run cases"),
    {"smoke", run_command, "Run ten short cases; the same as `o2lab run --selection smoke`"},
    {"list", list_command, "List the cases with their suite, number of nodes, purpose and last duration"},
    {"run", run_command, "Run cases; all --gtest_… flags and GTEST_… variables work as GoogleTest documents"},
    heading("Work on live nodes"),
    {"up", up_command,
     "Boot a lab and leave it running until `o2lab down`, or for the duration of one command"},
    {"shell", shell_command, "Open a root shell on a node of a running lab"},
    {"exec", exec_command, "Run a command on a node: o2lab exec node2 -- uname -r"},
    {"status", status_command, "List the running labs with their kernel, nodes, mounts and active faults"},
    {"console", console_command, "Print the serial console of a node, also after the node has died"},
    {"gdb", gdb_command, "Debug the kernel of a node with gdb; the whole lab stops at a breakpoint"},
    {"down", down_command, "Shut down a lab that `o2lab up` left running"},
    {"fault", fault_command, "Inject a fault into a node, a network link or a disk path of a running lab"},
    {"heal", heal_command, "Remove one injected fault by its number, or all of them"},
    {"faults", faults_command, "List the active faults of a running lab"},
    {"cp", cp_command, "Copy files to and from nodes of a running lab"},
    {"ssh-config", ssh_config_command, "Print an ssh configuration for reaching the nodes with ssh and scp"},
    heading("Test patches"),
    {"series", series_command,
     "Run cases with every prefix of the patch series, to show which part fixes which case"},
    {"bisect", bisect_command, "Find the patch that introduced or fixed a failure, even an intermittent one",
     bisect_error_exit_code},
    {"try", try_command, "Test what a posted patch breaks or fixes, and write a reply for the mailing list"},
    heading("Test every night"),
    {"nightly", nightly_command,
     "Run a table of configurations, report what is new, and name the commit that caused it"},
    {"plan", plan_command,
     "Superseded by `o2lab nightly`: distribute cases over shards by their past durations, for `o2lab run --plan`"},
    heading("Find and reproduce bugs, and write cases"),
    {"fuzz", fuzz_command, "Find file system bugs with random programs, and shrink each to a reproducer"},
    {"sweep", sweep_command, "Find races by disturbing each step of the cluster's protocols"},
    {"triage", triage_command, "Find kernel reports, fences and known bugs in the logs of a real cluster"},
    {"repro", repro_command,
     "Reproduce a known bug, or the failure in a bundle; for the steps of a new report, use run"},
    {"new-case", new_case_command, "Create a case in C++ or bash from a working template"},
    {"new-bug", new_bug_command, "Create cases/bugs/ID from a template: bug.toml and case.cc"},
    heading("Examine results"),
    {"report", report_command,
     "Regenerate the reports of a stored run (index.html, junit.xml, results.ktap, summary.md)"},
    {"merge", merge_command, "Merge the shards of a run into one run directory and one history entry"},
    {"history", history_command,
     "Show a case's verdicts, failure rate (with 95 % confidence interval) and times over all runs"},
    {"compare", compare_command,
     "Compare two runs or sets of runs: regressions, fixes, and the change in each measured time with a confidence interval"},
    {"morning", morning_command,
     "Compare the latest runs with the history: new failures, flaky cases, slowdowns and kernel reports"},
};

std::vector<CommandHelp> list_commands() {
  std::vector<CommandHelp> out;
  const char* group = "";
  for (const CommandRow& row : kCommands) {
    if (row.run == nullptr) group = row.help;
    if (row.run != nullptr) out.push_back({row.name, row.help, group});
  }
  return out;
}

/// Replaces a shorthand by the command that it stands for, so that stored and printed command lines have one
/// spelling.
void expand_shorthand(std::vector<std::string>& args) {
  if (args.empty()) return;
  if (args.front() == "ssh") args.front() = "shell";
  const auto asks_for_help = [](const std::string& arg) { return arg == "--help" || arg == "-h"; };
  if (args.front() != "smoke" || std::ranges::any_of(args, asks_for_help)) return;
  args.front() = "run";
  args.insert(args.begin() + 1, {"--selection", "smoke"});
}

/// GoogleTest's flags may come before the command.
std::vector<std::string>::const_iterator find_command_name(const std::vector<std::string>& args) {
  return std::ranges::find_if(args, [](const std::string& arg) { return !arg.starts_with('-'); });
}

struct CommandOutcome {
  int code = 0;
  std::optional<CommandHelp> help;  ///< set if `words` asked for help, in which case the command did nothing
};

CommandOutcome call_command(const std::vector<std::string>& words, CommandLine& line) {
  std::vector<std::pair<const char*, const char*>> helps;
  for (const CommandRow& row : kCommands)
    if (row.run != nullptr) helps.emplace_back(row.name, row.help);
  Args args(kProgramSummary, helps, words, line);
  const int code = std::ranges::find_if(kCommands, [&](const CommandRow& row) {
                     return words.front() == row.name;
                   })->run(args);
  return {code, args.requested_help()};
}

int run_command_line(int argc, char** argv) {
  if (argc > 1 && std::string_view(argv[1]) == kScriptWaitArgument)
    return run_script_wait({argv + 2, argv + argc});
  CommandLine line{argv[0], {argv + 1, argv + argc}, {}, {}};
  expand_shorthand(line.args);
  expand_latest_run(line.args, [] { return default_results_dir(repository_root()); });
  restore_resumed_command_line(line);
  if (const auto command = find_command_name(line.args); command != line.args.end())
    line.args = with_current_spellings(*command, line.args);
  join_package_arguments(line.args);
  const std::optional<std::vector<std::string>> words = consume_gtest_flags(line.program, line.args);
  line.shard = gtest_shard();
  if (!words) return 0;
  const auto describe = [&](const std::string& name) {
    return call_command({name, "--help"}, line).help.value();
  };
  if (const std::optional<int> code = print_requested_help(*words, list_commands(), describe)) return *code;
  const CommandOutcome outcome = call_command(*words, line);
  if (outcome.help) fmt::print("{}", command_help_text(with_common_options(*outcome.help), stdout_columns()));
  return outcome.code;
}

/// Finds the command in unparsed arguments, because an error may come before they are parsed.
int exit_code_for(const Error& error, const std::vector<std::string>& args) {
  const int code = exit_code(error.kind());
  const auto name = find_command_name(args);
  for (const CommandRow& row : kCommands)
    if (name != args.end() && *name == row.name && row.error_exit_code != nullptr)
      return row.error_exit_code(args, code);
  return code;
}

}  // namespace
}  // namespace o2lab

int main(int argc, char** argv) {
  try {
    return o2lab::run_command_line(argc, argv);
  } catch (const o2lab::Error& error) {
    o2lab::print_fatal_error(error);
    return o2lab::exit_code_for(error, {argv + 1, argv + argc});
  } catch (const std::bad_alloc&) {
    fmt::print(stderr,
               "o2lab: out of memory: raise the memory limit of this process, or use smaller inputs\n");
    return 3;
  } catch (const std::exception& error) {
    fmt::print(stderr, "o2lab: {}\n", error.what());
    return 3;
  }
}
