// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/lockdep_reports.h"

#include <set>

#include "base/strings.h"
#include "triage/phrase_set.h"

namespace o2lab {

namespace {

bool report_has_all_phrases(const std::string& text, const std::vector<std::string>& patterns) {
  PhraseSet phrases;
  for (const std::string& pattern : patterns) phrases.add(pattern);
  std::set<size_t> found;
  for (const std::string& line : split_lines(text))
    if (!contains(line, " ? "))  // a stale frame
      for (const size_t index : phrases.find_in(line)) found.insert(index);
  return found.size() == patterns.size();
}

}  // namespace

bool needs_lockdep(const Bug& bug) {
  return bug.condition.config == "PROVE_LOCKING";
}

std::vector<Bug> lockdep_bugs_tolerated_in(const std::string& case_name, std::vector<Bug> bugs) {
  std::erase_if(bugs, [&](const Bug& bug) { return !needs_lockdep(bug) || bug.affects_case(case_name); });
  return bugs;
}

const Bug* bug_of_report(const std::vector<Bug>& bugs, const std::string& report_text) {
  for (const Bug& bug : bugs)
    for (const LogSignature& signature : bug.log_signatures)
      if (!signature.report.empty() && report_has_all_phrases(report_text, signature.report)) return &bug;
  return nullptr;
}

}  // namespace o2lab
