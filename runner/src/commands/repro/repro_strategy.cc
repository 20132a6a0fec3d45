// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/repro/repro_strategy.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/valid_text.h"
#include "cli/unpatched_hint.h"
#include "history/stored_runs.h"
#include "judge/failure/failure_signature.h"
#include "judge/failure/headline.h"
#include "kernel/build_record.h"
#include "report/formats/json.h"
#include "report/formats/terminal_text.h"
#include "report/text/setup_text.h"
#include "report/text/text.h"
#include "run/first_lines.h"

namespace o2lab {

namespace {

const char* bad_or_good_label(bool bad) {
  return bad ? "bad" : "good";
}

}  // namespace

ReproStrategy::ReproStrategy(const RunOptions& options, Bug bug, Kernels kernels, int fixed_runs)
    : options_(options),
      kernels_(std::move(kernels)),
      reproduction_(std::move(bug), kernels_.good.has_value(), fixed_runs),
      max_runs_(fixed_runs > 0 ? fixed_runs : 2 * reproduction_.bug().runs_needed_to_reproduce()) {}

void ReproStrategy::on_start(WorkerPool& pool) {
  run_dir_ = pool.run_dir();
  std::vector<Trial> trials{{.test = reproduction_.bug().case_name, .kernel = kernel(true).flavour}};
  if (reproduction_.both())
    trials.push_back({.test = reproduction_.bug().case_name, .kernel = kernel(false).flavour});
  print_first_lines(pool, options_, trials);
}

std::optional<Trial> ReproStrategy::next_trial(const Trial*) {
  // The order alternates, so that other load on the host affects both kernels alike.
  const bool bad_first =
      started_runs_[1] == started_runs_[0] ? started_runs_[1] % 2 == 0 : started_runs_[1] < started_runs_[0];
  for (const bool bad : {bad_first, !bad_first})
    if (int& started = started_runs_[bad ? 1 : 0];
        reproduction_.needs_another_run(bad) && started < max_runs_)
      return Trial{.test = reproduction_.bug().case_name,
                   .repetition = static_cast<unsigned>(started++),
                   .kernel = kernel(bad).flavour,
                   .side = bad ? 1 : 0};
  return std::nullopt;
}

void ReproStrategy::on_result(const Trial& trial, CaseResult& result) {
  const bool bad = trial.side != 0;
  warning_printer_.print_new(result);
  const BugTally before = reproduction_.tally(bad);
  result.name += fmt::format("/{}", bad_or_good_label(bad));
  result = reproduction_.add_result(bad, std::move(result), run_dir_);
  const BugTally& now = reproduction_.tally(bad);
  print_wrapped(
      stdout, "[{:>4}] {:<9} {:>8}  {}\n", bad_or_good_label(bad),
      now.reproduced > before.reproduced           ? "symptom"
      : now.clean > before.clean                   ? "clean"
      : now.other_failures > before.other_failures ? "unrelated"
      : result.verdict == Verdict::skip            ? "skipped"
                                                   : "error",
      human(result.waited()),
      result.messages.empty() ? "" : to_truncated_line(headline_of(result, result.messages.front()), 400));
  if (const std::string title = syzbot_title_of(result); !title.empty())
    fmt::print("{:27}syzbot's title: {}\n", "", to_truncated_line(title));
}

/// Returns the results on one kernel and what that kernel was built from, for `make posting` to quote.
/// Returns null if the kernel did not run.
nlohmann::json ReproStrategy::evidence_json(bool bad) const {
  if (!bad && !reproduction_.both()) return nullptr;
  const KernelBuild& build = kernel(bad);
  const BugTally& tally = reproduction_.tally(bad);
  return {{"kernel", (bad ? reproduction_.bug().bad_kernel : reproduction_.bug().good_kernel).description()},
          {"flavour", kernels_.flavour},
          {"description", describe(build)},
          {"release", build.release},
          {"patches", verbatim_patches_of(build.info)},
          {"shown", tally.reproduced},
          {"clean", tally.clean},
          {"other_failures", tally.other_failures}};
}

Strategy::Conclusion ReproStrategy::conclude(WorkerPool& pool) {
  if (reproduction_.sampling() == StoppingRule::outcome) pool.result().statistics["sampling"] = "outcome";
  const Bug& bug = reproduction_.bug();
  return {
      .code = reproduction_.exit_code(),
      .files = {{kReproductionFileName,
                 pretty_json(
                     {{"bug", bug.id}, {"bad", evidence_json(true)}, {"good", evidence_json(false)}})}},
      .html_section = fmt::format("<section><h2>{}</h2><p>{}</p><p>{}</p></section>", escape_html(bug.title),
                                  escape_html(fmt::format("{}", fmt::join(bug.report_references, ", "))),
                                  escape_html(reproduction_.verdict())),
      .print_summary = false,
      .text = fmt::format("{}run       {}\n{}\n", run_setup_summary_text(describe_run_setup(pool.result())),
                          (run_dir_ / "index.html").native(), reproduction_.verdict()),
      .remark = reproduction_.tally(true).reproduced == 0 && reproduction_.tally(true).clean > 0
                    ? hint_to_rerun_bug_unpatched(bug, kernel(true))
                    : "",
      .headline = reproduction_.verdict()};
}

}  // namespace o2lab
