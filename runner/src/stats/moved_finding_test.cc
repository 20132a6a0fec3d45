// SPDX-License-Identifier: GPL-2.0-or-later
#include "stats/moved_finding.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "base/files/temporary_dir.h"
#include "base/text/strings.h"
#include "stats/new_findings.h"

namespace o2lab::moved_finding_test {

/// Returns the result of a script in which this line fails without output.
StoredCase failure_at(int line, const std::string& script) {
  const TemporaryDir dir(fs::path(testing::TempDir()) / fmt::format("o2lab-moved-finding-{}", ::getuid()));
  write_file(dir.path() / "steps.sh", script);
  CaseResult result;
  result.verdict = Verdict::fail;
  result.messages = {{.text = fmt::format("steps.sh:{}: {} failed", line,
                                          split_lines(script).at(static_cast<size_t>(line) - 1)),
                      .file = dir.path() / "steps.sh",
                      .line = line,
                      .kind = FindingKind::check,
                      .seen = "exit 1"}};
  StoredCase out;
  out.run_id = std::to_string(line);
  out.verdict = "fail";
  nlohmann::json(findings_to_store(result)).get_to(out.findings);
  return out;
}

Novelty novelty_after(const StoredCase& earlier, const StoredCase& later) {
  return classify_findings({&earlier}, {&later}).at(0).novelty;
}

TEST(MovedFinding, IsNotNew) {
  EXPECT_EQ(novelty_after(failure_at(1, "test -e a\n"), failure_at(3, "# why\n\ntest -e a\n")),
            Novelty::continuing);
}

TEST(MovedFinding, AnotherLineWithTheSameOutputIsNew) {
  for (const char* script : {"test -e a\ncrash\ntest -e b\n", "test -e a\ncrash\ntest -e a\n",
                             "test -e 4096\ncrash\ntest -e 8192\n"})
    EXPECT_EQ(novelty_after(failure_at(3, script), failure_at(1, script)), Novelty::is_new) << script;
}

TEST(MovedFinding, AnotherLineWithTheSameSummaryIsNew) {
  const std::string script = "test -e $a\ntest -e $b\n";
  StoredFinding first = failure_at(1, script).findings.at(0), second = failure_at(2, script).findings.at(0);
  first.summary = second.summary = "test -e file failed";
  EXPECT_FALSE(is_same_finding(first, second));
}

TEST(MovedFinding, MatchesTheRecordOfAnEarlierRelease) {
  nlohmann::json record = failure_at(1, "false\n").findings.at(0);
  record.erase("source_line");
  EXPECT_TRUE(is_same_finding(record.get<StoredFinding>(), failure_at(2, "true\nfalse\n").findings.at(0)));
}

}  // namespace o2lab::moved_finding_test
