// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/summary/night_problem_cases.h"

namespace o2lab {

void add_problem_cases(MergedRun& merged, const Night& night, const NightSummary& summary) {
  for (const Configuration& row : night.table) {
    const auto problems = summary.matrix.entry_of(row.name).value("problems", std::vector<std::string>());
    if (problems.empty()) continue;
    CaseResult& one = merged.run.cases.emplace_back();
    one.suite = "Configuration";
    one.name = row.name;
    one.verdict = Verdict::error;
    one.failure = FailureClass::infra;
    for (const NightNote& note : summary.notes)
      if (note.configuration == row.name && note.topic == NightNote::Topic::compile_error) {
        one.verdict = Verdict::fail;
        one.failure = FailureClass::expectation;
      }
    for (const std::string& text : problems) one.messages.push_back({text});
    if (const fs::path log = night.dir_of(row) / "build.log"; fs::exists(log)) {
      one.artefacts.push_back({"build log", one.folder() + "/build.log"});
      merged.case_dirs_to_copy.emplace_back(log, one.artefacts.back().path);
    }
  }
}

}  // namespace o2lab
