// SPDX-License-Identifier: GPL-2.0-or-later
// Options and helpers that the subcommands share. A subcommand is a function `int NAME_command(Args&)` that
// is listed in main.cc. The function declares its options, parses them, and returns the exit code.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "cli/args.h"
#include "kernel/kernel_request.h"
#include "report/journal.h"
#include "worker/run_options.h"

namespace o2lab {

/// The command line of the program. For `o2lab run --resume`, this is the command line that started the
/// original run.
struct CommandLine {
  std::string program;
  std::vector<std::string> args;  ///< the arguments; normalize_run_options() adds --seed
  Shard shard;                    ///< from GTEST_SHARD_INDEX and GTEST_TOTAL_SHARDS
  /// The interrupted run that `o2lab run --resume` continues.
  struct Resumed {
    fs::path run_dir;
    std::string command;                 ///< command line that repeats the run
    std::string topology;                ///< the run's --topology; empty if each case used its own
    std::vector<std::string> args = {};  ///< the words of `command` after the program
  };
  std::optional<Resumed> resumed;
};

/// `o2lab run --connect` passes the user's original command to the remote o2lab in this environment variable,
/// as JSON.
inline constexpr const char* kOriginalCommandVariable = "O2LAB_TYPED";
/// In the remote process of `o2lab run --connect`, returns the command that the user typed on the client
/// host. Returns nothing if kOriginalCommandVariable is not set.
std::optional<OriginalCommandLine> original_client_command();

/// If this environment variable names a file, the error that ends a command is also written there, as a JSON
/// object with `kind` and `text`.
inline constexpr const char* kErrorFileVariable = "O2LAB_ERROR_FILE";
void print_fatal_error(const Error& error);

/// Runs `command` under a supervisor process, which cleans up the child processes that `command` leaves
/// behind. Returns the exit code. SIGINT and similar signals trigger the StopFd that `command` receives.
int run_supervised(const std::function<int(const StopFd&)>& command);

/// Returns RunOptions with the defaults for the repository path, the kernel and the results directory.
RunOptions default_run_options();
/// Completes the run options after parsing: chooses a seed and records the command that repeats the run.
/// Throws ErrorKind::input if --connect names a remote host, unless `supports_remote` is set.
void normalize_run_options(RunOptions& run, CommandLine& line, bool supports_remote = false);
/// Registers the cases that are not compiled into the program: the scripts in cases/, and the user's cases in
/// the working directory.
void load_cases();

/// The validator of an option that takes a kernel. Replaces `text` by the name of the kernel.
std::string kernel_option_error(std::string& text);
/// Returns the name of the kernel in the variable KERNEL, or `otherwise` if that is not set. Throws
/// ErrorKind::input if there is no such kernel.
std::string kernel_of_variable(const std::string& otherwise);
/// Turns the variable KERNEL into the option --kernel, unless an option determines the kernel. The stored
/// command line then names the kernel, for --resume and for reports.
void apply_kernel_variable(Args& args, std::set<std::string> overriding_options = {});
/// Prints and returns KernelRequest::unused_variable_warnings(), for RunOptions::warnings.
std::vector<std::string> warn_of_unused_variables(const std::vector<std::string>& kernels,
                                                  SeriesUse use = SeriesUse::refused_for_files);
/// Declares --kernel, and calls apply_kernel_variable().
void add_kernel_option(Args& args, std::string& kernel);
/// Declares -j and --jobs. The value "auto" is stored as 0.
void add_jobs_option(Args& args, int& jobs, const std::string& help);
/// Declares --topology, --kernel, --accel, --clock, --connect and --results.
void add_run_options(Args& args, RunOptions& run);
void add_accel_option(Args& args, RunOptions& run, const char* help = "QEMU accelerator: auto, kvm or tcg");
void add_clock_option(Args& args, RunOptions& run);
/// Declares --accel, --clock, --connect and --results, for commands that select the topology and kernel
/// themselves.
void add_host_options(Args& args, RunOptions& run);
void add_results_option(Args& args, fs::path& results,
                        const char* help = "Directory in which run directories are created");
/// Declares --results for commands that only read the history of earlier runs from that directory.
void add_history_dir_option(Args& args, fs::path& results);
/// Declares the --lab option, which selects a running lab by its ID.
void add_lab_id_option(Args& args, std::string& lab);

/// A shell command to run on nodes, for `o2lab exec` and similar commands.
struct ExecOptions {
  std::vector<std::string> command;
  std::optional<Duration> timeout;
  bool no_stdin = false;  ///< stdin is not forwarded to the command
};
/// Declares the --timeout and --no-input options of commands that run a shell command on nodes.
void add_exec_options(Args& args, ExecOptions& options);

}  // namespace o2lab
