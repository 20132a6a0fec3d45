// SPDX-License-Identifier: GPL-2.0-or-later
#include "history/stored_runs.h"

#include <sys/stat.h>

#include <algorithm>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/files/paths.h"
#include "base/text/strings.h"
#include "report/formats/json.h"
#include "report/journal.h"
#include "report/merge/legs.h"
#include "report/merge/merge.h"
#include "report/outcome.h"

namespace o2lab {

namespace {

constexpr const char* kHistoryFileName = "history.db";

bool is_run_dir(const fs::path& dir) {
  std::error_code error;
  return fs::exists(dir / "results.json", error) || fs::exists(dir / Journal::kFileName, error);
}

}  // namespace

std::string not_comparable_reason(const fs::path& run_dir) {
  std::error_code error;
  for (const char* name : {"matrix.json", "against.json", "bisect.json", "try.json"})
    if (fs::exists(run_dir / name, error)) return "the run tested its cases on several kernels";
  if (fs::exists(run_dir / kOmissionsFileName, error))
    return "the run provoked known bugs to verify omitted steps";
  if (fs::exists(run_dir / kInteractiveLabDirName, error)) return "the run was an interactive lab";
  return fs::exists(run_dir / kReproductionFileName, error)
             ? "the run was started by `o2lab repro` or `o2lab bisect` to provoke a known failure"
             : "";
}

bool is_shard_or_already_merged(const fs::path& run_dir) {
  std::error_code error;
  if (fs::exists(run_dir / kMergedMarkerFileName, error)) return true;
  return fs::exists(run_dir / Journal::kFileName, error) &&
         !Journal::read_request(run_dir).nightly_plan_id.empty();
}

fs::path history_file_of(const fs::path& results) {
  std::error_code error;
  const fs::path default_dir = default_results_dir(repository_root());
  return fs::weakly_canonical(results, error) == fs::weakly_canonical(default_dir, error)
             ? RunHistory::default_file()
             : results / kHistoryFileName;
}

RunHistory open_history(const fs::path& results) {
  const fs::path file = history_file_of(results);
  if (file == RunHistory::default_file()) return RunHistory();
  std::error_code error;
  if (!fs::is_directory(results, error)) fail(ErrorKind::input, "{}: no such directory", results.native());
  const bool is_new = !fs::exists(file, error);
  RunHistory out(file);
  if (is_new) out.copy_runs_from(RunHistory::default_file(), results);
  return out;
}

RunHistory open_history_for_run(const std::string& run_argument, const fs::path& results) {
  std::error_code error;
  const fs::path sibling_history = fs::canonical(run_argument, error).parent_path() / kHistoryFileName;
  if (!error && !run_argument.empty() && is_run_dir(run_argument) && fs::exists(sibling_history, error))
    return RunHistory(sibling_history);
  return open_history(results);
}

std::string run_id_pattern_from_argument(RunHistory& history, const std::string& run_argument) {
  if (!is_run_dir(run_argument)) return run_argument;
  if (is_shard_or_already_merged(run_argument))
    fail(
        ErrorKind::input,
        "{}: this run is a part of a merged run and is not stored on its own: give the directory of the merged run instead, which `o2lab merge` creates",
        run_argument);
  if (const std::string reason = not_comparable_reason(run_argument); !reason.empty())
    fail(ErrorKind::input, "{}: {}, so it cannot be compared with other runs", run_argument, reason);
  const RunResult run = read_run(run_argument);
  import_run(history, run, run_argument);
  // A merged run with several kernels or topologies is stored as separate runs with the IDs "RUN_ID-LEG", so
  // return a pattern that matches them all.
  return history.run_ids_matching(run.id).empty() ? run.id + "-*" : run.id;
}

std::vector<std::string> matching_run_ids(RunHistory& history, const std::string& pattern) {
  std::vector<std::string> ids = history.run_ids_matching(pattern);
  if (ids.empty())
    fail(
        ErrorKind::input,
        "{}: neither a run directory nor the id of a stored run; quote a pattern (*, ?) so that the shell does not expand it",
        pattern);
  return ids;
}

std::vector<std::string> unfinished_runs(const std::vector<StoredRun>& runs) {
  std::vector<std::string> out;
  for (const StoredRun& run : runs)
    if (!run.finished || Journal::is_unfinished(run.dir)) out.push_back(run.id);
  return out;
}

std::vector<std::string> unfinished_runs_in(const fs::path& results, int64_t since_ns) {
  std::vector<std::string> out;
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(results, error)) {
    const fs::path& dir = entry.path();
    struct stat progress {};
    if (entry.is_symlink(error) || ::stat((dir / Journal::kFileName).c_str(), &progress) != 0) continue;
    if (progress.st_mtime >= since_ns / 1'000'000'000 && Journal::is_unfinished(dir) &&
        !fs::exists(dir / kMergedMarkerFileName, error))
      out.push_back(dir.filename());
  }
  return out;
}

EarlierResults store_in_history(const RunResult& run, const fs::path& run_dir) {
  try {
    // Merged runs and their input runs use the user's default history database, even if they are in a
    // directory given with --results.
    const bool is_merge_related = is_shard_or_already_merged(run_dir) || !parts_of_merged_run(run).empty();
    // The path is made canonical because parent_path() of "results/ID/" is "results/ID".
    RunHistory history =
        is_merge_related ? RunHistory() : open_history(fs::weakly_canonical(run_dir).parent_path());
    EarlierResults past = history.earlier_results(run);
    // A run in which no case ran, or that ran with --no-faults, is not comparable with other runs.
    const bool any_ran =
        std::ranges::any_of(run.cases, [](const CaseResult& one) { return one.verdict != Verdict::skip; });
    if (any_ran && !contains(run.command, "--no-faults") && not_comparable_reason(run_dir).empty() &&
        !is_merge_related)
      history.add(run, run_dir, {run.id});
    return past;
  } catch (const std::exception& error) {
    fmt::print(stderr, "o2lab: this run could not be stored in the history: {}\n", error.what());
    return {};
  }
}

}  // namespace o2lab
