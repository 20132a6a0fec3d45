// SPDX-License-Identifier: GPL-2.0-or-later
// o2lab repro: runs a reported bug on the kernel that has it, and on the one that does not.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "base/error.h"
#include "bugs/bug_kernel.h"
#include "caseapi/case_spec.h"
#include "cli/command.h"
#include "cli/make_ready.h"
#include "cli/unpatched_hint.h"
#include "commands/repro/repro_bundle.h"
#include "commands/repro/repro_each.h"
#include "commands/repro/repro_trial.h"
#include "kernel/builds.h"
#include "kernel/kernel_builder.h"
#include "kernel/kernel_ref.h"
#include "report/json.h"
#include "report/setup_text.h"
#include "report/stored_runs.h"
#include "report/text.h"
#include "run/first_lines.h"
#include "run/run_trials.h"
#include "worker/lab_context.h"

namespace o2lab {

namespace {

struct ReproOptions {
  std::vector<std::string> patterns;  ///< bugs, or one bundle
  RunOptions run = default_run_options();
  bool all = false;
  bool both = false;       ///< also run the kernel without the bug
  std::string bug_kernel;  ///< flavour; empty: the first that bug.toml names
  int bug_runs = 0;        ///< 0: until the bug shows
  int jobs = 1;
};

const char* side(bool bad) {
  return bad ? "bad" : "good";
}

std::string link_of(const Bug& bug, const std::string& flavour, bool bad) {
  return KernelRef(flavour).for_bug(bug.id, bad).name();
}

/// Reproduces one bug, from building its kernels to the answer.
class Repro : public Strategy {
 public:
  Repro(const ReproOptions& options, const StopFd& stop, const Bug& bug, bool both)
      : options_(options),
        stop_(stop),
        flavour_(options.bug_kernel.empty() ? bug.kernels.front() : options.bug_kernel),
        trial_(bug_on_kernel(bug, flavour_), both, options.bug_runs),
        most_(options.bug_runs > 0 ? options.bug_runs : 2 * bug.runs_needed()) {}
  /// Returns the exit code of BugTrial, kInterrupted, or 3 if the lab broke.
  int run();
  const BugTrial& trial() const { return trial_; }

  void begin(WorkerPool& labs) override;
  std::optional<Trial> next(const Trial*) override;
  void take(const Trial& trial, CaseResult& result) override;
  Answer answer(WorkerPool& labs) override;

 private:
  void build_kernels();
  nlohmann::json evidence(bool bad) const;

