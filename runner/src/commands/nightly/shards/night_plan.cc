// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/shards/night_plan.h"

#include <algorithm>

#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/text/strings.h"
#include "cli/plan.h"
#include "commands/nightly/table/night_items.h"
#include "kernel/kernel_request.h"
#include "report/outcome.h"

namespace o2lab {

namespace {

ChildResult run_plan_tool(Night& night, const std::vector<std::string>& arguments) {
  return night.children.run({concatenated({{o2lab_program()}, arguments}), {}, ChildCommand::Stop::leader});
}

/// The runs of a plan are in shard-N/LEG, as in earlier releases. The night links them as LEG/shard-N.
fs::path results_of_leg(int shard, const PlannedConfiguration& leg) {
  return fs::path(fmt::format("shard-{}", shard)) / leg.name;
}

bool is_started_run(const fs::path& run) {
  return !read_file_or_empty(run / Journal::kFileName).empty();
}

void write_planned_items(const Night& night, const NightlyPlan& plan) {
  for (int shard = 0; shard < plan.shard_count; ++shard) {
    bool is_done = true;
    for (const PlannedConfiguration& leg : plan.configurations) {
      std::vector<std::string> items;
      for (const PlannedCase& one : leg.cases)
        if (one.shard_index == shard) items.push_back(one.name);
      const fs::path results = results_of_leg(shard, leg), run = night.dir / results / "latest";
      fs::create_directories(night.dir / results);
      replace_link(night.dir / leg.name / results.parent_path(), ".." / results);
      write_lines(night.dir / leg.name / fmt::format("items-{}", shard), items);
      is_done = is_done && (items.empty() || (is_started_run(run) && !Journal::is_unfinished(run)));
    }
    if (is_done) write_lines(night.shard_file(shard, "done"), {});
  }
  for (const PlannedConfiguration& leg : plan.configurations) {
    std::vector<std::string> items;
    for (const PlannedCase& one : leg.cases) items.push_back(one.name);
    for (const char* file : {"items", "required"}) write_lines(night.dir / leg.name / file, items);
    write_lines(night.dir / leg.name / "built", {kernel_name_for_users(leg.kernel)});
  }
  write_lines(night.dir / "shards", {std::to_string(plan.shard_count)});
  write_lines(night.dir / "plan-loaded", {});
}

}  // namespace

void create_plan(Night& night, const fs::path& file) {
  std::vector<std::string> arguments{"plan", "--out", file};
  if (!night.options.additions.empty())
    arguments.insert(arguments.end(), {"--with", night.options.additions});
  for (const std::string& leg : split_words(night.options.legs))
    arguments.insert(arguments.end(), {"--leg", leg});
  if (const ChildResult result = run_plan_tool(night, concatenated({arguments, night.options.patterns}));
      result.code != 0)
    fail(result.code == 2 || result.code == 4 ? ErrorKind::input : ErrorKind::environment,
         "cannot plan the night: {}", result.code == 4 ? "the legs select no case" : result.error);
}

void load_plan(Night& night) {
  const NightlyPlan plan = read_plan(night.plan_file());
  if (!fs::exists(night.dir / "plan-loaded")) write_planned_items(night, plan);
  night.options.patterns.clear();
  night.table.clear();
  for (const PlannedConfiguration& leg : plan.configurations) {
    Configuration& row = night.table.emplace_back();
    row.name = leg.name;
    row.kind = kCasesKind;
    row.builds = {leg.kernel};
    row.variables = {{"KERNEL_SRC", kernel_request().source}};
    row.options = {"--plan", night.plan_file(), "--leg", leg.name};
    // Like a main configuration, each leg must be complete.
    row.is_main = row.is_planned = true;
  }
}

bool is_plan_outdated(Night& night) {
  return run_plan_tool(night, {"plan", "--check", night.plan_file()}).code == 1;
}

int exit_code_of_planned_shard(const Night& night) {
  std::optional<int> worst;
  for (const Configuration& row : night.table) {
    if (!due_items(night, row, {}).empty()) return 1;
    for (const NightRun& one : runs_in(night.shard_dir_of(row)))
      if (const int code = exit_code_of(one.run); code != 4)
        worst = std::max(worst.value_or(0), code == 0 ? 0 : 1);
  }
  return worst.value_or(4);
}

int merge_planned_runs(Night& night) {
  std::vector<std::string> parts;
  for (const Configuration& row : night.table)
    for (const fs::path& shard : entries_matching(night.dir_of(row), "shard-*"))
      if (is_started_run(shard / "latest")) parts.push_back(fs::canonical(shard / "latest"));
  if (parts.empty()) {
    fmt::print(stderr, "o2lab: {}: no shard has started\n", night.dir.native());
    return 4;
  }
  night.children.deadline.reset();
  const ChildResult result = run_plan_tool(
      night,
      concatenated({{"merge", "--plan", night.plan_file(), "--results", night.options.results}, parts}));
  // A case whose set-up has failed must not look like bad usage of the launcher.
  return result.code == 2 && result.is_result() ? 1 : result.code;
}

}  // namespace o2lab
