// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/try/patch_fuzzer.h"

#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "campaign/fuzz_trials.h"
#include "script/script_case.h"
#include "stack/file_systems.h"

namespace o2lab {

namespace {

constexpr const char* kBaseLabel = "the baseline";
/// Trial::repetition selects the file of a trial, and FuzzStrategy numbers its own trials from 0.
constexpr unsigned kFirstFuzzRepetition = 1'000'000;

}  // namespace

std::string file_system_to_fuzz(const std::vector<std::string>& paths) {
  const auto changes = [&](const char* directory) {
    return std::ranges::any_of(paths, [&](const std::string& path) { return path.starts_with(directory); });
  };
  return !changes("fs/ocfs2/") && (changes("fs/gfs2/") || changes("fs/dlm/")) ? "gfs2" : kDefaultFileSystem;
}

PatchFuzzer::PatchFuzzer(const RunOptions& run, FuzzState start, std::vector<KnownFuzzBug> known,
                         const KernelBuild& patched, const PatchTrialScheduler::Options& trials)
    : FuzzStrategy(
          run, std::move(start),
          {.known = std::move(known), .kernel = patched, .reference_label = kBaseLabel, .out = stderr}),
      base_run_(run),
      patched_(patched),
      trials_(trials) {}

std::string PatchFuzzer::label_of(size_t side) const {
  return fmt::format("{} the {}", side == kWithPatch ? "with" : "without",
                     trials_.patches == 1 ? "patch" : "series");
}

void PatchFuzzer::run(WorkerPool& pool) {
  trial_dir_ = pool.run_dir();
  fmt::print(stderr, "o2lab: fuzzing {} {} for {:.0f} s\n", state().settings.file_system,
             label_of(kWithPatch), state().settings.seconds);
  FuzzStrategy::run(pool);
}

Trial PatchFuzzer::start_repetition(size_t index) {
  const FuzzBug& bug = state().bugs.at(index);
  Repetitions& repetitions = repetitions_.at(index);
  repetitions.is_running = true;
  const size_t side = repetitions.comparison.next_side();
  const auto pair = repetitions.comparison.rates().at(side).ran + 1;
  // Trials from one checkpoint are not independent, so a race of the base could show on one kernel only. No
  // other trial shares the checkpoint of the first one on the base.
  Trial trial{.test = kFuzzReplayCase + register_fuzz_cases(state().settings.file_system),
              .repetition = kFirstFuzzRepetition + repetition_count_++,
              .kernel = side == kWithPatch ? state().settings.kernel : base_run_.flavour,
              .is_independent = side == kWithPatch || pair > 1,
              .as = camel_case(bug.name),
              .known_red = true,
              .side = static_cast<int>(index),
              .label = fmt::format("{}, pair {}", label_of(side), pair)};
  write_file(fuzz_trial_file(trial_dir_, base_run_.seed + trial.repetition),
             json_text(nlohmann::json{{"program", bug.shrunk.program}}));
  return trial;
}

std::optional<Trial> PatchFuzzer::next_trial(const Trial* last) {
  if (has_stopped_) return std::nullopt;
  for (size_t index = 0; index < state().bugs.size(); ++index)
    if (const Repetitions& one = repetitions_.at(index); state().bugs[index].is_confirmed.has_value() &&
                                                         !one.is_running && !one.is_abandoned &&
                                                         !one.comparison.is_done())
      return start_repetition(index);
  std::optional<Trial> trial = FuzzStrategy::next_trial(last);
  if (trial) {
    trial->kernel = state().settings.kernel;
    trial->label = label_of(kWithPatch);
  }
  return trial;
}

void PatchFuzzer::on_result(const Trial& trial, CaseResult& result) {
  result.flavour = trial.kernel;  // a result from a dead worker has no kernel yet
  const fs::path file = fuzz_trial_file(trial_dir_, base_run_.seed + trial.repetition);
  const nlohmann::json output = parse_json(read_file(file));
  if (trial.repetition < kFirstFuzzRepetition) return on_fuzzer_result(trial, output, result);
  fs::remove(file);
  const auto index = static_cast<size_t>(trial.side);
  repetitions_.at(index).is_running = false;
  fmt::print(stderr, "o2lab: {} ({}): {} after {}\n", result.full_name(), trial.label,
             name_of(result.verdict), human(result.waited()));
  if (output.value("finished", false))
    add_repetition(index, output.at("findings").get<std::vector<FuzzFinding>>());
  else
    repetitions_.at(index).is_abandoned = true;
}

void PatchFuzzer::on_fuzzer_result(const Trial& trial, const nlohmann::json& output, CaseResult& result) {
  FuzzStrategy::on_result(trial, result);
  if (!trial.test.starts_with(kFuzzSearchCase)) {
    for (size_t index = 0; index < repetitions_.size(); ++index)
      if (camel_case(state().bugs[index].name) == trial.as && output.value("finished", false))
        repetitions_[index].comparison.add_confirmation(
            output.at("findings").get<std::vector<FuzzFinding>>());
    return;
  }
  add_new_findings(output.at("job").get<FuzzJob>(),
                   options_for_fuzz_script(result.accel_and_clock.accel, find_case(trial.test)->spec));
  if (result.verdict == Verdict::pass) return;
  if (failure_.empty()) failure_ = result.reason();
  // Every further search would be skipped for the same reason.
  has_stopped_ = has_stopped_ || result.verdict == Verdict::skip;
}

void PatchFuzzer::add_new_findings(const FuzzJob& job, const std::string& run_options) {
  for (const auto& [bug, count] : job.counters.hits) skipped_[bug] += count;
  // FuzzState merges findings that resemble each other, but the patches may cause only one of them.
  std::vector<FuzzBug>& bugs = state().bugs;
  for (const ShrunkFinding& shrunk : job.shrunk) {
    const auto is_same = [&](const FuzzBug& bug) {
      // The repetitions may have replaced ShrunkFinding::finding.
      return bug.shrunk.symptoms == shrunk.symptoms && bug.shrunk.program == shrunk.program;
    };
    if (std::ranges::any_of(bugs, is_same)) continue;
    std::string name = name_of(shrunk);
    for (int suffix = 2; std::ranges::count(bugs, name, &FuzzBug::name) > 0; ++suffix)
      name = fmt::format("{}-{}", name_of(shrunk), suffix);
    bugs.push_back({.name = name, .shrunk = shrunk, .run_options = run_options});
    write_bug_folder(folder_of(bugs.back()), bugs.back(), patched_, kBaseLabel);
  }
  add_missing_repetitions();
}

void PatchFuzzer::add_missing_repetitions() {
  while (repetitions_.size() < state().bugs.size())
    repetitions_.push_back({FuzzComparison(state().bugs[repetitions_.size()].shrunk, trials_.max_pairs)});
}

void PatchFuzzer::add_repetition(size_t index, const std::vector<FuzzFinding>& seen) {
  using enum PatchFuzzFinding::State;
  FuzzComparison& comparison = repetitions_.at(index).comparison;
  comparison.add_repetition(seen);
  const PatchFuzzFinding::State now = comparison.state();
  FuzzBug& bug = state().bugs.at(index);
  bug.shrunk.finding = comparison.finding();
  bug.fails_on_reference =
      now == regression || now == also_on_base ? std::optional(now == also_on_base) : std::nullopt;
  write_bug_folder(folder_of(bug), bug, patched_, kBaseLabel);
  has_stopped_ = has_stopped_ || (now == regression && !trials_.keep_going);
}

PatchFuzzResult PatchFuzzer::findings() {
  add_missing_repetitions();  // FuzzStrategy::on_result() can throw after it has added a bug
  PatchFuzzResult out{.file_system = state().settings.file_system,
                      .seconds = state().elapsed_seconds,
                      .programs = state().counters.programs,
                      .skipped = skipped_,
                      .avoided = state().counters.avoided,
                      .steered_programs = state().counters.steered_programs,
                      .unchecked_volumes = state().counters.unchecked_volumes,
                      .failure = failure_};
  for (size_t index = 0; index < state().bugs.size(); ++index) {
    const FuzzBug& bug = state().bugs[index];
    const FuzzComparison& comparison = repetitions_[index].comparison;
    out.findings.push_back({.name = bug.name,
                            .text = first_line(bug.shrunk.finding.text()),
                            .program = text_of(bug.shrunk.program),
                            .script = folder_of(bug) / "steps.sh",
                            .state = comparison.state(),
                            .rates = comparison.rates()});
  }
  for (const FuzzSuspect& suspect : state().suspects)
    out.findings.push_back({.text = first_line(suspect.finding.text()), .program = text_of(suspect.program)});
  std::ranges::stable_sort(out.findings, {}, &PatchFuzzFinding::state);
  return out;
}

}  // namespace o2lab
