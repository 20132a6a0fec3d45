// SPDX-License-Identifier: GPL-2.0-or-later
// Simulates the default night on 32 CPUs, with the real table, items, estimates of times and HostClaims.
// lab/docs/dev/nightly-scheduler.md lists the assumptions.
#include <gtest/gtest.h>

#include <deque>
#include <list>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "commands/nightly/table/night_items.h"
#include "run/case_times.h"

namespace o2lab::night_simulation_test {

constexpr int kCpus = 32;
constexpr double kTick = 0.2;

// These figures are from lab/docs/dev/benchmarks.md.
constexpr double kCpuSecondsOfModules = 152, kCpuSecondsOfKernel = 18 * 60;
constexpr size_t kPointsOfSweep = 122;
// These are assumed. They keep one CPU busy.
constexpr double kSerialSecondsOfBuild = 70, kSecondsOfCachedBuild = 5, kSecondsOfStart = 2;

struct Work {
  double cpu_seconds;
  HostResources resources = {};
  int cpus = 1;
};

struct Command {
  std::deque<Work> trials;
  std::list<Work> running = {};
  Work start = {kSecondsOfStart};
  int claim = 0;
};

struct Row {
  Configuration configuration;
  std::deque<Work> build;
  std::deque<Command> waiting = {};
  std::list<Command> running = {};
  bool has_had_lab = false;

  bool has_ended() const { return build.empty() && waiting.empty() && running.empty(); }
};

Work trial_of(const Configuration& row, const std::string& item) {
  static const RecordedTimes times(repository_root(), "", "", "");
  static const CaseTimesByName recorded = read_case_times(repository_root());
  const auto found = recorded.find(item.substr(0, item.find('/')));
  CaseSpec spec;
  spec.nodes = found != recorded.end() ? found->second.nodes : 3;
  return {to_seconds(times.duration_for_planning(stored_item_name(row, item))),
          resources_for_case(spec, Topology(), row.kernel())};
}

std::vector<Row> rows_of_default_night() {
  const TemporaryDir dir(testing::TempDir());
  const StopFd stop;
  NightOptions options;
  options.dir = dir.path();
  options.jobs = "auto";
  Night night(options, stop);
  night.table = read_night_table(options);
  night.start(1, "");
  plan_items(night, list_items(night));
  std::vector<Row> rows;
  for (const Configuration& one : night.table) {
    Row& row = rows.emplace_back(Row{one, {{kSecondsOfCachedBuild}}});
    if (one.kind == "suites") continue;  // skipped without SUITES
    for (const std::string& item : planned_items(night, one)) {
      if (one.kind != kCasesKind || row.waiting.empty()) row.waiting.emplace_back();
      std::deque<Work>& trials = row.waiting.back().trials;
      trials.insert(trials.end(), one.kind == "sweep" ? kPointsOfSweep : 1, trial_of(one, item));
    }
  }
  return rows;
}

std::vector<Row> with_new_kernels(std::vector<Row> rows) {
  std::set<std::string> built;
  for (Row& row : rows)
    for (const std::string& name : row.configuration.builds) {
      if (!built.insert((name == "patched" ? "stock" : name) + row.configuration.source()).second) continue;
      row.build.push_back({kSerialSecondsOfBuild});
      if (name == "debug" || name == "kasan") row.build.push_back({kCpuSecondsOfKernel, {}, kCpus});
      if (name == "stock" || name == "patched") row.build.push_back({kCpuSecondsOfModules, {}, kCpus});
    }
  return rows;
}

std::vector<Row> with_slow_self_tests(std::vector<Row> rows) {
  for (Row& row : rows)
    if (item_kind_of(row.configuration).labs == LabUse::unmanaged)
      for (Command& command : row.waiting) command.trials.front().cpu_seconds = 600;
  return rows;
}

class SimulatedNight {
 public:
  /// Without `overlaps`, a row begins when the previous one has ended, and unmanaged items take turns.
  SimulatedNight(std::vector<Row> rows, bool overlaps) : rows_(std::move(rows)), overlaps_(overlaps) {}

