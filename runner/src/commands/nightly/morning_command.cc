// SPDX-License-Identifier: GPL-2.0-or-later
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/error.h"
#include "base/installed.h"
#include "cli/command.h"
#include "commands/nightly/morning.h"
#include "commands/nightly/morning_html.h"
#include "commands/nightly/morning_json.h"
#include "commands/nightly/morning_text.h"
#include "report/history.h"
#include "report/json.h"
#include "report/stored_runs.h"

namespace o2lab {

namespace {

struct MorningOptions {
  std::vector<std::string> runs;
  int max_age = 24;  ///< hours since the newest run ended
  int against_runs = 20;
  fs::path results = default_run_options().results;
  std::string page;
  bool mail = false;
  bool json = false;
};

/// Returns the runs with these IDs or directories, oldest first.
std::vector<StoredRun> runs_asked_for(RunHistory& history, const std::vector<std::string>& asked) {
  std::set<std::string> ids;
  for (const std::string& one : asked)
    for (const std::string& id : known_runs(history, pattern_of(history, one))) ids.insert(id);
  std::vector<StoredRun> all = history.stored_runs();
  std::erase_if(all, [&](const StoredRun& run) { return ids.count(run.id) == 0; });
  return all;
}

/// Explains why there is no night to report on. `all`: every stored run.
std::string why_nothing_ran(const std::vector<StoredRun>& all, bool night_is_there) {
  if (all.empty() || night_is_there)
    return fmt::format(
        "nothing ran: no stored run has a case with a verdict: `{0} run` stores its own, `{0} history --import results/*` those of another machine; for runs made with --results give the same here",
        typed_program());
  const StoredRun& newest = *std::ranges::max_element(all, {}, &StoredRun::ended_ns);
  return fmt::format(
      "nothing ran since {}, when run {} ended: was the nightly started? Older runs: --max-age HOURS or --night",
      wall_time(from_ns(newest.ended_ns - wall_offset_ns())).substr(0, 16) + "Z", newest.id);
}

std::vector<std::string> unfinished_tonight(const std::vector<StoredRun>& night,
                                            const MorningOptions& options) {
  const std::vector<std::string> stored = unfinished_runs(night);
  std::set<std::string> ids(stored.begin(), stored.end());
  if (options.runs.empty()) {
    const int64_t end = std::ranges::max(night, {}, &StoredRun::ended_ns).ended_ns;
    const int64_t begin = std::min(night.front().started_ns, end - Duration(24h).count());
    for (const std::string& id : unfinished_runs_in(options.results, begin)) ids.insert(id);
  }
  return {ids.begin(), ids.end()};
}

void write_page(const fs::path& file, const std::string& text) {
  std::error_code error;
  fs::create_directories(fs::absolute(file).parent_path(), error);
  if (error)
    fail(ErrorKind::environment, "{}: cannot be created: {}: use --out", file.native(), error.message());
  try {
    write_output(file, text);
  } catch (const Error& bad) {
    fail(ErrorKind::environment, "{}: use --out", bad.what());
  }
}

}  // namespace

static int run_morning(const MorningOptions& options) {
  RunHistory history = history_with(options.runs.empty() ? "" : options.runs.front(), options.results);
  const std::vector<StoredRun> all = history.stored_runs();
  const std::vector<StoredRun> night =
      options.runs.empty()
          ? last_night(all, to_ns(Clock::now()) + wall_offset_ns(), std::chrono::hours(options.max_age))
          : runs_asked_for(history, options.runs);
  std::vector<StoredCase> tonight;
  for (const StoredRun& run : night)
    for (StoredCase& one : history.cases("*", run.id)) tonight.push_back(std::move(one));
  if (std::ranges::all_of(tonight, [](const StoredCase& one) { return one.verdict == "skip"; })) {
    // With --mail to stdout, so that the text is in the mail even if the output is piped into one.
    fmt::print(options.mail ? stdout : stderr, "o2lab: {}\n", why_nothing_ran(all, !night.empty()));
    return 4;
  }
  const int64_t begin = night.front().started_ns;
  Morning morning = morning_of(night, tonight, history.earlier_cases(begin, options.against_runs),
                               history.reports_before(begin));
  morning.unfinished = unfinished_tonight(night, options);
  const fs::path page =
      fs::absolute(options.page.empty() ? options.results / "morning.html" : fs::path(options.page));
  write_page(page, morning_html(morning, MorningLinks(all, page)));
  if (options.json)
    fmt::print("{}", dump(morning_json(morning)));
  else if (options.mail)
    fmt::print("{}", morning_mail(morning, page.native()));
  else
    fmt::print("{}\n{}page          {}\n", morning_headline(morning), morning_lines(morning), page.native());
  return morning.anything_new() ? 1 : 0;
}

int morning_command(Args& args) {
  MorningOptions options;
  const Args::Option night =
      args.add(
              "--night", options.runs,
              "Run directories, ids of stored runs or patterns of ids; default: what began in the 24 hours before the newest run ended")
          .takes(1, -1);
  args.add("--max-age", options.max_age,
           "Hours since the newest run ended after which no night ran: more for nights that are not daily")
      .from(1, 10000)
      .shows_default()
      .excludes(night);
  args.add("--against", options.against_runs,
           "Compare each case with the last N runs before that had it, on the same flavour and topology")
      .from(1, 1000)
      .shows_default();
  add_history_option(args, options.results);
  args.add("--out", options.page, "The page; default: morning.html in the folder for run directories");
  const Args::Option mail =
      args.flag("--mail", options.mail, "Print one paragraph of plain text, and nothing else: for cron");
  args.flag("--json", options.json, "Machine-readable").excludes(mail);
  args.footer(
      "Runs made with `o2lab run --results DIR` have a history in DIR: `o2lab morning --results DIR`.\n"
      "Every run is in the history, so this needs no run directory to be kept; the page links to those that are.\n"
      "\n"
      "  new failure    failed tonight and never in the runs before; or failed before now and then, and since some\n"
      "                 run so often that no constant rate explains it\n"
      "  flaky          failed and passed in no order that a change gives: its rate, with an interval\n"
      "  slower         a time of a case (or the whole of it) that moved by a tenth and 0.1 s at least, by a rank test\n"
      "                 that bears how many are looked at. One measurement a night takes 3 to 6 nights to tell; a\n"
      "                 nightly with `o2lab run --repeat 4` tells in one, and only then: later nights\n"
      "                 have slow ones before them. What moved no more than the other cases is not named: a busy host,\n"
      "                 or a kernel that is slower everywhere, is said at the head of the page alone\n"
      "  kernel report  counted once by title and first functions, whichever case, node or run had it\n"
      "  fixed, still failing, failing as expected, did not run: known, and no reason for exit 1\n"
      "\n"
      "Of nights in which nothing changed, at most 2 in 100 name a time or a rate all the same.\n"
      "Exit: 0 nothing new; 1 a new failure, slower time or kernel report, a case that lost a verdict, or a\n"
      "run that did not finish; 4 nothing ran, or nothing for a day (--max-age).\n"
      "\n"
      "  0 7 * * *  o2lab morning --mail --out /srv/www/o2lab.html       in a crontab: mails the paragraph\n"
      "  o2lab morning --night results/latest --against 50\n"
      "  o2lab morning --night '20261122T*' --json | jq '.cases[] | select(.new)'");
  if (!args.parse()) return 0;
  return run_morning(options);
}

}  // namespace o2lab
