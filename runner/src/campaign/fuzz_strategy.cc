// SPDX-License-Identifier: GPL-2.0-or-later
#include "campaign/fuzz_strategy.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <thread>

#include "base/error.h"
#include "base/files/installed.h"
#include "base/shell_words.h"
#include "base/text/count_text.h"
#include "base/text/parse_json.h"
#include "base/text/strings.h"
#include "base/text/valid_text.h"
#include "campaign/fuzz_trials.h"
#include "report/formats/terminal_text.h"
#include "report/text/text.h"
#include "run/admission.h"
#include "run/first_lines.h"
#include "run/run_trials.h"
#include "script/script_case.h"
#include "worker/kvm_choice.h"

namespace o2lab {

namespace {

/// New nodes cost a few seconds, but only the end of a job shares its findings with the user and the other
/// labs. Jobs therefore start short, while findings are frequent.
constexpr double kMinJobSeconds = 60, kMaxJobSeconds = 240;
constexpr int kMaxFailedTrialsInARow = 3;
constexpr const char* kReferenceSuffix = "/reference";

/// A search records every frame and disk request, which would add up to gigabytes in an hour.
void remove_recordings(const fs::path& run_dir, CaseResult& result) {
  std::erase_if(result.artefacts, [&](const Artefact& file) {
    std::error_code ignored;
    return (file.label == "network" || file.label.ends_with("disk log")) &&
           fs::remove(run_dir / file.path, ignored);
  });
}

std::string html_of_finding(const FuzzBug& bug, const std::string& reference) {
  std::string status = status_of(bug, reference);
  if (!bug.other_symptoms.empty())
    status += fmt::format("; also seen as {}", fmt::join(bug.other_symptoms, ", "));
  return fmt::format(
      R"(<h3>{0}</h3><p>{1}<br>{2}. <a href="findings/{0}/report.txt">report.txt</a>, )"
      R"(<a href="findings/{0}/steps.sh">steps.sh</a></p>{3})",
      escape_html(bug.name), escape_html(first_line(bug.shrunk.finding.detail)), escape_html(status),
      bug.shrunk.is_reproducible
          ? "<pre>" + escape_html(text_of(bug.shrunk.program)) + "</pre>"
          : "<p>It could not be shrunk. The script has the programs of its volume, without the triggers of known bugs with this symptom.</p>");
}

}  // namespace

FuzzStrategy::FuzzStrategy(const RunOptions& run, FuzzState state, Options options)
    : run_(run),
      state_(std::move(state)),
      options_(std::move(options)),
      case_suffix_(register_fuzz_cases(state_.settings.file_system, state_.settings.lab_nodes())) {}

void FuzzStrategy::on_start(WorkerPool& pool) {
  print_first_lines(pool, run_, {{.test = kFuzzSearchCase + case_suffix_}}, options_.out);
}

void FuzzStrategy::run(WorkerPool& pool) {
  run_dir_ = pool.run_dir();
  fs::create_directories(fuzz_trial_file(run_dir_, 0).parent_path());
  counted_until_ = HostClock::now();
  pool.run_until(*this, [&] {
    show_status();
    return false;
  });
  status_line_.clear();
}

void FuzzStrategy::update_elapsed_time() {
  const HostClock::time_point now = HostClock::now();
  state_.elapsed_seconds += to_seconds(now - std::exchange(counted_until_, now));
}

void FuzzStrategy::show_status() {
  if (HostClock::now() - status_shown_at_ < 1s) return;
  status_shown_at_ = HostClock::now();
  update_elapsed_time();
  FuzzCounters counters = state_.counters;
  std::string doing;
  for (const auto& [number, what] : running_) {
    const nlohmann::json file =
        try_parse_json(read_file_or_empty(fuzz_trial_file(run_dir_, run_.seed + number)));
    if (what.task != Task::search) doing = "; repeating " + state_.bugs.at(what.bug).name;
    if (!file.contains("job")) continue;
    counters += file["job"].at("counters").get<FuzzCounters>();
    if (const std::string text = file.value("doing", ""); text.starts_with("shrinking")) doing = "; " + text;
  }
  status_line_.show(
      fmt::format("{:.0f} of {:.0f} s, {} programs, {:.0f} operations/s, {} distinct findings{}",
                  state_.elapsed_seconds, state_.settings.seconds, counters.programs,
                  static_cast<double>(counters.calls) / std::max(1.0, state_.elapsed_seconds),
                  state_.bugs.size(), doing));
}

Trial FuzzStrategy::start_trial(Running what, const nlohmann::json& input) {
  Trial trial{.test = (what.task == Task::search ? kFuzzSearchCase : kFuzzReplayCase) + case_suffix_,
              .repetition = trial_count_++,
              .kernel = what.task == Task::compare ? state_.settings.reference : "",
              .known_red = true};
  if (what.task != Task::search)
    trial.as =
        camel_case(state_.bugs.at(what.bug).name) + (what.task == Task::compare ? kReferenceSuffix : "");
  write_file(fuzz_trial_file(run_dir_, run_.seed + trial.repetition), json_text(input));
  running_[trial.repetition] = what;
  state_.save(run_dir_);
  return trial;
}

std::optional<Trial> FuzzStrategy::next_replay(Task task) {
  for (size_t index = 0; index < state_.bugs.size(); ++index) {
    const FuzzBug& bug = state_.bugs[index];
    const bool is_due = task == Task::confirm
                            ? !bug.is_confirmed.has_value()
                            : bug.is_confirmed == true && !bug.fails_on_reference.has_value() &&
                                  !state_.settings.reference.empty();
    const bool is_running = std::ranges::any_of(
        running_, [&](const auto& one) { return one.second.task == task && one.second.bug == index; });
    if (is_due && !is_running) return start_trial({task, index}, {{"program", bug.shrunk.program}});
  }
  return std::nullopt;
}

std::optional<Trial> FuzzStrategy::next_trial(const Trial*) {
  for (const Task task : {Task::confirm, Task::compare})
    if (std::optional<Trial> trial = next_replay(task)) return trial;
  update_elapsed_time();
  const double seconds = std::clamp(state_.settings.seconds - state_.elapsed_seconds, 0.0,
                                    std::clamp(state_.elapsed_seconds / 4, kMinJobSeconds, kMaxJobSeconds));
  if (has_found_enough() || (seconds == 0 && state_.suspects.empty())) return std::nullopt;
  FuzzJob job = state_.next_job(options_.known, seconds);
  job.ends_at_finding = options_.ends_at_finding;
  return start_trial({Task::search}, {{"job", job}});
}

void FuzzStrategy::on_result(const Trial& trial, CaseResult& result) {
  const Running what = running_.extract(trial.repetition).mapped();
  const fs::path file = fuzz_trial_file(run_dir_, run_.seed + trial.repetition);
  const nlohmann::json output = parse_json(read_file(file));
  const bool is_finished = output.value("finished", false);
  status_line_.clear();
  if (what.task == Task::search)
    on_search_result(trial, output, result);
  else if (is_finished)
    on_replay_result(what, output, result);
  update_elapsed_time();
  state_.save(run_dir_);
  fs::remove(file);
  if (is_finished || result.verdict == Verdict::skip) {
    failed_trials_in_a_row_ = 0;
    return;
  }
  print_remark("{}: {}", result.full_name(), to_truncated_line(result.reason(), 400));
  if (++failed_trials_in_a_row_ == kMaxFailedTrialsInARow)
    fail(ErrorKind::infra, "{} labs in a row have failed before they finished their work",
         kMaxFailedTrialsInARow);
}

void FuzzStrategy::on_search_result(const Trial& trial, const nlohmann::json& output, CaseResult& result) {
  const FuzzJob job = output.at("job").get<FuzzJob>();
  const size_t earlier = state_.bugs.size();
  state_.absorb(job);
  for (FuzzBug& bug : std::span(state_.bugs).subspan(earlier)) {
    bug.run_options = options_for_fuzz_script(result.accel_and_clock.accel, find_case(trial.test)->spec);
    write_bug_folder(folder_of(bug), bug, options_.kernel, options_.reference_label);
    print_wrapped(options_.out, "[{:5.0f} s] {}: {}\n", state_.elapsed_seconds, bug.name,
                  to_truncated_line(first_line(bug.shrunk.finding.detail)));
  }
  for (const auto& [key, value] : job.counters.metrics()) result.add_metric(key, value);
  if (!output.value("finished", false) || result.failure == FailureClass::infra) return;
  // A node that has crashed is a finding of the job, which is reported under its own name.
  result.verdict = Verdict::pass;
  result.failure = FailureClass::none;
  result.messages.clear();
  remove_recordings(run_dir_, result);
}

void FuzzStrategy::on_replay_result(const Running& what, const nlohmann::json& output, CaseResult& result) {
  FuzzBug& bug = state_.bugs.at(what.bug);
  const std::string family = symptom_family(bug.shrunk.finding.symptom);
  const bool fails =
      std::ranges::any_of(output.at("findings").get<std::vector<FuzzFinding>>(),
                          [&](const FuzzFinding& one) { return symptom_family(one.symptom) == family; });
  (what.task == Task::confirm ? bug.is_confirmed : bug.fails_on_reference) = fails;
  if (what.task == Task::confirm) bug.trace = output.value("trace", "");
  write_bug_folder(folder_of(bug), bug, options_.kernel, options_.reference_label);
  for (const char* name : {"steps.sh", "bug.toml", "report.txt"})
    result.artefacts.push_back({name, fs::relative(folder_of(bug) / name, run_dir_).native()});
  if (fails || what.task != Task::confirm) return;
  result.verdict = Verdict::fail;
  if (result.failure == FailureClass::none) result.failure = FailureClass::expectation;
  result.messages.insert(result.messages.begin(),
                         {.text = "during the search, but not on new nodes: " + bug.shrunk.finding.text(),
                          .kind = FindingKind::check});
}

std::string FuzzStrategy::counters_text() const {
  const FuzzCounters& counters = state_.counters;
  std::string out = fmt::format(
      "fuzzed    {} programs on {} volumes in {:.0f} s, {:.0f} operations/s; {:.0f} % of the time for shrinking\n",
      counters.programs, counters.volumes, state_.elapsed_seconds,
      static_cast<double>(counters.calls) / std::max(1.0, state_.elapsed_seconds),
      100 * counters.shrink_seconds / std::max(1.0, counters.shrink_seconds + counters.search_seconds));
  const auto count_of = [&](Op kind) {
    const auto found = counters.successes.find(info_of(kind).name);
    return found == counters.successes.end() ? 0 : found->second;
  };
  out += fmt::format(
      "faults    {} kills, {} power cuts, {} held writes, {} programs with a disturber, {} with read errors\n",
      count_of(Op::kill), count_of(Op::power_cut), count_of(Op::held_write), count_of(Op::disturb),
      count_of(Op::fail_reads));
  if (counters.failovers > 0)
    out += fmt::format("failover  {} in {:.0f} % of the search; {} calls waited for a replay\n",
                       format_count_with_noun(counters.failovers, "program"),
                       100 * counters.failover_seconds / std::max(1.0, counters.search_seconds),
                       count_of(Op::count_waiters));
  std::vector<std::string> known;
  for (const auto& [bug, count] : counters.hits)
    if (std::ranges::count(options_.known, bug, &KnownFuzzBug::bug) > 0)
      known.push_back(fmt::format("{} ({})", bug, count));
  if (!known.empty()) out += fmt::format("known     {}\n", fmt::join(known, ", "));
  std::vector<std::string> avoided;
  for (const auto& [bug, count] : counters.avoided) avoided.push_back(fmt::format("{} ({})", bug, count));
  if (!avoided.empty())
    out += fmt::format("avoided   {} programs omitted the trigger of {}\n", counters.steered_programs,
                       fmt::join(avoided, ", "));
  if (counters.unchecked_volumes > 0)
    out += fmt::format("no fsck   on {} of {} volumes, because of an earlier failure or an abort of fsck\n",
                       counters.unchecked_volumes, counters.volumes);
  std::set<std::string> unshrunk;
  for (const FuzzSuspect& suspect : state_.suspects) unshrunk.insert(suspect.finding.symptom);
  if (!unshrunk.empty())
    out += fmt::format("unshrunk  {}, which --resume shrinks: {}\n",
                       format_count_with_noun(state_.suspects.size(), "finding"), fmt::join(unshrunk, ", "));
  return out;
}

std::string FuzzStrategy::summary() const {
  std::string out = counters_text();
  for (const FuzzBug& bug : state_.bugs) {
    out += fmt::format("finding   {}: {}\n", bug.name, status_of(bug, options_.reference_label));
    for (const std::string& symptom : bug.other_symptoms)
      out += fmt::format("          also seen as {}\n", symptom);
  }
  return out;
}

std::string FuzzStrategy::html_section() const {
  std::string out = fmt::format(
      "<section><h2>Fuzzing: {}</h2><p>Each case Fuzz.Search is a part of the search, and passes "
      "whatever it finds. Each finding is then repeated on new nodes, as a case with its own name.</p><pre>{}</pre>",
      format_count_with_noun(state_.bugs.size(), "distinct finding"), escape_html(counters_text()));
  for (const FuzzBug& bug : state_.bugs) out += html_of_finding(bug, options_.reference_label);
  return out + "</section>";
}

Strategy::Conclusion FuzzStrategy::conclude(WorkerPool& pool) {
  std::vector<CaseResult>& cases = pool.result().cases;
  std::erase_if(cases, [](const CaseResult& one) { return one.name.ends_with(kReferenceSuffix); });
  const bool has_findings = !state_.bugs.empty();
  const bool has_errors = std::ranges::any_of(cases, &CaseResult::failed);
  const std::string folders =
      state_.bugs.empty() ? "" : fmt::format("folders   {}\n", (run_dir_ / "findings").native());
  return {.code = has_findings                    ? 1
                  : has_errors                    ? 3
                  : state_.counters.programs == 0 ? 4
                                                  : 0,
          .html_section = html_section(),
          .print_summary = false,
          .text = fmt::format("{}{}report    {}\n", summary(), folders, (run_dir_ / "index.html").native()),
          .out = options_.out,
          .remark = pool.stop_reason().empty()
                        ? ""
                        : fmt::format("to continue: {} {}", invoked_program_name(),
                                      shell_line({"fuzz", "--resume", run_dir_.native()})),
          .headline = fmt::format("{} in {}", format_count_with_noun(state_.bugs.size(), "finding"),
                                  format_count_with_noun(state_.counters.programs, "program"))};
}

int run_fuzz_strategy(FuzzStrategy& strategy, RunOptions run, int workers, const StopFd& stop) {
  run.max_bundles = 0;  // a bug folder reproduces a finding
  // Unlike most cases, a search keeps a CPU busy.
  if (workers == 0)
    workers = std::clamp(static_cast<int>(std::thread::hardware_concurrency()), 1,
                         parallel_worker_count(0, accel_for_admission(run)));
  return run_trials(strategy, run, {.workers = workers, .quiet = true}, stop);
}

}  // namespace o2lab
