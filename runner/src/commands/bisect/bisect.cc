// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab bisect: which patch of a series brought a failure, or cured it.
#include "commands/bisect/bisect.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/error.h"
#include "base/installed.h"
#include "base/paths.h"
#include "base/pattern.h"
#include "base/shell_words.h"
#include "bugs/sought_failure.h"
#include "cli/case_names.h"
#include "cli/make_ready.h"
#include "cli/selection.h"
#include "cluster/module_swap.h"
#include "commands/bisect/bisect_line.h"
#include "commands/bisect/bisect_links.h"
#include "commands/bisect/bisect_record.h"
#include "run/first_lines.h"
#include "run/run_trials.h"
#include "stats/failure_rate.h"
#include "stats/noisy_bisect.h"
#include "worker/lab_context.h"

namespace o2lab {

namespace {

const RegisteredCase& the_case(const std::string& name) {
  const RegisteredCase* out = nullptr;
  for (const RegisteredCase& one : all_cases()) {
    if (!pattern_matches(name, one.full_name())) continue;
    if (out != nullptr)
      fail(ErrorKind::input, "{}: more than one case has such a name: a bisection is of one", name);
    out = &one;
  }
  if (out == nullptr) refuse_case_name(name);
  return *out;
}

struct StepKernel {
  std::string name, build;
  ModulePrefix prefix;
};

/// NoisyBisect numbers the steps from the end that passes to the end that fails; BisectLine counts patches.
class Bisection : public Strategy {
 public:
  Bisection(const BisectOptions& options, const StopFd& stop);
  int run();

  void begin(WorkerPool& labs) override {
    RunOptions options = options_.run;
    options.topology = asked().topology;
    print_first_lines(labs, options, {{.test = case_->full_name(), .kernel = labs.result().kernel.flavour}});
  }
  std::optional<Trial> next(const Trial*) override;
  void take(const Trial& trial, CaseResult& result) override;
  Answer answer(WorkerPool& labs) override;

 private:
  void read_request();
  const StepKernel& build(size_t patches, std::FILE* progress);
  void lay_out();
  void weigh();
  std::optional<bool> shows_sought(const BisectTrial& trial) const;
  size_t patches_at(size_t step) const {
    return line_steps_.at(asked().fix ? line_steps_.size() - 1 - step : step);
  }
  std::optional<size_t> step_of(size_t patches) const;
  const BisectRequest& asked() const { return record_->asked(); }
  std::optional<size_t> next_built_step();
  enum class Holds { always, this_time };
  void cannot_tell(size_t step, const std::string& why, Holds holds = Holds::always);
  std::string standing() const;
  bool good_end_is_hidden(const NoisyBisect::Answer& answer) const {
    return answer.found == NoisyBisect::Found::fails_everywhere &&
           record_->has_trial_nearer_good_end(patches_at(answer.fails));
  }
  std::string answer_text(const NoisyBisect::Answer& answer) const;
  Answer conclude(std::string& line);

