// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/attempt.h"

#include <cctype>
#include <thread>

#include "caseapi/lab.h"
#include "cluster/node_requirements.h"
#include "judge/case_skip.h"
#include "judge/clock_lag.h"
#include "judge/notice_interrupt.h"
#include "stack/o2cb_events.h"
#include "worker/artefacts.h"
#include "worker/mutant_switch.h"
#include "worker/report_filters.h"

namespace o2lab {

namespace {

/// Returns the suite name in snake_case, for the field "family" of results.
std::string snake_case_suite_name(const CaseSpec& spec) {
  std::string out;
  for (const char c : spec.suite) {
    const auto letter = static_cast<unsigned char>(c);
    if (std::isupper(letter) != 0 && !out.empty()) out += '_';
    out += static_cast<char>(std::tolower(letter));
  }
  return out;
}

void warn_of_ineffective_requirements(const CaseSpec& spec, Cluster& cluster, CaseRecord& record) {
  for (const std::string& warning : requirement_warnings(cluster)) record.warn({warning});
  const std::string options = cluster.topology().requirements.mount_options();
  if (!options.empty() && spec.ready != Ready::mounted && spec.ready != Ready::managed)
    record.warn({fmt::format(
        "the case starts with unmounted volumes: its own mount commands do not get the options {}",
        options)});
}

}  // namespace

CaseAttempt::CaseAttempt(LabContext& lab, LiveCluster& live, CaseEvidence& evidence, CaseBundle& bundle,
                         ClusterSource& source)
    : lab_(lab), live_cluster_(live), evidence_(evidence), bundle_(bundle), cluster_source_(source) {
  lab_.hub().on_before_release([this, case_thread = std::this_thread::get_id()] {
    if (std::uncaught_exceptions() > 0 && std::this_thread::get_id() == case_thread && !thrown_at_)
      thrown_at_ = Clock::now();
    if (std::uncaught_exceptions() > 0 || evidence_.record.failed()) save_failure_state();
  });
}

CaseAttempt::~CaseAttempt() {
  lab_.hub().on_before_release({});
}

void CaseAttempt::reset_evidence() {
  evidence_.reset();
  first_event_position_ = lab_.events().position();
  initial_cpu_time_ = live_cluster_.qemu_cpu_time();
}

CaseResult CaseAttempt::begin_attempt(const RegisteredCase& test_case, uint64_t seed) {
  const CaseSpec& spec = test_case.spec;
  const RunOptions& options = lab_.options();
  CaseResult result;
  result.suite = spec.suite;
  result.name = spec.name;
  result.family = snake_case_suite_name(spec);
  result.guards = spec.guards;
  result.nodes = spec.nodes;
  result.flavour = effective_flavour(spec, options.flavour);
  result.lab = options.lab_number_in_run;
  result.seed = seed;
  result.started = Clock::now();
  lab_.events().add(0, event_type::kCaseStarted, {{"case", test_case.full_name()}});
  return result;
}

HostLag CaseAttempt::clock_lag() const {
  return host_lag_of(lab_.clock(), lab_.accel(), live_cluster_.qemu_cpu_time() - initial_cpu_time_);
}

void CaseAttempt::run_and_record_errors(const std::function<void()>& work) {
  try {
    work();
  } catch (const Error& error) {
    lab_.record_error(error, evidence_.record, std::exchange(thrown_at_, {}));
  } catch (const std::exception& error) {
    notice_interrupt(evidence_.record);
    evidence_.record.fail(FailureClass::infra, error.what());
  }
}

CaseResult CaseAttempt::run(const RegisteredCase& test_case, const fs::path& case_dir, uint64_t seed,
                            const Schedule* replayed, const KnownBugPolicy& known_bugs) {
  const CaseSpec& spec = test_case.spec;
  reset_evidence();
  live_cluster_.ignore_reports(damaged_image_filter(spec, evidence_.record));
  const TimePoint requested_at = Clock::now();
  const bool ready = cluster_source_.prepare_for_case(spec);
  if (ready) reset_evidence();
  CaseResult result = begin_attempt(test_case, seed);
  if (!ready) result.started = requested_at;
  const Duration cpu_before = live_cluster_.qemu_cpu_time();
  bool brought_up = false;
  missing_o2cb_events_.clear();
  std::string skip_reason;
  CaseSpec audited = spec;
  if (!tests_mutants(result.flavour)) failure_state_dir_ = case_dir;
  run_and_record_errors([&] {
    const Topology topology = lab_.topology_for(spec);
    result.cluster = cluster_settings(topology, spec.nodes);
    result.kernels = kernels_in(spec, topology, lab_.options().flavour);
    std::map<int, const KernelBuild*> others;
    for (const auto& [node, name] : result.kernels) others[node] = &lab_.kernel(name);
    result.kernel_description = describe(lab_.kernel(result.flavour), others);
    if (!ready) return;
    result.checkpoint = cluster_source_.bring_up(spec, case_dir, seed);
    brought_up = true;
    if (spec.ready != Ready::booted)
      missing_o2cb_events_ = missing_o2cb_events_reason(live_cluster_.cluster().plan());
    warn_of_ineffective_requirements(spec, live_cluster_.cluster(), evidence_.record);
    Lab lab(spec, live_cluster_.cluster(), live_cluster_.o2cb(), lab_.hub(), lab_.events(), evidence_.oracle,
            evidence_.record, lab_.options().no_faults, seed, replayed, &known_bugs);
    // The filter starts only now, so that no checkpoint is saved with lockdep switched off.
    if (auto filter = known_lockdep_filter(test_case, lab)) live_cluster_.ignore_reports(std::move(filter));
    evidence_.record.set_step("");
    lab_.events().add(0, event_type::kCaseBodyStarted);
    try {
      test_case.body(lab);
      skip_reason = lockdep_reproducer_skip_reason(test_case, lab);
    } catch (const CaseNotApplicable& skipped) {
      skip_reason = skipped.what();
      audited.umount = false;
    } catch (const CaseSkipped& skipped) {
      skip_reason = skipped.what();
    }
    evidence_.record.set_step("");
  });
  lab_.events().add(0, event_type::kAuditsStarted);
  const std::map<int, HeartbeatRegion> regions = audit_and_release_nodes(audited, case_dir, brought_up);
  run_and_record_errors([&] { cluster_source_.end_case(case_dir); });
  if (brought_up)
    result.add_metric("node_cpu_seconds", to_seconds(live_cluster_.qemu_cpu_time() - cpu_before));
  decide_verdict(spec, case_dir, regions, skip_reason, result);
  return result;
}

}  // namespace o2lab
