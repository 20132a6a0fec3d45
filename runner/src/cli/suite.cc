// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/suite.h"

#include <algorithm>

#include "base/error.h"
#include "base/installed.h"
#include "cli/other_host.h"
#include "cluster/builds.h"
#include "run/remote_command.h"
#include "run/suite_case.h"

namespace o2lab {

namespace {

/// The folder of the suite. Throws what is wrong with it or with the host before it is copied.
fs::path checked_folder(const Options& options) {
  fs::path dir = suite_folder(options.script);
  if (other_host(options.run.connect)) fail(ErrorKind::input, "--suite goes to no other host: run it there");
  load_image(options.run.repository, "suite");
  return dir;
}

}  // namespace

void add_suite_options(CLI::App& run, Options& options) {
  CLI::Option* suite = run.add_option(
      "--suite", options.script,
      "Run a suite of your own: every node has this folder at the same path, writable, and the "
      "command behind -- runs there: o2lab run --suite DIR -- ./run-tests -v");
  for (const char* other : {"--plan", "--selection"}) suite->excludes(run.get_option(other));
  run.add_option("--on", options.node, "Where that command runs: node1 or all")
      ->check(CLI::IsMember({"node1", "all"}))
      ->default_str("node1")
      ->needs(suite);
  run.add_option_function<int>(
         "--timeout", [&options](int seconds) { options.limit = std::chrono::seconds(seconds); },
         "Seconds that it may take (900)")
      ->check(CLI::Range(1, 86400 * 7))
      ->needs(suite);
}

void take_suite_command(std::vector<std::string>& args, Options& options) {
  const auto dashes = std::find(args.begin(), args.end(), "--");
  const bool has_suite = std::any_of(args.begin(), dashes, [](const std::string& arg) {
    return arg == "--suite" || arg.starts_with("--suite=");
  });
  if (!has_suite || args.front() != "run" || dashes == args.end()) return;
  options.command.assign(dashes + 1, args.end());
  args.erase(dashes, args.end());
}

void check_suite(const Options& options) {
  if (options.script.empty() || options.args.front() != "run") return;
  if (!options.patterns.empty())
    fail(ErrorKind::input, "--suite: {}: no case runs beside a suite, and its command stands behind --",
         options.patterns.front());
  if (options.command.empty())
    fail(ErrorKind::input, "--suite {0}: which command? {1} run --suite {0} -- COMMAND", options.script,
         typed_program());
}

SuiteOfUser::SuiteOfUser(const Options& given, const StopFd& stop)
    : options_(given),
      dir_(checked_folder(given)),
      image_(dir_, find_topology(given.run.topology.empty() ? "three-node" : given.run.topology), stop) {
  options_.patterns = {register_suite({dir_, remote_command(given.command), given.node == "all",
                                       given.limit.value_or(SuiteProgram::kTimeLimit)},
                                      image_.topology())};
  options_.run.topology.clear();  // that of the case
}

}  // namespace o2lab
