// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/xfstests_options.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/error.h"
#include "base/files/paths.h"
#include "caseapi/settings.h"
#include "cli/command.h"
#include "cli/remote_host.h"
#include "cluster/suite_disk.h"
#include "suite/suite_image.h"
#include "xfstests/node_scripts.h"
#include "xfstests/xfstests_case.h"

namespace o2lab {

namespace {

constexpr Duration kDefaultXfstestTimeLimit = 1800s;

std::vector<std::string> xfstests_configuration_names() {
  std::vector<std::string> names;
  for (const XfstestsConfiguration& one : xfstests_configurations()) names.push_back(one.name);
  return names;
}

void reject_options_of_configuration(const CaseChoice& choice, const RunOptions& run,
                                     const std::vector<SettingValue>& settings) {
  if (parse_remote_host(run.libvirt_uri))
    fail(ErrorKind::input,
         "--xfstests is not supported with a remote --connect: run the command on that host");
  const auto reject = [](const std::string& option) {
    fail(ErrorKind::input, "--xfstests does not take {}: select the cluster with -c {}", option,
         fmt::join(xfstests_configuration_names(), "|"));
  };
  if (!choice.stacks.empty()) reject("--stack");
  if (!choice.file_systems.empty()) reject("--fs");
  if (!choice.storages.empty()) reject("--storage");
  if (!run.topology.empty()) reject("--topology");
  for (const SettingValue& value : settings)
    if (value.name == "Volumes" || value.name == "Ready" || value.name == "DiskImage") reject(value.place);
}

Duration take_time_limit(std::vector<SettingValue>& settings) {
  CaseSpec spec;
  if (const SettingValue* limit = last_value_of(settings, "Timeout")) apply_setting(*limit, spec);
  std::erase_if(settings, [](const SettingValue& value) { return value.name == "Timeout"; });
  return spec.time_limit.value_or(kDefaultXfstestTimeLimit);
}

}  // namespace

XfstestsOptions::XfstestsOptions(Args& args) {
  const Args::Option suite =
      args.add(
              "--xfstests", dir_,
              "Run tests of the built xfstests in this directory, each as a case. Name tests (generic/420, 'generic/4*') in place of cases, or groups with -g. Default: -g auto")
          .shows_type("DIR")
          .existing_directory()
          .group(kXfstestsOptionGroup);
  const auto add_list = [&](const char* name, std::vector<std::string>& values, const char* type,
                            const std::string& help) {
    return args.add(name, values, help)
        .shows_type(type)
        .repeatable()
        .needs(suite)
        .group(kXfstestsOptionGroup);
  };
  add_list("-g,--group", filter_.groups, "GROUP", "Run the tests of these groups, separated by commas")
      .comma_separated();
  add_list("-x,--exclude-group", filter_.excluded_groups, "GROUP", "Omit the tests of these groups")
      .comma_separated();
  add_list("-E,--exclude-file", filter_.exclude_files, "FILE",
           "Omit the tests in this file: names, patterns and -g GROUP")
      .existing_file();
  args.add("--sample", filter_.sample_size, "Run only N of the selected tests, which --seed determines")
      .in_range(1, 100000)
      .needs(suite)
      .group(kXfstestsOptionGroup);
  add_list(
      "-c,--configuration", configurations_, "NAME",
      "Run each test in these configurations. o2cb, symlink (o2cb with symlink membership), dlm and gfs2 have a second node; 1k64k is o2cb with 1 KiB blocks in 64 KiB clusters; local has no cluster")
      .comma_separated()
      .one_of(xfstests_configuration_names())
      .shows_default(xfstests_configurations().front().name);
}

void XfstestsOptions::register_cases(CaseChoice& choice, const RunOptions& run,
                                     std::vector<SettingValue>& settings) {
  if (!is_given()) return;
  reject_options_of_configuration(choice, run, settings);
  if (filter_.sample_size > 0 && run.seed == 0)
    fail(ErrorKind::input, "--sample: the seed determines the tests: add --seed N");
  const fs::path dir = fs::canonical(dir_);
  if (configurations_.empty()) configurations_ = {xfstests_configurations().front().name};
  std::vector<const XfstestsConfiguration*> configurations;
  std::vector<std::string> file_systems;
  for (const std::string& name : std::set(configurations_.begin(), configurations_.end())) {
    configurations.push_back(find_xfstests_configuration(name));
    file_systems.push_back(configurations.back()->file_system);
  }
  filter_.names = choice.patterns;
  filter_.seed = run.seed;
  const std::vector<Xfstest> tests = select_xfstests(dir, file_systems, filter_);
  const Duration limit = take_time_limit(settings);
  const auto is_named = [&](const Xfstest& test) {
    return std::ranges::any_of(filter_.names,
                               [&](const std::string& name) { return name.ends_with(test.name); });
  };

  staging_ = std::make_unique<TemporaryDir>(cache_dir() / "suites");
  const std::string hash = pack_xfstests(dir, staging_->path());
  write_file(staging_->path() / kSuiteSetupFile, xfstests_setup_script(hash));
  load_cases();
  choice.patterns.clear();
  for (const XfstestsConfiguration* configuration : configurations) {
    const fs::path topology = staging_->path() / fmt::format("xfstests-{}.toml", configuration->name);
    write_file(topology, xfstests_topology_text(*configuration));
    for (const Xfstest& test : tests)
      if (test.name.starts_with("generic/") || test.name.starts_with(configuration->file_system + "/"))
        choice.patterns.push_back(register_xfstest(dir, test, *configuration, topology, limit,
                                                   keeps_known_hangs_ || is_named(test)));
  }
  if (choice.patterns.size() > 1) choice.patterns = {std::string(kXfstestsSuite) + ".*"};
  choice.selection = "all";
}

}  // namespace o2lab
