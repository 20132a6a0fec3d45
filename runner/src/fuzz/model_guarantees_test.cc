// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include <cerrno>

#include "fuzz/model.h"

namespace o2lab {
namespace fuzz_model_guarantees_test {

/// Returns the symptom if the last operation ends with `error` and all others succeed. Each stat finds an
/// empty file without links.
std::string symptom_of(const std::string& operations, int error,
                       const std::string& volume = "ocfs2 nodes=2 cluster=8192") {
  const FuzzProgram program = parse_fuzz_program("volume " + volume + "\n" + operations);
  std::vector<FuzzCall> calls = expand_program(program.operations, program.volume, 1);
  while (calls.back().operation != program.operations.back()) calls.pop_back();
  FuzzModel model(program.volume, /*may_be_full=*/false, /*is_stand_in=*/false);
  for (const FuzzCall& call : calls) {
    FuzzCallResult result{.error = &call == &calls.back() ? error : 0, .values = {0, 0, 0644, 0, 0, 0, 0, 1}};
    if (call.operation.writes_bytes()) result.values = {call.operation.length};
    model.apply(call, result);
  }
  return model.findings().empty() ? "" : model.findings().front().symptom;
}

TEST(FuzzModelGuarantees, AValidCloneMustSucceed) {
  const std::string file = "node1 truncate a size=20000\n";
  const std::string clone = "node1 clone b source=a";
  EXPECT_EQ(symptom_of(file + clone, EOPNOTSUPP), "clone-fails-EOPNOTSUPP");
  EXPECT_EQ(symptom_of(file + "node1 reflink b source=a", EOPNOTSUPP), "reflink-fails-EOPNOTSUPP");
  for (const char* volume : {"gfs2", "ocfs2 features=norefcount", "ocfs2 features=nosparse"})
    EXPECT_EQ(symptom_of(file + clone, EOPNOTSUPP, volume), "") << volume;
  EXPECT_EQ(symptom_of("node1 truncate a size=100\n" + clone, EOPNOTSUPP), "");
  EXPECT_EQ(symptom_of(file + "node1 truncate b size=20001\n" + clone, EINVAL), "");

  const std::string range = file + "node1 clone-range b source=a ";
  for (const char* valid : {"offset=8192 length=8192", "from=16384 length=3616"})
    EXPECT_EQ(symptom_of(range + valid, EINVAL), "clone-range-fails-EINVAL") << valid;
  for (const char* invalid :
       {"offset=4096 length=8192", "from=4096 length=8192", "length=4096", "from=16384 length=8192"})
    EXPECT_EQ(symptom_of(range + invalid, EINVAL), "") << invalid;

  const std::string one_tree = file + "node1 reflink s/c source=a\n";
  const std::string two_trees = one_tree + "node1 truncate b size=8192\nnode1 reflink s/d source=b\n";
  EXPECT_EQ(symptom_of(one_tree + clone, EOPNOTSUPP), "clone-fails-EOPNOTSUPP");
  EXPECT_EQ(symptom_of(two_trees + clone, EOPNOTSUPP), "");
  EXPECT_EQ(symptom_of(two_trees + clone, EINVAL), "clone-fails-EINVAL");
}

TEST(FuzzModelGuarantees, AReflinkInheritsTheCallsThatSetTheMtime) {
  ModelInode source;
  source.touch(TimeChange::must, TimeChange::must, 1, "direct-write");
  EXPECT_EQ(source.reflinked().mtime.setters, std::set<std::string>{"direct-write"});
  EXPECT_TRUE(source.reflinked().ctime.setters.empty());
}

TEST(FuzzModelGuarantees, APartialDefragmentationAndAFewXattrsMustSucceed) {
  EXPECT_EQ(symptom_of("node1 defragment a length=9 partial=1", ENOSPC), "defragment-fails-ENOSPC");
  EXPECT_EQ(symptom_of("node1 defragment a length=9", ENOSPC), "");
  EXPECT_EQ(symptom_of("node1 defragment a offset=1 length=9 partial=1", EINVAL), "");
  const std::string xattr = "node1 set-xattr a index=99 length=65536";
  EXPECT_EQ(symptom_of(xattr, ENOSPC), "set-xattr-fails-ENOSPC");
  EXPECT_EQ(symptom_of(xattr, ENOSPC, "gfs2"), "");
  EXPECT_EQ(symptom_of("node1 set-xattr a count=16 stride=1\n" + xattr, ENOSPC), "");
}

TEST(FuzzModelGuarantees, ADefragmentationMayOvertakeTheCallThatExtendsTheFile) {
  const std::string extend = "node2 truncate a size=20000";
  const std::string defragment = "\nnode1 defragment a length=9 partial=1 offset=";
  EXPECT_EQ(symptom_of(extend + " &" + defragment + "8192", EINVAL), "");
  EXPECT_EQ(symptom_of(extend + " &" + defragment + "0", EINVAL), "defragment-fails-EINVAL");
  EXPECT_EQ(symptom_of(extend + defragment + "8192", EINVAL), "defragment-fails-EINVAL");
}

TEST(FuzzModelGuarantees, AForbiddenRenameThatSucceedsIsOneFinding) {
  const FuzzProgram program = parse_fuzz_program(
      "volume ocfs2 nodes=2\nnode1 fsync a\nnode1 immutable a on=1\nnode2 rename b source=a\nnode2 fsync a");
  std::vector<FuzzCall> calls = expand_program(program.operations, program.volume, 1);
  while (calls.back().operation != program.operations.back()) calls.pop_back();
  const std::vector<FuzzFinding> findings =
      judge_trace(calls, std::vector(calls.size(), FuzzCallResult{.values = {0, 0}}), program.volume,
                  /*is_stand_in=*/false);
  ASSERT_EQ(findings.size(), 1U);
  EXPECT_EQ(findings[0].symptom, "rename-succeeds");
}

TEST(FuzzModelGuarantees, TheHandleOfADeletedAndClosedFileMustBeStale) {
  const std::string deleted =
      "node1 fsync a\nnode2 fsync a\nnode1 save-handle a\nnode1 unlink a keep-open=1\n";
  const std::string seen = deleted + "node2 stat a by-descriptor=1\n";
  const std::string close = "node1 close a\nnode2 close a\n";
  const std::string open = "node1 open-handle a";
  EXPECT_EQ(symptom_of(seen + close + open, ESTALE), "");
  EXPECT_EQ(symptom_of(seen + close + open, 0), "open-handle-succeeds");
  EXPECT_EQ(symptom_of(seen + close + open, ENOENT), "open-handle-fails-ENOENT");
  EXPECT_EQ(symptom_of(seen + "node1 close a\n" + open, 0), "");
  EXPECT_EQ(symptom_of(deleted + close + open, 0), "");
  EXPECT_EQ(symptom_of("node1 aio-write b length=512\n" + seen + close + open, 0), "");
  EXPECT_EQ(symptom_of(seen + close + open, 0, "gfs2 nodes=2"), "");
}

}  // namespace fuzz_model_guarantees_test
}  // namespace o2lab
