// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/text/subjects.h"

#include <array>

#include "base/text/strings.h"

namespace o2lab {
namespace {

struct SubjectRow {
  const char* title;
  const char* suite_prefixes;
};

/// The longest prefix decides.
constexpr std::array kSubjects{
    SubjectRow{"Heartbeat", "Heartbeat Disk Tools"},
    SubjectRow{
        "Membership",
        "Membership Agent Backends Controld Debugfs Events LateLinks Maps Mixed ModeGuard Mount Servers Walk"},
    SubjectRow{"Failover",
               "Failover Dlm FileRecovery Locking Power Recovery Remastering Scenario SpaceRecovery Sweep "
               "Trigger Workload"},
    SubjectRow{"Fencing", "Fencing DiskError Nemesis Network NodeDeath NodePause Quorum"},
    SubjectRow{"File system and storage",
               "Allocation Cost Entry ExtentTrees File Fuzz Gfs2 Layout Lvm Multipath Shared Storage Sync"},
    SubjectRow{"Self-tests of o2lab", "Audit Checkpoint NodeClock NodeSetup Reports Requirements"},
};

}  // namespace

CaseSubject subject_of_suite(const std::string& suite) {
  CaseSubject out{kSubjects.size(), suite};
  size_t longest = 0;
  for (size_t rank = 0; rank < kSubjects.size(); ++rank)
    for (const std::string& prefix : split_words(kSubjects.at(rank).suite_prefixes))
      if (prefix.size() > longest && suite.starts_with(prefix)) {
        longest = prefix.size();
        out = {rank, kSubjects.at(rank).title};
      }
  return out;
}

}  // namespace o2lab
