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
struct OriginalCommandLine {
  std::vector<std::string> args;  ///< command line without the program name
  std::string working_dir;
  std::string command;  ///< shell command that reruns the run with the same options
  bool operator==(const OriginalCommandLine&) const = default;
};
void to_json(nlohmann::json& out, const OriginalCommandLine& command_line);
void from_json(const nlohmann::json& in, OriginalCommandLine& command_line);

/// The GoogleTest flags that select what runs. They may come from the environment, so the command line does
/// not always show them.
struct GtestSelection {
  std::string filter;
  int repeat = 1;
  bool operator==(const GtestSelection&) const = default;
};

/// The parts of a run's command line and environment that are needed to resume the run.
struct RunRequest {
  std::vector<std::string> args;   ///< command line without the program name; includes --seed
  std::string working_dir;         ///< working directory for relative paths in `args`
  Shard shard;                     ///< from GTEST_SHARD_INDEX and GTEST_TOTAL_SHARDS
  std::vector<std::string> cases;  ///< all selected cases, including those of other shards
  /// The build hash of each kernel that the cases need, keyed by kernel flavour. Kernels that were not built
  /// are left out.
  std::map<std::string, std::string> kernel_hashes;
  std::string image_hash;       ///< build hash of the default guest image
  std::string nightly_plan_id;  ///< ID of the plan given with --plan; empty if there is none
  std::string plan_leg_name;    ///< name of the plan's leg (kernel and case selection), from --leg
  std::optional<OriginalCommandLine>
      original_command;                           ///< set only if another host started the run with --connect
  std::optional<GtestSelection> gtest_selection;  ///< nullopt in journals written by older o2lab versions
  bool operator==(const RunRequest&) const = default;
};

/// Writes and reads progress.jsonl in a run directory. The file holds the RunRequest, followed by the result
/// of each case. Each result is synced to disk before the next case begins, so `o2lab run --resume` can
/// continue after any crash, as often as needed.
///
/// The first start and each resumption are called sessions (the key "sitting" in the file). Each session has
/// its own clock, because it may run on another boot or host. Each session also uses new lab numbers.
class Journal {
 public:
  static constexpr const char* kFileName = "progress.jsonl";

  Journal() = default;  ///< creates a journal that writes nothing
  /// Creates the journal file of a new run. Throws ErrorKind::infra if the file cannot be written.
  Journal(const fs::path& run_dir, const RunRequest& request, const RunResult& run);
  /// Reads the journal in a run directory and ignores an incomplete last line. Throws ErrorKind::input if the
  /// journal is missing or invalid.
  static Journal read(const fs::path& run_dir);
  /// Reads only the RunRequest from the first line of the journal. Throws ErrorKind::input if the journal is
  /// missing or invalid.
  static RunRequest read_request(const fs::path& run_dir);
  /// Returns whether the directory has a journal that does not record the end of the run. Reads only the last
  /// line.
  static bool is_unfinished(const fs::path& run_dir);

  /// Locks the journal and records that this process starts or resumes the run, with labs numbered from
  /// `first_lab`. Throws ErrorKind::environment if another process, on this or another host, is executing the
  /// run.
  void begin_session(int first_lab);
  /// Appends the result of a case, including a skipped case. Throws ErrorKind::infra if the journal cannot be
  /// written.
  void add(const CaseResult& result);
  /// Records in the journal that the run has finished. The caller writes the run's reports afterwards.
  void mark_run_finished();

  const fs::path& run_dir() const { return run_dir_; }
  const RunRequest& request() const { return request_; }
  /// Returns the run with the results recorded so far. All timestamps use the monotonic clock of the run's
  /// first start. If a trial without a verdict was repeated after a resume, only the later result is
  /// included.
  const RunResult& run() const { return run_; }
  /// Returns whether the last line of the journal records that the run finished.
  bool is_run_finished() const { return run_finished_; }
  int session_count() const { return static_cast<int>(sessions_.size()); }
  /// Returns the first lab number that a resumed run can use. The number is higher than any in the journal or
  /// in the names of the run's events-N.jsonl files.
  int next_lab_number() const;
  /// Returns the offset that converts the timestamps of a lab to the monotonic clock of the run's first
  /// start. The clocks differ if the lab ran after a resume on another boot or host.
  Duration clock_offset_of_lab(int lab) const;
  /// Counts the attempts of the case that were cut off by a crash of the host or the runner. Attempts that
  /// the user interrupted do not count.
  int count_crashed_attempts(const std::string& full_name) const;

 private:
  struct Session {
    int first_lab;
    int64_t wall_offset;
  };
  void append(const nlohmann::json& line);
  /// The indices in run_.cases of the results without a verdict, keyed by the full name of the case.
  using ResultsWithoutVerdict = std::map<std::string, std::vector<size_t>>;
  struct ReadState {
    /// `earlier` holds the results from before the most recently read resume, which later results may
    /// replace. `current` holds the results read since that resume.
    ResultsWithoutVerdict earlier, current;
    std::set<size_t> replaced;  ///< indices in run_.cases of results that a later result replaces
  };
  void read_line(const nlohmann::json& line, ReadState& state);
  void read_result(CaseResult result, ReadState& state);

  UniqueFd file_lock_;  ///< flock on the journal, held while this process or one of its workers runs
  fs::path run_dir_;
  RunRequest request_;
  RunResult run_;
  bool run_finished_ = false;
  std::vector<Session> sessions_;
  std::map<std::string, int>
      discarded_attempts_by_case_;  ///< number of retried attempts, keyed by the full name of the case
};

}  // namespace o2lab
