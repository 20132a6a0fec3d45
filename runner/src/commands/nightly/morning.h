// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "stats/comparison.h"
#include "stats/failure_rate.h"
#include "stats/rate_change.h"
#include "stats/stored_case.h"

namespace o2lab {

/// Confidence for each kind of finding: on a night without changes, the probability of any false finding of
/// that kind is at most 1 %, however many cases and durations are compared.
constexpr double kMorningConfidence = 0.99;

/// Trials of one case in one run.
struct MorningRun {
  std::string id;
  std::string started;
  std::string kernel_hash;
  bool tonight = false;
  FailureRate rate;
};

enum class Standing { passes, new_failure, still_failing, known_failure, fixed, flaky, no_verdict };
const char* name_of(Standing standing);

/// One case: tonight's results and earlier ones.
struct MorningCase {
  CaseKey key;
  Standing standing = Standing::passes;
  FailureRate tonight, before;
  std::vector<MorningRun> runs;  ///< runs with a verdict, oldest first
  std::optional<size_t> since;   ///< index in `runs` since when it fails, or passes again; nullopt if unknown
  RateChange change;             ///< change of the failure rate: up if it failed tonight, otherwise down
  /// Result to link to: tonight's last failure, else for a flaky case its last failure, else tonight's last
  /// result.
  StoredCase shown;
  /// Run and folder of each failure tonight, oldest first.
  std::vector<std::pair<std::string, std::string>> failures;
  std::string why;      ///< explanation, one sentence
  bool is_new = false;  ///< needs attention and was not in the report of the morning before
};

/// A duration of one case in all runs that measured it.
struct MorningTime {
  struct Run {
    std::string id;
    std::string started;
    std::vector<double> seconds;
  };
  CaseKey key;
  std::string name;       ///< name of the interval, or kWholeCase
  std::vector<Run> runs;  ///< oldest first
  size_t since = 0;       ///< index in `runs`: this run and later ones are compared with those before
  std::vector<double> before, now;
  Shift shift;
  std::string shown_run;  ///< last run that measured it, and the folder of the case there
  std::string shown_folder;
  bool is_new = false;  ///< could not be reported before tonight
};

struct MorningTimes {
  size_t looked_at = 0;  ///< durations measured both tonight and before
  size_t too_few = 0;    ///< how many of them have too few measurements for a comparison
  /// Confidence of each single interval, chosen so that all together reach kMorningConfidence.
  double confidence = 0;
  std::vector<MorningTime> slower, faster;
  Overall overall;  ///< duration of whole cases: tonight's median compared with earlier
};

/// A kernel report that came tonight, once or more.
struct MorningReport {
  ReportFingerprint fingerprint;
  std::string kind;
  size_t count = 0;
  std::vector<std::string> cases, nodes, runs;  ///< where it came, without duplicates
  std::string shown_run, shown_folder;          ///< one example
  std::string first_run, first_started;         ///< run with its first occurrence
  bool is_new = false;
};

/// A case that ran in the last week but not tonight, although other cases ran on its flavour and topology.
struct MorningMissing {
  CaseKey key;
  std::string run, started;  ///< last run that had it
  std::string reason;        ///< why it was skipped tonight; empty if it did not run at all
};

struct Morning {
  std::vector<StoredRun> night;    ///< oldest first
  std::vector<MorningCase> cases;  ///< all cases that ran tonight, by name
  MorningTimes times;
  std::vector<MorningReport> reports;   ///< new ones first
  std::vector<MorningMissing> missing;  ///< single cases
  std::vector<MorningMissing> not_run;  ///< whole flavours and topologies; their keys have no name
  std::vector<std::string> unfinished;  ///< IDs of tonight's runs that did not finish
  std::vector<const MorningCase*> of(Standing standing) const;
  bool anything_new() const;
};

/// Selects the runs that began in the 24 hours before the newest one ended. Empty if that was more than
/// `max_age` before `now_ns` (wall time): then no run was made that night.
std::vector<StoredRun> last_night(std::vector<StoredRun> runs, int64_t now_ns, Duration max_age);

/// Makes the morning report. `tonight`: all results of the night's runs; `earlier`: earlier results of the
/// same cases; both oldest first.
Morning morning_of(std::vector<StoredRun> night, const std::vector<StoredCase>& tonight,
                   const std::vector<StoredCase>& earlier, const std::vector<SeenReport>& seen);

// Parts of morning_of().
std::vector<MorningCase> morning_cases(const std::vector<StoredCase>& tonight,
                                       const std::vector<StoredCase>& earlier);
MorningTimes morning_times(const std::vector<StoredCase>& tonight, const std::vector<StoredCase>& earlier);
std::vector<MorningReport> morning_reports(const std::vector<StoredCase>& tonight,
                                           const std::vector<SeenReport>& seen);

}  // namespace o2lab
