// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/sweep_trials.h"

#include "base/case_skipped.h"
#include "base/parse_json.h"
#include "base/valid_text.h"
#include "caseapi/case_stacks.h"
#include "caseapi/recovery_master.h"
#include "caseapi/trigger_engine.h"
#include "sweep/sweep_points.h"

namespace o2lab {

namespace {

nlohmann::json record_scenario(Lab& lab, CaseBody scenario, const nlohmann::json& input) {
  const size_t start = lab.events().position();
  lab.triggers().record_section();
  scenario(lab);
  const std::optional<std::vector<ClusterMessage>> recording = lab.triggers().recording();
  if (!recording) return nlohmann::json::object();
  PointRules rules{lab.triggers().section_focus, input.at("all"), input.at("recovery_master"),
                   lab.cluster().size()};
  rules.has_recovery =
      !lab.events().since(start, [](const Event& event) { return event.is(event_type::kNodeDied); }).empty();
  if (const std::string error =
          recovery_master_error(lab, rules.recovery_master == "all" ? NodeRole::all() : NodeRole::receiver());
      !error.empty()) {
    if (rules.recovery_master != "receiver")
      fmt::print(stderr, "o2lab: warning: {}: --recovery-master has no effect: {}\n", lab.spec().name, error);
    rules.recovery_master.clear();
  }
  return {{"points", derive_points(*recording, rules)}, {"events", recording->size()}};
}

void run_sweep_trial(Lab& lab) {
  const fs::path file =
      sweep_trial_file(lab.cluster().plan().log_dir.parent_path().parent_path(), lab.seed());
  nlohmann::json data = parse_json(read_file(file));
  const CaseBody scenario = find_case(data.at("scenario"))->body;
  if (!data.contains("point")) {
    data.update(record_scenario(lab, scenario, data));
    return write_file(file, json_text(data));
  }
  ArmedFault fault = data["point"].get<SweepPoint>().fault();
  fault.must_fire = false;
  const TriggeredFault death = lab.triggers().arm(fault);
  scenario(lab);
  if (!death.has_fired()) throw CaseSkipped("not reached: " + death.status());
}

}  // namespace

void register_sweep_case(const RegisteredCase& scenario) {
  RegisteredCase one{scenario.spec, run_sweep_trial};
  one.spec.suite = "Sweep";
  register_case_if_new(one);
}

fs::path sweep_trial_file(const fs::path& run_dir, uint64_t trial_seed) {
  return run_dir / fmt::format("sweep-trial-{}.json", trial_seed);
}

}  // namespace o2lab
