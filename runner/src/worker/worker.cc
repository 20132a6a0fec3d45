// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/worker.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include <array>

#include "base/files/installed.h"
#include "base/process/cpu_time.h"
#include "base/process/supervisor.h"
#include "base/shell_words.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "base/time/every_second.h"
#include "bugs/omissions.h"
#include "caseapi/settings.h"
#include "cluster/requirements_text.h"
#include "judge/bug_effects.h"
#include "judge/clock_lag.h"
#include "judge/dlm/dlm_wait_audit.h"
#include "judge/failure/failure_signature.h"
#include "judge/failure/finding_id.h"
#include "judge/setup_failure.h"
#include "kernel/kernel_ref.h"
#include "worker/attempt.h"
#include "worker/json_lines.h"
#include "worker/mutant_switch.h"
#include "worker/schedule_shrinking.h"

namespace o2lab {

namespace {

/// Adds failures of GoogleTest's EXPECT_… and ASSERT_… to the record of the running case.
class ExpectationListener : public testing::EmptyTestEventListener {
 public:
  explicit ExpectationListener(Worker& worker) : worker_(worker) {
    testing::UnitTest::GetInstance()->listeners().Append(this);
  }
  ~ExpectationListener() override { testing::UnitTest::GetInstance()->listeners().Release(this); }
  ExpectationListener(const ExpectationListener&) = delete;
  ExpectationListener& operator=(const ExpectationListener&) = delete;

  void OnTestPartResult(const testing::TestPartResult& part) override {
    if (part.failed()) worker_.expectation_failed(part.summary(), part.file_name(), part.line_number());
  }

