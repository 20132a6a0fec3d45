// SPDX-License-Identifier: GPL-2.0-or-later
#include "runner/mutants/driver.h"

#include <fcntl.h>
#include <fmt/ranges.h>
#include <sys/file.h>

#include <algorithm>

#include "base/process/process.h"
#include "base/process/signals.h"
#include "base/text/parse_json.h"
#include "base/text/pattern.h"
#include "worker/mutant_switch.h"

namespace o2lab::mutants {

NLOHMANN_JSON_SERIALIZE_ENUM(Outcome, {{Outcome::inconclusive, "inconclusive"},
                                       {Outcome::passed, "passed"},
                                       {Outcome::failed, "failed"}})
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Experiment, case_name, seed, mutants, from_load, outcome, acted, finding,
                                   dir)

namespace {

std::vector<CaseRun> read_baseline(const DriverOptions& options) {
  std::vector<CaseRun> out;
  for (const fs::path& dir : options.baselines)
    for (const CaseRun& one : read_case_runs(dir)) {
      const auto matches = [&](const std::string& pattern) { return wildcard_matches(pattern, one.name); };
      if (!options.only.empty() && std::ranges::none_of(options.only, matches)) continue;
      if (one.outcome == Outcome::passed)
        out.push_back(one);
      else
        fmt::print(stderr, "mutants: {} is not used, because it has not passed without mutants\n", one.name);
    }
  if (out.empty()) fail(ErrorKind::input, "no selected case has passed on patched@mutants in these runs");
  return out;
}

class Driver {
 public:
  explicit Driver(const DriverOptions& options)
      : options_(options), baseline_(read_baseline(options)), planner_(options.plan, baseline_) {
    fs::create_directories(options.state_dir);
    lock_ = UniqueFd(::open(options.state_dir.c_str(), O_RDONLY | O_CLOEXEC));
    if (::flock(lock_.get(), LOCK_EX | LOCK_NB) != 0)
      fail(ErrorKind::input, "{}: another measurement uses this directory: choose one with --state",
           options.state_dir.native());
    for (const std::string& line : split_lines(read_file_or_empty(journal_file()))) {
      const nlohmann::json entry = try_parse_json(line);
      if (!entry.is_object())
        fail(ErrorKind::input, "{}: remove this invalid line: {}", journal_file().native(), line);
      planner_.record(entry.get<Experiment>());
    }
  }
  ~Driver() {
    for (Job& job : jobs_) job.process.stop(30s);
  }

  void run() {
    const StopSignalHandler signals;
    const Deadline budget = Deadline::in_host_time(std::chrono::seconds(options_.budget_seconds.value_or(0)));
    while (!signals.stop().raised()) {
      const bool may_start =
          std::ssize(jobs_) < options_.jobs && !(options_.budget_seconds && budget.passed());
      if (const auto next = may_start ? planner_.start_next() : std::nullopt)
        start(*next);
      else if (jobs_.empty())
        return;
      else
        finish_one(signals.stop());
    }
  }

  int print_table() const {
    std::map<std::string, size_t> totals;
    for (const int mutant : options_.plan.mutants) {
      const auto [status, evidence] = planner_.status_of(mutant);
      ++totals[status];
      fmt::print("{:3}  {:11}  {}\n", mutant, status, evidence);
    }
    fmt::print("{} caught, {} survived, {} not reached, {} undecided\n", totals["caught"], totals["survived"],
               totals["not reached"], totals["undecided"]);
    return totals["caught"] == options_.plan.mutants.size() ? 0 : 1;
  }

 private:
  struct Job {
    Experiment experiment;
    Process process;
  };

  fs::path journal_file() const { return options_.state_dir / "journal.jsonl"; }

  void start(Experiment experiment) {
    int number = 0;
    do {
      experiment.dir = fmt::format("run{}", ++number);
    } while (!fs::create_directory(options_.state_dir / experiment.dir));
    const fs::path dir = options_.state_dir / experiment.dir;
    Process::Options command;
    command.argv = {options_.program, "run", experiment.case_name, "--seed", std::to_string(experiment.seed),
                    "--results",      dir};
    for (const std::string& word :
         split_words("--kernel patched@mutants --selection all --jobs 1 --shrink 0 --bundles 0"))
      command.argv.push_back(word);
    command.env = {{kMutantsVariable, fmt::format("{}", fmt::join(experiment.mutants, ","))},
                   {kMutantsFromLoadVariable, experiment.from_load ? "yes" : ""},
                   {"O2LAB_KEEP_BUILDS", "yes"}};
    command.out = dir / "log";
    jobs_.push_back({std::move(experiment), Process::start(command)});
  }

  void finish_one(const StopFd& stop) {
    while (!stop.raised())
      for (auto job = jobs_.begin(); job != jobs_.end(); ++job)
        if (job->process.wait(Deadline::in_host_time(100ms))) {
          record(job->experiment);
          jobs_.erase(job);
          return;
        }
  }

  void record(Experiment done) {
    const fs::path dir = options_.state_dir / done.dir;
    const auto runs =
        fs::exists(dir / "latest/results.json") ? read_case_runs(dir / "latest") : std::vector<CaseRun>();
    const auto run = std::ranges::find(runs, done.case_name, &CaseRun::name);
    if (run == runs.end())
      fail(ErrorKind::environment, "{} has not run: see {}/log", done.case_name, dir.native());
    if (run->kernel_hash != std::ranges::find(baseline_, done.case_name, &CaseRun::name)->kernel_hash)
      fail(ErrorKind::input, "patched@mutants has changed since the run without mutants: repeat that run");
    done.outcome = run->outcome;
    done.finding = run->finding;
    for (const int mutant : done.mutants)
      if (run->reached.contains(mutant)) done.acted.insert(mutant);
    const nlohmann::json entry = done;
    write_file(journal_file(), read_file_or_empty(journal_file()) + entry.dump() + '\n');
    planner_.record(done);
    fmt::print(stderr, "{}: {} with {}{}: {}\n", done.dir, done.case_name, fmt::join(done.mutants, ","),
               done.from_load ? " from load" : "", entry.value("outcome", ""));
  }

  const DriverOptions& options_;
  std::vector<CaseRun> baseline_;
  Planner planner_;
  UniqueFd lock_;
  std::list<Job> jobs_;
};

}  // namespace

int measure(const DriverOptions& options) {
  Driver driver(options);
  driver.run();
  return driver.print_table();
}

}  // namespace o2lab::mutants
