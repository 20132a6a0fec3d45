// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/shrunk_finding.h"

#include <algorithm>

#include "base/strings.h"
#include "fuzz/known_bugs.h"

namespace o2lab {

std::string name_of(const ShrunkFinding& shrunk) {
  constexpr size_t kMaxNameLength = 44;
  std::string out = lower_case(shrunk.finding.symptom).substr(0, kMaxNameLength);
  std::ranges::replace(out, '_', '-');
  out = trimmed(out, "-");
  std::set<Op, std::greater<>> kinds;
  for (const FuzzOperation& one : shrunk.program.operations)
    if (shrunk.is_reproducible && one.kind >= Op::truncate && one.kind < Op::remove_all)
      kinds.insert(one.kind);
  for (const Op kind : kinds)
    if (const std::string name = info_of(kind).name;
        !contains(out, name) && out.size() + name.size() < kMaxNameLength)
      out += "-" + name;
  return out;
}

bool is_duplicate_of(const ShrunkFinding& earlier, const ShrunkFinding& shrunk) {
  const auto shows_symptom_of = [](const ShrunkFinding& one, const ShrunkFinding& other) {
    return std::ranges::count(one.symptoms, symptom_family(other.finding.symptom), symptom_family) > 0;
  };
  const auto needs_no_more_than = [](const ShrunkFinding& simple, const ShrunkFinding& other) {
    return describe_fuzz_bug("", simple.program, {simple.finding.symptom, other.finding.symptom})
        .matches(other.program, other.finding);
  };
  if (!shrunk.is_reproducible) return earlier.finding.symptom == shrunk.finding.symptom;
  return earlier.is_reproducible &&
         (shows_symptom_of(earlier, shrunk) || shows_symptom_of(shrunk, earlier)) &&
         (needs_no_more_than(earlier, shrunk) || needs_no_more_than(shrunk, earlier));
}

}  // namespace o2lab
