// SPDX-License-Identifier: GPL-2.0-or-later
// Checks that the records in cases/bugs excuse their own findings, and no similar ones.
#include <gtest/gtest.h>

#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "base/text/pattern.h"
#include "bugs/bug_matches.h"
#include "bugs/toml_entries.h"
#include "judge/volume/gfs2_check.h"

namespace o2lab::shipped_symptoms_test {

/// The keys of a sample are described in testdata/symptoms.toml. `from` is replaced by `to` in its texts.
bool is_excused(const toml::table& sample, const std::string& from = "", const std::string& to = "") {
  const auto text_at = [&](const char* key) {
    std::string text = optional_string(sample, key, "sample");
    const size_t at = text.rfind(from);
    return at == std::string::npos ? text : text.replace(at, from.size(), to);
  };
  const std::vector<Bug> bugs{
      load_bug(repository_root(), required_string(sample, "bug", "sample"), BugReferences::unchecked)};
  const std::string name = sample.contains("case") ? text_at("case") : bugs.front().case_name;
  CaseResult result;
  result.suite = name.substr(0, name.find('.'));
  result.name = name.substr(name.find('.') + 1);
  result.verdict = Verdict::fail;
  result.dir = ".";
  result.messages = {{.text = text_at("text"),
                      .kind = sample.contains("audit") ? FindingKind::audit : FindingKind::check,
                      .audit = optional_string(sample, "audit", "sample")}};
  const TemporaryDir run(fs::temp_directory_path());
  write_file(run.path() / "node1.console", text_at("console"));
  return unexplained_findings(symptoms_of(match_bugs(bugs, result, run.path())), result).empty();
}

TEST(ShippedSymptoms, ExcuseTheRecordedFindingButNoOtherDamage) {
  const auto samples = read_toml_entries(repository_root() / "runner/testdata/symptoms.toml", "finding");
  ASSERT_FALSE(samples.empty());
  for (const toml::node& node : samples) {
    const toml::table& sample = *node.as_table();
    const std::string bug = required_string(sample, "bug", "sample");
    EXPECT_TRUE(is_excused(sample)) << bug;
    ASSERT_TRUE(sample["other"].is_table()) << bug;
    for (const auto& [from, to] : *sample["other"].as_table())
      EXPECT_FALSE(is_excused(sample, std::string(from.str()), to.value_or(""))) << bug << ": " << from.str();
  }
}

bool is_retried(const std::string& bug, const Finding& finding, const std::string& console) {
  CaseResult result;
  result.suite = "Power";
  result.name = "Any";
  result.verdict = Verdict::fail;
  result.dir = ".";
  result.messages = {finding};
  const TemporaryDir run(fs::temp_directory_path());
  write_file(run.path() / "node1.console", console);
  const std::vector<Bug> bugs{load_bug(repository_root(), bug, BugReferences::unchecked)};
  return match_known_race(bugs, result, run.path()) != nullptr;
}

TEST(ShippedSymptoms, RetryOneRevivedInodeButNoLargerLeak) {
  const auto retries = [](const std::string& fsck_output) {
    return is_retried("gfs2-crash-revives-old-inode",
                      {.text = "fsck.gfs2 -n: exit 4: " + parse_fsck_gfs2_output(fsck_output, false).damage,
                       .kind = FindingKind::audit,
                       .audit = "fsck_clean",
                       .of_data = true},
                      "gfs2: fsid=lab:volume0.1: jid=0: Replaying journal...0x1 to 0x9\n");
  };
  const std::string one =
      "Found unlinked inode at 18543 (0x486f)\nUnlinked inode has zero size\nUnlinked inode left unlinked\n";
  EXPECT_TRUE(retries(one));
  EXPECT_FALSE(retries(one + "Found unlinked inode at 18544 (0x4870)\n"));
  EXPECT_FALSE(retries(one + "Link count inconsistent for inode 18540 (0x486c) has 5 but fsck found 2.\n"));
}

TEST(ShippedSymptoms, RetryAnOvertakenReplayButNoUnreadableJournal) {
  const std::string error =
      "gfs2: fsid=lab:volume0.0: fatal: filesystem consistency error - function = gfs2_make_fs_rw, file = fs/gfs2/super.c\n";
  const auto retries = [&](const std::string& line) {
    return is_retried("gfs2-mount-overtakes-replay", {.text = error, .kind = FindingKind::kernel_report},
                      "gfs2: fsid=lab:volume0.0: jid=0: Journal replayed in 90ms\n" + error + line);
  };
  EXPECT_TRUE(retries("gfs2: fsid=lab:volume0.0: can't make FS RW: -5\n"));
  EXPECT_FALSE(retries("gfs2: fsid=lab:volume0.0: can't make FS RW: -12\n"));
  EXPECT_FALSE(retries("I/O error, dev sda, sector 88 op 0x0:(READ) flags 0x0 phys_seg 1 prio class 2\n"));
}

TEST(ShippedSymptoms, RetryARepeatedLogHeaderOnlyAfterAnOvertakenReplay) {
  const auto retries = [](const std::string& damage, const std::string& console) {
    return is_retried("gfs2-mount-overtakes-replay",
                      {.text = "audit fsck_clean: shared1.img: fsck.gfs2 -y on a copy: " + damage,
                       .kind = FindingKind::audit,
                       .audit = "fsck_clean",
                       .of_data = true},
                      "gfs2: fsid=lab:volume0.0: jid=0: Journal replayed in 54ms\n" + console);
  };
  const std::string header = "Journal block 1638 (0x666): sequence no. 0x811 out of order.",
                    error = "fatal: filesystem consistency error - function = gfs2_make_fs_rw, file =\n";
  EXPECT_TRUE(retries(header, error));
  EXPECT_FALSE(retries(header, ""));
  EXPECT_FALSE(retries("Link count inconsistent for inode 18540 (0x486c) has 5 but fsck found 2.", error));
}

// Any change above such a line would turn a known bug into a new failure.
TEST(ShippedSymptoms, NameNoLineOfASourceFile) {
  const Pattern line_number(R"(line = [0-9]|\.[ch]:[0-9])");
  const std::vector<Bug> bugs = load_valid_bugs(repository_root());
  ASSERT_FALSE(bugs.empty());
  for (const Bug& bug : bugs) {
    std::vector<std::string> patterns{bug.symptom.console_regex, bug.symptom.finding_regex};
    for (const FurtherSymptom& one : bug.further_symptoms) {
      patterns.insert(patterns.end(), {one.symptom.console_regex, one.symptom.finding_regex});
      patterns.insert(patterns.end(), one.log_regexes.begin(), one.log_regexes.end());
    }
    for (const FuzzPredicate& one : bug.fuzz_predicates) patterns.push_back(one.detail);
    for (const std::string& pattern : patterns)
      EXPECT_FALSE(line_number.find_first(pattern)) << bug.id << ": " << pattern;
  }
}

}  // namespace o2lab::shipped_symptoms_test
