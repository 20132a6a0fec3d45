// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/morning/nightly_report_json.h"

#include <initializer_list>

namespace o2lab {
namespace {

using nlohmann::ordered_json;

ordered_json json_of(const CaseKey& key) {
  ordered_json out;
  if (!key.name.empty()) out["case"] = key.name;
  out["flavour"] = key.flavour;
  out["topology"] = key.topology;
  return out;
}

ordered_json json_of(const FailureRate& rate) {
  const Range range = wilson_score_interval(rate.failed, rate.ran);
  return {{"ran", rate.ran}, {"failed", rate.failed}, {"wilson_95", {range.low, range.high}}};
}

ordered_json json_of(const NightlyCase& c) {
  ordered_json out = json_of(c.key);
  out["standing"] = name_of(c.status);
  out["new"] = c.is_new;
  out["tonight"] = json_of(c.latest_failure_rate);
  out["before"] = json_of(c.earlier_failure_rate);
  out["since"] = c.status_change_run_index
                     ? ordered_json(c.run_failure_rates[*c.status_change_run_index].run_id)
                     : ordered_json();
  out["probability_of_one_rate"] = c.failure_rate_change.first_changed_run_index > 0
                                       ? ordered_json(c.failure_rate_change.p_value)
                                       : ordered_json();
  out["new_findings"] = ordered_json::array();
  for (const FindingStanding& one : c.findings)
    if (one.novelty == Novelty::is_new) out["new_findings"].push_back(one.finding.summary);
  out["why"] = c.explanation;
  out["class"] = c.linked_result.failure_class;
  out["reason"] = c.linked_result.reason;
  out["run"] = c.linked_result.run_id;
  out["folder"] = c.linked_result.case_dir;
  return out;
}

ordered_json json_of(const DurationChange& t) {
  ordered_json out = json_of(t.key);
  out["interval"] = t.interval_name;
  out["new"] = t.is_new;
  out["since"] = t.runs.at(t.first_changed_run_index).id;
  out["before"] = {{"n", t.seconds_before.size()}, {"median", median(t.seconds_before)}};
  out["now"] = {{"n", t.seconds_after.size()}, {"median", median(t.seconds_after)}};
  out["shift"] = t.shift.median;
  out["interval_of_shift"] = {t.shift.confidence_interval.low, t.shift.confidence_interval.high};
  return out;
}

ordered_json json_of(const GrownCost& cost) {
  ordered_json out = json_of(cost.key);
  out.update(ordered_json(nlohmann::json(cost.comparison)));
  out["new"] = cost.is_new;
  out["run"] = cost.linked_run_id;
  out["folder"] = cost.linked_case_dir;
  return out;
}

ordered_json json_of(const NightlyKernelReport& r) {
  return {{"title", r.fingerprint.title},
          {"frames", r.fingerprint.frames},
          {"kind", r.kind},
          {"new", r.is_new},
          {"count", r.occurrence_count},
          {"cases", r.cases},
          {"nodes", r.nodes},
          {"runs", r.runs},
          {"first_run", r.first_seen_run_id},
          {"folder", r.linked_case_dir}};
}

ordered_json json_of(const MissingCase& m) {
  ordered_json out = json_of(m.key);
  out["new"] = m.is_new;
  out["last_run"] = m.last_run_id;
  if (!m.skip_reason.empty()) out["skipped"] = m.skip_reason;
  return out;
}

ordered_json json_of(const StoredRun& r) {
  return {{"run", r.id},
          {"dir", r.dir},
          {"started", r.started},
          {"host", r.host},
          {"kernel", r.flavour + " " + r.kernel_version},
          {"kernel_hash", r.kernel_hash},
          {"accel", r.qemu_accelerator},
          {"topology", r.topology},
          {"passed", r.passed},
          {"failed", r.failed},
          {"skipped", r.skipped}};
}

template <class T>
ordered_json array_of(const std::vector<T>& all) {
  ordered_json out = ordered_json::array();
  for (const T& one : all) out.push_back(json_of(one));
  return out;
}

}  // namespace

ordered_json nightly_report_json(const NightlyReport& nightly) {
  ordered_json cases = ordered_json::array();
  for (const NightlyCase& one : nightly.cases)
    if (one.status != CaseStatus::passes) cases.push_back(json_of(one));
  ordered_json retried = ordered_json::array();
  for (const NightlyCase& one : nightly.cases)
    if (!one.retry_reasons.empty()) retried.emplace_back(json_of(one.key))["reasons"] = one.retry_reasons;
  return {{"new", nightly.has_anything_new()},
          {"runs", array_of(nightly.runs)},
          {"unfinished", nightly.unfinished_run_ids},
          {"ran", nightly.cases.size()},
          {"cases", std::move(cases)},
          {"retried", std::move(retried)},
          {"unchecked", nightly.unchecked},
          {"times",
           {{"looked_at", nightly.duration_changes.compared},
            {"too_few", nightly.duration_changes.num_with_too_few_samples},
            {"confidence_of_each", nightly.duration_changes.confidence_level_per_interval},
            {"overall", nightly.duration_changes.overall.text()},
            {"slower", array_of(nightly.duration_changes.slower)},
            {"faster", array_of(nightly.duration_changes.faster)}}},
          {"costs", array_of(nightly.grown_costs)},
          {"reports", array_of(nightly.kernel_reports)},
          {"missing", array_of(nightly.missing_cases)},
          {"flavours_not_run", array_of(nightly.missing_configurations)}};
}

}  // namespace o2lab
