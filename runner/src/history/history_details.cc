// SPDX-License-Identifier: GPL-2.0-or-later
// The tables of RunHistory with the findings of each case and the kernel of each run. They need no new schema
// version, because older releases can ignore them.
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "caseapi/case_shapes.h"
#include "history/history.h"
#include "judge/bug_effects.h"
#include "judge/unchecked_metrics.h"
#include "report/outcome.h"
#include "report/text/unchecked_text.h"

namespace o2lab {

bool RunHistory::has_details(const std::string& database) {
  return db_.prepare("SELECT 1 FROM " + database + ".sqlite_master WHERE name = 'details'").step();
}

void RunHistory::create_details_tables() {
  db_.run(R"sql(
CREATE TABLE IF NOT EXISTS main.details(case_id INTEGER PRIMARY KEY REFERENCES cases(id) ON DELETE CASCADE,
  cpu_ns INTEGER, json TEXT);
CREATE TABLE IF NOT EXISTS main.kernels(run TEXT PRIMARY KEY REFERENCES runs(id) ON DELETE CASCADE, json TEXT);
)sql");
}

void RunHistory::add_details(int64_t case_id, const CaseResult& result, const RunResult& run) {
  nlohmann::json details{{"seed", result.seed}};
  add_accel_and_clock(details, result.accel_and_clock);
  if (result.cluster && contains(run.command, " --shape ")) {
    const size_t colon = result.cluster->shape.find(':');
    details["shape"] = colon == std::string::npos ? kPlainShape : result.cluster->shape.substr(0, colon);
  }
  if (result.verdict == Verdict::fail) details["findings"] = findings_to_store(result);
  if (!result.known_bugs.empty()) details["known_bugs"] = result.known_bugs;
  if (!result.retry_reasons.empty()) details["retry_reasons"] = result.retry_reasons;
  if (is_skipped_by_end_of_run(result, run)) details["cut_off"] = true;
  if (result.facts.contains(bug_effect::kAcceptedMetric)) details["accepted"] = true;
  for (const char* key :
       {unchecked_metric::kSteps, unchecked_metric::kDrawnOperations, unchecked_metric::kRemovedOperations,
        unchecked_metric::kVolumes, unchecked_metric::kFixes})
    if (const auto metric = result.facts.find(key); metric != result.facts.end() && metric->second > 0)
      details["unchecked"][key] = metric->second;
  std::optional<Duration> cpu;
  if (const auto metric = result.facts.find("node_cpu_seconds"); metric != result.facts.end())
    cpu = Duration(static_cast<int64_t>(metric->second * 1e9));
  db_.prepare("INSERT OR REPLACE INTO details VALUES(?,?,?)")
      .bind(case_id)
      .bind(cpu)
      .bind(json_text(details))
      .run();
}

void RunHistory::read_details(std::vector<StoredCase>& cases) {
  if (!has_details()) return;
  Statement found = db_.prepare("SELECT json FROM details WHERE case_id = ?");
  for (StoredCase& one : cases) {
    for (found.bind(one.id); found.step();) {
      const nlohmann::json details = parse_json(found.text(0));
      one.has_details = true;
      one.seed = details.value("seed", one.seed);
      if (details.contains("accel")) one.accel_and_clock = accel_and_clock_in(details);
      one.shape = details.value("shape", "");
      one.findings = details.value("findings", one.findings);
      one.known_bugs = details.value("known_bugs", one.known_bugs);
      one.retry_reasons = details.value("retry_reasons", one.retry_reasons);
      one.is_accepted = details.contains("accepted");
      one.was_cut_off = details.contains("cut_off");
    }
    found.run();
  }
}

std::string RunHistory::unchecked_text_of(const std::vector<StoredCase>& cases) {
  if (!has_details()) return {};
  std::vector<CaseResult> results;
  Statement found = db_.prepare("SELECT json FROM details WHERE case_id = ?");
  for (const StoredCase& one : cases) {
    for (found.bind(one.id); found.step();) {
      CaseResult& result = results.emplace_back();
      result.name = one.name;
      result.facts = parse_json(found.text(0)).value("unchecked", result.facts);
    }
    found.run();
  }
  return unchecked_text(results);
}

KernelInfo RunHistory::kernel_of_run(const std::string& id) {
  if (!has_details()) return {};
  Statement found = db_.prepare("SELECT json FROM kernels WHERE run = ?");
  return found.bind(id).step() ? parse_json(found.text(0)).get<KernelInfo>() : KernelInfo();
}

}  // namespace o2lab
