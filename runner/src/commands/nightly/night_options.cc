// SPDX-License-Identifier: GPL-2.0-or-later
#include "commands/nightly/night_options.h"

#include <algorithm>
#include <cstdlib>
#include <set>

#include "base/error.h"
#include "base/text/strings.h"
#include "cli/command.h"
#include "cli/duration_option.h"
#include "cli/with_option.h"
#include "kernel/build_request.h"
#include "kernel/kernel_request.h"

namespace o2lab {

namespace {

constexpr const char* kNightlyHelp = R"(The first argument may be an action:

  run           start a night, or continue one that was cut short and still has time left; the default
  resume        continue the latest night with a new budget, even if it has ended
  report        write and print the report of the latest night
  request       for systemd: make the next `continue` start a night
  continue      for systemd: like run, but do nothing unless a night is requested or was cut short
  build SHARDS  for Slurm and CI: start a night with this number of shards, and only build
  shard INDEX   for Slurm and CI: run one shard of the latest night, numbered from 0
  finish        for Slurm and CI: rerun and bisect new failures in a quarter of the budget, then report

If --dir has a plan.json of `o2lab plan`, that directory is the night, and resume, shard and report work on it.
ARGS has further arguments for `o2lab run`. SUITES is the directory with the built pjdfstest, ocfs2-test and
xfstests. KERNEL, KERNEL_SRC, SERIES and RELEASE work as for make.
Exit: 0 nothing new; 1 a finding of --fail-on, or a configuration or shard is incomplete; 2 bad usage or input;
3 the host could not run the main configuration; 4 nothing ran.

