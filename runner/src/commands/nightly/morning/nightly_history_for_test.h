// SPDX-License-Identifier: GPL-2.0-or-later
// Test helper that builds a history of nightly runs.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "commands/nightly/morning/nightly_report.h"

namespace o2lab {

/// Builds a history for tests. The run with the highest number is tonight's.
class NightlyHistory {
 public:
  /// Adds results of a case on the kernel `hash`. `letters` has one letter per run, oldest first: p passed, F
  /// failed, E error, S skipped, - not run.
  NightlyHistory& add_verdicts(const std::string& name, const std::string& letters,
                               const std::string& hash = "k1") {
    for (size_t run = 0; run < letters.size(); ++run)
      if (letters[run] != '-') add_result(name, static_cast<int>(run), letters[run], 10, hash);
    return *this;
  }
  /// Adds passed results with these durations, one per run.
  NightlyHistory& add_durations(const std::string& name, const std::vector<double>& seconds) {
    for (size_t run = 0; run < seconds.size(); ++run)
      add_result(name, static_cast<int>(run), 'p', seconds[run]);
    return *this;
  }
  StoredCase& add_result(const std::string& name, int run, char letter, double seconds = 10,
                         const std::string& hash = "k1") {
    StoredCase one;
    one.name = name;
    one.has_details = true;
    one.run_id = fmt::format("run{:02}", run);
    one.run_start_time = fmt::format("2026-11-{:02}T01:00:00.000Z", run + 1);
    one.started_ns = int64_t{run} * 24 * 3600 * 1'000'000'000;
    one.flavour = "lab";
    one.topology = kTopologyPerCase;
    one.qemu_accelerator = "tcg";
    one.kernel_hash = hash;
    one.case_dir = "cases/" + name;
    one.verdict = letter == 'p' ? "pass" : letter == 'F' ? "fail" : letter == 'E' ? "error" : "skip";
    one.duration = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
    last_run_ = std::max(last_run_, run);
    results_.push_back(std::move(one));
    return results_.back();
  }
  NightlyReport build_report(const std::vector<FirstSeenKernelReport>& seen = {}) const {
    std::vector<StoredCase> tonight, earlier;
    const std::string night = fmt::format("run{:02}", last_run_);
    for (const StoredCase& one : results_) (one.run_id == night ? tonight : earlier).push_back(one);
    std::stable_sort(earlier.begin(), earlier.end(),
                     [](const StoredCase& a, const StoredCase& b) { return a.started_ns < b.started_ns; });
    StoredRun run;
    run.id = night;
    run.started_ns = tonight.empty() ? 0 : tonight.front().started_ns;
    return build_nightly_report({run}, tonight, earlier, seen);
  }

 private:
  std::vector<StoredCase> results_;
  int last_run_ = 0;
};

}  // namespace o2lab
