// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/stored_runs.h"

#include <sys/stat.h>

#include <algorithm>

#include "base/error.h"
#include "base/installed.h"
#include "base/paths.h"
#include "report/journal.h"
#include "report/legs.h"
#include "report/merge.h"
#include "report/outcome.h"

namespace o2lab {

namespace {

constexpr const char* kHistoryName = "history.db";

bool is_run_dir(const fs::path& dir) {
  std::error_code error;
  return fs::exists(dir / "results.json", error) || fs::exists(dir / Journal::name, error);
}

}  // namespace

std::string no_ordinary_run(const fs::path& run_dir) {
  std::error_code error;
  for (const char* name : {"matrix.json", "against.json", "bisect.json", "try.json"})
    if (fs::exists(run_dir / name, error)) return "its cases ran on several kernels";
  return fs::exists(run_dir / kReproductionName, error) ? "it was to fail: it reproduced a failure" : "";
}

bool is_a_part(const fs::path& run_dir) {
  std::error_code error;
  if (fs::exists(run_dir / kMergedName, error)) return true;
  return fs::exists(run_dir / Journal::name, error) && !Journal::read_request(run_dir).plan.empty();
}

RunHistory history_of(const fs::path& results) {
  std::error_code error;
  const fs::path own = default_results(repository_root());
  if (fs::weakly_canonical(results, error) == fs::weakly_canonical(own, error)) return RunHistory();
  if (!fs::is_directory(results, error)) fail(ErrorKind::input, "{}: no such folder", results.native());
  const fs::path file = results / kHistoryName;
  const bool is_new = !fs::exists(file, error);
  RunHistory out(file);
  if (is_new) out.copy_runs_from(RunHistory::default_file(), results);
  return out;
}

RunHistory history_with(const std::string& runs, const fs::path& results) {
  std::error_code error;
  const fs::path there = fs::canonical(runs, error).parent_path() / kHistoryName;
  if (!error && !runs.empty() && is_run_dir(runs) && fs::exists(there, error)) return RunHistory(there);
  return history_of(results);
}

std::string pattern_of(RunHistory& history, const std::string& runs) {
  if (!is_run_dir(runs)) return runs;
  if (is_a_part(runs))
    fail(
        ErrorKind::input,
        "{}: its cases count in the run that it is merged into: name that one, or merge it first (o2lab merge)",
        runs);
  if (const std::string why = no_ordinary_run(runs); !why.empty())
    fail(ErrorKind::input, "{}: {}, so it says nothing beside other runs", runs, why);
  const RunResult run = read_run(runs);
  import_run(history, run, runs);
  // A run with several legs is stored as separate runs "ID-LEG".
  return history.runs(run.id).empty() ? run.id + "-*" : run.id;
}

std::vector<std::string> known_runs(RunHistory& history, const std::string& pattern) {
  std::vector<std::string> ids = history.runs(pattern);
  if (ids.empty())
    fail(ErrorKind::input,
         "{}: neither a run directory nor the id of a stored run; patterns (*, ?) match ids: quote them",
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
    if (entry.is_symlink(error) || ::stat((dir / Journal::name).c_str(), &progress) != 0) continue;
    if (progress.st_mtime >= since_ns / 1'000'000'000 && Journal::is_unfinished(dir) &&
        !fs::exists(dir / kMergedName, error))
      out.push_back(dir.filename());
  }
  return out;
}

Past remember(const RunResult& run, const fs::path& run_dir, const std::vector<CaseEvents>& parts) {
  try {
    // Merged runs and their parts belong to the user's history, wherever the parts are stored.
    const bool merges = is_a_part(run_dir) || !parts_of(run).empty();
    // Canonical, because "results/ID/" is its own parent path.
    RunHistory history = merges ? RunHistory() : history_of(fs::weakly_canonical(run_dir).parent_path());
    Past past = history.before(run);
    // A run without any executed case, or without faults, says nothing about other runs.
    const bool any_ran =
        std::ranges::any_of(run.cases, [](const CaseResult& one) { return one.verdict != Verdict::skip; });
    if (any_ran && run.command.find("--no-faults") == std::string::npos && no_ordinary_run(run_dir).empty() &&
        !merges)
      history.add(run, run_dir, parts, {run.id});
    return past;
  } catch (const std::exception& error) {
    fmt::print(stderr, "o2lab: this run is not in the history: {}\n", error.what());
    return {};
  }
}

}  // namespace o2lab