  const ReproOptions& options_;
  const StopFd& stop_;
  const std::string flavour_;
  BugTrial trial_;
  const int most_;  ///< runs on each kernel
  fs::path run_dir_;
  std::array<KernelBuild, 2> kernels_;  ///< the good and the bad one
  std::array<int, 2> begun_{};          ///< runs on each of them
};

void Repro::build_kernels() {
  const KernelBuilder builder(options_.run.repository, stop_);
  for (const bool bad : {true, false}) {
    if (!bad && !trial_.both()) continue;
    const BugKernel& kernel = bad ? trial_.bug().bad : trial_.bug().good;
    builder.build_modules(
        {build_name_of(trial_.bug(), kernel, flavour_), kernel.series_end, kernel.without, kernel.patches,
         kernel.linux_version.empty() ? trial_.bug().linux_version : kernel.linux_version},
        KernelRef(flavour_).for_bug(trial_.bug().id, bad), stdout);
    kernels_[bad ? 1 : 0] = load_kernel(options_.run.repository, link_of(trial_.bug(), flavour_, bad));
  }
}

void Repro::begin(WorkerPool& labs) {
  std::vector<Trial> trials{{.test = trial_.bug().case_name, .kernel = kernels_[1].flavour}};
  if (trial_.both()) trials.push_back({.test = trial_.bug().case_name, .kernel = kernels_[0].flavour});
  print_first_lines(labs, options_.run, trials);
}

std::optional<Trial> Repro::next(const Trial*) {
  // The order alternates, so that other load on the host affects both kernels alike.
  const bool bad_first = begun_[1] == begun_[0] ? begun_[1] % 2 == 0 : begun_[1] < begun_[0];
  for (const bool bad : {bad_first, !bad_first})
    if (int& begun = begun_[bad ? 1 : 0]; trial_.needs(bad) && begun < most_)
      return Trial{.test = trial_.bug().case_name,
                   .repetition = static_cast<unsigned>(begun++),
                   .kernel = link_of(trial_.bug(), flavour_, bad),
                   .side = bad ? 1 : 0};
  return std::nullopt;
}

void Repro::take(const Trial& trial, CaseResult& result) {
  const bool bad = trial.side != 0;
  const BugTally before = trial_.tally(bad);
  result.name += fmt::format("/{}", side(bad));
  result = trial_.take(bad, std::move(result), run_dir_);
  const BugTally& now = trial_.tally(bad);
  fmt::print("[{:>4}] {:<9} {:>8}  {}\n", side(bad),
             now.shown > before.shown                     ? "shows"
             : now.clean > before.clean                   ? "clean"
             : now.other_failures > before.other_failures ? "otherwise"
                                                          : "lost",
             human(result.waited()), result.messages.empty() ? "" : one_line(result.messages.front().text));
}

/// What `make posting` quotes: the runs on one kernel, and what that was built from. Null if it did not run.
nlohmann::json Repro::evidence(bool bad) const {
  if (!bad && !trial_.both()) return nullptr;
  const KernelBuild& kernel = kernels_[bad ? 1 : 0];
  const BugTally& tally = trial_.tally(bad);
  return {{"kernel", (bad ? trial_.bug().bad : trial_.bug().good).what()},
          {"flavour", flavour_},
          {"description", describe(kernel)},
          {"release", kernel.release},
          {"patches", kernel.info.value("patches", nlohmann::json::array())},
          {"shown", tally.shown},
          {"clean", tally.clean},
          {"other_failures", tally.other_failures}};
}

Strategy::Answer Repro::answer(WorkerPool& labs) {
  if (trial_.sampling() == Sampling::outcome) labs.result().statistics["sampling"] = "outcome";
  const Bug& bug = trial_.bug();
  return {
      .code = trial_.exit_code(),
      .files = {{kReproductionName,
                 dump({{"bug", bug.id}, {"bad", evidence(true)}, {"good", evidence(false)}})}},
      .section = fmt::format("<section><h2>{}</h2><p>{}</p><p>{}</p></section>", html(bug.title),
                             html(fmt::format("{}", fmt::join(bug.source, ", "))), html(trial_.verdict())),
      .summary = false,
      .text = fmt::format("{}run       {}\n{}\n", setup_summary(setup_lines(labs.result())),
                          (run_dir_ / "index.html").native(), trial_.verdict()),
      .remark = trial_.tally(true).shown == 0 && trial_.tally(true).clean > 0
                    ? hint_for_unreproduced_bug(bug, kernels_[1])
                    : ""};
}

int Repro::run() {
  const Bug& bug = trial_.bug();
  fmt::print("o2lab: {}: {}\n", bug.id, bug.title);
  for (const std::string& source : bug.source) fmt::print("  {}\n", source);
  std::fflush(stdout);
  build_kernels();
  RunOptions run_options = options_.run;
  run_options.run_id = new_run_id();
  run_options.flavour = link_of(bug, flavour_, true);
  run_options.bundles = 1;  // enough, as the bug's kernels are built in seconds
  run_dir_ = run_options.results / run_options.run_id;
  return run_trials(*this, run_options, {.labs = options_.jobs}, stop_);
}

/// Lists all bugs. An incomplete one does not hide the others.
int list_bugs(const fs::path& repository) {
  int code = 0;
  for (const std::string& id : bug_ids(repository)) {
    try {
      Bug bug = load_bug(repository, id);
      bug = bug_on_kernel(bug, bug.kernels.front());
      fmt::print("{}\n  {}\n  on {}: {}; not on {}; about {:.3g} % of runs of {} each, by {}\n", id,
                 bug.title, fmt::join(bug.kernels, ", "), bug.bad.what(),
                 bug.has_good ? bug.good.what() : "any that is known", 100 * bug.rate, human(bug.one_run),
                 bug.case_name);
    } catch (const Error& error) {
      fmt::print(stderr, "o2lab: {}\n", error.what());
      code = exit_code(error.kind());
    }
  }
  return code;
}

bool shows_on(const Bug& bug, const std::string& kernel) {
  return kernel.empty() || std::find(bug.kernels.begin(), bug.kernels.end(), kernel) != bug.kernels.end();
}

/// Checks all bugs before the first kernel is built. With --all, an incomplete one does not hide the others.
std::vector<Bug> wanted_bugs(const ReproOptions& options) {
  const fs::path& repository = options.run.repository;
  std::vector<Bug> out;
  for (const std::string& id : options.all ? bug_ids(repository) : options.patterns) {
    try {
      Bug bug = load_bug(repository, id);
      if (shows_on(bug, options.bug_kernel) || (!options.all && can_run_on(bug, options.bug_kernel)))
        out.push_back(std::move(bug));
      else if (!options.all)
        fail(ErrorKind::input, "--kernel {}: {} shows on {}, says {}", options.bug_kernel, bug.id,
             fmt::join(bug.kernels, ", "), bug.file.native());
    } catch (const Error& error) {
      if (!options.all) throw;
      fmt::print(stderr, "o2lab: left out: {}\n", error.what());
    }
  }
  return out;
}

}  // namespace

static int run_repro(const ReproOptions& options, const StopFd& stop) {
  if (options.patterns.size() == 1 && is_bundle(options.patterns.front()))
    return repro_bundle(options.patterns.front(), options.run,
                        options.bug_runs > 0 ? options.bug_runs : kDefaultBundleRuns, stop);
  if (options.all && !options.patterns.empty())
    fail(ErrorKind::input, "repro: either --all or names, not both");
  if (options.patterns.empty() && !options.all) return list_bugs(options.run.repository);
  const std::vector<Bug> wanted = wanted_bugs(options);
  if (wanted.empty())
    fail(ErrorKind::input, "--kernel {}: no bug of cases/bugs shows on it", options.bug_kernel);
  make_ready(options.run, stop);
  return repro_each(
      wanted,
      [&](const Bug& bug) {
        Repro one(options, stop, bug, options.both || options.all);
        const int code = one.run();
        return ReproAnswer{code, one.trial().verdict()};
      },
      [&] { return stop.raised(); }, stdout);
}

int repro_command(Args& args) {
  ReproOptions options;
  args.add(
      "ID|BUNDLE", options.patterns,
      "Folders of cases/bugs/ (none: list them); or one bundle.tar.zst of a failed case, or the folder it was extracted to");
  args.flag("--all", options.all, "Every bug, each on the kernel that has it and the one that has not");
  args.flag("--both", options.both,
            "Also run the kernel that does not have it, in turns with the one that has");
  args.add(
      "--kernel", options.bug_kernel,
      "A kernel that bug.toml names; default: the first. In place of stock also debian or debian-7.3, Debian's unpatched kernel. With --all: only bugs that name it");
  args.add("--repeat", options.bug_runs,
           "Run N times whatever shows, to measure the rate; default: until the bug shows, at most as "
           "often as gives 99 % at the rate that bug.toml expects (3 times at least); so often the other "
           "kernel "
           "must be clean. Of a bundle: until it fails as it did, at most N times (21)")
      .from(1, 1000000);
  args.add("--jobs", options.jobs, "Run N at a time, each with nodes of its own").from(1, 16).shows_default();
  add_host_options(args, options.run);
  args.add("--seed", options.run.seed, "Seed of everything random; default: from the clock");
  args.footer(
      "cases/bugs/ID/bug.toml says what was reported, how it shows, on which kernel, and by which case;\n"
      "patches beside it make that kernel (a fix taken back, or a fix). Both kernels share one vmlinux, only\n"
      "the modules are built: seconds once `make kernel` was.\n"
      "A bundle is what a failed case leaves: it brings program, kernel, image, topology, seed and faults.\n"
      "The program in it runs on this host, with your rights: use only bundles that you trust.\n"
      "Exit: 0 reproduced (with --both: and the other kernel clean as often as the bug would have shown by), 1 not,\n"
      "3 too few runs came to a verdict.\n"
      "\n"
      "  o2lab repro                          the bugs there are\n"
      "  o2lab repro quorum-lock-softirq --both\n"
      "  o2lab repro results/latest/cases/Suite.Name/bundle.tar.zst\n"
      "  o2lab repro --all --kernel debug     all that show on that flavour; a table at the end");
  if (!args.parse()) return 0;
  load_cases();
  settle(options.run, args.line());
  return supervised([&](const StopFd& stop) { return run_repro(options, stop); });
}

}  // namespace o2lab
