// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/sweep_trials.h"

#include "base/case_skipped.h"
#include "base/text/parse_json.h"
#include "base/text/valid_text.h"
#include "bugs/kernel_bugs.h"
#include "caseapi/case_stacks.h"
#include "caseapi/recovery_master.h"
#include "caseapi/trigger_engine.h"
#include "report/formats/terminal_text.h"
#include "sweep/scenario_cluster.h"
#include "sweep/scenarios.h"
#include "sweep/sweep_state.h"

namespace o2lab {

namespace {

std::vector<SweepPoint> derive_kill_points(Lab& lab, const SectionRecording& recording, PointRules rules) {
  // The other scenarios kill at the same messages. On corosync, a second death would also cost the quorum.
  if (rules.event_node != 0 && (!rules.is_exhaustive || (rules.has_recovery && !lab.has_o2cb()))) return {};
  if (const std::string error =
          recovery_master_error(lab, rules.recovery_master == "all" ? NodeRole::all() : NodeRole::receiver());
      !error.empty()) {
    if (rules.recovery_master != "receiver")
      print_remark("warning: {}: --recovery-master has no effect: {}", lab.spec().name, error);
    rules.recovery_master.clear();
  }
  return derive_points(recording.messages, rules);
}

/// Without its fix, almost any reset of an o2net connection can hang or crash a node, each in its own way.
constexpr const char* kResetBug = "ast-not-repeated";

nlohmann::json record_scenario(Lab& lab, const RegisteredCase& scenario, const SweepSettings& settings) {
  const size_t start = lab.events().position();
  lab.triggers().record_section(settings.functions);
  scenario.body(lab);
  const std::optional<SectionRecording> recording = lab.triggers().recording();
  if (!recording) return nlohmann::json::object();
  const SectionTraits& traits = lab.triggers().section_traits;
  const auto is_death = [](const Event& event) { return event.is(event_type::kNodeDied); };
  const PointRules rules{.focus = traits.focus,
                         .is_exhaustive = settings.is_exhaustive,
                         .recovery_master = settings.recovery_master,
                         .nodes = lab.cluster().size(),
                         .has_recovery = !lab.events().since(start, is_death).empty(),
                         .event_node = traits.event_node,
                         .stall_seconds = static_cast<int>(traits.longest_stall / 1s),
                         .functions = settings.functions};
  const std::set<std::string> reached = reached_functions(recording->places, settings.functions);
  std::vector<SweepPoint> points;
  const auto add = [&](Disturbance disturbance, const std::function<std::vector<SweepPoint>()>& derive) {
    if (settings.disturbances.contains(disturbance)) std::ranges::move(derive(), std::back_inserter(points));
  };
  bool omits_resets = false;
  add(Disturbance::park, [&] { return derive_park_points(recording->places, rules); });
  if (settings.functions.empty() || !reached.empty()) {
    add(Disturbance::kill, [&] { return derive_kill_points(lab, *recording, rules); });
    add(Disturbance::reset, [&] {
      omits_resets =
          scenario.spec.suite == kScenarioSuite && lab.has_o2cb() && avoid_known_bug(lab, kResetBug);
      return omits_resets ? std::vector<SweepPoint>() : derive_reset_points(recording->messages);
    });
    add(Disturbance::hold, [&] { return derive_hold_points(recording->messages, rules); });
  }
  return {{"points", points},
          {"events", recording->messages.size() + recording->places.size()},
          {"reached_functions", reached},
          {"can_repeat", traits.can_repeat},
          {"resets_omitted_for", omits_resets ? kResetBug : ""}};
}

/// Returns why the point was not reached, or an empty string.
std::string run_point(Lab& lab, CaseBody scenario, const SweepPoint& point) {
  if (!point.has_fault()) return scenario(lab), "";
  ArmedFault fault = point.fault();
  fault.must_fire = false;
  const TriggeredFault armed = lab.triggers().arm(fault);
  scenario(lab);
  return armed.has_fired() ? "" : "not reached: " + armed.status();
}

void run_sweep_trial(Lab& lab) {
  const fs::path file =
      sweep_trial_file(lab.cluster().plan().log_dir.parent_path().parent_path(), lab.seed());
  nlohmann::json data = parse_json(read_file(file));
  const RegisteredCase& scenario = *find_case(data.at("scenario"));
  if (!data.contains("batch")) {
    data.update(record_scenario(lab, scenario, data.at("settings")));
    return write_file(file, json_text(data));
  }
  for (const char* key : {"reached", "is_running", "is_preparing"}) data.erase(key);  // of an earlier attempt
  std::string skip_reason;
  bool has_reached_any = false;
  for (const SweepPoint& point : data["batch"].get<std::vector<SweepPoint>>()) {
    if (data.contains("reached")) {
      // A failure here belongs to no single point, like one of the audits.
      data["is_preparing"] = true;
      write_file(file, json_text(data));
      const bool is_prepared = ScenarioCluster::prepare_repetition(lab);
      if (lab.record().failed()) return;
      data.erase("is_preparing");
      write_file(file, json_text(data));
      if (!is_prepared) break;
    }
    data["is_running"] = true;
    write_file(file, json_text(data));
    skip_reason = run_point(lab, scenario.body, point);
    if (lab.record().failed()) return;
    has_reached_any = has_reached_any || skip_reason.empty();
    data["reached"].push_back(skip_reason.empty());
    data.erase("is_running");
    write_file(file, json_text(data));
  }
  if (!has_reached_any) throw CaseSkipped(skip_reason);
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