  const BisectOptions& options_;
  const StopFd& stop_;
  const RegisteredCase* case_ = nullptr;
  fs::path run_dir_;
  std::optional<BisectLine> line_;
  std::optional<KernelBuilder> builder_;
  std::optional<BisectLinks> links_;
  std::map<size_t, StepKernel> kernels_;
  std::optional<BisectRecord> record_;
  std::vector<size_t> line_steps_;  ///< number of patches at each step, fewest first
  std::optional<NoisyBisect> search_;
  std::optional<SoughtFailure> sought_;
  bool has_built_ = false;
  std::optional<size_t> at_;  ///< the step whose modules the nodes have
  /// Consecutive trials of a step that gave no result.
  struct Silent {
    int trials = 0;
    bool lost = false;  ///< one had no verdict
  };
  std::map<size_t, Silent> silent_;
  std::set<size_t> lost_;  ///< steps (patch counts) to skip in this run, as trials had no verdict
};

Bisection::Bisection(const BisectOptions& options, const StopFd& stop) : options_(options), stop_(stop) {
  if (options.resume.empty() && options.patterns.size() != 1)
    fail(ErrorKind::input, "o2lab bisect CASE: name one case");
}

void Bisection::read_request() {
  const BisectOptions& wanted = options_;
  run_dir_ = options_.run.results / new_run_id();
  if (!wanted.resume.empty()) record_ = BisectRecord::read(wanted.resume);
  case_ = &the_case(record_ ? asked().test : options_.patterns.front());
  const std::string series = record_ ? asked().series : options_.series;
  const std::string kernel = record_ ? asked().kernel : flavour_in(case_->spec, options_.run.flavour);
  builder_.emplace(options_.run.repository, stop_, record_ ? std::optional(asked().source) : std::nullopt);
  line_ = BisectLine::read(*builder_, series, kernel);
  links_.emplace(options_.run.repository);
  if (record_) {
    if (!line_->has_key(asked().key))
      fail(ErrorKind::input, "{}: {} has other patches now: begin anew", wanted.resume, series);
    record_->move_to(run_dir_);
  } else {
    BisectRequest asked;
    asked.test = case_->full_name();
    asked.kernel = kernel;
    asked.topology = options_.run.topology;
    if (const char* source = std::getenv("KERNEL_SRC"); source != nullptr && *source != '\0')
      asked.source = fs::exists(source) ? fs::absolute(source).native() : source;  // or a version
    asked.series = line_->series();
    asked.key = line_->key();
    asked.fix = wanted.find == "fix";
    asked.parts_only = wanted.parts_only;
    asked.confidence = wanted.confidence;
    asked.background = wanted.background;
    asked.give_up = wanted.give_up;
    asked.symptom = wanted.symptom;
    asked.seed = options_.run.seed;
    const auto end = [&](const std::string& name, size_t otherwise) {
      return name.empty() ? otherwise : line_->find(name);
    };
    asked.low = end(asked.fix ? wanted.bad : wanted.good, 0);
    asked.high = end(asked.fix ? wanted.good : wanted.bad, line_->size());
    if (asked.low >= asked.high)
      fail(ErrorKind::input, "{} is not before {}: {}", line_->name(asked.low), line_->name(asked.high),
           asked.fix ? "a fix comes after --bad and up to --good"
                     : "a defect comes after --good and up to --bad");
    record_.emplace(run_dir_, asked);
  }
  line_->end_at(asked().high);
  if (!case_->spec.kernels.empty())
    fail(ErrorKind::input, "{}: gives its nodes several kernels, so there is none to bisect", asked().test);
}

const StepKernel& Bisection::build(size_t patches, std::FILE* progress) {
  if (const auto built = kernels_.find(patches); built != kernels_.end()) return built->second;
  const KernelRef link = links_->add(std::to_string(patches));
  builder_->build_first_patches(asked().kernel, line_->patches(), patches, run_dir_ / "bisect", link,
                                progress);
  const auto prefixes =
      load_prefixes(link.with_prefixes().dir(options_.run.repository), "run the command again");
  return kernels_[patches] = {
             KernelRef(asked().kernel).with_variant(fs::path(line_->patch(patches)).stem()).name(),
             link.with_prefixes().name(), prefixes.at(patches == 0 ? 0 : 1)};
}

void Bisection::lay_out() {
  const std::set<size_t> ends = line_->part_ends();
  for (size_t patches = asked().low; patches <= asked().high; ++patches)
    if (!asked().parts_only || ends.count(patches) > 0 || patches == asked().low || patches == asked().high)
      line_steps_.push_back(patches);
  weigh();
  std::vector<std::string> needs{case_->spec.from_part};
  // Without the part that it tests, the case fails by design, which is no defect.
  if (!asked().fix) needs.push_back(case_->spec.part);
  for (const std::string& part : needs)
    for (size_t step = 0; step < line_steps_.size(); ++step)
      if (patches_at(step) < line_->first_step_with(part) && search_->can_tell(step))
        cannot_tell(step, fmt::format("the case needs part {}", part));
}

/// Repeats the search with all trials: which failure to look for may become clear only after several of them.
void Bisection::weigh() {
  search_.emplace(NoisyBisect::Options{.last = line_steps_.size() - 1,
                                       .confidence = asked().confidence,
                                       .background = asked().background,
                                       .give_up = asked().give_up});
  const auto failures_at = [&](size_t step) {
    std::vector<FailureSignature> out;
    for (const BisectTrial& trial : record_->trials())
      if (trial.failure && trial.step == patches_at(step)) out.push_back(*trial.failure);
    return out;
  };
  const auto before = std::exchange(
      sought_, sought_failure(asked().symptom, failures_at(line_steps_.size() - 1), failures_at(0)));
  if (sought_ && (!before || words(before->signature) != words(sought_->signature)))
    record_->log("the failure sought: " + words(sought_->signature));
  for (const BisectTrial& trial : record_->trials()) {
    const std::optional<size_t> step = step_of(trial.step);
    if (const std::optional<bool> shows = shows_sought(trial); step && shows)
      search_->add_trial(*step, *shows);
  }
  for (const auto& [patches, why] : record_->cannot_tell())
    if (const auto step = step_of(patches)) search_->cannot_tell(*step);
  for (const size_t patches : lost_)
    if (const auto step = step_of(patches)) search_->cannot_tell(*step);
}

/// Empty if the lab failed, or if another failure or a retried attempt may have hidden the sought one.
std::optional<bool> Bisection::shows_sought(const BisectTrial& trial) const {
  if (trial.verdict != "pass")
    return trial.failure && sought_ ? sought_->is_in(*trial.failure) : std::nullopt;
  if (trial.retried && sought_ && shows_failure(*trial.retried, sought_->signature)) return std::nullopt;
  return false;
}

std::optional<size_t> Bisection::step_of(size_t patches) const {
  const auto at = std::find(line_steps_.begin(), line_steps_.end(), patches);
  if (at == line_steps_.end()) return std::nullopt;
  const auto index = static_cast<size_t>(at - line_steps_.begin());
  return asked().fix ? line_steps_.size() - 1 - index : index;
}

void Bisection::cannot_tell(size_t step, const std::string& why, Holds holds) {
  search_->cannot_tell(step);
  if (holds == Holds::always)
    record_->cannot_tell(patches_at(step), why);
  else
    lost_.insert(patches_at(step));  // the host may have been busy, so try again when resumed
  record_->log(fmt::format("[    ] {}: cannot tell: {}", line_->name(patches_at(step)), why));
  record_->save();
}

/// Builds the step that tells the most, going round those that do not build. Empty if the search is over.
std::optional<size_t> Bisection::next_built_step() {
  const std::set<size_t> ends = line_->part_ends();
  // A step that is built costs only a trial. Others cost a build, too, and patches in the middle of a part
  // may not build at all.
  const auto cost = [&](size_t step) {
    const size_t patches = patches_at(step);
    return kernels_.contains(patches) ? (at_ == step ? 1 : 1.2) : ends.count(patches) > 0 ? 3.0 : 4.0;
  };
  for (auto step = search_->next(cost); step && !stop_.raised(); step = search_->next(cost)) {
    const size_t patches = patches_at(*step);
    at_.reset();
    if (!kernels_.contains(patches)) fmt::print("o2lab: building {}\n", line_->name(patches));
    std::fflush(stdout);
    try {
      build(patches, has_built_ ? nullptr : stdout);  // the first one may take many minutes
      has_built_ = true;
      return at_ = step;
    } catch (const Error& error) {
      if (stop_.raised()) break;
      if (error.kind() != ErrorKind::kernel) throw;
      cannot_tell(*step, error.what());
    }
  }
  return std::nullopt;
}

/// Trials of one step share nodes.
std::optional<Trial> Bisection::next(const Trial*) {
  const std::optional<size_t> step = next_built_step();
  if (!step) return std::nullopt;
  const size_t patches = patches_at(*step);
  const StepKernel& kernel = build(patches, nullptr);
  const size_t number = record_->trials().size();
  return Trial{.test = case_->full_name(),
               .repetition = static_cast<unsigned>(number),
               .kernel = kernel.build,
               .prefix = kernel.prefix.number == 0 ? 0 : 1,
               .as = fmt::format("{}/{}.{}", case_->spec.name, patches, number + 1),
               .side = static_cast<int>(*step)};
}

void Bisection::take(const Trial& trial, CaseResult& result) {
  const auto step = static_cast<size_t>(trial.side);
  const size_t patches = patches_at(step);
  result.name = case_->spec.name;
  result.flavour = build(patches, nullptr).name;
  if (stop_.raised() && !result.has_verdict()) return;
  BisectTrial seen{
      patches,    name_of(result.verdict),     result.verdict == Verdict::pass ? "" : result.reason(),
      result.dir, to_seconds(result.waited()), {}};
  if (result.verdict == Verdict::fail) seen.failure = signature_by(asked().symptom, result, run_dir_);
  if (const std::optional<CaseResult> retried = retried_attempts_of(result)) {
    seen.retried = signature_by(asked().symptom, *retried, run_dir_);
    if (seen.reason.empty()) seen.reason = "after a retried attempt with: " + main_failure_of(*retried);
  }
  record_->add(seen);
  weigh();
  record_->save();
  const bool told = shows_sought(seen).has_value();
  record_->log(fmt::format("[{:>4}] {:<5} {:>7}  {}  {}", trial.repetition + 1, seen.verdict,
                           human(result.waited()), line_->name(patches),
                           told           ? "(" + standing() + ")" + (seen.retried ? " " + seen.reason : "")
                           : seen.failure ? "another failure, which says nothing: " + seen.reason
                                          : seen.reason));
  if (stop_.raised()) return;
  const NoisyBisect::Tally& tally = search_->tally(step);
  Silent& silent = silent_[step];
  silent = told ? Silent() : Silent{silent.trials + 1, silent.lost || !seen.failure};
  if (should_give_up(silent.trials, tally.passed + tally.failed > 0))
    cannot_tell(step, (seen.failure ? "it fails otherwise: " : "no verdict: ") + seen.reason,
                silent.lost ? Holds::this_time : Holds::always);
}

std::string Bisection::standing() const {
  const NoisyBisect::Answer best = search_->best();
  const NoisyBisect::Tally all = search_->tally_from(0);
  if (best.found != NoisyBisect::Found::place)
    return fmt::format("{} of {} failed", all.failed, all.failed + all.passed);
  const size_t ends[] = {patches_at(best.passes), patches_at(best.fails)};
  return fmt::format("likeliest: {}, {:.0f} %", line_->name(std::max(ends[0], ends[1])),
                     100 * best.confidence);
}

std::string Bisection::answer_text(const NoisyBisect::Answer& answer) const {
  using Found = NoisyBisect::Found;
  const size_t trials = record_->trials().size();
  switch (answer.found) {
    case Found::nothing_yet:
      return fmt::format("not found yet ({}, {} trials)", standing(), trials);
    case Found::cannot_tell:
      return fmt::format("the end that should fail, {}, cannot be tried",
                         line_->name(patches_at(answer.fails)));
    case Found::never_fails:
      return fmt::format("not reproduced: {} passed {} times", line_->name(patches_at(answer.fails)),
                         search_->tally(answer.fails).passed);
    case Found::fails_everywhere:
      if (good_end_is_hidden(answer))
        return fmt::format(
            "inconclusive: {} shows it, and the steps towards the good end fail in another way or have no verdict",
            line_->name(patches_at(answer.fails)));
      return fmt::format("fails all along, from {} on", line_->name(patches_at(answer.fails)));
    case Found::place:
      break;
  }
  const size_t passes = patches_at(answer.passes);
  const size_t fails = patches_at(answer.fails);
  const auto [first, last] = std::minmax(passes, fails);
  FailureRate with, without;
  const NoisyBisect::Tally on = search_->tally_from(answer.fails);
  const NoisyBisect::Tally all = search_->tally_from(0);
  with = {on.failed + on.passed, on.failed};
  without = {all.failed + all.passed - with.ran, all.failed - on.failed};
  std::string what = line_->name(last);
  if (last - first > 1)
    what = fmt::format("one of the {} patches {} to {}", last - first, line_->name(first + 1), what);
  return fmt::format("{} {} it, {:.3g} %: with it {}, without {} of {}; {} trials", what,
                     asked().fix ? "cured" : "brought", std::min(99.9, 100 * answer.confidence),
                     asked().fix ? fmt::format("{} of {} failed", without.failed, without.ran)
                                 : text_of(with, Sampling::outcome),
                     asked().fix ? with.failed : without.failed, asked().fix ? with.ran : without.ran,
                     trials);
}

/// Logs and saves the answer so far, which is `line`.
Strategy::Answer Bisection::conclude(std::string& line) {
  using Found = NoisyBisect::Found;
  const NoisyBisect::Answer found = search_->answer();
  const std::string text = answer_text(found);
  line = asked().test + ": " + text;
  record_->log(line);
  if (found.found != Found::nothing_yet) record_->answer(text);
  Answer out{.code = found.found == Found::place                                      ? 0
                     : found.found == Found::cannot_tell || good_end_is_hidden(found) ? kCannotTell
                                                                                      : 1};
  if (found.found == Found::nothing_yet || !lost_.empty())
    out.remark = fmt::format("to go on: {} bisect --resume {}", typed_program(), shell_line({run_dir_}));
  try {
    record_->save();
  } catch (const Error& error) {
    fmt::print(stderr, "o2lab: {}\n", error.what());
    out.code = 3;
  }
  return out;
}

Strategy::Answer Bisection::answer(WorkerPool& labs) {
  RunResult& result = labs.result();
  Answer out = conclude(result.answers.emplace_back());
  result.kernel.flavour = asked().kernel;
  result.statistics["sampling"] = "outcome";
  result.statistics["bisection"] = record_->json();
  return out;
}

int Bisection::run() {
  make_ready(options_.run, stop_);
  read_request();
  require_image(options_.run, asked().topology, case_->spec);
  fs::create_directories(run_dir_);
  // Link the run now: the kernels are built before any node runs, and that may be interrupted, too.
  link_latest(options_.run.results, run_dir_.filename());
  record_->log(fmt::format("{}: {} in {} to {}, {:.4g} % sure; {}", asked().test,
                           asked().fix ? "fix" : "defect", line_->name(asked().low),
                           line_->name(asked().high), 100 * asked().confidence, run_dir_.native()));
  lay_out();
  record_->save();
  const std::optional<size_t> first = next_built_step();
  if (!first) {  // already answered when resumed, or nothing could be tried
    std::string line;
    const Answer out = conclude(line);
    if (!out.remark.empty()) fmt::print(stderr, "o2lab: {}\n", out.remark);
    return stop_.raised() ? kInterrupted : out.code.value_or(1);
  }
  RunOptions options = options_.run;
  options.run_id = run_dir_.filename().native();
  options.flavour = build(patches_at(*first), nullptr).build;
  options.topology = asked().topology;
  options.seed = asked().seed;
  options.shrink = 0;
  return run_trials(*this, options, {}, stop_);
}

}  // namespace

int run_bisect(const BisectOptions& options, const StopFd& stop) {
  return Bisection(options, stop).run();
}

}  // namespace o2lab
