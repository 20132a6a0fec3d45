// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/lockdep_reports.h"

#include "base/text/strings.h"
#include "triage/signature_matcher.h"

namespace o2lab {

bool needs_lockdep(const Bug& bug) {
  return bug.condition.config == "PROVE_LOCKING";
}

std::vector<Bug> lockdep_bugs_tolerated_in(const std::string& case_name, std::vector<Bug> bugs) {
  std::erase_if(bugs, [&](const Bug& bug) { return !needs_lockdep(bug) || bug.affects_case(case_name); });
  return bugs;
}

const Bug* bug_of_report(const std::vector<Bug>& bugs, const std::string& report_text) {
  for (const Bug& bug : bugs) {
    const SignatureIndex index(bug.log_signatures);
    SignatureMatcher matcher(index);
    for (const std::string& line : split_lines(report_text))
      if (!contains(line, " ? ")) matcher.feed(SignatureIndex::kReport, line, {});  // omits stale frames
    if (!matcher.take_matches().empty()) return &bug;
  }
  return nullptr;
}

}  // namespace o2lab
