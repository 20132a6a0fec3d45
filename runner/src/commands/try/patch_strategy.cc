// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_strategy.h"

#include <algorithm>

#include "base/files/installed.h"
#include "base/shell_words.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "caseapi/case_stacks.h"
#include "cluster/requirements_text.h"
#include "commands/try/patch_fuzzer.h"
#include "commands/try/patch_sweeper.h"
#include "kernel/build_record.h"
#include "kernel/builds.h"
#include "kernel/lockdep_build.h"
#include "report/text/unchecked_text.h"
#include "reproducer/reproducer_file.h"
#include "run/first_lines.h"
#include "run/repeat_commands.h"
#include "run/worker_pool.h"
#include "suite/test_result.h"

namespace o2lab {

namespace {

constexpr const char *kLockdepSuffix = "/lockdep", *kFixesSuffix = "/fixes";

std::vector<PatchCache::Candidate> candidates_of(const PatchStrategy::Options& options) {
  std::vector<PatchCache::Candidate> out;
  for (const RegisteredCase* one : options.cases) {
    const auto known = options.durations.find(one->full_name());
    // Estimate the duration of a case that has never run here from its number of nodes.
    out.push_back({one->full_name(), one->spec.guards,
                   known == options.durations.end() ? Duration(one->spec.nodes * 10s) : known->second});
  }
  return out;
}

}  // namespace

std::string key_of_case(const RunOptions& run, const RegisteredCase& one) {
  const std::string topology = effective_topology_name(one.spec, run.topology);
  const fs::path file = run.repository / one.spec.file;
  std::string source = read_file_or_empty(file);
  if (is_reproducer(file))
    for (const ScriptFile& header : headers_of_reproducer(file, source))
      source += read_file_or_empty(file.parent_path() / header.name);
  const Topology values = topology_of_case(one.spec, run.topology);
  source += values.converted_toml;
  if (const std::string& image = values.requirements.disk_image; !image.empty())
    source +=
        fmt::format("{} {}", fs::file_size(image), fs::last_write_time(image).time_since_epoch().count());
  const auto required = requirements_as_text(values.requirements);
  return fmt::format("{} {} {}{}\n{}", one.full_name(), topology,
                     image_record_of(load_image(run.repository, values.image)).hash,
                     required.empty() ? "" : json_text(nlohmann::json(required)), source);
}

PatchStrategy::PatchStrategy(const Options& options, const RunOptions& run, Kernels kernels,
                             PatchCache memory, Rounds::Fits fits, PatchTestResult& answer,
                             const StopFd& stop)
    : options_(options),
      run_(run),
      kernels_(std::move(kernels)),
      answer_(answer),
      stop_(stop),
      memory_(std::move(memory)),
      trials_(options.trials, memory_.sort_by_relevance(candidates_of(options), kernels_.changed_lines)),
      progress_(trials_, options.trials.patches, candidates_of(options), answer.parallel_jobs),
      fits_(std::move(fits)) {
  for (const RegisteredCase* one : options_.cases) {
    subjects_.emplace(one->full_name(), Subject{one});
    if (options_.first_cases && !options_.first_cases->contains(one->full_name()))
      trials_.hold_case(one->full_name());
  }
  if (options_.sweeper != nullptr) trials_.postpone_doubtful_repetitions();
}

void PatchStrategy::on_start(WorkerPool& pool) {
  const RunResult& result = pool.result();
  run_dir_ = pool.run_dir();
  const std::string run_key =
      fmt::format("{} {} {} {} {}", result.kernel.hash, result.image_hash, result.accel,
                  json_text(result.topology_values), options_.known_bugs_hash);
  size_t cached = 0;
  for (const RegisteredCase* one : options_.cases) {
    if (options_.is_suite) break;
    const std::string& key = keys_[one->full_name()] = run_key + "\n" + key_of_case(run_, *one);
    const auto results = memory_.cached_base_result(key);
    if (!results) continue;
    trials_.use_cached_base_result(one->full_name(), *results);
    ++cached;
  }
  std::vector<Trial> planned;
  for (const RegisteredCase* one : options_.cases)
    for (const size_t patches : {size_t{0}, options_.trials.patches})
      planned.push_back({.test = one->full_name(), .kernel = kernels_.build(patches)});
  print_first_lines(pool, run_, planned, stderr);
  fmt::print(stderr, "o2lab: cases: {}, known to pass without the patch: {}\n", options_.cases.size(),
             cached);
}

bool PatchStrategy::can_continue(const WorkerPool& pool) const {
  return pool.stop_reason().empty() && !trials_.has_final_regression();
}

void PatchStrategy::run(WorkerPool& pool) {
  pool.run(*this);
  const bool starts_with_sweep = options_.first_cases && options_.first_cases->empty();
  const bool is_lockdep_early = options_.lockdep.is_cached && !starts_with_sweep;
  if (is_lockdep_early) run_under_lockdep(pool);
  run_sweep(pool);
  trials_.release_held_cases();
  pool.run(*this);
  run_with_fixes(pool);
  if (!is_lockdep_early) run_under_lockdep(pool);
  if (options_.fuzzer == nullptr || !can_continue(pool)) return;
  options_.fuzzer->run(pool);
  answer_.fuzzing = options_.fuzzer->findings();
}

void PatchStrategy::omit_lockdep(const std::string& reason) {
  answer_.lockdep_omission = reason;
  if (options_.lockdep.is_required) answer_.missing_step = "no case ran under lockdep: " + reason;
}

bool PatchStrategy::build_lockdep_kernels() {
  for (const size_t patches : {size_t{0}, options_.trials.patches}) try {
      options_.lockdep.build(patches);
    } catch (const Error& error) {
      if (stop_.raised())
        omit_lockdep("the build was interrupted");
      else if (error.kind() != ErrorKind::kernel)
        answer_.host_error = error.what();
      else if (patches > 0)
        answer_.compile_error = fmt::format("with lockdep: {}", error.what());
      else
        omit_lockdep("the baseline does not compile with it: " + first_line(error.what()));
      return false;
    }
  return true;
}

void PatchStrategy::run_under_lockdep(WorkerPool& pool) {
  const Lockdep& lockdep = options_.lockdep;
  if (lockdep.cases.empty() || trials_.has_final_regression()) return;
  if (!can_continue(pool) || (!lockdep.is_cached && options_.budget_end &&
                              *options_.budget_end < HostClock::now() + first_lockdep_build_time()))
    return omit_lockdep(pool.stop_reason().empty() ? "--budget is too short for its first build"
                                                   : "the run has ended");
  if (!build_lockdep_kernels()) return;
  for (const RegisteredCase* one : lockdep.cases) {
    const std::string& name = answer_.lockdep_cases.emplace_back(one->full_name() + kLockdepSuffix);
    subjects_.emplace(name, Subject{one, Subject::Kind::under_lockdep});
    trials_.add_case(name);
  }
  pool.run(*this);
}

void PatchStrategy::omit_fixes(const std::string& reason) {
  answer_.fixes_omission = reason;
  if (options_.fixes.is_required) answer_.missing_step = "no case ran with the lab's fixes: " + reason;
}

void PatchStrategy::run_with_fixes(WorkerPool& pool) {
  if (options_.fixes.cases.empty() || trials_.has_final_regression()) return;
  if (!can_continue(pool)) return omit_fixes("the run has ended");
  try {
    answer_.left_out_fixes = options_.fixes.choose();
  } catch (const Error& error) {
    // The patches compile without the fixes, so this is no fault of theirs.
    if (!stop_.raised() && error.kind() != ErrorKind::kernel) answer_.host_error = error.what();
    return omit_fixes(stop_.raised() ? "the build was interrupted" : "the build has failed");
  }
  for (const RegisteredCase* one : options_.fixes.cases) {
    const std::string& name = answer_.cases_with_fixes.emplace_back(one->full_name() + kFixesSuffix);
    subjects_.emplace(name, Subject{one, Subject::Kind::with_fixes});
    trials_.add_case(name);
  }
  pool.run(*this);
}

void PatchStrategy::run_sweep(WorkerPool& pool) {
  if (options_.sweeper == nullptr || !can_continue(pool)) return;
  const auto compare_with_base = [this](const RegisteredCase& one, const CaseResult& failure) {
    subjects_.emplace(failure.full_name(), Subject{&one, Subject::Kind::sweep_trial});
    first_failures_.emplace(failure.full_name(), failure.accel_and_clock);
    trials_.add_case_after_first_run(failure.full_name(), {failure});
  };
  options_.sweeper->run_with(
      pool, {*this, kernels_.build(0), compare_with_base, [this] { return trials_.has_final_regression(); }});
}

std::string PatchStrategy::kernel_for(const PatchTrial& trial) const {
  if (subjects_.at(trial.case_name).kind == Subject::Kind::under_lockdep)
    return options_.lockdep.build(trial.applied_patch_count);
  if (subjects_.at(trial.case_name).kind == Subject::Kind::with_fixes)
    return options_.fixes.build(trial.applied_patch_count);
  return trial.step == PatchTrial::Step::first_run && trial.applied_patch_count > 0 &&
                 !kernels_.with_probes.empty()
             ? kernels_.with_probes
             : kernels_.build(trial.applied_patch_count);
}

std::optional<Trial> PatchStrategy::next_trial(const Trial*) {
  const auto fits = [this](const std::string& test) { return fits_(running_, case_named(test)); };
  while (const std::optional<PatchTrial> trial = trials_.start_next_trial(fits)) {
    std::string kernel;
    try {
      kernel = kernel_for(*trial);
    } catch (const Error& error) {
      if (error.kind() != ErrorKind::kernel) throw;
      trials_.record_build_failure(*trial);
      continue;
    }
    started_.push_back(*trial);
    const Subject& subject = subjects_.at(trial->case_name);
    running_.push_back(subject.one);
    // The repeated trials decide the result, so they are independent and run without probes. Only one trial
    // with the patches saves the state of a failure.
    Trial out{.test = subject.one->full_name(),
              .repetition = trial->repetition,
              .kernel = kernel,
              .is_independent = trial->step != PatchTrial::Step::first_run,
              .known_red = trial->applied_patch_count == 0 || trial->repetition != 1,
              .side = static_cast<int>(started_.size() - 1),
              .label = progress_.trial_label(*trial)};
    if (subject.kind == Subject::Kind::under_lockdep) out.as = subject.one->spec.name + kLockdepSuffix;
    if (subject.kind == Subject::Kind::with_fixes) out.as = subject.one->spec.name + kFixesSuffix;
    if (subject.kind == Subject::Kind::sweep_trial)
      options_.sweeper->prepare_repetition(trial->case_name, trial->applied_patch_count == 0, out);
    return out;
  }
  return std::nullopt;
}

void PatchStrategy::on_result(const Trial& trial, CaseResult& result) {
  const PatchTrial& patch_trial = started_.at(static_cast<size_t>(trial.side));
  const Subject& subject = subjects_.at(patch_trial.case_name);
  running_.erase(std::ranges::find(running_, subject.one));
  result.flavour = trial.kernel;  // a result from a dead worker has no kernel yet
  if (stop_.raised() && !result.has_verdict()) return;
  if (result.counts_as_failure()) first_failures_.emplace(patch_trial.case_name, result.accel_and_clock);
  RunResult single_result;
  single_result.cases = {
      subject.kind == Subject::Kind::sweep_trial
          ? options_.sweeper->end_repetition(trial, result, patch_trial.applied_patch_count == 0)
          : result};
  const TrialResults results = with_suite_tests_as_cases(single_result, run_dir_).cases;
  trials_.add_result(patch_trial, results);
  if (trial.kernel == kernels_.with_probes)
    kernels_.probes.add_probe_logs_from_dir(trial.test, run_dir_ / result.folder());
  if (patch_trial.applied_patch_count == 0 && keys_.contains(patch_trial.case_name))
    memory_.cache_base_result(keys_.at(patch_trial.case_name), results);
  warning_printer_.print_new(result);
  fmt::print(stderr, "{}", progress_.format_finished_trial(patch_trial, result));
}

/// Returns the commands of the case if it is a short script, or else the command that tries the patch with
/// this case alone.
std::vector<std::string> PatchStrategy::reproducer_for(const PatchDifference& difference) {
  const CaseSpec& spec = case_named(difference.case_name).spec;
  const Subject::Kind kind = subjects_.at(difference.case_name).kind;
  if (options_.is_suite) return {};
  const bool is_script = spec.file.ends_with(".sh");
  std::vector<std::string> steps;
  for (const std::string& line :
       split_lines(is_script ? read_file_or_empty(run_.repository / spec.file) : ""))
    if (const std::string step = trimmed(line); !step.empty() && step[0] != '#') steps.push_back(step);
  const bool steps_fit = std::ranges::all_of(
      steps, [](const std::string& step) { return step.size() <= kMaxSummaryColumns - 2; });
  if (!steps.empty() && steps.size() <= 3 && steps_fit && kind != Subject::Kind::with_fixes) return steps;
  std::vector<std::string> words = options_.args_to_try_case;
  if (kind == Subject::Kind::under_lockdep) words.insert(words.end() - 1, "--lockdep");
  if (kind == Subject::Kind::with_fixes) words.insert(words.end() - 1, "--fixes");
  words.push_back(kind == Subject::Kind::sweep_trial
                      ? options_.sweeper->write_reproducer(difference.case_name)
                  : is_case_file(spec.file) ? fs::proximate(run_.repository / spec.file).native()
                                            : case_named(difference.case_name).full_name());
  words = with_accel_and_clock(words, first_failures_[difference.case_name], run_.topology);
  return {invoked_program_name() + " " + shell_line(words)};
}

Strategy::Conclusion PatchStrategy::conclude(WorkerPool& pool) {
  answer_.findings = trials_.findings();
  answer_.changed_line_coverage = kernels_.probes.coverage();
  answer_.are_probes_unused = kernels_.probes.is_unused();
  answer_.unchecked = unchecked_text(pool.result().cases);
  answer_.interrupted = pool.interrupted();
  answer_.is_out_of_time = pool.is_out_of_time();
  if (options_.sweeper != nullptr) {
    answer_.sweep = options_.sweeper->coverage();
    if (const auto& points = options_.sweeper->incomparable_points(); !points.empty())
      answer_.missing_step =
          fmt::format("the point {} fails with the change, but the baseline cannot run its scenario",
                      points.front().full_name());
    std::ranges::copy(options_.sweeper->errors(),
                      std::back_inserter(answer_.findings.results_without_verdict));
  }
  if (!answer_.interrupted && !pool.fatal_error().empty()) answer_.host_error = pool.fatal_error();
  memory_.record_callers(answer_.changed_line_coverage);
  for (const bool worse : {false, true})
    for (const PatchDifference& one : answer_.findings.differences)
      if (one.is_regression == worse && one.state == PatchDifference::State::confirmed) {
        answer_.reproducer = reproducer_for(one);
        answer_.is_point_missing_on_base = subjects_.at(one.case_name).kind == Subject::Kind::sweep_trial &&
                                           !options_.sweeper->has_base_reached(one.case_name);
        break;
      }
  const std::string text = format_patch_summary(answer_);
  RunResult& result = pool.result();
  result.kernel.flavour =
      fmt::format("{} against {}", kernels_.build(options_.trials.patches), kernels_.build(0));
  result.answers.push_back(to_truncated_line(text.substr(0, text.find("\n\n"))));
  result.statistics["sampling"] = "outcome";
  return {.code = exit_code(overall_patch_verdict(answer_)),
          .code_is_final = true,
          .files = {{"answer.txt", text}, {"try.json", json_text(patch_result_json(answer_), 2) + "\n"}},
          .html_section = (answer_.sweep ? options_.sweeper->html_section() : "") +
                          (answer_.fuzzing ? options_.fuzzer->conclude(pool).html_section : ""),
          .print_summary = false,
          .headline = result.answers.back()};
}

}  // namespace o2lab
