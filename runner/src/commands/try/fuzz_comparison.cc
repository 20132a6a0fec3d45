// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/fuzz_comparison.h"

#include "commands/try/patch_trials.h"
#include "stats/base_comparison.h"
#include "stats/sequential.h"

namespace o2lab {

namespace {

bool is_hang(const FuzzFinding& finding) {
  return finding.symptom.ends_with("-hangs") || finding.symptom.starts_with("kernel-hung-task");
}

/// Which call hangs depends on timing, but an unmount hangs only after the earlier calls have returned. Other
/// symptoms are compared exactly, because a family such as "any complaint of fsck" covers many bugs.
std::string symptom_to_compare(const FuzzFinding& finding) {
  return is_hang(finding) && finding.symptom != "umount-hangs" ? "hangs" : finding.symptom;
}

bool is_kernel_report(const FuzzFinding& finding) {
  return finding.symptom.starts_with("kernel-");
}

/// Returns the number of repetitions that must show a symptom before it counts as seen on the base. These
/// symptoms do not name their cause, so a single one may be unrelated.
ptrdiff_t required_repetitions(const std::string& symptom) {
  return symptom.ends_with("hangs") || symptom == "node-failure" || symptom == "fsck-fails" ? 2 : 1;
}

/// Returns whether the symptom keeps a repetition from reaching its later calls or fsck.
bool ends_repetition(const std::string& symptom) {
  return symptom.ends_with("hangs") || symptom == "node-failure" || symptom == "mkfs-fails" ||
         symptom.starts_with("kernel-") || symptom.starts_with("mount-fails-") ||
         symptom.starts_with("umount-fails-");
}

int count_repetitions_with(const std::string& symptom,
                           const std::vector<std::set<std::string>>& repetitions) {
  return static_cast<int>(std::ranges::count_if(
      repetitions, [&](const std::set<std::string>& one) { return one.contains(symptom); }));
}

bool have_common_symptom(const std::set<std::string>& some, const std::set<std::string>& others) {
  return std::ranges::any_of(some, [&](const std::string& one) { return others.contains(one); });
}

}  // namespace

FuzzComparison::FuzzComparison(const ShrunkFinding& shrunk, unsigned max_pairs)
    : max_pairs_(max_pairs), in_search_{symptom_to_compare(shrunk.finding)}, with_patch_{shrunk.finding} {
  for (const std::string& symptom : shrunk.symptoms)
    if (const FuzzFinding other{symptom, "seen together with " + shrunk.finding.symptom};
        in_search_.insert(symptom_to_compare(other)).second)
      with_patch_.push_back(other);
}

FuzzComparison::Symptoms FuzzComparison::add_patched_findings(const std::vector<FuzzFinding>& seen) {
  // A kernel report ends a repetition. Whether its consequences still show depends on timing.
  const auto report = std::ranges::find_if(seen, is_kernel_report);
  Symptoms out;
  for (const FuzzFinding& one : report == seen.end() ? seen : std::vector<FuzzFinding>{*report}) {
    const std::string symptom = symptom_to_compare(one);
    out.insert(symptom);
    const auto earlier = std::ranges::find(with_patch_, symptom, symptom_to_compare);
    if (earlier == with_patch_.end())
      with_patch_.push_back(one);
    else if (earlier != with_patch_.begin())
      *earlier = one;  // the search keeps the details only of its first finding
  }
  return out;
}

void FuzzComparison::add_confirmation(const std::vector<FuzzFinding>& seen) {
  add_patched_findings(seen);
}

void FuzzComparison::add_repetition(const std::vector<FuzzFinding>& seen) {
  if (next_side() == kWithPatch) {
    repetitions_[kWithPatch].push_back(add_patched_findings(seen));
    return clear_symptoms_of_base();
  }
  Symptoms& symptoms = repetitions_[kWithoutPatch].emplace_back();
  for (const FuzzFinding& one : seen) {
    symptoms.insert(symptom_to_compare(one));
    // The search goes on after a file system error, but a repetition cannot show what followed the error.
    // A hang or a crash after the error may be a bug of its own in the error path.
    if (!is_kernel_report(one) || is_hang(one) || one.symptom != with_patch_.front().symptom) continue;
    for (const std::string& consequence : in_search_)
      if (!ends_repetition(consequence)) symptoms.insert(consequence);
  }
  for (const std::string& symptom : symptoms)
    if (count_repetitions_with(symptom, repetitions_[kWithoutPatch]) >= required_repetitions(symptom))
      seen_on_base_.insert(symptom);
}

void FuzzComparison::clear_symptoms_of_base() {
  for (const std::string& symptom : seen_on_base_)
    if (verdict_after_pairs(static_cast<int>(repetitions_[kWithPatch].size()),
                            count_repetitions_with(symptom, repetitions_[kWithPatch]),
                            count_repetitions_with(symptom, repetitions_[kWithoutPatch])) ==
        RerunVerdict::alike)
      on_base_.insert(symptom);
  // The base has these symptoms, and all permitted pairs have not shown that the patches make them frequent.
  if (has_reached_limit() && state() != PatchFuzzFinding::State::regression) on_base_ = seen_on_base_;
}

size_t FuzzComparison::next_side() const {
  return repetitions_[kWithoutPatch].size() > repetitions_[kWithPatch].size() ? kWithPatch : kWithoutPatch;
}

FuzzComparison::Symptoms FuzzComparison::symptoms_with_patch() const {
  Symptoms out;
  for (const FuzzFinding& one : with_patch_) out.insert(symptom_to_compare(one));
  return out;
}

FuzzComparison::Symptoms FuzzComparison::symptoms_only_with_patch() const {
  Symptoms out = symptoms_with_patch();
  std::erase_if(out, [&](const std::string& symptom) { return on_base_.contains(symptom); });
  return out;
}

PatchFuzzFinding::State FuzzComparison::state() const {
  using enum PatchFuzzFinding::State;
  if (repetitions_[kWithoutPatch].empty()) return not_compared;
  const Symptoms only_with_patch = symptoms_only_with_patch();
  if (only_with_patch.empty()) return also_on_base;
  const std::vector<Symptoms>& on_base = repetitions_[kWithoutPatch];
  const Symptoms with_patch = symptoms_with_patch();
  SequentialRateTest test;
  bool could_show_on_base = false;
  for (size_t pair = 0; pair < on_base.size(); ++pair) {
    if (!std::ranges::includes(with_patch, on_base[pair])) return masked_on_base;
    const bool base_fails = have_common_symptom(on_base[pair], only_with_patch);
    // A repetition that has ended early does not show that the base lacks a symptom.
    if (!base_fails && std::ranges::any_of(on_base[pair], ends_repetition)) continue;
    could_show_on_base = true;
    if (pair < repetitions_[kWithPatch].size())
      test.add_pair(base_fails, have_common_symptom(repetitions_[kWithPatch][pair], only_with_patch));
  }
  if (!could_show_on_base) return masked_on_base;
  const std::array<FailureRate, 2> counts = rates();
  return test.confidence_that_rates_differ() >= kPatchConfidence &&
                 counts[kWithPatch].failed > counts[kWithoutPatch].failed
             ? regression
             : inconclusive;
}

bool FuzzComparison::is_done() const {
  using enum PatchFuzzFinding::State;
  const PatchFuzzFinding::State now = state();
  return now == regression || now == also_on_base || has_reached_limit();
}

bool FuzzComparison::has_reached_limit() const {
  // A masked finding is repeated too, because a race of the base can have another symptom in each run.
  const bool can_be_decided = state() == PatchFuzzFinding::State::inconclusive ||
                              have_common_symptom(symptoms_only_with_patch(), seen_on_base_);
  const FailureRate rate = rates()[kWithPatch];
  return rate.ran >= (can_be_decided && rate.failed > 0 ? max_pairs_ : (max_pairs_ + 3) / 4);
}

const FuzzFinding& FuzzComparison::finding() const {
  for (const Symptoms* of_base : {&seen_on_base_, &on_base_})
    for (const FuzzFinding& one : with_patch_)
      if (!of_base->contains(symptom_to_compare(one))) return one;
  return with_patch_.front();
}

std::array<FailureRate, 2> FuzzComparison::rates() const {
  Symptoms counted = symptoms_only_with_patch();
  if (counted.empty()) counted = symptoms_with_patch();
  std::array<FailureRate, 2> out{};
  for (const size_t side : {kWithoutPatch, kWithPatch})
    for (const Symptoms& symptoms : repetitions_.at(side)) {
      ++out.at(side).ran;
      out.at(side).failed += have_common_symptom(symptoms, counted) ? 1 : 0;
    }
  return out;
}

}  // namespace o2lab
