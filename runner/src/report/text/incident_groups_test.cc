// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/text/incident_groups.h"

#include <gmock/gmock.h>

namespace o2lab {
namespace incident_groups_test {

using enum FailoverPhase;

class FailoverTable : public testing::Test {
 protected:
  FailoverTable() { run_.topology = "set-up"; }

  Incident& add(const char* fault, Duration detected, std::optional<Duration> recovered) {
    Incident& incident = run_.cases.emplace_back().incidents.emplace_back();
    run_.cases.back().verdict = Verdict::pass;
    incident.fault_name = fault;
    incident.fault_at = 0s;
    incident.phase(detection) = {0s, detected};
    incident.phase(lock_recovery) = {detected, recovered};
    return incident;
  }
  /// Returns the lines after the heading and the set-up.
  std::vector<std::string> rows() const {
    const std::vector<std::string> lines = incident_summary_lines(run_);
    return lines.empty() ? lines : std::vector(lines.begin() + 3, lines.end());
  }

  RunResult run_;
};

TEST_F(FailoverTable, RowIsOneFailoverOfOneFault) {
  add("kill", 60s, 69s);
  add("kill", 61s, 62s);
  add("kill", 63s, 65s);
  add("reset-connections", 8s, 9s);
  EXPECT_THAT(
      incident_summary_lines(run_),
      testing::ElementsAre("seconds                          lock journal     first median longest",
                           "by fault     fence detection recovery  replay operation  total   total", "set-up",
                           " 3 kill          -     63.00     2.00       -         -  65.00   69.00",
                           " 1 reset-connections",
                           "                 -      8.00     1.00       -         -   9.00    9.00"));
}

TEST_F(FailoverTable, PrintedPhasesAddUpDespiteRoundingAndOverlaps) {
  Incident& incident = add("disk-hang", 2008ms, 3012ms);
  incident.phase(fence) = {0s, 1004ms};
  incident.phase(journal_replay) = {2500ms, 2900ms};
  incident.phase(first_operation) = {0s, 4016ms};
  EXPECT_EQ(rows().at(0), " 1 disk-hang  1.00      1.01     1.00    0.00      1.01   4.02    4.02");
}

TEST_F(FailoverTable, FitsIntoEightyColumnsBehindItsLabel) {
  add("power-down", 600s, 999s);
  for (const std::string& line : incident_summary_lines(run_)) EXPECT_LE(line.size(), 70U) << line;
}

TEST_F(FailoverTable, PhaseWithoutEndSaysSo) {
  add("kill", 60s, std::nullopt);
  EXPECT_EQ(rows().at(0), " 1 kill          -     60.00   no end       -         - no end  no end");
  add("kill", 60s, 61s);
  EXPECT_EQ(rows().at(0), " 2 kill          -     60.00     1.00       -         -  61.00  no end");
}

TEST_F(FailoverTable, OmitsDeathsWithoutATakeover) {
  add("kill", 60s, 61s).phase(lock_recovery) = {};
  add("kill", 60s, 61s).phase(lock_recovery).evidence = "node1: o2dlm: End recovery on domain mine";
  add("kill", 60s, std::nullopt).was_cut_short = true;
  EXPECT_THAT(rows(), testing::IsEmpty());
  run_.cases.back().verdict = Verdict::fail;
  EXPECT_EQ(rows().size(), 1U);
}

}  // namespace incident_groups_test
}  // namespace o2lab
