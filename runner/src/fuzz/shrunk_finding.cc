// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/shrunk_finding.h"

#include <algorithm>

#include "base/strings.h"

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

std::vector<KnownFuzzBug> predicates_for(const std::string& name, const ShrunkFinding& shrunk) {
  if (!shrunk.is_reproducible) return {};
  std::vector<KnownFuzzBug> out{describe_fuzz_bug(name, shrunk.program, shrunk.symptoms)};
  // The title of a crash names its function. Shrinking it again would cost a dozen labs.
  if (const std::string& symptom = shrunk.finding.symptom;
      symptom.starts_with("kernel-") && !contains(symptom, "OCFS2-ERROR"))
    out.push_back({name, shrunk.program.volume.file_system, symptom, "^node"});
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
  // One corruption trips different checks, depending on what the program does next.
  const auto shows_damage = [](const ShrunkFinding& one) {
    return one.finding.symptom.starts_with("kernel-") || one.finding.symptom.starts_with("fsck-");
  };
  if (earlier.is_reproducible && shrunk.is_reproducible && shows_damage(earlier) && shows_damage(shrunk) &&
      describe_fuzz_bug("", earlier.program, earlier.symptoms).operations.size() > 1 &&
      needs_no_more_than(earlier, shrunk))
    return true;
  if (!shrunk.is_reproducible) return earlier.finding.symptom == shrunk.finding.symptom;
  return earlier.is_reproducible &&
         (shows_symptom_of(earlier, shrunk) || shows_symptom_of(shrunk, earlier)) &&
         (needs_no_more_than(earlier, shrunk) || needs_no_more_than(shrunk, earlier));
}

}  // namespace o2lab
