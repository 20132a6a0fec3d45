// SPDX-License-Identifier: GPL-2.0-or-later
#include "campaign/fuzz_case.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "base/text/count_text.h"
#include "bugs/kernel_bugs.h"
#include "campaign/bug_folder.h"
#include "judge/bug_effects.h"

namespace o2lab {

namespace {

/// Keeps findings/ of a case up to date, so that an interruption or a kill loses no finding.
class FindingFolders {
 public:
  explicit FindingFolders(Lab& lab) : lab_(lab) {}

  /// The folder of a suspect goes when the suspect is shrunk, or turns out to be a known bug.
  void update(const std::vector<ShrunkFinding>& findings) {
    std::map<fs::path, bool> before = std::exchange(is_shrunk_by_dir_, {});
    for (const ShrunkFinding& one : findings) {
      const fs::path dir = dir_of(one);
      if (!is_shrunk_by_dir_.emplace(dir, one.is_reproducible).second) continue;
      if (const auto old = before.extract(dir); !old || old.mapped() != one.is_reproducible)
        write_bug_folder(
            dir,
            {.name = name_of(one),
             .shrunk = one,
             .run_options = options_for_fuzz_script(name_of(lab_.cluster().plan().accel), lab_.spec())},
            lab_.node(1).kernel(), "");
    }
    for (const auto& [dir, is_shrunk] : before) fs::remove_all(dir);
  }

  void fail_case(const std::vector<ShrunkFinding>& findings) {
    for (const ShrunkFinding& one : findings)
      lab_.fail_with_data_corruption(fmt::format("{}\n{}reproducer: {}", one.finding.text(),
                                                 one.is_reproducible ? text_of(one.program) : "",
                                                 (dir_of(one) / "steps.sh").native()));
    update(findings);
  }

 private:
  fs::path dir_of(const ShrunkFinding& one) const {
    return lab_.cluster().plan().log_dir / "findings" / name_of(one);
  }

  Lab& lab_;
  std::map<fs::path, bool> is_shrunk_by_dir_;
};

}  // namespace

std::vector<ShrunkFinding> findings_so_far(const FuzzJob& job) {
  std::vector<ShrunkFinding> out = job.shrunk;
  for (const FuzzSuspect& suspect : job.suspects)
    if (std::ranges::none_of(job.known, [&](const KnownFuzzBug& one) {
          return one.matches(suspect.program, suspect.finding);
        }))
      out.push_back({suspect.history, suspect.finding});
  return out;
}

int run_fuzz_job_with_restarts(FuzzTarget& target, FuzzJob& job, const FuzzSearchOptions& options,
                               const std::function<void()>& restart_nodes) {
  int restarts = 0;
  for (int without_progress = 0; without_progress < kMaxFuzzRestarts; ++restarts) {
    const int64_t first_volume = job.next_volume;
    run_fuzz_job(target, job, options);
    without_progress = job.next_volume == first_volume ? without_progress + 1 : 0;
    if (target.is_usable() || std::ranges::any_of(job.suspects, &FuzzSuspect::ends_lab)) break;
    const HostClock::time_point start = HostClock::now();
    restart_nodes();
    job.counters.search_seconds += to_seconds(HostClock::now() - start);
  }
  return restarts;
}

void fuzz_in_case(Lab& lab, const FuzzCaseLimits& limits, FuzzSearchOptions options) {
  const std::vector<Bug> bugs = possible_bugs_of(lab);
  FuzzJob job{.file_system = lab.spec().file_system,
              .seed = limits.seed,
              .end_volume = limits.volumes,
              .seconds = to_seconds(limits.host_time),
              .known = known_fuzz_bugs_of(bugs)};
  job.known.insert(job.known.end(), limits.ignored.begin(), limits.ignored.end());
  options.always_avoids_known_crashes = true;  // each one costs a boot of all nodes
  FindingFolders folders(lab);
  options.on_progress = [&](const std::string& text) {
    lab.record().set_step(text);
    folders.update(findings_so_far(job));
  };
  // Kernel reports become findings of the job, which tells the known ones apart.
  lab.record().tolerate_reports("");
  LabFuzzTarget target(lab);
  int restarts = 0;
  try {
    restarts = run_fuzz_job_with_restarts(target, job, options, [&] {
      lab.step("restart the nodes after a known bug");
      target.restart_nodes();
    });
    // Nodes that a finding has left unusable go on reporting its consequences.
    if (target.is_usable()) {
      lab.record().stop_tolerating_reports("");
      target.fail_case_for_late_reports();
    }
    target.leave_clean_volume();
  } catch (const Error&) {
    folders.fail_case(findings_so_far(job));
    throw;
  }
  for (const FuzzSuspect& suspect : job.suspects) job.shrunk.push_back({suspect.history, suspect.finding});
  folders.fail_case(job.shrunk);
  for (const Bug& bug : bugs) {
    if (job.counters.avoided.contains(bug.id)) lab.record().note_known_bug(bug.id, bug_effect::kAvoided);
    if (job.counters.hits.contains(bug.id)) lab.record().note_known_bug(bug.id, bug_effect::kExcused);
  }
  std::vector<std::string> hits;
  for (const auto& [bug, count] : job.counters.hits) hits.push_back(fmt::format("{} ({})", bug, count));
  if (restarts > 0)
    lab.record().warn(
        {fmt::format("known bugs have taken nodes down {} in {} volumes; all recognised findings: {}",
                     format_count_with_noun(restarts, "time"), job.counters.volumes, fmt::join(hits, ", "))});
  if (job.shrunk.empty() && job.counters.programs == 0)
    lab.record().fail(FailureClass::expectation,
                      fmt::format("no program has run, because of known bugs: {}", fmt::join(hits, ", ")));
  for (const auto& [key, value] : job.counters.metrics()) lab.record().add_metric(key, value);
}

}  // namespace o2lab
