// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab morning: writes the nightly report as HTML and prints it as text, a mail body or JSON.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/error.h"
#include "base/files/installed.h"
#include "cli/bug_rates.h"
#include "cli/command.h"
#include "commands/nightly/morning/nightly_report.h"
#include "commands/nightly/morning/nightly_report_html.h"
#include "commands/nightly/morning/nightly_report_json.h"
#include "commands/nightly/morning/nightly_report_text.h"
#include "history/history.h"
#include "history/stored_runs.h"
#include "report/formats/json.h"

namespace o2lab {

namespace {

struct NightlyReportOptions {
  std::vector<std::string> runs;
  int max_age = 24;  ///< maximum time since the newest run ended, in hours
  int against_runs = 20;
  fs::path results = default_run_options().results_dir;
  std::string page;
  bool mail = false;
  bool json = false;
};

/// Returns the runs with these IDs or directories, oldest first.
std::vector<StoredRun> requested_runs(RunHistory& history, const std::vector<std::string>& arguments) {
  std::set<std::string> ids;
  for (const std::string& one : arguments)
    for (const std::string& id : matching_run_ids(history, run_id_pattern_from_argument(history, one)))
      ids.insert(id);
  std::vector<StoredRun> all = history.stored_runs();
  std::erase_if(all, [&](const StoredRun& run) { return ids.count(run.id) == 0; });
  return all;
}

/// Returns the message that explains why there is no nightly run to report on. `all_stored_runs` holds every
/// run in the history.
std::string nothing_ran_message(const std::vector<StoredRun>& all_stored_runs, bool has_recent_runs) {
  if (all_stored_runs.empty() || has_recent_runs)
    return fmt::format(
        "nothing ran: no stored run has a case with a verdict: `{0} run` stores its results itself, and `{0} history --import results/*` imports runs from another machine; if the runs used --results, pass the same option here",
        invoked_program_name());
  const StoredRun& newest = *std::ranges::max_element(all_stored_runs, {}, &StoredRun::ended_ns);
  return fmt::format(
      "nothing ran since {}, when run {} ended: check that the nightly run was started, or select older runs with --max-age HOURS or --night",
      wall_time(from_ns(newest.ended_ns - wall_offset_ns())).substr(0, 16) + "Z", newest.id);
}

std::vector<std::string> unfinished_nightly_run_ids(const std::vector<StoredRun>& night,
                                                    const NightlyReportOptions& options) {
  const std::vector<std::string> stored = unfinished_runs(night);
  std::set<std::string> ids(stored.begin(), stored.end());
  if (options.runs.empty()) {
    const int64_t end = std::ranges::max(night, {}, &StoredRun::ended_ns).ended_ns;
    const int64_t begin = std::min(night.front().started_ns, end - Duration(24h).count());
    for (const std::string& id : unfinished_runs_in(options.results, begin)) ids.insert(id);
  }
  return {ids.begin(), ids.end()};
}

void write_html_file(const fs::path& file, const std::string& text) {
  std::error_code error;
  fs::create_directories(fs::absolute(file).parent_path(), error);
  if (error)
    fail(ErrorKind::environment, "{}: cannot be created: {}: use --out", file.native(), error.message());
  try {
    write_output(file, text);
  } catch (const Error& failure) {
    fail(ErrorKind::environment, "{}: use --out", failure.what());
  }
}

}  // namespace

static int run_nightly_report_command(const NightlyReportOptions& options) {
  RunHistory history =
      open_history_for_run(options.runs.empty() ? "" : options.runs.front(), options.results);
  const std::vector<StoredRun> all = history.stored_runs();
  const std::vector<StoredRun> night = options.runs.empty()
                                           ? latest_nightly_runs(all, to_ns(Clock::now()) + wall_offset_ns(),
                                                                 std::chrono::hours(options.max_age))
                                           : requested_runs(history, options.runs);
  std::vector<StoredCase> tonight;
  for (const StoredRun& run : night)
    for (StoredCase& one : history.cases("*", run.id)) tonight.push_back(std::move(one));
  if (std::ranges::all_of(tonight, [](const StoredCase& one) { return one.verdict == "skip"; })) {
    // With --mail, the message goes to stdout so that it reaches a mail program that reads from a pipe.
    fmt::print(options.mail ? stdout : stderr, "o2lab: {}\n", nothing_ran_message(all, !night.empty()));
    return 4;
  }
  const int64_t begin = night.front().started_ns;
  NightlyReport nightly =
      build_nightly_report(night, tonight, history.earlier_cases(begin, options.against_runs),
                           history.kernel_reports_before(begin),
                           AcceptedCosts(default_run_options().repository), recorded_bug_rate);
  nightly.unfinished_run_ids = unfinished_nightly_run_ids(night, options);
  nightly.unchecked = history.unchecked_text_of(tonight);
  const fs::path page =
      fs::absolute(options.page.empty() ? options.results / "morning.html" : fs::path(options.page));
  write_html_file(page, nightly_report_html(nightly, RunFileLinks(all, page)));
  if (options.json)
    fmt::print("{}", pretty_json(nightly_report_json(nightly)));
  else if (options.mail)
    fmt::print("{}", nightly_report_mail(nightly, page.native()));
  else
    fmt::print("{}\n{}page          {}\n", nightly_report_headline(nightly), nightly_report_text(nightly),
               page.native());
  return nightly.has_anything_new() ? 1 : 0;
}

int morning_command(Args& args) {
  NightlyReportOptions options;
  const Args::Option night =
      args.add(
              "--night", options.runs,
              "Run directories, IDs of stored runs or ID patterns; default: the runs that began in the 24 hours before the newest run ended")
          .value_count(1, -1)
          .shows_type("RUN");
  args.add(
          "--max-age", options.max_age,
          "Report that nothing ran if the newest run ended more than this many hours ago; raise it if runs are not daily")
      .in_range(1, 10000)
      .shows_default()
      .excludes(night);
  args.add("--earlier-runs", options.against_runs,
           "Compare each case with its previous N runs on the same flavour and topology")
      .in_range(1, 1000)
      .shows_default();
  add_history_dir_option(args, options.results);
  args.add("--out", options.page, "HTML file to write; default: morning.html in the results directory")
      .shows_type("FILE");
  const Args::Option mail = args.add_flag("--mail", options.mail,
                                          "Print only one paragraph of plain text, for cron to send by mail");
  args.add_flag("--json", options.json, "Print JSON").excludes(mail);
  args.set_help_footer(
      R"(Compares the latest nightly run with the history. Run directories need not be kept; the HTML report links
to those that still exist. For runs made with `o2lab run --results DIR`, use `o2lab morning --results DIR`.

  new failure    the case has a finding that it has not had, that was gone, or that used to be rare and
                 has become frequent. A known bug is new if earlier kernels did not show it
  flaky          the case both passes and fails, with no sign of a change; its failure rate is shown with
                 a confidence interval. Lost data is never flaky, and neither is a failed check
  slower         a measured interval or the whole case takes at least 10 % and 0.1 s longer, by a rank test
                 corrected for the number of comparisons. With one measurement per night, detection takes
                 3 to 6 nights. With `o2lab run --repeat 4` it takes one night, and only that night reports
                 it, because the slow results then become part of the baseline. A case that slowed down no
                 more than the others is not listed: a busy host, or a kernel that is slower everywhere,
                 appears only in the header of the HTML report
  costs more     a case Cost.* needs over 20 % more disk writes, flushes or cluster messages per operation
  kernel report  reports with the same title and top stack frames count as one, across cases, nodes and runs.
                 Left out are the reports that a passed case provoked or tolerated, and those of the first
                 known failure of a case. A known bug adds no lockup, and no report at all while the
                 compared runs used one kernel
  other          fixed, still failing, known failure, retried, did not run: do not cause exit code 1

If nothing has changed, about 2 in 100 reports still show a changed duration or failure rate, and each
flaky case adds up to 1 in 100.
Exit: 0 nothing new; 1 a new failure, slowdown, grown cost or kernel report, a case that no longer gets a
verdict or is now skipped, or a run that did not finish; 4 nothing ran, or nothing within the last day (--max-age).

  0 7 * * * o2lab morning --mail --out /srv/www/o2lab.html       in a crontab: mails the paragraph
  o2lab morning --night results/latest --earlier-runs 50
  o2lab morning --night '20261122T*' --json | jq '.cases[] | select(.new)')");
  if (!args.parse()) return 0;
  return run_nightly_report_command(options);
}

}  // namespace o2lab
