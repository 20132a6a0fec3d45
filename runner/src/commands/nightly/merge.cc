// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/merge.h"

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>

#include "base/error.h"
#include "base/paths.h"
#include "cli/command.h"
#include "cli/plan.h"
#include "report/console_summary.h"
#include "report/json.h"
#include "report/outcome.h"
#include "report/write.h"

namespace o2lab {

namespace {

struct MergeOptions {
  std::vector<std::string> runs;
  std::string plan;
  fs::path results = default_run_options().results;
};

/// Copies the folder of a case to another name, by hard links if both are on the same file system.
void take_over(const fs::path& from, const fs::path& to) {
  std::error_code error;
  if (!fs::exists(from, error)) return;  // a skipped case has no folder
  fs::create_directories(to.parent_path(), error);
  fs::copy(from, to, fs::copy_options::recursive | fs::copy_options::create_hard_links, error);
  if (error) {
    fs::remove_all(to, error);
    fs::copy(from, to, fs::copy_options::recursive, error);
  }
  if (error) fail(ErrorKind::infra, "{} to {}: {}", from.native(), to.native(), error.message());
}

/// Returns the runs in the history that this run replaces: itself, its parts, and what the parts were merged
/// into before (if a shard came late).
std::vector<std::string> replaced_rows(RunHistory& history, const std::vector<MergePart>& parts,
                                       const std::string& id) {
  std::vector<std::string> out;
  const auto add = [&](const std::string& merged) {
    for (const std::string& pattern : {merged, merged + "-*"})
      for (const std::string& row : history.runs(pattern)) out.push_back(row);
  };
  add(id);
  for (const MergePart& part : parts) {
    out.push_back(part.run.id);
    if (!part.merged_before.empty() && part.merged_before != id) add(part.merged_before);
  }
  return out;
}

void remember_merged(const MergedRun& merged, const std::vector<MergePart>& parts, const fs::path& dir,
                     const std::vector<CaseEvents>& events, ReportExtras& extras) {
  try {
    RunHistory history;
    extras.past = history.before(merged.run);
    add_merged(history, merged.run, dir, events, replaced_rows(history, parts, merged.run.id));
  } catch (const std::exception& error) {
    fmt::print(stderr, "o2lab: this run is not in the history: {}\n", error.what());
  }
}

}  // namespace

static int run_merge(const MergeOptions& options) {
  // The event files of all parts stay open.
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &files);
  }
  std::vector<MergePart> parts;
  for (const std::string& dir : options.runs) parts.push_back(read_part(dir));
  std::vector<ExpectedCase> expected;
  if (!options.plan.empty()) {
    const NightPlan plan = read_plan(options.plan);
    for (const MergePart& part : parts)
      if (part.asked.plan != plan.id)
        fail(ErrorKind::input, "{}: not a part of that plan", part.dir.native());
    expected = expected_of(plan);
  }
  MergedRun merged = merge_runs(parts, expected);
  const fs::path dir = options.results / merged.run.id;
  std::error_code error;
  fs::remove_all(dir, error);
  fs::create_directories(dir / "cases", error);
  if (error) fail(ErrorKind::environment, "{}: cannot be created: {}", dir.native(), error.message());
  for (const auto& [from, to] : merged.folders) take_over(from, dir / to);
  write_merged_verdicts(merged.run, dir);
  merged.events.write(dir / "events.jsonl", merged.run.wall_offset);
  const std::vector<CaseEvents> events = split_events(merged.run, std::move(merged.events));
  ReportExtras extras;
  remember_merged(merged, parts, dir, events, extras);
  write_run_reports(merged.run, events, dir, std::move(extras));
  for (const MergePart& part : parts) write_file(part.dir / kMergedName, dump({{"into", merged.run.id}}));
  link_latest(options.results, merged.run.id);

  fmt::print("{}", console_summary(merged.run, dir, ::isatty(STDOUT_FILENO) == 1));
  for (const std::string& line : merged.lost) fmt::print(stderr, "o2lab: {}\n", line);
  return exit_code_of(merged.run);
}

int merge_command(Args& args) {
  MergeOptions options;
  args.add("RUN", options.runs, "Run directories, ended or not").required().takes(1, -1);
  args.add("--plan", options.plan, "What should be in them; else what each was asked for").existing_file();
  add_results_option(args, options.results, "Folder for the new run directory");
  args.footer(
      "Runs on one kernel and topology are shards of a leg, which may hold a case once: cases that two of\n"
      "them have are named, and nothing is written. A case or a round of --repeat that should be there and\n"
      "is not is lost: it is named and has the verdict error. The exit code is 1 if a result is lost, a part\n"
      "did not finish, or a part failed, also by --no-skips or --rate. Parts that are still running can be\n"
      "merged too, and again with those that come late: the history has each case once. Files of cases are\n"
      "linked into the new directory, or copied from another file system; the parts may be removed afterwards.");
  if (!args.parse()) return 0;
  return run_merge(options);
}

}  // namespace o2lab
