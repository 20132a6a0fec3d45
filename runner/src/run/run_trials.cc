// SPDX-License-Identifier: GPL-2.0-or-later
#include "run/run_trials.h"

#include <fmt/format.h>
#include <unistd.h>

#include "report/console_summary.h"
#include "report/outcome.h"
#include "report/run_events.h"
#include "report/stored_runs.h"
#include "report/write.h"
#include "run/first_lines.h"
#include "suite/test_result.h"
#include "worker/worker.h"

namespace o2lab {

namespace {

struct EndedRun {
  RunResult result;
  fs::path dir;
  EventIndex events = {};
  std::vector<std::string> unwritten = {};  ///< what is missing in its directory, and why
};

/// A full disk is noticed here at the latest.
void write_reports(EndedRun& run, const Strategy::Answer& answer) {
  bool complete = true;
  for (const auto& [name, text] : answer.files) {
    try {
      write_file(run.dir / name, text);
    } catch (const Error& error) {
      run.unwritten.emplace_back(error.what());
      complete = false;
    }
  }
  try {
    ReportExtras extras;
    extras.section = answer.section;
    const std::vector<CaseEvents> parts = split_events(run.result, std::move(run.events));
    // The files of an answer tell the history that this is no ordinary run.
    if (complete) extras.past = remember(run.result, run.dir, parts);
    write_run_reports(run.result, parts, run.dir, std::move(extras));
  } catch (const std::exception& error) {
    run.unwritten.emplace_back(error.what());
  }
}

/// Writes and prints the answer. Returns its exit code, or 3: verdicts do not count without a complete
/// record.
int publish(EndedRun& run, const Strategy::Answer& answer, const std::string& broken) {
  run.result = with_tests(run.result, run.dir);
  write_reports(run, answer);
  if (answer.summary)
    fmt::print(answer.out, "{}", console_summary(run.result, run.dir, ::isatty(::fileno(answer.out)) == 1));
  fmt::print(answer.out, "{}", answer.text);
  std::fflush(answer.out);
  for (const std::string& line : run.unwritten) fmt::print(stderr, "o2lab: {}\n", line);
  if (!broken.empty()) fmt::print(stderr, "o2lab: {}\n", broken);
  if (!answer.remark.empty()) fmt::print(stderr, "o2lab: {}\n", answer.remark);
  if (!answer.stands && (!broken.empty() || !run.unwritten.empty())) return 3;
  return answer.code ? *answer.code : exit_code_of(run.result);
}

}  // namespace

void Strategy::begin(WorkerPool& labs) {
  fmt::print("{}", first_lines(labs.run_dir(), labs.result()));
}

void Strategy::work(WorkerPool& labs) {
  labs.work(*this);
}

int run_trials(Strategy& strategy, RunOptions options, WorkerPool::Limits limits, const StopFd& stop) {
  if (options.run_id.empty()) options.run_id = new_run_id();
  if (options.keep) limits.longest = Duration::zero();
  WorkerPool labs([&](int number, int fd) { return serve_trials(options, stop, number, fd); },
                  options.results / options.run_id, limits, stop);
  strategy.begin(labs);
  std::fflush(stdout);
  strategy.work(labs);
  const std::string stopped = labs.stopped();
  labs.finish(strategy);
  labs.result().unfinished = stopped.empty() && !labs.broken().empty() ? labs.stopped() : stopped;
  const Strategy::Answer answer = strategy.answer(labs);

  Journal& journal = labs.journal();
  EndedRun run{std::move(labs.result()), labs.run_dir()};
  std::string why = join_events(run.dir, run.events, journal.starts() > 0 ? &journal : nullptr);
  if (why.empty()) why = labs.unwritten();
  if (!why.empty())
    run.unwritten.push_back(fmt::format("{}: not complete: {}", (run.dir / "events.jsonl").native(), why));
  const int code = publish(run, answer, labs.interrupted() ? "" : labs.broken());
  // 3: reports are incomplete, and --resume writes them.
  if (run.result.unfinished.empty() && code != 3) journal.end();
  return labs.interrupted() ? kInterrupted : code;
}

int report_finished_run(const fs::path& run_dir) {
  EndedRun run{read_run(run_dir), run_dir, read_events(run_dir)};
  return publish(run, {}, "");
}

}  // namespace o2lab
