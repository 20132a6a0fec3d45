// SPDX-License-Identifier: GPL-2.0-or-later
// The entry point: finds the command that the user typed and converts uncaught errors to exit codes.
#include <fmt/format.h>

#include <algorithm>

#include "base/error.h"
#include "cli/command.h"
#include "cli/gtest_flags.h"
#include "cli/resume.h"

namespace o2lab {

using Command = int(Args&);
Command doctor_command, build_command, list_command, run_command, up_command, shell_command, exec_command,
    status_command, down_command, fault_command, heal_command, faults_command, cp_command, ssh_config_command,
    series_command, bisect_command, try_command, bench_command, plan_command, merge_command, repro_command,
    new_case_command, new_bug_command, report_command, history_command, compare_command, morning_command;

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

/// In the order of `o2lab --help`.
constexpr CommandRow kCommands[] = {
    {"doctor", doctor_command, "Say what this host can do, one line each with the remedy"},
    {"build", build_command, "Build kernels and images for the nodes; prints where they are"},
    {"list", list_command, "Cases with family, nodes, what each guards, last durations"},
    {"run", run_command, "Run cases; all --gtest_… flags and GTEST_… variables work as GoogleTest documents"},
    {"up", up_command,
     "Boot a lab and leave it running, `o2lab down` ends it; or run one command in it and end it"},
    {"shell", shell_command, "Open a root shell on a node of a running lab"},
    {"exec", exec_command, "Run a command on a node: o2lab exec node2 -- uname -r"},
    {"status", status_command, "Labs that run, with their nodes"},
    {"down", down_command, "End a lab that `o2lab up` left running"},
    {"fault", fault_command, "Break a node, a link or a disk path of a running lab"},
    {"heal", heal_command, "Take faults back: one by its number, or all"},
    {"faults", faults_command, "The faults that hold in a running lab"},
    {"cp", cp_command, "Copy files to and from nodes of a running lab"},
    {"ssh-config", ssh_config_command, "Configuration by which ssh and scp reach the nodes"},
    {"series", series_command, "Cases at every prefix of the patch series: which part turns what green"},
    {"bisect", bisect_command, "Which patch brought a failure, or cured it; failures may be rare",
     bisect_error_exit_code},
    {"try", try_command, "What does a posted patch break or mend? An answer that can be mailed"},
    {"bench", bench_command, "The performance table, each figure a ratio taken in one run"},
    {"plan", plan_command,
     "Deal the cases of a night to shards by how long they have taken, for `o2lab run --plan`"},
    {"merge", merge_command, "Shards and legs of a night as one run directory, and once in the history"},
    {"repro", repro_command,
     "A reported bug, on the kernel that has it, until it shows; or the case of a bundle, until it fails as it did"},
    {"new-case", new_case_command, "Write cases/NAME.cc, a case that runs, to begin from"},
    {"new-bug", new_bug_command, "Make cases/bugs/ID from a template: bug.toml and case.cc"},
    {"report", report_command,
     "Write the reports of a stored run anew (index.html, junit.xml, results.ktap), running nothing"},
    {"history", history_command,
     "How a case went over all runs: verdicts, failure rate with its 95 % interval, times"},
    {"compare", compare_command,
     "Two runs, or sets of runs: new failures, what was mended, and for each interval by how much its median moved, with a confidence interval"},
    {"morning", morning_command,
     "What a night brought: new failures, what goes on, flakes, slower times, kernel reports; one page"},
};

int run_command_line(int argc, char** argv) {
  CommandLine line{argv[0], {argv + 1, argv + argc}, {}, {}};
  recall_resumed_run(line);
  const std::optional<std::vector<std::string>> words = take_gtest_flags(line.program, line.args);
  line.shard = gtest_shard();
  if (!words) return 0;
  std::vector<std::pair<const char*, const char*>> helps;
  for (const CommandRow& row : kCommands) helps.emplace_back(row.name, row.help);
  Args args(
      "o2lab boots several QEMU nodes over one shared disk and judges cluster-filesystem kernel work.\n"
      "Exit: 0 all passed, 1 a case failed, 2 bad usage or input, 3 the host could not carry the run, 4 nothing ran.",
      helps, *words, line);
  for (const CommandRow& row : kCommands)
    if (!words->empty() && words->front() == row.name) return row.run(args);
  if (args.parse()) fail(ErrorKind::input, "the command stands first: see {} --help", typed_program());
  return 0;
}

/// Finds the command in unparsed arguments, because an error may come before they are parsed.
int exit_code_for(const Error& error, const std::vector<std::string>& args) {
  const int code = exit_code(error.kind());
  const auto name = std::ranges::find_if(args, [](const std::string& arg) { return !arg.starts_with('-'); });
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
    fmt::print(stderr, "o2lab: {}\n", error.what());
    return o2lab::exit_code_for(error, {argv + 1, argv + argc});
  } catch (const std::exception& error) {
    fmt::print(stderr, "o2lab: {}\n", error.what());
    return 3;
  }
}