  o2lab nightly --budget 6h
  SERIES=none o2lab nightly --git https://example.org/linux.git#next --notify 'mail -s "$O2LAB_HEADLINE" me')";

std::string take_variable(const char* name, const std::string& otherwise = "") {
  const std::string value = build_variable(name);
  ::unsetenv(name);
  return value.empty() ? otherwise : value;
}

std::optional<int> positive_number_or(const std::string& word, const char* option, const std::string& text) {
  if (text == word) return std::nullopt;
  const int number = parse_number<int>(text).value_or(0);
  if (number < 1)
    fail(ErrorKind::input, "{} {}: must be a positive number{}", option, text,
         word.empty() ? "" : ", or " + word);
  return number;
}

void take_action(std::vector<std::string>& words, NightOptions& options) {
  static const std::set<std::string> actions{"run",      "resume", "report", "request",
                                             "continue", "build",  "shard",  "finish"};
  if (words.empty() || !actions.contains(words[0])) return;
  options.action = words[0];
  words.erase(words.begin());
  if (options.action != "build" && options.action != "shard") return;
  const int min = options.action == "build" ? 1 : 0;
  options.number = words.empty() ? -1 : parse_number<int>(words[0]).value_or(-1);
  if (options.number < min || options.number > 999)
    fail(ErrorKind::input, "{}: needs a number from {} to 999", options.action, min);
  words.erase(words.begin());
}

}  // namespace

std::optional<NightOptions> parse_night_options(Args& args) {
  NightOptions out;
  std::string budget, sample, only, keep, dir;
  const auto add = [&](const char* name, const char* type, const char* variable, std::string& target,
                       const std::string& otherwise, const char* help) {
    target = take_variable(variable, otherwise);
    // The last value counts, so that the user of a launcher can override the launcher.
    const Args::Option option = args.add_repeated_callback(
        name, [&target](const std::string& text) { target = text; },
        fmt::format("{}. Variable: {}", help, variable));
    option.shows_type(type);
    if (!otherwise.empty()) option.shows_default(otherwise);
  };
  args.add("PATTERN", out.patterns,
           "Run only the cases, bugs, defects and suites that match. Variable: PATTERNS");
  add("--budget", "TIME", "BUDGET", budget, "none",
      "End after this time, such as 6h or 1h30m, builds included");
  add("--git", "URL[#BRANCH]", "KERNEL_GIT", out.git, "",
      "Fetch this kernel tree and test it, instead of KERNEL_SRC or Debian's newest kernel");
  add("--baseline", "COMMIT", "KERNEL_BASELINE", out.base, "",
      "Compare the tree with its merge base with this commit, instead of with earlier nights, in the configurations that the changed paths concern");
  if (const std::string old_spelling = take_variable("KERNEL_BASE"); out.base.empty())
    out.base = old_spelling;
  add("--with", "LIST", kAdditionsVariable, out.additions, "", kWithOptionHelp);
  add("--table", "FILE", "CONFIGURATIONS", out.table, "",
      "Table of configurations, instead of lab/nightly/configurations");
  add("--only", "NAME,…", "ONLY", only, "", "Run only these configurations");
  add("--sample", "N", "SAMPLE", sample, "",
      "Run only the N longest untested items of each configuration other than the main one");
  add("-j,--jobs", "N|auto", "JOBS", out.jobs, "auto", "Number of parallel labs");
  add("--fail-on", "new|continuing|any", "FAIL_ON", out.fail_on, "new",
      "Exit with 1 for new findings, also while they continue, or also for flaky cases");
  args.add_flag("--require-all", out.requires_all_rows,
                "Exit with 1 if any configuration is incomplete, not only the main one");
  add("--notify", "COMMAND", "NOTIFY", out.notify, "",
      "Shell command that gets the report on its standard input, and O2LAB_HEADLINE, O2LAB_EXIT_CODE and O2LAB_REPORT in its environment");
  add("--dir", "DIR", "NIGHTS", dir, "",
      "Directory for results and state, instead of nightly/ in the results directory");
  add("--keep-nights", "N|all", "KEEP_NIGHTS", keep, "7",
      "Keep N nights, and the cached builds that were used in the last N days");
  args.add("--export", out.export_dir,
           "Also merge the cases of the night into this new run directory, for a CI system")
      .shows_type("DIR");
  args.add_flag(
      "--plan", out.starts_plan,
      "For the launchers of `o2lab plan`: start the night as a fixed plan of LEGS, on the builds of this checkout and without bisection");
  args.add_flag(
      "--compare-accelerators", out.compares_in_build,
      "With build: if this host has KVM and is untested, run `o2lab doctor --compare`, so that shards on the same hardware need not");
  out.results = default_results_dir(repository_root());
  args.add("--results", out.results, "Directory that gets the merged run of a fixed plan").shows_type("DIR");
  args.add_repeated_callback(
          "--run-argument", [&out](const std::string& word) { out.run_arguments.push_back(word); },
          "A further argument for `o2lab run`, which unlike ARGS may contain blanks; may be repeated")
      .shows_type("WORD");
  args.set_help_footer(kNightlyHelp);
  if (!args.parse()) return std::nullopt;

  take_action(out.patterns, out);
  for (const std::string& pattern : split_words(take_variable("PATTERNS"))) out.patterns.push_back(pattern);
  for (const std::string& word : split_words(take_variable("ARGS"))) out.run_arguments.push_back(word);
  out.legs = take_variable("LEGS");
  out.kernel = kernel_request().kernel;
  if (const auto [source, additions] = SourceAndAdditions::split(out.kernel);
      !additions.empty() && !fs::exists(out.kernel)) {
    out.kernel = source;
    for (const std::string& addition : additions) out.additions += "," + addition;
  }
  parse_additions(out.additions, "--with ");
  out.suites = take_variable("SUITES");
  for (const char* name : {"GTEST_TOTAL_SHARDS", "GTEST_SHARD_INDEX", "GTEST_FILTER", "KERNEL", "KERNEL_LINK",
                           "MAKEFLAGS", "MAKEOVERRIDES", "CASES", "LABS"})
    ::unsetenv(name);
  std::ranges::replace(only, ',', ' ');
  out.only = split_words(only);
  out.budget = parse_budget(budget);
  out.sample = positive_number_or("", "--sample", sample);
  out.keep = positive_number_or("all", "--keep-nights", keep);
  positive_number_or("auto", "--jobs", out.jobs);
  if (out.fail_on != "new" && out.fail_on != "continuing" && out.fail_on != "any")
    fail(ErrorKind::input, "--fail-on {}: must be new, continuing or any", out.fail_on);
  if (!out.git.empty() && !kernel_request().source.empty())
    fail(ErrorKind::input, "--git and KERNEL_SRC both name a kernel: use only one");
  if (out.starts_plan && (out.action == "build" || !(out.git + out.base + out.table).empty()))
    fail(ErrorKind::input,
         "--plan runs LEGS on this checkout's builds: omit build, --git, --baseline and --table");
  if (out.compares_in_build && out.action != "build")
    fail(ErrorKind::input, "--compare-accelerators: only the action build takes this option: omit it");
  if (!out.export_dir.empty() && fs::exists(out.export_dir))
    fail(ErrorKind::input, "--export {}: already exists: name a new directory", out.export_dir);
  out.dir = fs::weakly_canonical(
      fs::absolute(dir.empty() ? default_results_dir(repository_root()) / "nightly" : fs::path(dir)));
  return out;
}

}  // namespace o2lab
