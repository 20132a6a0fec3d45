// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/unrepeated_failures.h"

#include <algorithm>

#include "stats/finding_runs.h"

namespace o2lab {

namespace {

/// The clock tells results apart only under KVM, where it depends on the approval of the host. A retry
/// chooses its own clock, which no rerun could ask for.
AccelAndClock conditions_of(const StoredCase& result) {
  const AccelAndClock& used = result.accel_and_clock;
  return used.accel == "kvm" && result.retry_reasons.empty() ? used : AccelAndClock{used.accel};
}

/// An unknown value matches any other.
bool may_be_same(const AccelAndClock& one, const AccelAndClock& other) {
  const auto matches = [](const std::string& a, const std::string& b) {
    return a.empty() || b.empty() || a == b;
  };
  return matches(one.accel, other.accel) && matches(one.clock, other.clock);
}

/// The conditions under which a finding has occurred.
class ConditionsOfFinding {
 public:
  void add(const StoredCase& failure) {
    if (!failure.accel_and_clock.accel.empty()) known_.insert(conditions_of(failure));
    shapes_.insert(failure.shape);
  }
  bool fit(const StoredCase& result) const {
    if (!result.shape.empty() && !shapes_.contains("") && !shapes_.contains(result.shape)) return false;
    return known_.empty() || std::ranges::any_of(known_, [&](const AccelAndClock& used) {
             return may_be_same(used, conditions_of(result));
           });
  }

 private:
  std::set<AccelAndClock> known_;
  std::set<std::string> shapes_;
};

struct OpenFinding {
  UnrepeatedFailure last;
  ConditionsOfFinding conditions;

  bool is_tested_by(const StoredCase& result) const {
    // A host that has lost its KVM for good must not stay red for ever.
    constexpr std::chrono::days kMaxAge(30);
    return result.has_verdict() &&
           (conditions.fit(result) || Duration(result.started_ns - last.result->started_ns) >= kMaxAge);
  }
};

CaseResults in_order_of_time(CaseResults earlier, const CaseResults& latest) {
  earlier.insert(earlier.end(), latest.begin(), latest.end());
  return earlier;
}

}  // namespace

FollowedFindings follow_findings(const CaseResults& earlier, const CaseResults& latest) {
  FollowedFindings out;
  std::map<FindingId, OpenFinding> open;
  for (const StoredCase* one : in_order_of_time(earlier, latest)) {
    if (one->verdict == "fail" && !is_excused(*one)) {
      for (const StoredFinding& finding : findings_or_reason_of(*one)) {
        open[finding.id].last = {one, finding};
        open[finding.id].conditions.add(*one);
      }
      continue;
    }
    const size_t closed =
        std::erase_if(open, [&](const auto& entry) { return entry.second.is_tested_by(*one); });
    if (one->verdict == "pass" && closed == 0 && !open.empty()) out.inconclusive_passes.insert(one);
  }
  if (std::ranges::none_of(latest, &StoredCase::has_verdict)) return out;
  for (const auto& entry : open) {
    const OpenFinding& finding = entry.second;
    if (std::ranges::none_of(latest, [&](const StoredCase* one) { return finding.is_tested_by(*one); }) &&
        (!out.unrepeated || finding.last.result->accel_and_clock.accel == "kvm"))
      out.unrepeated = finding.last;
  }
  return out;
}

void remove_passes_that_cannot_show(const std::function<bool(const StoredCase&)>& has_finding,
                                    CaseResults& earlier, CaseResults& latest) {
  ConditionsOfFinding conditions;
  std::set<const StoredCase*> later_passes;
  bool has_occurred = false;
  for (const StoredCase* one : in_order_of_time(earlier, latest)) {
    if (has_finding(*one)) {
      conditions.add(*one);
      has_occurred = true;
    } else if (has_occurred && one->verdict == "pass") {
      later_passes.insert(one);
    }
  }
  for (CaseResults* results : {&earlier, &latest})
    std::erase_if(*results,
                  [&](const StoredCase* one) { return later_passes.contains(one) && !conditions.fit(*one); });
}

const StoredCase* last_pass_with(const AccelAndClock& used, const CaseResults& earlier,
                                 const std::string& run_id) {
  for (auto one = std::find_if(earlier.rbegin(), earlier.rend(),
                               [&](const StoredCase* result) { return result->run_id == run_id; });
       one != earlier.rend() && !(*one)->failed(); ++one)
    if ((*one)->verdict == "pass" && may_be_same(used, conditions_of(**one))) return *one;
  return nullptr;
}

}  // namespace o2lab
