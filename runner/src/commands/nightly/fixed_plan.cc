// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/fixed_plan.h"

#include "base/installed.h"
#include "base/paths.h"
#include "base/strings.h"
#include "cli/plan.h"
#include "commands/nightly/night.h"
#include "kernel/build_request.h"
#include "run/run_trials.h"

namespace o2lab {

namespace {

using Arguments = std::vector<std::string>;

Arguments arguments_from(const Arguments& all, size_t first) {
  return {all.begin() + static_cast<ptrdiff_t>(std::min(first, all.size())), all.end()};
}

std::string variable_or(const char* name, const std::string& otherwise) {
  return build_variable(name).empty() ? otherwise : build_variable(name);
}

class FixedPlan {
 public:
  FixedPlan(const fs::path& dir, const StopFd& stop)
      : dir_(fs::weakly_canonical(fs::absolute(dir))), file_(dir_ / "plan.json"), children_(stop) {}

  /// The first argument is the number of shards.
  int create(const Arguments& arguments) {
    if (!read_file_or_empty(file_).empty()) return 0;
    fs::create_directories(dir_);
    Arguments command{"plan", "--shards", arguments.empty() ? "1" : arguments.front()};
    for (const std::string& leg : split_words(variable_or("LEGS", "stock:all debug:all stock:nightly")))
      command.insert(command.end(), {"--leg", leg});
    return call(concatenated({command, {"--out", file_}, arguments_from(arguments, 1)}));
  }

  /// Returns the worst exit code of the legs.
  int run_shard(const std::string& index, const Arguments& arguments) {
    if (!fs::exists(file_)) fail(ErrorKind::input, "{}: not found: run night.sh plan first", file_.native());
    const NightlyPlan plan = read_plan(file_);
    if (const int number = parse_number<int>(index).value_or(-1); number < 0 || number >= plan.shard_count)
      fail(ErrorKind::input, "shard {}: no such shard: the plan has {}, numbered from 0", index,
           plan.shard_count);
    const fs::path shard = dir_ / ("shard-" + index);
    fs::create_directories(shard);
    // A run locks only its own leg, so a second process would run the next leg in parallel.
    const UniqueFd lock = try_inherited_lock(shard / "lock");
    if (!lock)
      fail(ErrorKind::environment, "{}: another process is running shard {}: wait for it, or stop it",
           dir_.native(), index);
    int worst = 4;
    for (const PlannedConfiguration& leg : plan.configurations) {
      const fs::path results = shard / leg.name;
      const bool resumes = has_started(results);
      fmt::print("== shard {}, leg {}{}\n", index, leg.name, resumes ? ": resuming" : "");
      const int code = call(
          resumes
              ? Arguments{"run", "--resume", results / "latest"}
              : concatenated({{"run", "--plan", file_, "--leg", leg.name, "--results", results}, arguments}),
          {{"GTEST_TOTAL_SHARDS", std::to_string(plan.shard_count)}, {"GTEST_SHARD_INDEX", index}});
      if (code >= 128) return code;
      if (code != 4) worst = worst == 4 ? code : std::max(worst, code);
    }
    return worst;
  }

  int merge(const Arguments& results = {}) {
    Arguments parts;
    for (const fs::path& shard : entries_matching(dir_, "shard-*"))
      for (const fs::path& leg : entries_matching(shard, "*"))
        if (has_started(leg)) parts.push_back(leg / "latest");
    if (parts.empty()) {
      fmt::print(stderr, "o2lab: {}: no shard has started\n", dir_.native());
      return 4;
    }
    return call(
        concatenated({{"merge", "--plan", file_, "--results",
                       results.empty() ? default_results_dir(repository_root()).native() : results.front()},
                      parts}));
  }

  /// After an error, the run is not merged, and the next call resumes it.
  int run_all(const Arguments& patterns, const Arguments& arguments) {
    if (const int code = create(concatenated({{"1"}, patterns})); code != 0) return code;
    const ChildResult result{run_shard("0", arguments)};
    return result.is_result() ? merge() : result.code;
  }

  bool is_outdated() { return fs::exists(file_) && call({"plan", "--check", file_}) == 1; }

 private:
  static bool has_started(const fs::path& results) {
    return !read_file_or_empty(results / "latest" / Journal::kFileName).empty();
  }
  int call(const Arguments& arguments, const std::map<std::string, std::string>& env = {}) {
    const ChildResult result =
        children_.run({concatenated({{o2lab_program()}, arguments}), env, ChildCommand::Stop::leader});
    return result.code == 2 && result.is_result() ? 1 : result.code;
  }

  fs::path dir_, file_;
  NightChildren children_;
};

/// Runs one plan after another. The file `wanted` has the name of the unfinished one.
int run_latest_plan(const std::string& action, const StopFd& stop) {
  const fs::path dir = variable_or("NIGHTS", default_results_dir(repository_root()) / "nights"),
                 wanted = dir / "wanted";
  std::string name = first_line(read_file_or_empty(wanted));
  int outdated_code = 0;
  if (!name.empty() && FixedPlan(dir / name, stop).is_outdated()) {
    fmt::print("nightly run {} cannot be resumed: merging its results so far\n", name);
    outdated_code = FixedPlan(dir / std::exchange(name, ""), stop).merge();
    fs::remove(wanted);
  }
  if (action != "continue") {
    const bool is_new = name.empty();
    if (is_new) name = "night-" + compact_utc_time(Clock::now());
    write_lines(wanted, {name});
    fmt::print("nightly run {} is {}\n", name, is_new ? "requested" : "unfinished and will be resumed");
  }
  if (action == "begin") return 0;
  if (name.empty()) {
    fmt::print("no nightly run is pending\n");
    return outdated_code;
  }
  const Arguments arguments =
      concatenated({{"--jobs", variable_or("JOBS", "auto")}, split_words(build_variable("ARGS"))});
  ::unsetenv("JOBS");
  const ChildResult result{
      FixedPlan(dir / name, stop).run_all(split_words(build_variable("PATTERNS")), arguments)};
  if (result.is_result())
    fs::remove(wanted);
  else
    fmt::print(stderr, "nightly run {} is unfinished (exit code {}): repeat the command to resume it\n", name,
               result.code);
  return result.code;
}

}  // namespace

int run_fixed_plan(const std::vector<std::string>& arguments, const StopFd& stop) try {
  const std::string action = arguments.empty() ? "" : arguments.front();
  if (action == "begin" || action == "continue" || action == "run") return run_latest_plan(action, stop);
  if (arguments.size() >= 2) {
    FixedPlan plan(arguments[1], stop);
    const Arguments rest = arguments_from(arguments, 2);
    if (action == "plan") return plan.create(rest);
    if (action == "shard" && !rest.empty()) return plan.run_shard(rest.front(), arguments_from(rest, 1));
    if (action == "merge") return plan.merge(rest);
    if (action == "all") return plan.run_all({}, rest);
  }
  fail(ErrorKind::input,
       "usage: night.sh plan|shard|merge|all NIGHT_DIR …, or night-latest.sh begin|continue|run");
} catch (const NightInterrupted&) {
  return kInterrupted;
}

}  // namespace o2lab
