// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/lockdep_reports.h"

#include <gtest/gtest.h>

#include "base/files/paths.h"
#include "base/text/pattern.h"

namespace o2lab::lockdep_reports_test {

std::string stored_report(const std::string& id) {
  return read_file(repository_root() / "runner/testdata/triage" / (id + ".log"));
}

std::string tolerated_bug(const std::string& report, const std::string& case_name = "Any.Case") {
  static const std::vector<Bug> shipped = load_valid_bugs(repository_root());
  const std::vector<Bug> bugs = lockdep_bugs_tolerated_in(case_name, shipped);
  const Bug* bug = bug_of_report(bugs, report);
  return bug != nullptr ? bug->id : "";
}

TEST(KnownLockdepReport, IsToleratedOnlyWithItsOwnLocksAndCallers) {
  for (const auto& [id, word] :
       {std::pair("umount-lock-cycle", "configfs_depend_item"), std::pair("mmap-lock-cycle", "sk_lock"),
        std::pair("link-lockdep", "ocfs2_link"), std::pair("move-lockdep", "global_bitmap"),
        std::pair("fiemap-lockdep", "ocfs2_fiemap"), std::pair("aio-lockdep", "Write/Read"),
        std::pair("region-pin-lock-cycle", "configfs_depend_item")}) {
    EXPECT_EQ(tolerated_bug(stored_report(id)), id);
    EXPECT_EQ(tolerated_bug(Pattern(word).replace_all(stored_report(id), "other")), "") << id;
  }
}

TEST(KnownLockdepReport, FailsItsOwnReproducer) {
  EXPECT_EQ(tolerated_bug(stored_report("link-lockdep"), "Bug.LinkLockdep"), "");
}

TEST(KnownLockdepReport, IsNoCrashOfAnotherKnownBug) {
  EXPECT_EQ(tolerated_bug("kernel BUG at dlmmaster.c:1!\nRIP: 0010:dlm_deref_lockres_handler+0x1/0x2\n"), "");
}

}  // namespace o2lab::lockdep_reports_test
