// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/text/known_bug_text.h"

#include <fmt/ranges.h>

#include <set>

#include "base/text/count_text.h"
#include "judge/bug_effects.h"

namespace o2lab {

std::string known_bugs_summary(const std::vector<CaseResult>& cases) {
  std::map<std::string, std::set<std::string>> bugs_by_effect;
  std::set<std::string> bugs, names;
  for (const CaseResult& one : cases)
    for (const auto& [id, effect] : one.known_bugs) {
      if (effect == bug_effect::kGone) continue;
      bugs_by_effect[effect].insert(id);
      bugs.insert(id);
      names.insert(one.full_name());
    }
  if (bugs.empty()) return "";
  std::vector<std::string> counts;
  for (const auto& [effect, ids] : bugs_by_effect) counts.push_back(fmt::format("{} {}", ids.size(), effect));
  return fmt::format("{} in {}: {}", format_count_with_noun(bugs.size(), "known bug"),
                     format_count_with_noun(names.size(), "case"), fmt::join(counts, ", "));
}

std::string gone_bugs_summary(const std::vector<CaseResult>& cases) {
  std::set<std::string> failed_cases, gone;
  for (const CaseResult& one : cases)
    if (one.verdict == Verdict::fail) failed_cases.insert(one.full_name());
  for (const CaseResult& one : cases)
    for (const auto& [id, effect] : one.known_bugs)
      if (effect == bug_effect::kGone && !failed_cases.contains(one.full_name())) gone.insert(id);
  return gone.empty() ? "" : fmt::format("known bugs that did not reproduce: {}", fmt::join(gone, ", "));
}

std::vector<std::string> known_bug_lines(const CaseResult& result) {
  std::map<std::string, std::vector<std::string>> bugs_by_effect;
  for (const auto& [id, effect] : result.known_bugs) bugs_by_effect[effect].push_back(id);
  std::vector<std::string> out;
  for (const auto& [effect, ids] : bugs_by_effect)
    out.push_back(fmt::format("known bugs {}: {}", effect, fmt::join(ids, ", ")));
  return out;
}

}  // namespace o2lab
