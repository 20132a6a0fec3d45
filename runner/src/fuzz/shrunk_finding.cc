// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/shrunk_finding.h"

#include <algorithm>

#include "base/text/pattern.h"
#include "base/text/strings.h"

namespace o2lab {

namespace {

/// Returns whether the symptom shows damage to the volume, and a kernel that is intact.
bool is_damage(const std::string& symptom) {
  return symptom.starts_with("fsck-") || symptom.starts_with("kernel-OCFS2-ERROR");
}

/// Returns true for a warning and for the report of a debugging option too.
bool is_crash(const std::string& symptom) {
  return symptom.starts_with("kernel-") && !is_damage(symptom);
}

/// A program with a kill is not shrunk fully, so its other operations do not show that two bugs are the same.
bool is_other_bug_despite_its_operations(const ShrunkFinding& with_kill, const ShrunkFinding& other) {
  if (!with_kill.is_reproducible || !with_kill.program.contains(Op::kill) ||
      !with_kill.finding.origin.empty())
    return false;
  if (!other.program.contains(Op::kill) && !other.program.contains(Op::power_cut)) return true;
  return with_kill.finding.symptom.starts_with("fsck-") &&
         std::ranges::count(other.symptoms, with_kill.finding.symptom) == 0 &&
         std::ranges::count(with_kill.symptoms, other.finding.symptom) == 0;
}

}  // namespace

std::string name_of(const ShrunkFinding& shrunk) {
  constexpr size_t kMaxNameLength = 44;
  static const Pattern separators("[-_]+"), kernel_twice("^kernel-kernel-");
  std::string out =
      kernel_twice.replace_all(separators.replace_all(lower_case(shrunk.finding.symptom), "-"), "kernel-");
  out = trimmed(out.substr(0, kMaxNameLength), "-");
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
  const FuzzFinding& finding = shrunk.finding;
  // A crash is recognised only by its own report, because many bugs crash in the same function.
  std::vector<std::string> symptoms = shrunk.symptoms;
  std::erase_if(symptoms, is_crash);
  if (is_crash(finding.symptom)) symptoms = {finding.symptom};
  std::vector<KnownFuzzBug> out{describe_fuzz_bug(name, shrunk.program, symptoms)};
  out[0].origin = finding.origin;
  // Shrinking the same crash from other operations would cost a dozen labs.
  if (!finding.origin.empty())
    out.push_back({.bug = name,
                   .file_system = shrunk.program.volume.file_system,
                   .symptom = finding.symptom,
                   .origin = finding.origin});
  return out;
}

bool is_duplicate_of(const ShrunkFinding& earlier, const ShrunkFinding& shrunk) {
  if (is_crash(shrunk.finding.symptom) &&
      (earlier.finding.symptom != shrunk.finding.symptom || earlier.finding.origin != shrunk.finding.origin))
    return false;
  if (is_other_bug_despite_its_operations(earlier, shrunk) ||
      is_other_bug_despite_its_operations(shrunk, earlier))
    return false;
  const auto shows_symptom_of = [](const ShrunkFinding& one, const ShrunkFinding& other) {
    return std::ranges::count(one.symptoms, symptom_family(other.finding.symptom), symptom_family) > 0;
  };
  const auto needs_no_more_than = [](const ShrunkFinding& simple, const ShrunkFinding& other) {
    return describe_fuzz_bug("", simple.program, {simple.finding.symptom, other.finding.symptom})
        .matches(other.program, other.finding);
  };
  // One corruption trips different checks, depending on what the program does next.
  if (earlier.is_reproducible && shrunk.is_reproducible && is_damage(earlier.finding.symptom) &&
      is_damage(shrunk.finding.symptom) &&
      describe_fuzz_bug("", earlier.program, earlier.symptoms).operations.size() > 1 &&
      needs_no_more_than(earlier, shrunk))
    return true;
  if (!shrunk.is_reproducible) return earlier.finding.symptom == shrunk.finding.symptom;
  return earlier.is_reproducible &&
         (shows_symptom_of(earlier, shrunk) || shows_symptom_of(shrunk, earlier)) &&
         (needs_no_more_than(earlier, shrunk) || needs_no_more_than(shrunk, earlier));
}

}  // namespace o2lab
