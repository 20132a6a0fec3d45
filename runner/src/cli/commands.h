// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <CLI/CLI.hpp>

#include "cli/options.h"

namespace o2lab {

/// The function of the chosen subcommand. Subcommands that boot nodes run under the supervisor.
struct Chosen {
  int (*plain)(const Options&) = nullptr;
  int (*supervised)(const Options&, const StopFd&) = nullptr;
};

// Each command declares itself in its own file. The order is that of `o2lab --help`.
void declare_doctor(CLI::App& app, Options& options, Chosen& chosen);
void declare_build(CLI::App& app, Options& options, Chosen& chosen);
void declare_list(CLI::App& app, Options& options, Chosen& chosen);
void declare_run(CLI::App& app, Options& options, Chosen& chosen);
void declare_up(CLI::App& app, Options& options, Chosen& chosen);
void declare_labs(CLI::App& app, Options& options, Chosen& chosen);   ///< shell, exec, status, down
void declare_fault(CLI::App& app, Options& options, Chosen& chosen);  ///< fault, heal, faults
void declare_files(CLI::App& app, Options& options, Chosen& chosen);  ///< cp, ssh-config
void declare_series(CLI::App& app, Options& options, Chosen& chosen);
void declare_bisect(CLI::App& app, Options& options, Chosen& chosen);
void declare_bench(CLI::App& app, Options& options, Chosen& chosen);
void declare_plan(CLI::App& app, Options& options, Chosen& chosen);
void declare_merge(CLI::App& app, Options& options, Chosen& chosen);
void declare_repro(CLI::App& app, Options& options, Chosen& chosen);
void declare_new_case(CLI::App& app, Options& options, Chosen& chosen);
void declare_new_bug(CLI::App& app, Options& options, Chosen& chosen);
void declare_report(CLI::App& app, Options& options, Chosen& chosen);
void declare_history(CLI::App& app, Options& options, Chosen& chosen);
void declare_compare(CLI::App& app, Options& options, Chosen& chosen);
void declare_morning(CLI::App& app, Options& options, Chosen& chosen);

// Options that several commands share.

/// Topology, kernel, accelerator, host and results.
void add_run_options(CLI::App& app, Options& options);
/// --clock, for all commands that boot nodes.
void add_clock_option(CLI::App& app, Options& options);
/// --stack and --fs.
void add_stack_options(CLI::App& app, Options& options);
/// --results, for commands that read the history of runs.
void add_history_option(CLI::App& command, Options& options);
/// --timeout and --no-input, for commands that run a program in a node.
void add_command_options(CLI::App& command, Options& options);
/// --lab.
void add_lab_option(CLI::App& command, Options& options);

}  // namespace o2lab
