// SPDX-License-Identifier: GPL-2.0-or-later
// What commands share. A command is a function `int NAME_command(Args&)` with a row in main.cc: it declares
// its options, has them parsed, and returns the exit code.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/installed.h"
#include "base/paths.h"
#include "cli/args.h"
#include "worker/run_options.h"

namespace o2lab {

/// How the program was called; for `o2lab run --resume`, how the run was begun.
struct CommandLine {
  std::string program;
  std::vector<std::string> args;  ///< after settle() with the seed
  Shard shard;                    ///< from GTEST_SHARD_INDEX and GTEST_TOTAL_SHARDS
  /// What `o2lab run --resume` continues.
  struct Resumed {
    fs::path run_dir;
    std::string command;   ///< command line that repeats the run
    std::string topology;  ///< as in RunOptions
  };
  std::optional<Resumed> resumed;
};

/// Runs a command that starts processes under the supervisor, and returns its exit code. Ctrl-C and similar
/// signals raise the stop.
int supervised(const std::function<int(const StopFd&)>& command);

/// The repository, its default kernel, and the usual folder for results.
RunOptions default_run_options();
/// Completes the options of a run after parsing: seed, and the command that repeats it. Throws an input error
/// for --connect to another host, unless the command `goes_there`.
void settle(RunOptions& run, CommandLine& line, bool goes_there = false);
/// Registers the cases that are not part of the program: scripts of cases/, and those of the working
/// directory.
void load_cases();

inline constexpr const char* kKernelHelp =
    "stock (Debian's kernel with the lab's fixes and membership patches), lab, debug, kasan or gcov; debian or debian-7.3 for Debian's unpatched kernel; FLAVOUR@PART has the series up to that part, FLAVOUR@none no patch";
/// --topology, --kernel, --accel, --clock, --connect and --results.
void add_run_options(Args& args, RunOptions& run);
void add_accel_option(Args& args, RunOptions& run, const char* help = "auto, kvm or tcg");
void add_clock_option(Args& args, RunOptions& run);
/// --accel, --clock, --connect and --results, for commands that choose topology and kernel in their own way.
void add_host_options(Args& args, RunOptions& run);
void add_results_option(Args& args, fs::path& results, const char* help = "Folder for run directories");
/// --results, for commands that read the history of runs.
void add_history_option(Args& args, fs::path& results);
/// --lab.
void add_lab_option(Args& args, std::string& lab);

/// A command for nodes.
struct ExecOptions {
  std::vector<std::string> command;
  std::optional<Duration> limit;
  bool no_input = false;  ///< do not read stdin for it
};
/// --timeout and --no-input.
void add_exec_options(Args& args, ExecOptions& options);

}  // namespace o2lab
