// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab bisect --step: judges one commit for `git bisect run`.
#include <fmt/format.h>

#include <cmath>

#include "base/error.h"
#include "bugs/bug.h"
#include "cli/selection.h"
#include "commands/bisect/bisect.h"
#include "commands/bisect/bisect_links.h"
#include "commands/bisect/bisect_record.h"
#include "kernel/kernel_builder.h"
#include "kernel/kernel_ref.h"
#include "report/json.h"
#include "report/stored_runs.h"
#include "report/text.h"
#include "run/first_lines.h"
#include "run/run_trials.h"
#include "stats/failure_rate.h"
#include "worker/preflight.h"

namespace o2lab {

namespace {

// Exit codes as git-bisect(1) has them.
constexpr int kGood = 0;
constexpr int kBad = 1;
constexpr int kAbort = 200;  ///< above 127: git stops the bisection without judging the commit

/// Returns how many consecutive passes make a commit good. The probability that something with
/// this failure rate passes so often is then below the allowed error of a bisection, divided by the 16 steps
/// that 2^16 commits take.
int passes_needed(double rate, double confidence) {
  constexpr double steps = 16;
  return rate >= 1 ? 1 : static_cast<int>(std::ceil(std::log((1 - confidence) / steps) / std::log1p(-rate)));
}

const RegisteredCase& the_case(const BisectOptions& options) {
  for (const RegisteredCase& one : all_cases())
    if (options.patterns.size() == 1 && one.full_name() == options.patterns.front()) return one;
  fail(ErrorKind::input, "o2lab bisect --step CASE: name one case in full: see {} list", typed_program());
}

/// Builds the commit and returns the name of the build; empty if it does not build.
std::string build(const BisectOptions& options, const std::string& flavour, const std::string& link,
                  const StopFd& stop) {
  if (is_debian_name(flavour))
    fail(ErrorKind::input, "bisect --step: kernel {} is not built from this tree: use --kernel lab", flavour);
  try {
    KernelBuilder(options.run.repository, stop)
        .build_tree(flavour, fs::current_path(), KernelRef(link), stdout);
    return link;
  } catch (const Error& error) {
    if (error.kind() != ErrorKind::kernel) throw;
    fmt::print("o2lab: cannot tell: {}\n", error.what());
    return {};
  }
}

/// Runs the case until it shows the symptom, or has passed often enough.
class GoodOrBad : public Strategy {
 public:
  GoodOrBad(std::string test, std::string kernel, const BisectOptions& options)
      : test_(std::move(test)), kernel_(std::move(kernel)), options_(options) {}

  void begin(WorkerPool& labs) override {
    run_dir_ = labs.run_dir();
    print_first_lines(labs, options_.run, {{.test = test_, .kernel = kernel_}});
  }
  std::optional<Trial> next(const Trial*) override {
    if (code_) return std::nullopt;
    return Trial{.test = test_, .repetition = begun_++, .kernel = kernel_, .boots = true};
  }
  void take(const Trial& trial, CaseResult& result) override {
    if (result.verdict == Verdict::skip) return;  // interrupted
    const auto line = symptom_in(options_.symptom, result, run_dir_);
    const std::optional<CaseResult> retried = retried_attempts_of(result);
    if (retried)
      fmt::print("o2lab: trial {}: retried after: {}\n", trial.repetition + 1, main_failure_of(*retried));
    const bool passed =
        result.verdict == Verdict::pass && !(retried && symptom_in(options_.symptom, *retried, run_dir_));
    const bool another = result.verdict == Verdict::fail && !line;
    fmt::print("o2lab: trial {}: {} after {}{}\n", trial.repetition + 1,
               another ? "another failure, neither good nor bad," : name_of(result.verdict),
               human(result.waited()),
               line                              ? ": " + one_line(*line)
               : result.verdict == Verdict::pass ? ""
                                                 : ": " + result.reason());
    passed_ += passed ? 1 : 0;
    silent_ = passed ? 0 : silent_ + 1;
    if (line)
      code_ = kBad;
    else if (should_give_up(silent_, passed_ > 0))
      code_ = kCannotTell;
    else if (passed_ >= passes_needed(options_.rate, options_.confidence))
      code_ = kGood;
  }
  Answer answer(WorkerPool& labs) override {
    labs.result().statistics["sampling"] = "outcome";
    Answer out{.code = code_.value_or(kAbort),
               .files = {{kReproductionName, dump({{"case", test_}})}},
               .summary = false};
    if (code_ == kGood)
      out.text =
          fmt::format("o2lab: good: {} passes, which something that fails at {:.3g} % would hardly give\n",
                      passed_, 100 * options_.rate);
    return out;
  }

 private:
  const std::string test_, kernel_;
  const BisectOptions& options_;
  fs::path run_dir_;
  unsigned begun_ = 0;
  int passed_ = 0;
  int silent_ = 0;  ///< consecutive trials without a result
  std::optional<int> code_;
};

int judge_commit(const BisectOptions& options, const StopFd& stop) {
  const RegisteredCase& one = the_case(options);
  // git asks about one commit at a time, so there is no failure of the bad end to compare with.
  const Symptom& symptom = options.symptom;
  if (symptom == Symptom())
    fail(ErrorKind::input, "o2lab bisect --step: say by --verdict or --console how the failure shows");
  require_host(options.run.results);
  require_image(options.run, options.run.topology, one.spec);
  BisectLinks links(options.run.repository);
  const std::string link =
      build(options, flavour_in(one.spec, options.run.flavour), links.add("step").name(), stop);
  if (link.empty()) return kCannotTell;
  RunOptions run_options = options.run;
  run_options.flavour = link;
  run_options.shrink = 0;
  GoodOrBad strategy(one.full_name(), link, options);
  const int code = run_trials(strategy, run_options, {}, stop);
  return code == 3 ? kAbort : code;
}

}  // namespace

int run_bisect_step(const BisectOptions& options, const StopFd& stop) {
  try {
    return judge_commit(options, stop);
  } catch (const std::exception& error) {
    fmt::print(stderr, "o2lab: {}\n", error.what());
    return kAbort;
  }
}

}  // namespace o2lab
