// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/suite.h"

#include <algorithm>

#include "base/error.h"
#include "base/files/installed.h"
#include "caseapi/case_stacks.h"
#include "caseapi/settings.h"
#include "caseapi/topology_file.h"
#include "cli/remote_host.h"
#include "kernel/builds.h"
#include "kernel/node_builds.h"
#include "script/suite_case.h"
#include "worker/remote_command.h"

namespace o2lab {

namespace {

/// Returns the directory given by --suite. Throws if the directory is unusable, if --connect names a remote
/// host, or if the "suite" image cannot be built. These checks run before the directory is copied.
fs::path validated_suite_dir(const RunArguments& options, const StopFd& stop) {
  fs::path dir = suite_directory(options.suite);
  if (parse_remote_host(options.run.libvirt_uri))
    fail(ErrorKind::input, "--suite is not supported with a remote --connect: run the command on that host");
  update_image(options.run.repository, "suite", stop, stderr);
  load_image(options.run.repository, "suite");
  return dir;
}

Duration suite_time_limit(const RunArguments& options) {
  CaseSpec spec;
  if (const SettingValue* limit = last_value_of(options.settings, "Timeout")) apply_setting(*limit, spec);
  return spec.time_limit.value_or(SuiteProgram::kDefaultTimeLimit);
}

}  // namespace

void add_suite_options(Args& args, RunArguments& options) {
  constexpr const char* group = "External suites";
  const Args::Option suite = args.add(
      "--suite", options.suite,
      "Run an external test suite. Every node gets a writable copy of this directory at the same path, and the command after -- runs in it: o2lab run --suite DIR -- ./run-tests -v");
  suite.shows_type("DIR").group(group).excludes(args.declared_option("--selection"));
  args.add("--on", options.node, "Nodes that run the suite's command: node1 or all")
      .one_of({"node1", "all"})
      .shows_default("node1")
      .needs(suite)
      .group(group);

  std::vector<std::string>& words = args.arguments();
  const auto dashes = std::find(words.begin(), words.end(), "--");
  const bool has_suite = std::any_of(words.begin(), dashes, [](const std::string& word) {
    return word == "--suite" || word.starts_with("--suite=");
  });
  if (!has_suite || dashes == words.end()) return;
  options.command.assign(dashes + 1, words.end());
  words.erase(dashes, words.end());
}

void validate_suite_options(const RunArguments& options) {
  if (options.suite.empty()) return;
  if (!options.patterns.empty())
    fail(ErrorKind::input,
         "--suite: {}: cases cannot be combined with a suite: put the suite's command after --",
         options.patterns.front());
  if (!options.stacks.empty() || !options.file_systems.empty())
    fail(ErrorKind::input, "--suite runs on o2cb only: the `suite` image has no other cluster stack");
  if (!options.storages.empty())
    fail(ErrorKind::input,
         "--suite does not take --storage: set disk.storage in a topology, and pass it with --topology");
  if (options.command.empty())
    fail(ErrorKind::input, "--suite {0}: the command is missing: use {1} run --suite {0} -- COMMAND",
         options.suite, invoked_program_name());
}

ExternalSuite::ExternalSuite(const RunArguments& given, const StopFd& stop)
    : options_(given),
      suite_dir_(validated_suite_dir(given, stop)),
      image_(suite_dir_,
             find_topology(given.run.topology.empty() || given.run.topology == kAutoTopology
                               ? "three-node"
                               : given.run.topology),
             stop) {
  options_.patterns = {register_suite(
      {suite_dir_, join_remote_command(given.command), given.node == "all", suite_time_limit(given)},
      image_.topology_file_path())};
  options_.run.topology.clear();  // the case has its own topology
}

}  // namespace o2lab
