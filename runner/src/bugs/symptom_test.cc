// SPDX-License-Identifier: GPL-2.0-or-later
#include "bugs/symptom.h"

#include <gtest/gtest.h>

#include "judge/failure/finding_id.h"
#include "judge/results_for_test.h"

namespace o2lab::symptom_test {

bool explains(const Symptom& symptom, const CaseResult& result) {
  return find_symptom(symptom, result, "/nowhere") && unexplained_findings({symptom}, result).empty();
}

bool explains_in_mkdir(const char* verdict, const Recording& what) {
  return explains({"", verdict}, recorded("A.a", [&](CaseRecord& record) {
                    record.set_step("line 15: node2 mkdir /dlm/domain");
                    what(record);
                  }));
}

TEST(Symptom, TheStepIdentifiesAFailedCheckOrWait) {
  EXPECT_TRUE(explains_in_mkdir("mkdir /dlm/domain", record_timeout));
  EXPECT_TRUE(explains_in_mkdir(
      "while: line 15", [](CaseRecord& record) { record.fail(FailureClass::expectation, "EINVAL"); }));
}

TEST(Symptom, StepNameDoesNotMatchKernelReportsDeathsOrAudits) {
  for (const char* verdict : {"mkdir /dlm/domain", ".*mkdir", "node 2.*mkdir", "while"}) {
    EXPECT_FALSE(explains_in_mkdir(verdict, record_kasan)) << verdict;
    EXPECT_FALSE(
        explains_in_mkdir(verdict, [](CaseRecord& record) { record_audit(record, "fsck_clean", "damage"); }));
    EXPECT_FALSE(explains_in_mkdir(verdict, [](CaseRecord& record) {
      record.fail(FailureClass::kernel, {.text = "node 2 died", .kind = FindingKind::death, .nodes = {2}});
    }));
  }
}

TEST(Symptom, AKernelReportIsMatchedByItsTitleWithOrWithoutTheStep) {
  EXPECT_TRUE(explains_in_mkdir("use-after-free", record_kasan));
  EXPECT_TRUE(explains_in_mkdir("use-after-free.*while: line 15", record_kasan));
}

TEST(Symptom, AKnownReportCoversThePanicAndDeathOfItsNode) {
  const auto dies = [](int node) {
    return recorded("A.a", [&](CaseRecord& record) {
      record_report(record, ReportKind::soft_lockup, "soft lockup in ocfs2_fault");
      record_report(record, ReportKind::panic, "panic: softlockup: hung tasks");
      record.fail(FailureClass::kernel, {.text = "it died",
                                         .kind = FindingKind::death,
                                         .nodes = {node},
                                         .at = TimePoint(),
                                         .seen = "panic"});
    });
  };
  EXPECT_TRUE(explains({"soft lockup", ""}, dies(1)));
  EXPECT_FALSE(explains({"soft lockup", ""}, dies(2)));
}

TEST(Symptom, AKnownReportCoversNoPanicWithAnotherCause) {
  const auto explains_panic = [](const std::string& title) {
    return explains({"in dlm_process", ""}, recorded("A.a", [&](CaseRecord& record) {
                      record_warning(record);
                      record_report(record, ReportKind::panic, title);
                    }));
  };
  EXPECT_TRUE(explains_panic("panic: kernel: panic_on_warn set ..."));
  EXPECT_FALSE(explains_panic("panic: stack-protector: Kernel stack is corrupted in: ocfs2_write_begin"));
}

TEST(Symptom, AKnownReportCoversNoMuchLaterDeath) {
  const auto explains_death = [](Duration delay) {
    CaseResult result = recorded("A.a", record_warning);
    result.messages.front().at = Clock::now();
    result.messages.push_back({.text = "it died",
                               .kind = FindingKind::death,
                               .nodes = {1},
                               .at = Clock::now() + delay,
                               .seen = "panic"});
    return explains({"in dlm_process", ""}, result);
  };
  EXPECT_TRUE(explains_death(1s));
  EXPECT_FALSE(explains_death(1h));
}

TEST(Symptom, AKnownPanicCoversTheCommandThatItInterrupts) {
  const auto explains_loss = [](const std::string& node, bool panics, ReportKind kind = ReportKind::oops) {
    return explains({"in dlm_x", ""}, recorded("A.a", [&](CaseRecord& record) {
                      record_report(record, kind, "report in dlm_x");
                      record.fail(FailureClass::kernel, node + " is gone (command `cat dlm_state`)");
                      if (panics)
                        record.fail(FailureClass::kernel, {.text = "it died",
                                                           .kind = FindingKind::death,
                                                           .nodes = {1},
                                                           .at = TimePoint(),
                                                           .seen = "panic"});
                    }));
  };
  EXPECT_TRUE(explains_loss("node1", true));
  EXPECT_FALSE(explains_loss("node2", true));
  EXPECT_FALSE(explains_loss("node1", false));
  EXPECT_FALSE(explains_loss("node1", true, ReportKind::warning));
}

TEST(Symptom, AKnownCrashCoversALockupOnTheSpinlockThatItLeftBehind) {
  const auto explains_lockup = [](ReportKind first, const std::string& function) {
    return explains({"in dlm_x", ""}, recorded("A.a", [&](CaseRecord& record) {
                      record_report(record, first, "report in dlm_x");
                      record_report(record, ReportKind::soft_lockup, "soft lockup in " + function);
                    }));
  };
  EXPECT_TRUE(explains_lockup(ReportKind::bug, "native_queued_spin_lock_slowpath"));
  EXPECT_FALSE(explains_lockup(ReportKind::bug, "ocfs2_fault"));
  EXPECT_FALSE(explains_lockup(ReportKind::warning, "native_queued_spin_lock_slowpath"));
}

TEST(Symptom, AKnownCrashCoversTheLaterSilenceOfItsNode) {
  const auto explains_silence = [](ReportKind kind, const std::string& text, int seconds_after_report) {
    CaseResult result = recorded("A.a", [&](CaseRecord& record) {
      record_report(record, kind, "report in dlm_x");
      record_audit(record, "a_node_called_down_was_silent", text);
    });
    const TimePoint crash = Clock::now();
    result.messages.front().at = crash;
    result.messages.back().at = crash + std::chrono::seconds(seconds_after_report);
    return explains({"in dlm_x", ""}, result);
  };
  EXPECT_TRUE(explains_silence(ReportKind::bug, "node1 wrote no heartbeat for 8.611 s", -2));
  EXPECT_FALSE(explains_silence(ReportKind::bug, "node1 wrote no heartbeat for 8.611 s", -8));
  EXPECT_FALSE(explains_silence(ReportKind::bug, "node1 wrote no heartbeat for 8.611 s", 60));
  EXPECT_FALSE(explains_silence(ReportKind::bug, "node2 wrote no heartbeat for 8.611 s", 0));
  EXPECT_FALSE(explains_silence(ReportKind::bug, "node1 declared node2 down", 0));
  EXPECT_FALSE(explains_silence(ReportKind::warning, "node1 wrote no heartbeat for 8.611 s", 0));
}

TEST(Symptom, TheWordingOfAnEarlierReleaseMatches) {
  EXPECT_TRUE(explains_in_mkdir("ended with 1", [](CaseRecord& record) {
    record.fail(FailureClass::expectation,
                {.text = "new", .kind = FindingKind::check, .legacy_text = "ended with 1"});
  }));
}

TEST(Symptom, ListedFsckCodesDoNotExplainOtherDamage) {
  const auto fsck = [](const std::string& lines) {
    return recorded(
        "A.a", [&](CaseRecord& record) { record_audit(record, "fsck_clean", "fsck.ocfs2 -fn: " + lines); });
  };
  const Symptom listed{"", "audit fsck_clean", {"INODE_COUNT"}};
  const CaseResult more = fsck("[INODE_COUNT] Inode 5\n[DUP_CLUSTERS_CLONE] Cluster 9\n");
  EXPECT_TRUE(explains(listed, fsck("[INODE_COUNT] Inode 5\n")));
  EXPECT_FALSE(explains(listed, more));
  EXPECT_FALSE(explains(listed, fsck("exit 8: bad magic number")));
  EXPECT_TRUE(explains({"", "INODE_COUNT"}, more)) << "without a list, one line covers the volume";
}

TEST(Symptom, KernelReportOfARetriedAttemptStaysUnexplained) {
  CaseResult result = recorded("A.a", record_timeout);
  result.retried_findings = result.messages;
  EXPECT_TRUE(explains({"", "to mount"}, result));
  const CaseResult first = recorded("A.a", record_hung_task);
  result.retried_findings = first.messages;
  result.retried_reports = first.kernel_reports;
  EXPECT_TRUE(explains({"hung task", "to mount"}, result));
  EXPECT_TRUE(find_symptom({"hung task", ""}, result_of_retried_attempts(result).value(), "/nowhere"));
  EXPECT_FALSE(explains({"", "to mount"}, result));
  EXPECT_TRUE(explains({"", "to mount|hung task"}, result));
}

}  // namespace o2lab::symptom_test
