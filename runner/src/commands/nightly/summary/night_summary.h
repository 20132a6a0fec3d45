// SPDX-License-Identifier: GPL-2.0-or-later
// The one report of a night, over all its configurations, and its exit code.
#pragma once

#include "commands/nightly/investigation/investigations.h"
#include "commands/nightly/table/night_matrix.h"

namespace o2lab {

/// One line of the report.
struct NightNote {
  /// The report lists the notes in this order.
  enum class Topic {
    untested_tree,
    compile_error,
    new_failure,
    newly_found,  ///< a new failure of the fuzzer whose cause an earlier kernel had too
    new_report,
    lost_coverage,
    slowdown,
    problem,
    still_failing,
    still_untested,
    flaky,
    retried,
    unchecked,
    remark
  };
  Topic topic;
  std::string configuration;  ///< empty for the whole night
  std::string text;
  std::string item = {};  ///< set if the note reports a failure of this case

  bool is_new() const { return topic < Topic::problem; }
  std::string line() const { return configuration.empty() ? text : configuration + ": " + text; }
};

struct NightSummary {
  std::string night;
  NightMatrix matrix;
  std::vector<std::string> configurations = {}, kept_nights = {};
  std::vector<Investigation> investigations = {};  ///< those that are open or have ended in this night
  std::vector<NightNote> notes = {};
  std::string tested_tree = {};
  std::set<std::string> hosts = {};  ///< on which cases have run
  int exit_code = 0;
};

/// Judges the night, updates the histories and the matrix, and writes report.txt, summary.md and index.html.
/// It may be called again, also while the night continues.
NightSummary write_night_report(Night& night);

/// Merges the cases of the night into one run directory, and adds the report to its summary.md.
void export_night(const Night& night, const NightSummary& summary, const fs::path& dir);

}  // namespace o2lab
