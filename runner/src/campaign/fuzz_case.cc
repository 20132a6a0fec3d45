// SPDX-License-Identifier: GPL-2.0-or-later
#include "campaign/fuzz_case.h"

#include "campaign/bug_folder.h"

namespace o2lab {

void fuzz_in_case(Lab& lab, const FuzzCaseLimits& limits, FuzzSearchOptions options) {
  FuzzJob job{.file_system = lab.spec().file_system,
              .seed = limits.seed,
              .end_volume = limits.volumes,
              .seconds = to_seconds(limits.host_time),
              .known = load_known_fuzz_bugs(default_known_fuzz_bugs_file())};
  job.known.insert(job.known.end(), limits.ignored.begin(), limits.ignored.end());
  options.always_avoids_known_crashes = true;  // a case cannot replace its nodes
  options.on_progress = [&](const std::string& text) { lab.record().set_step(text); };
  // Kernel reports become findings of the job, which tells the known ones apart.
  lab.record().tolerate_reports("");
  LabFuzzTarget target(lab);
  run_fuzz_job(target, job, options);
  target.leave_clean_volume();
  for (const FuzzSuspect& suspect : job.suspects) job.shrunk.push_back({suspect.history, suspect.finding});
  for (const ShrunkFinding& shrunk : job.shrunk) {
    const fs::path dir = lab.cluster().plan().log_dir / "findings" / name_of(shrunk);
    write_bug_folder(dir, {name_of(shrunk), shrunk}, lab.node(1).kernel(), "");
    lab.fail_with_data_corruption(fmt::format("{}\n{}reproducer: {}", shrunk.finding.text(),
                                              shrunk.is_reproducible ? text_of(shrunk.program) : "",
                                              (dir / "steps.sh").native()));
  }
  if (job.shrunk.empty() && !target.is_usable())
    lab.record().fail(FailureClass::expectation,
                      fmt::format("a known bug has taken a node down and ended the search after {} programs",
                                  job.counters.programs));
  lab.record().add_metric("fuzz_programs", static_cast<double>(job.counters.programs));
  lab.record().add_metric("fuzz_calls", static_cast<double>(job.counters.calls));
}

}  // namespace o2lab