 private:
  Worker& worker_;
};

std::optional<Trial> receive_next_trial(JsonLines& lines, int fd, const StopFd& stop) {
  for (;;) {
    if (const auto message = lines.next_message()) return message->at("trial").get<Trial>();
    std::array<pollfd, 2> wake{{{fd, POLLIN, 0}, {stop.get(), POLLIN, 0}}};
    ::poll(wake.data(), wake.size(), -1);
    if (stop.raised() || !lines.read_more()) return std::nullopt;
  }
}

int run_trial_loop(const RunOptions& options, const StopFd& stop, int number, int fd,
                   std::optional<HostClock::time_point> budget_end) {
  JsonLines lines(fd);
  try {
    // Discard GoogleTest's report of a case: the parent process prints it from the result.
    const UniqueFd dev_null(::open("/dev/null", O_WRONLY | O_CLOEXEC));
    ::dup2(dev_null.get(), STDOUT_FILENO);
    RunOptions chosen = options;
    chosen.lab_number_in_run = number;
    chosen.on_keep = [&] { lines.send({{"stays", true}}); };
    Worker worker(chosen, stop);
    worker.set_budget_end(budget_end);
    worker.on_early_verdict([&](const CaseResult& result) {
      const bool is_excused =
          options.is_expected_failure && options.is_expected_failure(result, worker.lab().run_dir());
      lines.send({{"verdict", result}, {"excused", is_excused}});
    });
    const ExpectationListener expectations(worker);
    lines.send({{"ready", worker.lab().result()}});
    while (const std::optional<Trial> trial = receive_next_trial(lines, fd, stop)) {
      CaseResult result;
      {
        const OncePerSecondThread doing([&] { lines.send({{"doing", worker.progress_text()}}); });
        result = worker.run(*find_case(trial->test), *trial);
      }
      lines.send({{"result", result}, {"broken", worker.lab().unusable_reason()}});
    }
    worker.finish();
    nlohmann::json totals = worker.lab().result().host;
    if (const std::string error = worker.lab().events().write_error(); !error.empty())
      totals["unwritten"] = error;
    lines.send({{"totals", totals}});
    return 0;
  } catch (const Error& error) {
    lines.send({{"error", error.what()}, {"kind", error.kind()}});
  } catch (const std::exception& error) {
    lines.send({{"error", error.what()}, {"kind", ErrorKind::infra}});
  }
  return 3;
}

}  // namespace

RegisteredCase case_with_trial_overrides(RegisteredCase one, const Trial& trial) {
  if (!trial.kernel.empty()) {
    one.spec.flavour = trial.kernel;
    one.spec.also_on.clear();
  }
  one.spec.fresh = one.spec.fresh || trial.boots;
  return one;
}

int serve_trials(const RunOptions& options, const StopFd& stop, int number, int fd,
                 std::optional<HostClock::time_point> budget_end) {
  return run_under_supervisor([&] { return run_trial_loop(options, stop, number, fd, budget_end); });
}

Worker::Worker(const RunOptions& options, const StopFd& stop, const LabContext::MakeHypervisor& make)
    : lab_(options, stop, make),
      live_cluster_(lab_, evidence_),
      fresh_source_(lab_, live_cluster_, evidence_),
      module_swap_source_(lab_, live_cluster_, evidence_),
      bundle_(lab_.run_dir(), options.max_bundles, lab_.events()) {}

void Worker::expectation_failed(const std::string& text, const char* file, int line) {
  evidence_.record.fail(FailureClass::expectation, text, file == nullptr ? "" : file, line);
}

std::string Worker::progress_text() {
  std::string step = evidence_.record.step();
  const std::string wait = lab_.hub().longest_wait();
  if (wait.empty()) return step;
  // Many waits already name their step.
  return (contains(wait, step) ? "" : step + ", ") + "waits " + wait;
}

void Worker::finish() {
  module_swap_source_.power_off();
  live_cluster_.destroy_cluster();
  RunResult& result = lab_.result();
  result.duration = Clock::now() - result.started;
  result.host["wall_s"] = fmt::format("{:.2f}", to_seconds(lab_.wall_time_elapsed()));
  result.host["runner_cpu_s"] = fmt::format("{:.2f}", to_seconds(own_cpu_time()));
  result.host["qemu_cpu_s"] = fmt::format("{:.2f}", to_seconds(live_cluster_.qemu_cpu_time()));
  lab_.events().add(0, event_type::kRunEnded);
}

ClusterSource& Worker::cluster_source_for(const RegisteredCase& test_case) {
  if (modules_to_swap_in_) {
    module_swap_source_.select_case_and_modules(test_case, *modules_to_swap_in_);
    return module_swap_source_;
  }
  module_swap_source_.power_off();
  return fresh_source_;
}

fs::path Worker::new_case_dir(const std::string& name) const {
  const std::string dir = case_dir_name(name);
  fs::path out = lab_.run_dir() / dir;
  // Create the directory instead of checking whether it exists, because another worker may be running the
  // same case.
  for (int repeat = 2; !fs::create_directory(out); ++repeat)
    out = lab_.run_dir() / fmt::format("{}.{}", dir, repeat);
  return out;
}

CaseResult Worker::run_attempt(const RegisteredCase& test_case, const Trial& trial, const fs::path& case_dir,
                               const Schedule* replayed) {
  ClusterSource& source = cluster_source_for(test_case);
  if (!live_cluster_.is_up()) lab_.set_accel_and_clock(lab_.accel_for(test_case.spec), next_clock_speed_);
  KnownBugPolicy known_bugs = lab_.options().known_bugs;
  known_bugs.restored_step = trial.restored_step;
  known_bugs.has_swapped_modules = modules_to_swap_in_.has_value();
  if (modules_to_swap_in_)
    known_bugs.kernel_for_steps =
        read_kernel(modules_to_swap_in_->dir, modules_to_swap_in_->flavour, "build it again");
  CaseAttempt attempt(lab_, live_cluster_, evidence_, bundle_, source);
  CaseResult result =
      attempt.run(test_case, case_dir, lab_.options().seed + trial.repetition, replayed, known_bugs);
  first_event_position_ = attempt.first_event();
  clock_lag_ = attempt.clock_lag();
  was_host_at_fault_ = attempt.was_host_at_fault();
  result.accel_and_clock = lab_.accel_and_clock(test_case.spec);
  if (lab_.accel() == Accel::kvm) result.add_metric(kUsedKvmMetric, 1);
  if (!trial.as.empty()) result.name = trial.as;
  if (modules_to_swap_in_) result.kernel_description = describe(*known_bugs.kernel_for_steps);
  count_omitted_steps(result, known_bugs);
  if (result.has_verdict() && !result.kernel_description.empty())
    count_left_out_fixes(result,
                         modules_to_swap_in_ ? *known_bugs.kernel_for_steps : lab_.kernel(result.flavour));
  result.dir = fs::relative(case_dir, lab_.run_dir()).native();
  return result;
}

CaseResult Worker::run(const RegisteredCase& requested, const Trial& trial) {
  const RunOptions& options = lab_.options();
  const RegisteredCase test_case = case_with_trial_overrides(requested, trial);
  modules_to_swap_in_.reset();
  if (trial.prefix >= 0)
    modules_to_swap_in_ =
        load_module_prefixes(KernelRef(trial.kernel).dir(options.repository), "run the command again")
            .at(static_cast<size_t>(trial.prefix));
  fresh_source_.set_independent(trial.is_independent);
  if (trial.boots) module_swap_source_.power_off();
  CaseResult result;
  std::vector<std::string> retry_reasons;
  std::vector<Finding> retried_findings;
  std::vector<CaseKernelReport> retried_reports;
  std::vector<std::string> races;
  fs::path case_dir;
  const BusyScope at_work;
  const HostClock::time_point began = HostClock::now();
  next_clock_speed_ =
      test_case.spec.real_time ? ClockSpeed() : lab_.default_clock_pace(lab_.accel_for(test_case.spec));
  for (int number = 1;; ++number) {
    case_dir = new_case_dir(trial.as.empty() ? test_case.full_name() : test_case.spec.suite + "." + trial.as);
    // The attempts that shrink a schedule begin no bundle, because that would discard the state of this one.
    bundle_.begin(case_dir, cluster_source_for(test_case).log_dir(case_dir), !trial.known_red);
    result = run_attempt(test_case, trial, case_dir, options.schedule ? &*options.schedule : nullptr);
    result.attempts = number;
    result.retry_reasons = retry_reasons;
    result.retried_findings = retried_findings;
    result.retried_reports = retried_reports;
    for (const std::string& id : races) result.known_bugs[id] = bug_effect::kRetried;
    std::string reason = reason_to_retry_after_race(result, races);
    // A race may end differently on a slower clock, but a time bound needs one.
    const auto is_time_bound = [](const Finding& finding) { return finding.audit == kDlmWaitAuditName; };
    if (reason.empty() && (!trial.keeps_clock || result.verdict != Verdict::fail ||
                           std::ranges::all_of(failures_of(result), is_time_bound)))
      reason = reason_to_retry(result, number == 1 + std::ssize(races));
    if (reason.empty()) break;
    retry_reasons.push_back(reason);
    retried_findings.insert(retried_findings.end(), result.messages.begin(), result.messages.end());
    retried_reports.insert(retried_reports.end(), result.kernel_reports.begin(), result.kernel_reports.end());
    module_swap_source_.power_off();
  }
  result.host_time = HostClock::now() - began;
  if (retry_reasons.size() > races.size())
    result.add_metric(kHostRetriesMetric, static_cast<double>(retry_reasons.size() - races.size()));
  const size_t begun = first_event_position_;
  const size_t ended = lab_.events().position();
  if (const auto schedule = evidence_.record.schedule())
    save_and_shrink_schedule(test_case, trial, case_dir, *schedule, result);
  const bool known =
      trial.known_red || (options.is_expected_failure && options.is_expected_failure(result, lab_.run_dir()));
  if (result.failed() && !lab_.interrupted() && !known && !is_refused_setup(result))
    write_case_bundle(test_case, case_dir, begun, ended, result);
  else
    bundle_.discard_collected_files();
  return result;
}

std::string Worker::reason_to_retry_after_race(const CaseResult& result, std::vector<std::string>& races) {
  constexpr size_t kMaxRetries = 2;
  if (!lab_.options().find_known_race || races.size() == kMaxRetries || !can_continue()) return {};
  const std::string id = lab_.options().find_known_race(result, lab_.run_dir());
  if (id.empty()) return {};
  races.push_back(id);
  return fmt::format("the known race {}: {}", id, result.reason());
}

std::string Worker::reason_to_retry(const CaseResult& result, bool first) {
  if (!can_continue() || is_refused_setup(result) || tests_mutants(result.flavour)) return {};
  const ClockSpeed pace = lab_.clock() != nullptr ? lab_.clock()->clock_speed() : ClockSpeed();
  std::string doubt = clock_lag_reason(result, pace, clock_lag_);
  if (!doubt.empty()) {
    next_clock_speed_ = slower_speed(pace);
    return doubt;
  }
  // A set-up that times out may have met a hang of the kernel.
  return first && was_host_at_fault_ && !is_setup_failure(result) && !has_lasting_lockup(result)
             ? result.reason()
             : "";
}

void Worker::save_and_shrink_schedule(const RegisteredCase& test_case, const Trial& trial,
                                      const fs::path& case_dir, const Schedule& schedule,
                                      CaseResult& result) {
  const RunOptions& options = lab_.options();
  write_file(case_dir / "schedule.json", json_text(to_json(schedule), 2) + "\n");
  result.artefacts.push_back({"faults", (fs::relative(case_dir, lab_.run_dir()) / "schedule.json").native()});
  if (result.verdict != Verdict::fail || trial.known_red || lab_.interrupted()) return;
  const FailureSignature first = signature_of(result);
  int tries = 0;
  const auto fails_again = [&](const Schedule& faults) {
    if (!can_continue()) return false;
    if (tries == 0 && send_early_verdict_) send_early_verdict_(result);
    const fs::path dir = fs::path(case_dir) += fmt::format(".smaller{}", ++tries);
    fs::create_directory(dir);
    const CaseResult again = run_attempt(test_case, trial, dir, &faults);
    lab_.events().add(0, event_type::kShorterScheduleReproduced,
                      {{"schedule", to_json(faults)},
                       {"verdict", name_of(again.verdict)},
                       {"same", fails_in_same_way(again, first)},
                       {"reason", again.reason()}});
    return fails_in_same_way(again, first);
  };
  const HostClock::time_point deadline = shrink_deadline(HostClock::now(), budget_end_);
  const Schedule smallest = shrink_until(deadline, schedule, options.max_shrink_tries, fails_again);
  if (tries == 0 && (schedule.steps.empty() || options.max_shrink_tries == 0)) return;
  if (smallest == schedule && HostClock::now() >= deadline) {
    result.messages.push_back({"the faults were not shrunk, because the time for that is used up"});
    return;
  }
  // If no smaller schedule failed, rerun the original one to find out whether the failure reproduces at all.
  const bool repeatable = smallest != schedule || fails_again(schedule);
  if (!repeatable && !can_continue()) return;
  const fs::path file = case_dir / "schedule-smallest.json";
  write_file(file, json_text(to_json(smallest), 2) + "\n");
  std::string command =
      rerun_command_for({test_case.full_name(), file, options.seed + trial.repetition, options.flavour,
                         options.topology.empty() ? kShortTimeoutsTopology : options.topology});
  if (const SettingValue* shape = last_value_of(test_case.spec.settings, "Shape");
      shape != nullptr && !shape->is_in_header)
    command += " --shape " + shape->text;
  if (!smallest.steps.empty()) {
    const fs::path script = case_dir / "sequence.sh";
    const Topology topology = lab_.topology_for(test_case.spec);
    const bool is_built_in = effective_topology_name(test_case.spec, options.topology) == topology.name;
    write_file(script,
               script_of_sequence(smallest, test_case.spec, topology,
                                  is_built_in ? topology.name : fs::absolute(topology.file).native()));
    result.artefacts.push_back({"shortest script", fs::relative(script, lab_.run_dir()).native()});
    command = invoked_program_name() + " " +
              shell_line({"run", script, "--kernel", kernel_name_for_users(result.flavour)});
  }
  command += result.accel_and_clock.command_suffix();
  result.messages.push_back({shrink_result_message(schedule, smallest, repeatable, tries, command)});
}

void Worker::write_case_bundle(const RegisteredCase& test_case, const fs::path& case_dir, size_t from,
                               size_t to, CaseResult& result) {
  const CaseSpec& spec = test_case.spec;
  const RunOptions& options = lab_.options();
  try {
    const Topology topology = lab_.topology_for(spec);
    BundleSource source;
    source.run = &lab_.result();
    source.result = &result;
    source.known_bugs = options.known_bugs;
    source.kernel = &lab_.kernel(effective_flavour(spec, options.flavour));
    // The build directory of the swapped modules also has a bootable kernel, so the bundle needs only that
    // build.
    std::optional<KernelBuild> of_modules;
    if (modules_to_swap_in_)
      source.kernel = &of_modules.emplace(
          read_kernel(modules_to_swap_in_->dir,
                      KernelRef(modules_to_swap_in_->flavour).with_variant(modules_to_swap_in_->part).name(),
                      "build it again"));
    for (const auto& [node, flavour] : result.kernels) source.kernels[node] = &lab_.kernel(flavour);
    source.images.push_back(&lab_.image("default"));
    if (topology.image != "default") source.images.push_back(&lab_.image(topology.image));
    std::vector<const KernelBuild*> kernels{source.kernel};
    for (const auto& [node, kernel] : source.kernels) kernels.push_back(kernel);
    source.layers = lab_.layer_directories(topology, kernels);
    source.repository = options.repository;
    source.topology = topology.file;
    source.converted_topology = topology.converted_toml;
    source.events = lab_.events().since(from, [](const Event&) { return true; });
    source.events.resize(std::min(source.events.size(), to - from));
    source.case_dir = case_dir;
    source.rerun_parameters = {
        {"case", test_case.full_name()},
        {"kernel", source.kernel->flavour},
        {"topology", topology.file.filename().native()},
        {"seed", result.seed},
        {"schedule", fs::exists(case_dir / "schedule.json") ? "case/schedule.json" : ""},
        {"no_faults", options.no_faults},
        {"naive_disk", options.naive_disk},
        {"accel", result.accel_and_clock.accel},
        {"clock", result.accel_and_clock.clock},
        {"failure", nlohmann::ordered_json(nlohmann::json(signature_of(result)))}};
    if (!topology.shape.empty()) source.rerun_parameters["shape"] = topology.shape;
    if (spec.requirements != Requirements())
      source.rerun_parameters["requirements"] = requirements_as_text(spec.requirements);
    if (!topology.requirements.disk_image.empty())
      source.rerun_parameters["requirements"]["DiskImage"] = topology.requirements.disk_image;
    for (const SettingValue& value : spec.settings)
      if (!value.is_in_header && find_requirement_key(value.name) == nullptr)
        source.rerun_parameters["settings"].push_back({{"name", value.name}, {"text", value.text}});
    bundle_.finish(source, result);
  } catch (const std::exception& error) {
    fmt::print(stderr, "o2lab: {}: no bundle: {}\n", test_case.full_name(), error.what());
    bundle_.discard_collected_files();
  }
}

}  // namespace o2lab
