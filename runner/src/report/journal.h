// SPDX-License-Identifier: GPL-2.0-or-later
// The journal of a run (progress.jsonl), from which an interrupted run can be resumed.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/fd.h"
#include "judge/result.h"

namespace o2lab {

/// The command as the user typed it. It is recorded only if the cases run on another host (--connect).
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
struct GtestSelection {
  std::string filter;
  int repeat = 1;
  bool operator==(const GtestSelection&) const = default;
};

/// The parts of a run's command line and environment that are needed to resume the run.
struct RunRequest {
  std::vector<std::string> args;   ///< command line without the program name, with the seed
  std::string dir;                 ///< working directory for relative paths in `args`
  Shard shard;                     ///< GTEST_SHARD_INDEX, GTEST_TOTAL_SHARDS
  std::vector<std::string> cases;  ///< all selected cases, including those of other shards
  /// Hash of each kernel flavour that the cases need, if it was built.
  std::map<std::string, std::string> kernels;
  std::string image;                    ///< hash of the default image
  std::string plan;                     ///< ID of the nightly plan; empty if there is none
  std::string leg;                      ///< leg of that plan
  std::optional<TypedCommand> typed;    ///< nullopt if the command was typed on this host
  std::optional<GtestSelection> gtest;  ///< nullopt in files of older versions
  bool operator==(const RunRequest&) const = default;
};

/// Writes and reads progress.jsonl in a run directory. The file holds the request, followed by the result of
/// each case. Each result is synced to disk before the next case begins, so `o2lab run --resume` can continue
/// after any crash, as often as needed.
///
/// The first start and each resumption are called sessions (the key "sitting" in the file). Each session has
/// its own clock, because it may run on another boot or host. Each session also uses new lab numbers.
class Journal {
 public:
  static constexpr const char* name = "progress.jsonl";

  Journal() = default;  ///< creates a journal that writes nothing
  /// Starts the file of a new run. Throws an infra error.
  Journal(const fs::path& run_dir, const RunRequest& request, const RunResult& run);
  /// Reads the journal of an earlier session and ignores an incomplete last line. Throws an input error if
  /// there is no such file.
  static Journal read(const fs::path& run_dir);
  /// Reads only the request. Throws like read().
  static RunRequest read_request(const fs::path& run_dir);
  /// Returns whether the directory has a journal that does not record the end of the run. Reads only the last
  /// line.
  static bool is_unfinished(const fs::path& run_dir);

  /// Starts a new session in this process, with labs numbered from `first_lab`. Throws an environment error
  /// if another process, on this or another host, is executing the run.
  void add_start(int first_lab);
  /// Appends the result of a case, which may be a skip. Throws an infra error.
  void add(const CaseResult& result);
  /// Marks the run as finished. The reports are written after this call.
  void end();

  const RunRequest& asked() const { return request_; }
  /// Returns the run with its finished cases, on the clock of the first session. If a later session repeated
  /// a round of a case, only the last result is included.
  const RunResult& run() const { return run_; }
  /// Returns whether the last session finished the run.
  bool ended() const { return ended_; }
  int starts() const { return static_cast<int>(sessions_.size()); }
  /// Returns the first unused lab number for a new session. Also checks the event files in the run directory.
  int next_lab() const;
  /// Returns the offset that converts the clock of this lab's session to the clock of the run.
  Duration clock_offset_of_lab(int lab) const;
  /// Counts the attempts of the case that were cut off by a crash of the host or the runner. Attempts that
  /// the user interrupted do not count.
  int aborted_attempts(const std::string& full_name) const;

 private:
  struct Start {
    int first_lab;
    int64_t wall_offset;
  };
  void append(const nlohmann::json& line);
  /// The indices in run_.cases of the results without a verdict, keyed by the full name of the case.
  using ResultsWithoutVerdict = std::map<std::string, std::vector<size_t>>;
  struct ReadState {
    /// `earlier` is from previous sessions, whose rounds a later session repeats. `current` is from the
    /// session that is being read.
    ResultsWithoutVerdict earlier, current;
    std::set<size_t> replaced;  ///< indices of results that a later result supersedes
  };
  void read_line(const nlohmann::json& line, ReadState& state);
  void read_result(CaseResult result, ReadState& state);

  UniqueFd lock_;  ///< flock on the journal, held while this process or one of its workers runs
  fs::path run_dir_;
  RunRequest request_;
  RunResult run_;
  bool ended_ = false;
  std::vector<Start> sessions_;
  std::map<std::string, int> discarded_;  ///< discarded attempts by case
};

}  // namespace o2lab
