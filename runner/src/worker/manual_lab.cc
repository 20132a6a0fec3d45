// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/manual_lab.h"

#include <algorithm>

#include "base/files/installed.h"
#include "base/shell_words.h"
#include "base/text/count_text.h"
#include "fault/fault_effect.h"
#include "judge/events/timeline.h"
#include "report/conclusion.h"
#include "report/events/run_events.h"
#include "report/formats/json.h"
#include "report/write.h"
#include "worker/artefacts.h"

namespace o2lab {

namespace {

/// Makes real time the default, because this lab is used interactively or for measurements in host time.
RunOptions with_real_time_default(RunOptions options) {
  if (!options.clock) options.clock = ClockSpeed();
  return options;
}

/// Keeps the build variables and the program of the command that has started the lab.
std::string command_to_run_session(const RunOptions& options, const fs::path& script,
                                   const AccelAndClock& used) {
  std::vector<std::string> args{"run", script.native(), "--kernel", kernel_name_for_users(options.flavour)};
  // Without this option, a script on the lab's clock would get the kernel's default timeouts.
  if (used.clock != "real") args.insert(args.end(), {"--topology", options.topology, "--clock", used.clock});
  args.insert(args.end(), {"--accel", used.accel});
  const std::string typed = shell_line(options.command_args);
  if (typed.empty() || !options.command.ends_with(typed))
    return invoked_program_name() + " " + shell_line(args);
  return options.command.substr(0, options.command.size() - typed.size()) + shell_line(args);
}

}  // namespace

ManualLab::ManualLab(const RunOptions& options, const StopFd& stop)
    : context_(with_real_time_default(options), stop),
      live_cluster_(context_, evidence_),
      cluster_source_(context_, live_cluster_, evidence_) {}

void ManualLab::power_off() {
  control_.reset();
  lab_.reset();
  live_cluster_.destroy_cluster();
}

void ManualLab::accept_requests(const CaseSpec& spec) {
  spec_ = spec;
  take_evidence();
  lab_ = std::make_unique<Lab>(spec_, live_cluster_.cluster(), live_cluster_.o2cb(), context_.hub(),
                               context_.events(), evidence_.oracle, evidence_.record);
  // Clear the recorded node deaths and kernel reports before each request, so that an earlier death does not
  // abort the next fault.
  control_ = std::make_unique<LabControl>(
      context_.runtime_dir(), *lab_, [this] { take_evidence(); }, true);
}

void ManualLab::record_session() {
  session_recorder_.emplace(context_.runtime_dir(), context_.events());
}

RecordedSession ManualLab::end_session(const CaseSpec& spec) {
  constexpr Duration kRecoveryTime = 15s;
  RecordedSession out{.steps = session_recorder_ ? session_recorder_->finish() : std::vector<SessionStep>(),
                      .ended = Clock::now(),
                      .is_in_real_time = context_.accel_and_clock(spec).clock == "real"};
  if (!lab_) return out;
  const StackBounds bounds = lab_->stack().bounds();
  out.settling_time = bounds.cut_off_latest + bounds.dead_latest + kRecoveryTime;
  for (int volume = 0; volume < spec.volumes; ++volume)
    out.mount_command += (volume == 0 ? "" : " && ") + lab_->stack().mount_script(volume);
  return out;
}

fs::path ManualLab::reset_for_next_cluster() {
  power_off();
  from_checkpoint_ = false;
  evidence_.reset();
  result_ = {};
  result_.dir = kInteractiveLabDirName;
  result_.started = Clock::now();
  first_event_position_ = context_.events().position();
  fs::path dir = context_.run_dir() / result_.dir;
  fs::create_directories(dir);
  return dir;
}

Cluster& ManualLab::boot(const CaseSpec& spec, bool record) {
  live_cluster_.create_cluster(context_.cluster_plan_for(spec, reset_for_next_cluster(), record));
  live_cluster_.boot_to_ready_state(spec);
  return live_cluster_.cluster();
}

Cluster& ManualLab::restore(const CaseSpec& spec) {
  power_off();
  cluster_source_.prepare_for_case(spec);
  const fs::path dir = reset_for_next_cluster();
  from_checkpoint_ = !cluster_source_.bring_up_without_delays(spec, dir).empty();
  evidence_.record.set_step("");
  context_.events().add(0, event_type::kCaseBodyStarted);
  return live_cluster_.cluster();
}

void ManualLab::take_evidence() {
  CaseResult recent;
  evidence_.record.copy_to(recent);
  std::ranges::move(evidence_.record.lost_lines(), std::back_inserter(result_.warnings));
  std::ranges::move(recent.warnings, std::back_inserter(result_.warnings));
  const std::set<int> nodes_with_failing_disk = evidence_.record.nodes_with_failing_disk();
  evidence_.reset();
  // The consequences of the user's own faults are no findings.
  evidence_.record.tolerate_reports("sysrq triggered crash");
  for (const int node : nodes_with_failing_disk) evidence_.record.expect_io_errors(node);
  std::ranges::move(recent.kernel_reports, std::back_inserter(result_.kernel_reports));
  std::ranges::copy_if(recent.messages, std::back_inserter(result_.messages),
                       [](const Finding& finding) { return finding.kind == FindingKind::kernel_report; });
}

void ManualLab::end_and_write_reports(const CaseSpec& spec, std::optional<int> command_status) {
  const RecordedSession session = end_session(spec);
  control_.reset();
  const ClusterPlan plan = live_cluster_.cluster().plan();
  const std::map<int, HeartbeatRegion> regions = live_cluster_.heartbeat_regions();
  power_off();
  take_evidence();
  for (const MissedFault& missed : missed_faults(context_.events(), first_event_position_))
    result_.warnings.push_back({missed.message});
  result_.suite = result_.family = spec.suite;
  result_.name = plan.topology.name;
  result_.nodes = plan.nodes;
  result_.flavour = plan.kernel->flavour;
  result_.kernel_description = describe(*plan.kernel, plan.kernels);
  result_.cluster = cluster_settings(plan.topology, plan.nodes);
  result_.ended = Clock::now();
  if (!result_.messages.empty()) {
    result_.verdict = Verdict::fail;
    result_.failure = FailureClass::kernel;
  }
  const fs::path run_dir = context_.run_dir();
  const size_t report_count = result_.messages.size();
  const std::vector<Event> events =
      context_.events().since(first_event_position_, [](const Event&) { return true; });
  const fs::path script = plan.log_dir / kSessionScriptName;
  try {
    write_file(script, session_script(spec, session, convert_event_times_to_host_clock(events)));
  } catch (const std::exception& error) {  // the reports matter more than the script
    result_.warnings.push_back({fmt::format("cannot write {}: {}", kSessionScriptName, error.what())});
  }
  complete_case_result(run_dir, plan.log_dir, events, regions, result_);
  write_case_reports(result_, run_dir);

  RunResult& run = context_.result();
  run.cases = {result_};
  run.command = fs::exists(script)
                    ? command_to_run_session(context_.options(), script, context_.accel_and_clock(spec))
                    : "";
  run.duration = context_.wall_time_elapsed();
  const std::string ending =
      command_status ? fmt::format(", and its command ended with {}", *command_status) : "";
  store_conclusion(run,
                   {result_.failed() || command_status.value_or(0) != 0 ? 1 : 0,
                    fmt::format("The interactive lab had {}{}",
                                format_count_with_noun(report_count, "unexpected kernel report"), ending)});
  write_run_reports(run, split_events_by_case(run, read_events(run_dir)), run_dir);
}

}  // namespace o2lab
