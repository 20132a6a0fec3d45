// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/audits/audit_table.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/files/temporary_dir.h"
#include "stack/stack.h"

namespace o2lab {
namespace audits_test {

FailureClass after_a_failed_step(const char* audit) {
  CaseRecord record;
  record.fail(FailureClass::expectation, "`node1 false` ended with 1");
  AuditResult result;
  result.name = audit;
  result.findings = {"found"};
  record.audit(std::move(result), class_after_failure(audit));
  CaseResult out;
  record.copy_to(out);
  return out.failure;
}

TEST(Audits, DataDamageIsAlwaysAKernelFailure) {
  EXPECT_EQ(after_a_failed_step("fsck_clean"), FailureClass::kernel);
  EXPECT_EQ(after_a_failed_step("acknowledged_writes_present"), FailureClass::kernel);
  EXPECT_EQ(after_a_failed_step("membership_views_agree"), FailureClass::expectation);
}

/// An attempt without nodes. An audit that queries nodes must not run.
struct AuditRounds : testing::Test {
  CaseRecord record;
  EventLog events;
  WaitHub hub;
  Cluster* const none = nullptr;
  TemporaryDir dir{fs::temp_directory_path()};
  AuditContext context{record, events, 0, &hub, none, {}, dir.path(), dir.path()};

  std::string listed() const {
    CaseResult result;
    record.copy_to(result);
    std::string out;
    for (const AuditResult& one : result.audits) out += one.name + " ";
    return out;
  }
};

TEST_F(AuditRounds, SkippingListsEachAuditOfNodesAndVolumesOnce) {
  skip_audits(context, "no nodes");
  const std::string once = listed();
  EXPECT_TRUE(once.starts_with("membership_views_agree ")) << once;
  EXPECT_TRUE(once.ends_with("fsck_clean deleted_files_gone ")) << once;
  skip_audits(context, "again");
  run_audits_after_case_failure(context, Audit::When::mounted);
  run_audits_after_case_failure(context, Audit::When::released);
  EXPECT_EQ(listed(), once);
  EXPECT_FALSE(record.failed());
}

TEST_F(AuditRounds, AnAuditThatDoesNotApplyIsNotListed) {
  context.topology.stack = o2cb_user_stack().name;
  run_audits(context, Audit::When::ended);
  EXPECT_TRUE(record.has_audit("no_write_after_fence"));
  EXPECT_TRUE(record.has_audit("host_is_clean"));
  EXPECT_FALSE(record.has_audit("a_node_called_down_was_silent"));
  EXPECT_FALSE(record.has_audit("fence_before_down"));
}

TEST_F(AuditRounds, OnlyADeathInTheSectionOfASweepAsksForARejoin) {
  const auto is_listed_after = [&](bool rejoins, const char* stack) {
    context.topology.stack = stack;
    events.add(1, event_type::kTriggerFired, {{"rejoins", rejoins}});
    record.reset();
    skip_audits(context, "no nodes");
    return record.has_audit("dead_nodes_rejoin");
  };
  EXPECT_FALSE(is_listed_after(false, "o2cb"));
  for (const char* stack : {"o2cb", "o2cb-user", "dlm"}) EXPECT_TRUE(is_listed_after(true, stack)) << stack;
  for (const char* stack : {"controld", "pacemaker"}) EXPECT_FALSE(is_listed_after(true, stack)) << stack;
}

TEST_F(AuditRounds, OrphansFromBeforeAFailedRejoinAreReported) {
  context.unrecovered_before_rejoin[0].orphans = "inode 7";
  skip_audits(context, "a node has crashed");
  CaseResult result;
  record.copy_to(result);
  EXPECT_EQ(result.messages.at(0).text, "audit deleted_files_gone: deleted files keep their space: inode 7");
}

TEST(Audits, TableIsOrderedByPhase) {
  EXPECT_TRUE(std::ranges::is_sorted(all_audits(), {}, &Audit::when));
  std::set<std::string> names;
  for (const Audit& audit : all_audits()) EXPECT_TRUE(names.insert(audit.name).second) << audit.name;
}

}  // namespace audits_test
}  // namespace o2lab
