// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab merge: combines several run directories into one. The runs may be shards of one set of cases, or runs
// on different kernels and topologies (legs).
#include "report/merge/merge.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/error.h"
#include "base/files/paths.h"
#include "cli/command.h"
#include "cli/plan.h"
#include "commands/nightly/shards/merged_files.h"
#include "history/history.h"
#include "report/formats/console_summary.h"
#include "report/formats/json.h"
#include "report/outcome.h"
#include "report/write.h"

namespace o2lab {

namespace {

struct MergeOptions {
  std::vector<std::string> runs;
  std::string plan;
  fs::path results = default_run_options().results_dir;
};

/// Returns the IDs of the runs to delete from the history when the merged run `id` is stored. These are a
/// previous copy of the merged run, the input runs, and any earlier merge of the input runs that was made
/// before all shards had finished.
std::vector<std::string> replaced_run_ids(RunHistory& history, const std::vector<MergeInput>& parts,
                                          const std::string& id) {
  std::vector<std::string> out;
  const auto add = [&](const std::string& merged) {
    for (const std::string& pattern : {merged, merged + "-*"})
      for (const std::string& row : history.run_ids_matching(pattern)) out.push_back(row);
  };
  add(id);
  for (const MergeInput& part : parts) {
    out.push_back(part.run.id);
    if (!part.previous_merged_run_id.empty() && part.previous_merged_run_id != id)
      add(part.previous_merged_run_id);
  }
  return out;
}

void update_history_after_merge(const MergedRun& merged, const std::vector<MergeInput>& parts,
                                const fs::path& dir, ReportExtras& extras) {
  try {
    RunHistory history;
    extras.earlier_results = history.earlier_results(merged.run);
    store_merged_run_in_history(history, merged.run, dir, replaced_run_ids(history, parts, merged.run.id));
  } catch (const std::exception& error) {
    fmt::print(stderr, "o2lab: this run could not be stored in the history: {}\n", error.what());
  }
}

}  // namespace

static int run_merge(const MergeOptions& options) {
  raise_open_file_limit();
  std::vector<MergeInput> parts;
  for (const std::string& dir : options.runs) parts.push_back(read_merge_input(dir));
  std::vector<ExpectedCase> expected;
  if (!options.plan.empty()) {
    const NightlyPlan plan = read_plan(options.plan);
    for (const MergeInput& part : parts)
      if (part.request.nightly_plan_id != plan.id)
        fail(
            ErrorKind::input,
            "{}: this run was not started from the plan given with --plan: leave the run out, or give the plan that it used",
            part.dir.native());
    expected = expected_cases_of(plan);
  }
  MergedRun merged = merge_runs(parts, expected);
  const fs::path dir = options.results / merged.run.id;
  const std::vector<CaseEvents> events = write_merged_cases(merged, dir);
  ReportExtras extras;
  update_history_after_merge(merged, parts, dir, extras);
  write_run_reports(merged.run, events, dir, std::move(extras));
  for (const MergeInput& part : parts)
    write_file(part.dir / kMergedMarkerFileName, pretty_json({{"into", merged.run.id}}));
  update_latest_run_link(options.results, merged.run.id);

  fmt::print("{}", console_summary(merged.run, dir, terminal_of(stdout)));
  for (const std::string& line : merged.missing_result_messages) fmt::print(stderr, "o2lab: {}\n", line);
  return exit_code_of(merged.run);
}

int merge_command(Args& args) {
  MergeOptions options;
  args.add("RUN", options.runs, "Run directories to merge, finished or not").required().value_count(1, -1);
  args.add(
          "--plan", options.plan,
          "Plan file from `o2lab plan`, used to detect cases without a result; default: expect the cases that each run selected")
      .existing_file();
  add_results_option(args, options.results, "Directory in which the merged run directory is created");
  args.set_help_footer(
      R"(Runs on the same kernel and topology are shards of one leg. A case may occur in only one shard of a leg:
duplicates are listed, and nothing is written. An expected case or --repeat round without a result is
reported as lost and gets the verdict error. The exit code is 1 if a result is lost, if a part did not
finish, or if a part failed, including failures due to --no-skips or --rate.

Parts that are still running can be merged, and the merge can be repeated when late parts arrive: the
history stores each case once. The files of the cases are hard-linked into the new directory, or copied
if they are on another file system, so the parts may be removed afterwards.)");
  if (!args.parse()) return 0;
  return run_merge(options);
}

}  // namespace o2lab
