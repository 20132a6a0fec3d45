// SPDX-License-Identifier: GPL-2.0-or-later
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/fd.h"
#include "base/installed.h"
#include "base/leftovers.h"
#include "base/paths.h"
#include "base/shell_words.h"
#include "base/signals.h"
#include "base/supervisor.h"
#include "cli/case_names.h"
#include "cli/commands.h"
#include "cli/gtest_flags.h"
#include "cli/options.h"
#include "cli/other_host.h"
#include "cli/plan.h"
#include "cli/resume.h"
#include "cli/selection.h"
#include "cli/suite.h"
#include "cluster/builds.h"
#include "run/case_library.h"
#include "run/script_case.h"

namespace o2lab {
namespace {

/// The number of words before "--"; those behind it are a command for the nodes.
int own_words(int argc, char** argv) {
  return static_cast<int>(std::find(argv, argv + argc, std::string_view("--")) - argv);
}

/// Registers scripts that were given as cases, and replaces each path by the name of the case.
void register_scripts(std::vector<std::string>& patterns) {
  for (std::string& pattern : patterns)
    if (pattern.ends_with(".sh")) pattern = register_script(pattern);
}

/// Whether to compile the cases of the working directory for this command.
bool uses_cases(const std::string& command) {
  constexpr std::array users{"list", "run", "series", "bisect", "repro", "plan"};
  return std::ranges::find(users, command) != users.end();
}

/// Passes GoogleTest's own flags to it and returns the others. GoogleTest must not see those, as it would
/// answer --help itself.
std::vector<std::string> without_gtest_flags(int argc, char** argv) {
  std::vector<std::string> ours;
  std::vector<char*> theirs{argv[0]};
  const int own = own_words(argc, argv);
  for (int i = 1; i < argc; ++i) {
    const std::string_view arg(argv[i]);
    if (i > own || arg.rfind("--gtest_", 0) != 0) {
      ours.emplace_back(arg);
      continue;
    }
    check_gtest_flag(arg);
    theirs.push_back(argv[i]);
  }
  int count = static_cast<int>(theirs.size());
  theirs.push_back(nullptr);
  testing::InitGoogleTest(&count, theirs.data());
  return ours;
}

int dispatch(const Chosen& chosen, const Options& options) {
  if (chosen.plain != nullptr) return chosen.plain(options);
  for (const std::string& ended : sweep_leftovers()) fmt::print(stderr, "o2lab: {}\n", ended);
  return run_under_supervisor([&] {
    const SignalStop signals;
    const auto ended = [&](int code) { return signals.received() != 0 ? 128 + signals.received() : code; };
    try {
      const int code = chosen.supervised(options, signals.stop());
      return code == kInterrupted ? ended(code) : code;
    } catch (const Error& error) {
      fmt::print(stderr, "o2lab: {}\n", error.what());
      return ended(exit_code(error.kind()));
    }
  });
}

int main_inside(int argc, char** argv) {
  Options options;
  options.run.command = shell_line({argv, argv + argc});
  options.args.assign(argv + 1, argv + argc);
  const std::optional<Resumed> resumed = resumed_run(options.args);
  if (resumed) {
    options.args = resumed->args;
    options.run.command = resumed->command;
    options.resume = resumed->run_dir;
  }
  std::vector<char*> words{argv[0]};
  for (std::string& arg : options.args) words.push_back(arg.data());
  std::vector<std::string> args = without_gtest_flags(static_cast<int>(words.size()), words.data());
  options.shard = gtest_shard();
  const std::string shard = options.shard.total > 1 && !resumed
                                ? fmt::format("GTEST_TOTAL_SHARDS={} GTEST_SHARD_INDEX={} ",
                                              options.shard.total, options.shard.index)
                                : "";
  options.run.command.insert(0, shard);
  if (std::any_of(argv, argv + own_words(argc, argv),
                  [](std::string_view arg) { return arg == "--gtest_help"; }))
    return 0;
  options.run.repository = repository_root();
  options.run.flavour = default_kernel(options.run.repository);
  options.run.results = default_results(options.run.repository);
  Chosen chosen;

  CLI::App app{
      "o2lab boots several QEMU nodes over one shared disk and judges cluster-filesystem kernel work.\n"
      "Exit: 0 all passed, 1 a case failed, 2 bad usage or input, 3 the host could not carry the run, 4 "
      "nothing ran.",
      "o2lab"};
  app.require_subcommand(1);
  app.fallthrough(false);

  for (const auto declare :
       {declare_doctor,  declare_build,  declare_list,    declare_run,     declare_up,
        declare_labs,    declare_fault,  declare_files,   declare_series,  declare_bisect,
        declare_bench,   declare_plan,   declare_merge,   declare_repro,   declare_new_case,
        declare_new_bug, declare_report, declare_history, declare_compare, declare_morning})
    declare(app, options, chosen);

  const auto commands = app.get_subcommands([](const CLI::App*) { return true; });
  const std::string command = args.empty() ? "" : args.front();
  const bool known = std::any_of(commands.begin(), commands.end(),
                                 [&](const CLI::App* one) { return one->get_name() == command; });
  if (!known && !command.empty() && command[0] != '-')
    fail(ErrorKind::input, "{}: no such command: see o2lab --help", command);
  take_suite_command(args, options);
  std::reverse(args.begin(), args.end());  // CLI11 takes them from the back
  try {
    app.parse(args);
    options.run.accel = accel_from(options.accel);
  } catch (const CLI::Success& asked) {
    return app.exit(asked);
  } catch (const CLI::ParseError& error) {
    fail(ErrorKind::input, "{}: see o2lab {}--help", error.what(), known ? command + " " : "");
  }
  if (command != "run" && other_host(options.run.connect))
    fail(ErrorKind::input,
         "--connect {}: only `o2lab run` goes to another host: run this on that one, by ssh",
         options.run.connect);
  check_suite(options);
  load_cases_beside_program();
  register_scripts_of(options.run.repository);
  if (const fs::path own = own_cases(); !own.empty() && uses_cases(command))
    load_cases_of(own, options.run.repository);
  if (command == "run" || command == "series" || command == "bisect") register_scripts(options.patterns);
  if (uses_cases(command) && command != "repro") expand_suites(options.patterns);
  if (command == "run" || command == "series" || command == "bisect") check_scripts(options);
  if (command == "run" || command == "series" || command == "bisect" || command == "list")
    select_by_stack(options, command == "list");
  if (!options.plan.empty() && command == "run") apply_plan(options);
  if (options.run.seed == 0) {
    options.run.seed = 1 + static_cast<uint64_t>(to_ns(Clock::now()) + wall_offset_ns()) % 999999;
    options.args.insert(std::find(options.args.begin(), options.args.end(), "--"),
                        {"--seed", std::to_string(options.run.seed)});
    std::vector<std::string> typed = options.args;
    typed.insert(typed.begin(), argv[0]);
    options.run.command = shard + shell_line(typed);
  }
  if (resumed)
    options.run.topology = resumed->topology;
  else if (options.run.topology == kShortTimeouts)
    options.run.topology.clear();
  else if (options.run.topology.empty() && options.plan.empty() && options.script.empty() &&
           (command == "run" || command == "bisect"))
    options.run.topology = default_topology(options);
  if ((options.until_fail || options.until_confident > 0) && options.repeat == 1) options.repeat = 1000000;
  // Such a run counts failures. Smaller fault schedules would not help to answer its question.
  if ((options.until_confident > 0 || !options.against.empty()) &&
      app.get_subcommand("run")->count("--shrink") == 0)
    options.run.shrink = 0;
  options.run.results = fs::absolute(options.run.results);
  if (resumed) {
    options.run.results = resumed->run_dir.parent_path();
    options.run.run_id = resumed->run_dir.filename();
  }
  if (const std::optional<TypedCommand> typed = typed_on_other_host()) options.run.command = typed->command;
  return dispatch(chosen, options);
}

}  // namespace
}  // namespace o2lab

int main(int argc, char** argv) {
  try {
    return o2lab::main_inside(argc, argv);
  } catch (const o2lab::Error& error) {
    fmt::print(stderr, "o2lab: {}\n", error.what());
    // `git bisect run` would take 2 and 3 as verdicts on the commit.
    const bool of_git = std::any_of(argv, argv + o2lab::own_words(argc, argv),
                                    [](std::string_view arg) { return arg == "--step"; });
    return o2lab::exit_code(error.kind()) + (of_git ? 200 : 0);
  } catch (const std::exception& error) {
    fmt::print(stderr, "o2lab: {}\n", error.what());
    return 3;
  }
}
