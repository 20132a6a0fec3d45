// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_strategy.h"

#include <algorithm>
#include <sstream>

#include "base/installed.h"
#include "base/paths.h"
#include "base/shell_words.h"
#include "base/strings.h"
#include "base/valid_text.h"
#include "kernel/builds.h"
#include "kernel/kernel_ref.h"
#include "run/admission.h"
#include "run/first_lines.h"
#include "run/worker_pool.h"
#include "stack/topology_file.h"
#include "suite/test_result.h"

namespace o2lab {

namespace {

std::vector<PatchMemory::Candidate> candidates_of(const PatchStrategy::Options& options) {
  std::vector<PatchMemory::Candidate> out;
  for (const RegisteredCase* one : options.cases) {
    const auto known = options.durations.find(one->full_name());
    // What has never run here takes the longer the more nodes it has.
    out.push_back({one->full_name(), one->spec.guards,
                   known == options.durations.end() ? Duration(one->spec.nodes * 10s) : known->second});
  }
  return out;
}

/// The name try-HASH does not tell whether a kernel is a slow one.
RunOptions by_flavour(RunOptions run) {
  run.flavour = load_kernel(run.repository, run.flavour).info.value("flavour", run.flavour);
  return run;
}

}  // namespace

std::string key_of_case(const RunOptions& run, const RegisteredCase& one) {
  const std::string topology = topology_in(one.spec, run.topology);
  return fmt::format("{} {} {}\n{}", one.full_name(), topology,
                     load_image(run.repository, find_topology(topology).image).info.value("hash", ""),
                     read_file_or_empty(run.repository / one.spec.file));
}

PatchStrategy::PatchStrategy(const Options& options, const RunOptions& run, PostingKernels& builds,
                             PatchAnswer& answer, const StopFd& stop)
    : options_(options),
      run_(run),
      builds_(builds),
      answer_(answer),
      stop_(stop),
      memory_(cache_dir() / "try"),
      lines_(builds.lines()),
      probes_(lines_,
              places_of(load_kernel(run.repository, builds.kernel(options.trials.patches)).dir / "modules",
                        LineProbes::wanted(lines_))),
      trials_(options.trials, memory_.right_cases_first(candidates_of(options), lines_)),
      progress_(trials_, options.trials.patches, candidates_of(options), answer.labs),
      fits_(fits_this_host(by_flavour(run))) {
  if (probes_.empty()) return;
  const std::string& patched = builds.kernel(options.trials.patches);
  const fs::path dir = probes_.add_to_kernel(load_kernel(run.repository, patched).dir);
  probed_ = KernelRef(patched).with_probes().name();
  const fs::path link = KernelRef(probed_).dir(run.repository);
  fs::remove(link);
  fs::create_directory_symlink(dir, link);
}

const RegisteredCase& PatchStrategy::case_named(const std::string& test) const {
  return **std::ranges::find(options_.cases, test, &RegisteredCase::full_name);
}

void PatchStrategy::begin(WorkerPool& labs) {
  const RunResult& run = labs.result();
  run_dir_ = labs.run_dir();
  const std::string run_key =
      fmt::format("{} {} {} {}", run.kernel.hash, run.image_hash, run.accel, json_text(run.topology_values));
  size_t kept = 0;
  for (const RegisteredCase* one : options_.cases) {
    if (options_.is_suite) break;
    const std::string& key = keys_[one->full_name()] = run_key + "\n" + key_of_case(run_, *one);
    const auto results = memory_.without_patch(key);
    if (!results) continue;
    trials_.know_without(one->full_name(), *results);
    ++kept;
  }
  std::vector<Trial> planned;
  for (const RegisteredCase* one : options_.cases)
    for (const size_t patches : {size_t{0}, options_.trials.patches})
      planned.push_back({.test = one->full_name(), .kernel = builds_.kernel(patches)});
  print_first_lines(labs, run_, planned, stderr);
  fmt::print(stderr, "o2lab: cases: {}, known to pass without the patch: {}\n", options_.cases.size(), kept);
}

std::optional<Trial> PatchStrategy::next(const Trial*) {
  const auto fits = [this](const std::string& test) { return fits_(running_, case_named(test)); };
  while (const std::optional<PatchTrial> trial = trials_.next(fits)) {
    const bool looks = trial->step == PatchTrial::Step::look;
    std::string kernel;
    try {
      kernel = looks && trial->patches > 0 && !probed_.empty() ? probed_ : builds_.kernel(trial->patches);
    } catch (const Error& error) {
      if (error.kind() != ErrorKind::kernel) throw;
      trials_.cannot_build(*trial);
      continue;
    }
    begun_.push_back(*trial);
    running_.push_back(&case_named(trial->test));
    // What decides has no probes, and boots: trials from one checkpoint would not be independent. One of them
    // keeps the state of a failure.
    return Trial{.test = trial->test,
                 .repetition = trial->repetition,
                 .kernel = kernel,
                 .boots = !looks,
                 .known_red = trial->patches == 0 || trial->repetition != 1,
                 .side = static_cast<int>(begun_.size() - 1),
                 .label = progress_.label(*trial)};
  }
  return std::nullopt;
}

void PatchStrategy::take(const Trial& trial, CaseResult& result) {
  const PatchTrial& ours = begun_.at(static_cast<size_t>(trial.side));
  running_.erase(std::ranges::find(running_, &case_named(trial.test)));
  result.flavour = trial.kernel;  // also if the lab died
  if (stop_.raised() && !result.has_verdict()) return;
  RunResult alone;
  alone.cases = {result};
  const TrialResults results = with_tests(alone, run_dir_).cases;
  trials_.take(ours, results);
  if (trial.kernel == probed_) probes_.add_case_dir(trial.test, run_dir_ / result.folder());
  if (ours.patches == 0 && !options_.is_suite) memory_.keep_without_patch(keys_.at(trial.test), results);
  fmt::print(stderr, "{}", progress_.lines_after(ours, result));
}

/// The steps of a short script; otherwise how to try the patch on this case alone.
std::vector<std::string> PatchStrategy::way_to(const Difference& difference) {
  const CaseSpec& spec = case_named(difference.test).spec;
  if (options_.is_suite) return {};
  const bool is_script = spec.file.ends_with(".sh");
  std::vector<std::string> steps;
  std::istringstream in(is_script ? read_file_or_empty(run_.repository / spec.file) : "");
  for (std::string line; std::getline(in, line);)
    if (const std::string step = trimmed(line); !step.empty() && step[0] != '#') steps.push_back(step);
  const bool fit =
      std::ranges::all_of(steps, [](const std::string& step) { return step.size() <= kAnswerColumns - 2; });
  if (!steps.empty() && steps.size() <= 3 && fit) return steps;
  std::vector<std::string> words = options_.words_to_try_case;
  words.push_back(is_script ? fs::proximate(run_.repository / spec.file).native() : difference.test);
  return {typed_program() + " " + shell_line(words)};
}

Strategy::Answer PatchStrategy::answer(WorkerPool& labs) {
  answer_.findings = trials_.findings();
  answer_.lines = probes_.runs();
  answer_.interrupted = labs.interrupted();
  if (!answer_.interrupted) answer_.stopped = labs.broken();
  memory_.keep_callers(answer_.lines);
  for (const bool worse : {false, true})
    for (const Difference& one : answer_.findings.differences)
      if (one.worse == worse && one.state == Difference::State::sure) {
        answer_.way = way_to(one);
        break;
      }
  const std::string text = answer_text(answer_);
  RunResult& result = labs.result();
  result.kernel.flavour =
      fmt::format("{} against {}", builds_.kernel(options_.trials.patches), builds_.kernel(0));
  result.answers.push_back(one_line(text.substr(0, text.find("\n\n"))));
  result.statistics["sampling"] = "outcome";
  return {.code = exit_code(verdict_on(answer_)),
          .stands = true,
          .files = {{"answer.txt", text}, {"try.json", json_text(answer_json(answer_), 2) + "\n"}},
          .summary = false};
}

}  // namespace o2lab
