// SPDX-License-Identifier: GPL-2.0-or-later
// Reruns and bisects the new failures of nightly runs. investigations.json is updated after each step.
#pragma once

#include "commands/nightly/investigation/culprit_search.h"
#include "commands/nightly/investigation/rerun_comparison.h"
#include "commands/nightly/summary/night_comparison.h"

namespace o2lab {

struct Investigation {
  std::string night;  ///< in which the finding was new
  Configuration row;
  std::string item;  ///< empty if the tree does not compile
  std::string flavour;
  uint64_t seed = 0;
  AccelAndClock accel_and_clock;  ///< all trials use those of the finding
  StoredFinding finding;
  std::string bug;                        ///< the ID of a known bug that counts as the failure
  std::vector<FindingId> older_findings;  ///< a run with only these findings is good
  /// The saved kernels of kGoodEnd and kBadEnd, relative to the directory of all nights.
  std::map<std::string, std::string> saved_kernels;
  CulpritSearch search;
  std::string patch_bisection;  ///< the run directory of an unfinished `o2lab bisect`
  std::string command;          ///< reproduces the finding
  std::string case_dir;         ///< has the log of the failure
  std::string ended_in;         ///< the night of the result; empty while the search continues
  std::string culprit, remark;
  bool is_on_good_kernel = false;
  bool may_be_caused_by_fixes = false;  ///< the fixes that the row adds have changed in this night
  RerunComparison reruns;

  bool is_about(const std::string& configuration, const std::string& name,
                const FindingStanding& standing) const;
  /// False while the finding keeps its excuse.
  bool is_reported() const {
    return !reruns.is_needed || reruns.verdict == RerunVerdict::worse ||
           (!reruns.reported_in.empty() && reruns.verdict != RerunVerdict::alike);
  }
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Investigation, night, row, item, flavour, seed,
                                                accel_and_clock, finding, bug, older_findings, saved_kernels,
                                                search, patch_bisection, command, ended_in, culprit, remark,
                                                is_on_good_kernel, reruns, case_dir, may_be_caused_by_fixes)

Investigation investigation_of(const Night& night, const Configuration& row,
                               const NightComparison& comparison, const NightlyCase& failed,
                               const FindingStanding& standing);

class InvestigationTrials;

class Investigations {
 public:
  explicit Investigations(Night& night);

  /// Adds the new failures of a configuration, and its compile error, unless they are already there.
  void add_new_failures(const Configuration& row, const NightComparison& comparison);
  /// Replaces what the history says about each finding with the verdict of its reruns.
  void apply_rerun_verdicts(const Configuration& row, NightComparison& comparison);
  /// Continues the open searches, oldest first, until the time is up. `configuration` limits them to the
  /// first few of that configuration, so that one bad commit leaves time for the other configurations.
  void run(const std::string& configuration = "");

  const std::vector<Investigation>& all() const { return all_; }

 private:
  void add_compile_error(const Configuration& row);
  void add_rerun_comparisons(const Configuration& row, const NightComparison& comparison);
  /// Runs the next trials, or ends the comparison. Only the verdict `worse` leaves the investigation open.
  void continue_rerun_comparison(Investigation& one, InvestigationTrials& trials);
  void investigate(Investigation& one);
  void save() const;

  Night& night_;
  fs::path file_;
  std::vector<Investigation> all_;
};

}  // namespace o2lab
