// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/morning_json.h"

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
  const Range range = wilson(rate.failed, rate.ran);
  return {{"ran", rate.ran}, {"failed", rate.failed}, {"wilson_95", {range.low, range.high}}};
}

ordered_json json_of(const NightlyCase& c) {
  ordered_json out = json_of(c.key);
  out["standing"] = name_of(c.status);
  out["new"] = c.is_new;
  out["tonight"] = json_of(c.tonight);
  out["before"] = json_of(c.before);
  out["since"] = c.since ? ordered_json(c.runs[*c.since].id) : ordered_json();
  out["probability_of_one_rate"] = c.change.first > 0 ? ordered_json(c.change.probability) : ordered_json();
  out["why"] = c.why;
  out["class"] = c.shown.failure;
  out["reason"] = c.shown.reason;
  out["run"] = c.shown.run;
  out["folder"] = c.shown.folder;
  return out;
}

ordered_json json_of(const DurationChange& t) {
  ordered_json out = json_of(t.key);
  out["interval"] = t.name;
  out["new"] = t.is_new;
  out["since"] = t.runs.at(t.since).id;
  out["before"] = {{"n", t.before.size()}, {"median", median(t.before)}};
  out["now"] = {{"n", t.now.size()}, {"median", median(t.now)}};
  out["shift"] = t.shift.median;
  out["interval_of_shift"] = {t.shift.interval.low, t.shift.interval.high};
  return out;
}

ordered_json json_of(const NightlyKernelReport& r) {
  return {{"title", r.fingerprint.title},
          {"frames", r.fingerprint.frames},
          {"kind", r.kind},
          {"new", r.is_new},
          {"count", r.count},
          {"cases", r.cases},
          {"nodes", r.nodes},
          {"runs", r.runs},
          {"first_run", r.first_run},
          {"folder", r.linked_folder}};
}

ordered_json json_of(const MissingCase& m) {
  ordered_json out = json_of(m.key);
  out["last_run"] = m.run;
  if (!m.reason.empty()) out["skipped"] = m.reason;
  return out;
}

ordered_json json_of(const StoredRun& r) {
  return {{"run", r.id},
          {"dir", r.dir},
          {"started", r.started},
          {"host", r.host},
          {"kernel", r.flavour + " " + r.version},
          {"kernel_hash", r.kernel_hash},
          {"accel", r.accel},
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
  return {{"new", nightly.has_anything_new()},
          {"runs", array_of(nightly.night)},
          {"unfinished", nightly.unfinished},
          {"ran", nightly.cases.size()},
          {"cases", std::move(cases)},
          {"times",
           {{"looked_at", nightly.times.looked_at},
            {"too_few", nightly.times.too_few},
            {"confidence_of_each", nightly.times.confidence},
            {"overall", nightly.times.overall.text()},
            {"slower", array_of(nightly.times.slower)},
            {"faster", array_of(nightly.times.faster)}}},
          {"reports", array_of(nightly.reports)},
          {"missing", array_of(nightly.missing)},
          {"flavours_not_run", array_of(nightly.not_run)}};
}

}  // namespace o2lab
