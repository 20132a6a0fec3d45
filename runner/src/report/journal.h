// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/fd.h"
#include "judge/result.h"

namespace o2lab {

/// The command as the user typed it, if the cases run on another host (cli/run_remote.h).
struct TypedCommand {
  std::vector<std::string> args;  ///< like RunRequest::args
  std::string dir;
  std::string command;  ///< command that repeats the run
  bool operator==(const TypedCommand&) const = default;
};
void to_json(nlohmann::json& out, const TypedCommand& typed);
void from_json(const nlohmann::json& in, TypedCommand& typed);

/// The GoogleTest flags that select what runs. They may come from the environment, so the command line does
/// not always show them.
struct GtestChoice {
  std::string filter;
  int repeat = 1;
  bool operator==(const GtestChoice&) const = default;
};

/// Everything about the request for a run that is needed to resume it.
struct RunRequest {
  std::vector<std::string> args;   ///< command line without the program name, with the seed
  std::string dir;                 ///< working directory for relative paths in `args`
  Shard shard;                     ///< GTEST_SHARD_INDEX, GTEST_TOTAL_SHARDS
  std::vector<std::string> cases;  ///< all selected cases, including those of other shards
  /// Hash of each kernel flavour that the cases need, if it was built.
  std::map<std::string, std::string> kernels;
  std::string image;                  ///< hash of the default image
  std::string plan;                   ///< id of the nightly plan (cli/plan.h); empty if there is none
  std::string leg;                    ///< leg of that plan
  std::optional<TypedCommand> typed;  ///< empty if it was typed on this host
  std::optional<GtestChoice> gtest;   ///< empty in files of older versions
  bool operator==(const RunRequest&) const = default;
};

/// Writes and reads progress.jsonl of a run directory: the request, then each case when it ends, synced to
/// disk before the next one begins. With it, `o2lab run --resume` can continue a run after any crash, as
/// often as needed. Each start is called a sitting. It has its own clock (another boot or host) and its own
/// labs, with new numbers.
class Journal {
 public:
  static constexpr const char* name = "progress.jsonl";

  Journal() = default;  ///< writes nothing
  /// Starts the file of a new run. Throws an infra error.
  Journal(const fs::path& run_dir, const RunRequest& asked, const RunResult& run);
  /// Reads the file of an earlier sitting; ignores an incomplete last line. Throws an input error if there is
  /// no such file.
  static Journal read(const fs::path& run_dir);
  /// Reads only the request. Throws like read().
  static RunRequest read_request(const fs::path& run_dir);
  /// True if the directory has this file and the file does not record the end of the run. Reads only its last
  /// line.
  static bool is_unfinished(const fs::path& run_dir);

  /// Starts a new sitting in this process, with labs numbered from `first_lab`. Throws an environment error
  /// if another process, on this or another host, is running this run.
  void add_start(int first_lab);
  /// Adds the result of a case, or that it cannot run here. Throws an infra error.
  void add(const CaseResult& result);
  /// Marks the run as finished; its reports come next.
  void end();

  const RunRequest& asked() const { return asked_; }
  /// The run with its finished cases, on the clock of the first sitting. A round of a case that ran again in
  /// a later sitting has only its last result.
  const RunResult& run() const { return run_; }
  /// True if the last sitting finished the run.
  bool ended() const { return ended_; }
  int starts() const { return static_cast<int>(starts_.size()); }
  /// First unused lab number for a new sitting. Checks the files in the run directory as well.
  int next_lab() const;
  /// Difference between the clock of the sitting with this lab and the clock of the run.
  Duration clock_of_lab(int lab) const;
  /// How often the case started but neither ended nor was interrupted by the user, because its host or runner
  /// crashed.
  int aborted_attempts(const std::string& full_name) const;

 private:
  struct Start {
    int first_lab;
    int64_t wall_offset;
  };
  void append(const nlohmann::json& line);
  /// Results without a verdict: their indices in run_.cases, by full name.
  using Unjudged = std::map<std::string, std::vector<size_t>>;
  struct Reading {
    Unjudged earlier, current;  ///< of earlier sittings, which a later one runs again; of the last sitting
    std::set<size_t> replaced;
  };
  void read_line(const nlohmann::json& line, Reading& reading);
  void read_result(CaseResult result, Reading& reading);

  UniqueFd lock_;  ///< held while this process or one of its labs runs
  fs::path run_dir_;
  RunRequest asked_;
  RunResult run_;
  bool ended_ = false;
  std::vector<Start> starts_;
  std::map<std::string, int> discarded_;  ///< discarded attempts by case
};

}  // namespace o2lab
