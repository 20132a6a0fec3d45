// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/audits/audit_checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <cstring>
#include <fstream>

#include "base/error.h"
#include "base/files/paths.h"
#include "base/files/temporary_dir.h"
#include "base/process/process.h"
#include "disk/debugfs_command.h"
#include "judge/case_record.h"

namespace o2lab {
namespace audit_test {

/// An OCFS2 volume of 64 MiB, made without a cluster.
class AuditFsck : public testing::Test {
 protected:
  AuditFsck() : disk_(dir_.path() / "shared0.img", 64 << 20) {}
  void SetUp() override {
    if (find_program("mkfs.ocfs2").empty()) GTEST_SKIP() << "no mkfs.ocfs2 on this host";
    const ProgramResult made = run_program({"mkfs.ocfs2", "-q", "-F", "-b", "4096", "-C", "4096", "-N", "2",
                                            "-M", "local", disk_.path().native()},
                                           Deadline::in(60s));
    ASSERT_TRUE(made.status.ok()) << made.out;
  }
  /// Sets two bytes in the bitmap of the first cluster group (block 3), so that unused clusters are marked as
  /// used.
  void damage() { put(3 * 4096 + 64 + 1200, "\xff\xff"); }
  void put(uint64_t offset, std::string_view bytes) {
    std::fstream file(disk_.path(), std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(offset));
    file.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  }
  /// struct ocfs2_dir_entry (fs/ocfs2/ocfs2_fs.h).
  void put_entry(uint64_t offset, uint64_t inode, uint16_t length, const std::string& name) {
    std::string bytes(12, '\0');
    std::memcpy(bytes.data(), &inode, 8);
    std::memcpy(bytes.data() + 8, &length, 2);
    bytes[10] = static_cast<char>(name.size());
    bytes[11] = name == ".." ? 2 : 1;
    put(offset, bytes + name);
  }
  template <class Audit>
  std::string found(const Audit& audit) const {
    try {
      audit();
    } catch (const Error& error) {
      EXPECT_EQ(error.kind(), ErrorKind::check);
      return error.what();
    }
    return "";
  }
  const TemporaryDir dir_{fs::temp_directory_path()};
  SharedDisk disk_;
};

TEST_F(AuditFsck, DebugfsReadsAnImageInADirectoryWithASpace) {
  fs::create_directory_symlink(dir_.path(), dir_.path() / "a b");
  const fs::path image = dir_.path() / "a b" / disk_.path().filename();
  EXPECT_THAT(run_program(debugfs_command(image, "debugfs.ocfs2 -R 'ls //' \"$0\""), Deadline::in(60s)).out,
              testing::HasSubstr("journal:0001"));
}

TEST_F(AuditFsck, FindsDamageAlthoughFsckExitsWithZero) {
  EXPECT_EQ(check_volume(disk_.path()).damage, "");
  damage();
  EXPECT_THAT(check_volume(disk_.path()).damage, testing::HasSubstr("[CLUSTER_ALLOC_BIT] Cluster 960"));
}

VolumeCheckResult check_when_fsck_aborts_after(const std::string& line, const fs::path& dir,
                                               const fs::path& image) {
  const fs::path fsck = dir / "fsck.ocfs2";
  write_file(fsck, "#!/bin/sh\necho '" + line + "'\necho 'Assertion failed' >&2\nexit 8\n");
  fs::permissions(fsck, fs::perms::owner_all);
  const char* path = std::getenv("PATH");
  const std::string old_path = path == nullptr ? "" : path;
  ::setenv("PATH", (dir.native() + ":" + old_path).c_str(), 1);
  VolumeCheckResult result = check_volume(image);
  ::setenv("PATH", old_path.c_str(), 1);
  return result;
}

TEST_F(AuditFsck, ReportsAnAbortBesideTheDamage) {
  const VolumeCheckResult result =
      check_when_fsck_aborts_after("[INODE_COUNT] Inode 523", dir_.path(), disk_.path());
  EXPECT_THAT(result.damage,
              testing::HasSubstr("[INODE_COUNT] Inode 523\n[CHECK_ABORTED] fsck.ocfs2 ended early: exit 8"));
  EXPECT_THAT(result.damage, testing::Not(testing::HasSubstr("Assertion failed")));
  EXPECT_THAT(result.last_fsck_lines, testing::EndsWith("Assertion failed"));
}

TEST_F(AuditFsck, DoesNotBlameAnAbortOnAFalsePositive) {
  const std::string damage =
      check_when_fsck_aborts_after("[INODE_ORPHANED] Inode 523", dir_.path(), disk_.path()).damage;
  EXPECT_THAT(damage, testing::HasSubstr("Assertion failed"));
  EXPECT_THAT(damage, testing::Not(testing::HasSubstr("INODE_ORPHANED")));
}

TEST_F(AuditFsck, FindsOrphanedFile) {
  EXPECT_EQ(check_volume(disk_.path()).orphans, "");
  const std::string listing =
      run_program({"debugfs.ocfs2", "-R", "ls -l //", disk_.path()}, Deadline::in(60s)).out;
  uint64_t orphan_dir = 0, file = 0;
  for (const auto& [inode, name] : parse_system_directory_listing(listing)) {
    if (name == "orphan_dir:0001") orphan_dir = inode;
    if (name == "slot_map") file = inode;
  }
  // The directory is stored inline in its inode: its entries start after the header of id2.i_data, and ".."
  // takes the rest.
  put_entry(orphan_dir * 4096 + 200 + 16, orphan_dir, 16, "..");
  put_entry(orphan_dir * 4096 + 200 + 32, file, 3896 - 32, "0000000000000009");
  EXPECT_EQ(check_volume(disk_.path()).orphans,
            fmt::format("shared0.img: orphan_dir:0001 has inode {} of 4096 bytes\n", file));
}

TEST_F(AuditFsck, FindsJournalThatNobodyReplayed) {
  EXPECT_TRUE(check_volume(disk_.path()).dirty_journals.empty());
  for (const auto& [inode, name] : parse_system_directory_listing(
           run_program({"debugfs.ocfs2", "-R", "ls -l //", disk_.path()}, Deadline::in(60s)).out))
    if (name == "journal:0001") put(inode * 4096 + 0xB8, "\x01");  // id1.journal1.ij_flags
  EXPECT_EQ(dirty_journals(disk_.path()), std::set<int>{1});
  EXPECT_EQ(check_volume(disk_.path()).dirty_journals, std::set<int>{1});
  for (const auto& [inode, name] : parse_system_directory_listing(
           run_program({"debugfs.ocfs2", "-R", "ls -l //", disk_.path()}, Deadline::in(60s)).out))
    if (name == "journal:0000") put(inode * 4096 + 0xB8, "\x01");
  EXPECT_EQ(dirty_journals(disk_.path()), (std::set<int>{0, 1}));
}

TEST_F(AuditFsck, UnreadableJournalDoesNotCountAsClean) {
  const auto read_journals = [&] { dirty_journals(disk_.path()); };
  for (const auto& [inode, name] : parse_system_directory_listing(
           run_program({"debugfs.ocfs2", "-R", "ls -l //", disk_.path()}, Deadline::in(60s)).out))
    if (name == "journal:0001")
      put(inode * 4096 + 0x2D, std::string(1, '\0'));  // OCFS2_JOURNAL_FL in i_flags
  EXPECT_THAT(found(read_journals), testing::HasSubstr("cannot read the journals of slots 1 "));
  put(2 * 4096, "no superblock");
  EXPECT_THAT(found(read_journals), testing::HasSubstr("lists no journal"));
}

TEST_F(AuditFsck, ToolThatCannotReadItsCommandsIsAnErrorOfTheHost) {
  write_file(dir_.path() / "debugfs.ocfs2",
             "#!/bin/bash\nexec " + find_program("debugfs.ocfs2").native() + " \"${@/stdin/absent}\"\n",
             0755);
  const std::string path = std::getenv("PATH");
  ::setenv("PATH", (dir_.path().native() + ":" + path).c_str(), 1);
  try {
    dirty_journals(disk_.path());
    ADD_FAILURE() << "no error";
  } catch (const Error& error) {
    EXPECT_EQ(error.kind(), ErrorKind::infra);
    EXPECT_THAT(error.what(), testing::HasSubstr("No such file or directory '/dev/absent'"));
  }
  ::setenv("PATH", path.c_str(), 1);
}

TEST_F(AuditFsck, AcceptsSmallBlocksButFindsTheirDamage) {
  const ProgramResult made = run_program(
      {"sh", "-c", "echo y | mkfs.ocfs2 -q -F -b 1024 -C 4096 -N 2 -M local \"$0\"", disk_.path().native()},
      Deadline::in(60s));
  ASSERT_TRUE(made.status.ok()) << made.out;
  EXPECT_EQ(check_volume(disk_.path()).damage, "");
  // Marks unused clusters as used in the bitmap of the first group, the first block after the superblock.
  const std::string stats =
      run_program({"debugfs.ocfs2", "-R", "stats", disk_.path()}, Deadline::in(60s)).out;
  const size_t at = stats.find("First Cluster Group Blknum: ");
  ASSERT_NE(at, std::string::npos);
  put(std::stoull(stats.substr(at + 28)) * 1024 + 64 + 900, "\xff\xff");
  EXPECT_THAT(check_volume(disk_.path()).damage,
              testing::AllOf(testing::HasSubstr("CLUSTER_ALLOC_BIT"),
                             testing::Not(testing::HasSubstr("DX_TREE_MISSING"))));
}

TEST_F(AuditFsck, ChecksCrashedVolumeInACopy) {
  EXPECT_EQ(found([&] { audit_crashed_volume(disk_, Deadline::in(60s)); }), "");
  damage();
  EXPECT_THAT(found([&] { audit_crashed_volume(disk_, Deadline::in(60s)); }),
              testing::HasSubstr("[CLUSTER_ALLOC_BIT] Cluster 960"));
  EXPECT_EQ(std::distance(fs::directory_iterator(dir_.path()), fs::directory_iterator()), 1)
      << "the copy was not deleted";
}

TEST(Audit, IgnoresLeaksOfOtherModules) {
  const std::string boot =
      "unreferenced object 0xffff888003a1c000 (size 64):\n"
      "  comm \"swapper/0\", pid 1, jiffies 4294667300 (age 30.1s)\n"
      "  backtrace:\n    [<ffffffff81234567>] kmalloc_trace+0x2a/0x60\n"
      "    [<ffffffff82345678>] pci_setup+0x10/0x20\n";
  const std::string ours =
      "unreferenced object 0xffff888003a1d000 (size 96):\n"
      "  comm \"o2work\", pid 212, jiffies 4294668300 (age 9.2s)\n"
      "  backtrace:\n    [<ffffffff81234567>] kmalloc_trace+0x2a/0x60\n"
      "    [<ffffffffc0001234>] o2hb_user_make+0x30/0x90 [ocfs2_nodemanager]\n";
  EXPECT_EQ(kmemleak_entries_of_cluster_modules(""), "");
  EXPECT_EQ(kmemleak_entries_of_cluster_modules(boot), "");
  EXPECT_EQ(kmemleak_entries_of_cluster_modules(boot + ours + boot), ours);
}

TEST(Audit, IgnoresOnlyLeaksOfRefusedLockResources) {
  const std::string piece =
      "unreferenced object 0xffff888003a1e000 (size 32):\n"
      "  backtrace:\n    [<ffffffffc0005678>] dlm_new_lockres+0x30/0x90 [ocfs2_dlm]\n"
      "    [<ffffffffc0005999>] dlmlock+0x30/0x90 [ocfs2_dlm]\n";
  EXPECT_EQ(kmemleak_entries_of_cluster_modules(piece + piece), piece + piece)
      << "a reference was not dropped";
  EXPECT_EQ(kmemleak_entries_of_cluster_modules(piece + piece, 1), "");
  EXPECT_EQ(kmemleak_entries_of_cluster_modules(piece + piece + piece + piece, 1),
            piece + piece + piece + piece);
  const auto line = [](const char* name, int master) {
    return fmt::format(
        "[    9.5] (kworker/u2:1,33,0):dlm_mig_lockres_handler:1372 ERROR: Domain A1 not joined! lockres {}, master {}\r\n",
        name, master);
  };
  const auto refused =
      locks_leaked_by_refused_migration(line("M01", 2) + line("M01", 2) + "[ 9.6] other\n" + line("W02", 2));
  EXPECT_EQ(refused, (std::map<int, std::set<std::string>>{{2, {"M01", "W02"}}}));
}

using Outcome = AuditResult::Outcome;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

AuditResult made(const std::function<void(AuditResult&, Deadline)>& look, Duration left = 10s) {
  return run_audit_after_failure("acknowledged_writes_present", Deadline::in(left), look);
}

TEST(LateAudit, AddsFindingsAfterTheFirstFailure) {
  CaseRecord record;
  record.fail(FailureClass::expectation, "the body's own");
  record.audit(made([](AuditResult&, Deadline) { fail(ErrorKind::check, "record 7 is not there"); }),
               FailureClass::expectation);
  CaseResult result;
  record.copy_to(result);
  EXPECT_EQ(result.failure, FailureClass::expectation);
  ASSERT_EQ(result.messages.size(), 2u);
  EXPECT_EQ(result.messages[0].text, "the body's own");
  EXPECT_THAT(result.messages[1].text, HasSubstr("record 7 is not there"));
  EXPECT_EQ(result.audits.at(0).outcome, Outcome::fail);
  EXPECT_TRUE(record.has_audit("acknowledged_writes_present"));
  EXPECT_FALSE(record.has_audit("fsck_clean"));
}

TEST(LateAudit, SkipsIfANodeDoesNotAnswer) {
  for (const ErrorKind kind :
       {ErrorKind::timeout, ErrorKind::node_gone, ErrorKind::infra, ErrorKind::kernel}) {
    const AuditResult result = made([&](AuditResult& out, Deadline) {
      out.findings = {"half a thought"};
      fail(kind, "node3: no answer");
    });
    EXPECT_EQ(result.outcome, Outcome::skip);
    EXPECT_THAT(result.findings, IsEmpty());
    EXPECT_EQ(result.looked_at, "after the failure: node3: no answer");
  }
}

TEST(LateAudit, SkipsIfNoTimeIsLeft) {
  bool begun = false;
  const AuditResult late = made([&](AuditResult&, Deadline) { begun = true; }, -1s);
  EXPECT_FALSE(begun);
  EXPECT_EQ(late.outcome, Outcome::skip);
  EXPECT_EQ(late.looked_at, "after the failure: no time was left for it");
  Duration given{};
  made([&](AuditResult&, Deadline until) { given = until.left(); }, 3s);
  EXPECT_GT(given, 1s);
  EXPECT_LE(given, 3s) << "the limit for all audits applies to each one, too";
}

TEST(LateAudit, IgnoresOrphansAfterACrash) {
  EXPECT_EQ(
      extract_damage_from_fsck_output(
          "Pass 4a: Checking for orphaned inodes\n[INODE_ORPHANED] Inode 66 was found in the orphan directory. Delete its contents and unlink it? n\n"),
      "");
  EXPECT_EQ(extract_damage_from_fsck_output("Pass 0a\n[CHAIN_BITS] Chain 3 has 5 bits\nAll\n"),
            "[CHAIN_BITS] Chain 3 has 5 bits\n");
}

TEST(LateAudit, IgnoresOnlyKnownFalsePositives) {
  const SystemFiles files = parse_system_directory_listing(
      "\t130             drwxr-xr-x   6     0     0            1024 22-Dec-2026 04:23 .\n"
      "\t130             drwxr-xr-x   6     0     0            1024 22-Dec-2026 04:23 ..\n"
      "\t141             -rw-r--r--   1     0     0           24576 22-Dec-2026 04:23 aquota.user:0001\n");
  const std::string index = "[DX_TREE_MISSING] Directory 130 is missing index. Rebuild? n\n";
  const std::string size =
      "[INODE_SPARSE_SIZE] Inode 141 has a size of 24576 but has 64 blocks of actual data. Correct the file size? n\n";
  const auto start = [](int claimed, int first) {
    return fmt::format(
        "[XATTR_FREE_START_INVALID] Extended attribute in bucket #523 claims to have free space start at {} , but fsck believes it is {}, Fix the value of free start? n\n",
        claimed, first);
  };
  EXPECT_EQ(extract_damage_from_fsck_output(index + size + start(3000, 4000), files), "");
  EXPECT_EQ(extract_damage_from_fsck_output(index + size), index + size)
      << "without `files`, system files are unknown";
  EXPECT_EQ(extract_damage_from_fsck_output(start(4000, 3000), files), start(4000, 3000))
      << "the next attribute would overwrite one";
  for (const std::string real :
       {"[DX_TREE_MISSING] Directory 131 is missing index. Rebuild? n\n",
        "[INODE_SPARSE_SIZE] Inode 130 has a size of 1 but has 2 blocks of actual data. n\n",
        "[CHAIN_BITS] Chain 3 has 5 bits\n"})
    EXPECT_EQ(extract_damage_from_fsck_output(fmt::format("{}{}{}", index, real, size), files), real);
}

}  // namespace audit_test
}  // namespace o2lab
