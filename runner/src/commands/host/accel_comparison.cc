// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/host/accel_comparison.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/pattern.h"
#include "stats/stored_case.h"

namespace o2lab {

namespace {

/// A retry may have run in real time, so its verdict says nothing about the clock.
bool was_retried_for_the_host(const CaseResult& result) {
  return result.facts.contains(kHostRetriesMetric);
}

std::string compared_verdict_text(const CaseResult& result) {
  if (was_retried_for_the_host(result)) return "retry";
  return result.failed_as_expected() ? "known" : name_of(result.verdict);
}

/// Returns the summary of a finding that only `one` has, or an empty string.
std::string further_finding_of(const CaseResult& one, const CaseResult& other) {
  const std::vector<StoredFinding> shared = findings_to_store(other);
  for (const StoredFinding& finding : findings_to_store(one))
    if (std::ranges::count(shared, finding.id, &StoredFinding::id) == 0) return finding.summary;
  return "";
}

/// Returns an empty string if the verdicts agree. A known bug need not show in every run.
std::string verdict_difference(const CaseResult& tcg, const CaseResult& kvm) {
  if (tcg.has_verdict() != kvm.has_verdict() || tcg.failed() != kvm.failed() || was_retried_for_the_host(kvm))
    return fmt::format("{} under TCG, {} under KVM", compared_verdict_text(tcg), compared_verdict_text(kvm));
  if (!kvm.failed()) return "";
  if (const std::string text = further_finding_of(kvm, tcg); !text.empty()) return "only under KVM: " + text;
  if (const std::string text = further_finding_of(tcg, kvm); !text.empty()) return "only under TCG: " + text;
  return "";
}

/// A fault meets the heartbeat and the keepalive at any phase of their periods of 2 s. A wide window shows
/// that the case has further sources of variation.
Duration fence_time_tolerance(const Interval& interval) {
  const Duration window = interval.upper.value_or(0s) - interval.lower.value_or(0s);
  return std::max<Duration>(4s, window / 2);
}

struct CaseCosts {
  double cpu = 0, real = 0;  ///< in seconds

  /// Returns the costs of this one result.
  CaseCosts add(const CaseResult& result) {
    const auto metric = result.facts.find("node_cpu_seconds");
    const CaseCosts one{metric == result.facts.end() ? 0 : metric->second, to_seconds(result.waited())};
    cpu += one.cpu;
    real += one.real;
    return one;
  }
};

class AccelTable {
 public:
  void add_case(const CaseResult& tcg, const CaseResult& kvm) {
    const std::string difference = verdict_difference(tcg, kvm);
    rows_ += row(compared_verdict_text(tcg), compared_verdict_text(kvm), tcg_.add(tcg), kvm_.add(kvm),
                 marked(tcg.full_name(), difference.empty()));
    if (!difference.empty()) differences_.push_back(tcg.full_name() + ": " + difference);
    if (kvm.has_verdict()) ++(kvm.failed() ? failed_ : passed_);
    add_fence_times(tcg, kvm);
  }

  std::string text() const {
    return "verdict      CPU s of nodes          real s   fence time, s\n"
           "TCG   KVM       TCG     KVM     TCG     KVM     TCG     KVM\n" +
           rows_ + row("", "", tcg_, kvm_, "total");
  }

  bool has_differences() const { return !differences_.empty(); }

  AccelComparison conclude() const {
    using Outcome = AccelComparison::Outcome;
    if (!differences_.empty())
      return {Outcome::kvm_is_worse,
              differences_.front() +
                  (differences_.size() > 1 ? fmt::format(" (and {} more)", differences_.size() - 1) : ""),
              text()};
    if (passed_ <= failed_)
      return {Outcome::inconclusive, "at least half of the cases fail under both accelerators", text()};
    return {kvm_.real < tcg_.real ? Outcome::kvm_is_better : Outcome::kvm_is_worse,
            fmt::format("the results agree, and the cases took {:.0f} s under KVM and {:.0f} s under TCG",
                        kvm_.real, tcg_.real),
            text()};
  }

 private:
  static std::string marked(const std::string& name, bool agrees) {
    return agrees ? name : name + "  DIFFERS";
  }

  static std::string row(const std::string& on_tcg, const std::string& on_kvm, CaseCosts tcg, CaseCosts kvm,
                         const std::string& name) {
    return fmt::format("{:<5} {:<5}{:8.1f}{:8.1f}{:8.1f}{:8.1f}{:18}{}\n", on_tcg, on_kvm, tcg.cpu, kvm.cpu,
                       tcg.real, kvm.real, "", name);
  }

  /// A fence of only one run is not compared: a case may allow several outcomes, and judges them itself.
  void add_fence_times(const CaseResult& tcg, const CaseResult& kvm) {
    std::vector<Interval> unpaired = kvm.intervals;
    for (const Interval& one : tcg.intervals) {
      const auto other = std::ranges::find(unpaired, one.name, &Interval::name);
      if (!is_fence_interval_name(one.name) || other == unpaired.end()) continue;
      const std::optional<Duration> measured = other->measured;
      unpaired.erase(other);
      if (!one.measured || !measured) continue;
      const bool agrees = std::chrono::abs(*one.measured - *measured) <= fence_time_tolerance(one);
      const double on_tcg = to_seconds(*one.measured), on_kvm = to_seconds(*measured);
      rows_ += fmt::format("{:51.1f}{:8.1f}    {}\n", on_tcg, on_kvm, marked(one.name, agrees));
      if (!agrees)
        differences_.push_back(fmt::format("{}: a fence after {:.1f} s under TCG, {:.1f} s under KVM",
                                           tcg.full_name(), on_tcg, on_kvm));
    }
  }

  static bool is_fence_interval_name(const std::string& name) {
    return wildcard_matches("node*: fault to * reset", name);  // see fence_interval_name()
  }

  std::string rows_;
  std::vector<std::string> differences_;
  CaseCosts tcg_, kvm_;
  int passed_ = 0, failed_ = 0;
};

}  // namespace

AccelComparison compare_accelerator_runs(const RunResult& tcg, const RunResult& kvm) {
  std::map<std::string, const CaseResult*> by_name;
  for (const CaseResult& one : tcg.cases) by_name[one.full_name()] = &one;
  AccelTable table;
  std::string gap;
  for (const auto& [name, one] : by_name) {
    const auto other = std::ranges::find(kvm.cases, name, &CaseResult::full_name);
    if (other == kvm.cases.end())
      gap = name + " did not run under KVM";
    else if (one->verdict == Verdict::error)
      gap = name + " has no verdict under TCG";
    else
      table.add_case(*one, *other);
  }
  if (table.has_differences()) gap.clear();
  for (const RunResult* run : {&tcg, &kvm})
    if (!run->unfinished.empty()) gap = "a run is unfinished: " + run->unfinished;
  if (!gap.empty()) return {AccelComparison::Outcome::inconclusive, gap, table.text()};
  return table.conclude();
}

}  // namespace o2lab
