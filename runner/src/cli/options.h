// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "fault/fault_request.h"
#include "run/ask.h"
#include "run/run_options.h"
#include "trials/bug.h"

namespace o2lab {

/// Options of `o2lab bisect`.
struct BisectOptions {
  std::string good, bad;        ///< ends; empty: those of the series
  std::string find = "defect";  ///< defect or fix
  double confidence = 0.99;     ///< of the whole bisection
  double background = 0;        ///< failure rate without the defect
  double rate = 0.5;            ///< --step: failure rate at the bad end
  int64_t give_up = 100;        ///< stop after so many passes of the end that should fail
  bool parts_only = false;
  Symptom symptom;     ///< how the failure shows; empty: as at the bad end
  bool step = false;   ///< judge one commit, for git bisect run
  std::string resume;  ///< run directory of an interrupted bisection
};

/// Options of all subcommands. Each uses only its own.
struct Options {
  std::vector<std::string> args;  ///< command line without the program, with the seed
  std::vector<std::string> patterns;
  RunOptions run;
  std::vector<std::string> stacks, file_systems;  ///< --stack, --fs: see choose_stacks()
  std::string accel = "auto";                     ///< as typed
  std::string selection = "lab-test";
  int jobs = 1;  ///< run, series: labs at the same time; 0: as many as the host carries
  int repeat = 1;
  bool until_fail = false;
  double until_confident = 0;     ///< run: repeat until the answer has this probability; 0: off
  std::optional<double> rate;     ///< run: is the failure rate below or above this?
  double within = 0.1;            ///< run: half-width of the interval to reach
  std::string against;            ///< run: the second kernel, FLAVOUR or FLAVOUR@PART
  std::string plan;               ///< run, merge: file of the night's plan; empty: none
  std::string plan_id;            ///< run: ID of the plan
  std::string leg;                ///< run: leg of the plan
  std::vector<std::string> legs;  ///< plan: KERNEL:SELECTION
  Shard shard;                    ///< run: from GTEST_SHARD_INDEX and GTEST_TOTAL_SHARDS
  int shards = 1;                 ///< plan
  std::string out;                ///< plan: file; empty: stdout
  std::string resume;             ///< run: directory of the run to resume
  std::string expected;           ///< run: file to use instead of cases/expected.toml
  /// run: expected duration of each case of the leg, from the plan
  std::map<std::string, Duration> planned;
  BisectOptions bisect;
  bool json = false;
  std::string node;                  ///< shell, exec
  std::vector<std::string> command;  ///< exec, up; without one, up leaves the lab running
  std::string lab;                   ///< ID of the lab; empty: the only one
  std::optional<Duration> limit;     ///< exec, up: time limit of the command
  bool no_input = false;             ///< exec, up: do not read stdin for the command
  std::string up_ready = "mounted";
  std::string up_mode = "disk";
  std::string up_format;        ///< up: further options of mkfs.ocfs2
  int up_nodes = 0;             ///< up; 0: all nodes of the topology
  FaultRequest fault;           ///< fault
  int fault_number = 0;         ///< heal: number of the fault; 0: all
  std::string script;           ///< new-bug: script with the steps; empty: a C++ case
  bool as_script = false;       ///< new-case: a bash script, not C++
  int rounds = 10;              ///< bench: measurements per figure; half as many for slow ones
  std::string series;           ///< series: file or folder; empty: SERIES, else the repository's
  std::vector<std::string> at;  ///< series: parts after which cases run; empty: all
  bool edges = false;           ///< series: only around the part that each case tests
  bool fresh = false;           ///< series: boot new nodes for every cell
  bool all = false;             ///< repro: every bug
  bool both = false;            ///< repro: also run the kernel without the bug
  std::string bug_kernel;       ///< repro: flavour; empty: the first that bug.toml names
  int bug_runs = 0;             ///< repro: number of runs; 0: until the bug shows
  int against_runs = 20;        ///< morning: earlier runs to compare with
  std::string page;             ///< morning: output file; empty: in the folder for run directories
  bool mail = false;            ///< morning: print only a paragraph
  int max_age = 24;             ///< morning: maximum hours since the newest run ended
  std::vector<std::string>
      runs;  ///< report, history --import, compare, merge, morning: run directories, or patterns of ids
  bool no_skips = false;  ///< run: a skipped case is a failure
};

/// `o2lab bisect --step`.
int run_bisect_step(const Options& options, const StopFd& stop);
int run_bisect(const Options& options, const StopFd& stop);

}  // namespace o2lab
