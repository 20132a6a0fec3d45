// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/run_trials.h"

#include <fmt/format.h>

#include "history/stored_runs.h"
#include "report/conclusion.h"
#include "report/events/run_events.h"
#include "report/formats/console_summary.h"
#include "report/formats/terminal_text.h"
#include "report/outcome.h"
#include "report/text/run_caveats.h"
#include "report/text/unchecked_text.h"
#include "report/write.h"
#include "run/case_times.h"
#include "run/first_lines.h"
#include "run/process_worker_pool.h"
#include "run/repeat_commands.h"
#include "suite/test_result.h"
#include "worker/worker.h"

namespace o2lab {

namespace {

struct EndedRun {
  RunResult result;
  fs::path dir;
  EventIndex events = {};
  std::vector<std::string> write_errors = {};  ///< one message for each file that could not be written
};

/// Writes the files of the conclusion and the reports, and stores the run in the history. Records write
/// errors, such as a full disk, in `run.write_errors` instead of throwing them.
void write_reports(EndedRun& run, const Strategy::Conclusion& conclusion) {
  bool complete = true;
  for (const auto& [name, text] : conclusion.files) {
    try {
      write_file(run.dir / name, text);
    } catch (const Error& error) {
      run.write_errors.emplace_back(error.what());
      complete = false;
    }
  }
  try {
    ReportExtras extras;
    extras.extra_section_html = conclusion.html_section;
    const std::vector<CaseEvents> parts = split_events_by_case(run.result, std::move(run.events));
    // The history recognises a special run, such as a bisection, by the conclusion's files. Without them, the
    // run must stay out of the history.
    if (complete) extras.earlier_results = store_in_history(run.result, run.dir);
    write_run_reports(run.result, parts, run.dir, std::move(extras));
  } catch (const std::exception& error) {
    run.write_errors.emplace_back(error.what());
  }
}

/// Writes the reports and prints the conclusion. Returns the exit code of the conclusion. Returns 3 after a
/// fatal error or a write error, because verdicts do not count without a complete record.
int report_run(EndedRun& run, const Strategy::Conclusion& conclusion, const std::string& fatal_error) {
  run.result = with_suite_tests_as_cases(run.result, run.dir);
  const auto is_incomplete = [&] {
    return !conclusion.code_is_final && (!fatal_error.empty() || !run.write_errors.empty());
  };
  if (conclusion.code)
    store_conclusion(run.result, {is_incomplete() ? 3 : *conclusion.code, conclusion.headline});
  write_reports(run, conclusion);
  if (conclusion.print_summary) {
    fmt::print(conclusion.out, "{}", console_summary(run.result, run.dir, terminal_of(conclusion.out)));
  } else {
    for (const std::string& line : retry_lines(run.result.cases)) print_remark("retried {}", line);
    for (const std::string& line : input_warnings_of(run.result)) print_remark("warning: {}", line);
    if (const std::string text = unchecked_text(run.result.cases); !text.empty())
      print_remark("not checked: {}", text);
  }
  fmt::print(conclusion.out, "{}", terminal_of(conclusion.out).wrapped(conclusion.text, kLabelColumns));
  std::fflush(conclusion.out);
  for (const std::string& line : run.write_errors) print_remark("{}", line);
  if (!fatal_error.empty()) print_remark("{}", fatal_error);
  if (!conclusion.remark.empty()) print_remark("{}", conclusion.remark);
  if (is_incomplete()) return 3;
  return conclusion.code ? *conclusion.code : exit_code_of(run.result);
}

}  // namespace

void Strategy::on_start(WorkerPool& pool) {
  print_wrapped(stdout, "{}", format_run_header(pool.run_dir(), pool.result()));
}

void Strategy::run(WorkerPool& pool) {
  pool.run(*this);
}

int run_trials(Strategy& strategy, RunOptions options, WorkerPool::Limits limits, const StopFd& stop) {
  if (options.run_id.empty()) options.run_id = new_run_id();
  if (options.keep_failed_nodes) limits.trial_timeout = Duration::zero();
  choose_accelerators(options);
  const OpenedClaim* claim = inherited_claim();
  ProcessWorkerPool pool(
      [&](int number, int fd) { return serve_trials(options, stop, number, fd, limits.budget_end); },
      options.results_dir / options.run_id, limits, stop);
  pool.estimate_trials_by([times = RecordedTimes(options)](const std::string& name) {
    return times.duration_for_planning(name);
  });
  if (claim != nullptr)
    pool.share_host({*claim, Admission::for_this_host(options.flavour, options.topology), limits.workers});
  strategy.on_start(pool);
  std::fflush(stdout);
  strategy.run(pool);
  const std::string stop_reason = pool.stop_reason();
  pool.finish(strategy);
  if (!pool.is_out_of_time())
    pool.result().unfinished =
        stop_reason.empty() && !pool.fatal_error().empty() ? pool.stop_reason() : stop_reason;
  const Strategy::Conclusion conclusion = strategy.conclude(pool);

  Journal& journal = pool.journal();
  EndedRun run{std::move(pool.result()), pool.run_dir()};
  if (!options.warnings.empty()) run.result.statistics[kInputWarningsKey] = options.warnings;
  if (const auto commands = commands_to_repeat_failures(options, run.result.cases); !commands.empty())
    run.result.statistics[kRepeatCommandsKey] = commands;
  std::string events_error =
      join_events_error(run.dir, run.events, journal.session_count() > 0 ? &journal : nullptr);
  if (events_error.empty()) events_error = pool.timeline_error();
  if (!events_error.empty())
    run.write_errors.push_back(
        fmt::format("{}: the file is incomplete: {}", (run.dir / "events.jsonl").native(), events_error));
  const int code = report_run(run, conclusion, stop.raised() ? "" : pool.fatal_error());
  // With exit code 3, reports may be missing. The journal then stays open, so that --resume writes them.
  if (run.result.unfinished.empty() && code != 3) journal.mark_run_finished();
  return pool.interrupted() ? kInterrupted : code;
}

int report_finished_run(const fs::path& run_dir) {
  EndedRun run{read_run(run_dir), run_dir, read_events(run_dir)};
  return report_run(run, {}, "");
}

}  // namespace o2lab