  /// Returns the busy fraction of the CPUs.
  double run(const char* title) {
    double seconds = 0, cpu_seconds = 0;
    for (; !std::ranges::all_of(rows_, &Row::has_ended); seconds += kTick) {
      if (seconds > 1e5) fail(ErrorKind::check, "the night does not end");
      active_.clear();
      int rank = 0;
      for (Row& row : rows_) {
        schedule_row(row, rank++);
        if (!row.has_ended() && !(overlaps_ && row.has_had_lab)) break;
      }
      cpu_seconds += execute_one_tick();
    }
    const double busy = cpu_seconds / seconds / kCpus;
    fmt::print("{}, rows {}: {:.0f} min, {:.1f} % busy\n", title, overlaps_ ? "overlap" : "in sequence",
               seconds / 60, busy * 100);
    return busy;
  }

 private:
  double execute_one_tick() {
    double demand = 0, used = 0;
    for (const Work* work : active_) demand += work->cpus;
    for (Work* work : active_) {
      const double part = std::min(work->cpu_seconds, kTick * work->cpus * std::min(1.0, kCpus / demand));
      work->cpu_seconds -= part;
      used += part;
    }
    return used;
  }

  void schedule_row(Row& row, int rank) {
    std::erase_if(row.build, [](const Work& work) { return work.cpu_seconds <= 0; });
    if (!row.build.empty()) return active_.push_back(&row.build.front());
    const LabUse use = item_kind_of(row.configuration).labs;
    row.running.remove_if([&](Command& command) { return !schedule_command(command, use); });
    while (!row.waiting.empty() && (overlaps_ || use != LabUse::unmanaged || row.running.empty())) {
      Command& next = row.waiting.front();
      if (next.claim == 0) next.claim = claims_.add(rank, use);
      if (!claims_.admit_command(next.claim)) break;
      row.running.push_back(std::move(next));
      row.waiting.pop_front();
      row.has_had_lab = true;
    }
  }

  /// Returns false if the command has ended.
  bool schedule_command(Command& command, LabUse use) {
    if (command.start.cpu_seconds > 0) {
      active_.push_back(&command.start);
      return true;
    }
    command.running.remove_if([](const Work& work) { return work.cpu_seconds <= 0; });
    const auto running = [&] {
      RunningTrials sum{static_cast<int>(command.running.size())};
      for (const Work& work : command.running) sum.resources += work.resources;
      return sum;
    };
    const bool is_managed = use != LabUse::unmanaged;
    for (; !command.trials.empty(); command.trials.pop_front()) {
      if (is_managed && !claims_.admit_trial(command.claim, {running(), command.trials.front().resources}))
        break;
      command.running.push_back(command.trials.front());
    }
    if (is_managed && command.trials.empty()) claims_.set_running(command.claim, running());
    for (Work& work : command.running) active_.push_back(&work);
    if (!command.trials.empty() || !command.running.empty()) return true;
    claims_.remove(command.claim);
    return false;
  }

  std::vector<Row> rows_;
  bool overlaps_;
  HostClaims claims_{automatic_worker_count(kCpus, Accel::tcg), host_capacity(kCpus, 128ULL << 30)};
  std::vector<Work*> active_;
};

TEST(NightSimulation, KeepsALargeHostBusy) {
  if (o2lab_program() == fs::canonical("/proc/self/exe"))
    GTEST_SKIP() << "needs O2LAB, which lists the cases";
  const auto busy_fraction = [](const char* title, const std::vector<Row>& rows) {
    const double in_sequence = SimulatedNight(rows, false).run(title),
                 busy = SimulatedNight(rows, true).run(title);
    EXPECT_GT(busy, in_sequence + 0.05) << title;
    return busy;
  };
  const std::vector<Row> rows = rows_of_default_night();
  EXPECT_GE(busy_fraction("cached builds", rows), 0.85);
  EXPECT_GE(busy_fraction("new kernels", with_new_kernels(rows)), 0.85);
  busy_fraction("10 min for each tool and page", with_slow_self_tests(rows));
}

}  // namespace o2lab::night_simulation_test
