// SPDX-License-Identifier: GPL-2.0-or-later
#include "worker/attempt.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/paths.h"
#include "caseapi/lab.h"
#include "vm/fake_hypervisor_for_test.h"
#include "worker/checkout_for_test.h"
#include "worker/worker.h"

namespace o2lab {
namespace attempt_test {

using testing::ElementsAre;
using testing::HasSubstr;

/// Creates the nodes but does not boot them.
class OffCluster : public ClusterSource {
 public:
  OffCluster(LabContext& lab, LiveCluster& live) : lab_(lab), live_(live) {}
  bool prepare_for_case(const CaseSpec&) override { return !before || before(); }
  std::string bring_up(const CaseSpec& spec, const fs::path& case_dir, uint64_t) override {
    calls.emplace_back("bring_up");
    if (during) during();
    if (fails) fail(ErrorKind::infra, "no cluster today");
    live_.create_cluster(lab_.cluster_plan_for(spec, case_dir));
    return "key";
  }
  fs::path log_dir(const fs::path& case_dir) const override { return case_dir; }
  void release_volumes(const CaseSpec&) override {
    calls.emplace_back("release");
    live_.power_off();
  }
  void end_case(const fs::path&) override {
    calls.emplace_back("end");
    live_.destroy_cluster();
  }
  void power_off() override { live_.destroy_cluster(); }

  std::vector<std::string> calls;
  bool fails = false;
  std::function<bool()> before;  ///< if set, prepare_for_case() returns its result
  std::function<void()> during;  ///< if set, bring_up() calls it

 private:
  LabContext& lab_;
  LiveCluster& live_;
};

RegisteredCase one_case(CaseBody body) {
  RegisteredCase out;
  out.spec.suite = "Suite";
  out.spec.name = "Name";
  out.spec.nodes = 2;
  out.spec.ready = Ready::booted;
  out.body = body;
  return out;
}

class CaseAttemptTest : public testing::Test {
 protected:
  CaseResult run(CaseBody body) {
    const fs::path dir = lab_.run_dir() / "cases" / "Suite.Name";
    fs::create_directories(dir);
    return attempt_.run(one_case(body), dir, 7, nullptr, {});
  }

  DummyCheckout checkout_;
  StopFd stop_;
  LabContext lab_{checkout_.options(), stop_,
                  [](const fs::path&) { return std::make_unique<FakeHypervisor>(); }};
  CaseEvidence evidence_;
  LiveCluster live_{lab_, evidence_};
  CaseBundle bundle_{lab_.run_dir(), 0, lab_.events()};
  OffCluster source_{lab_, live_};
  CaseAttempt attempt_{lab_, live_, evidence_, bundle_, source_};
};

TEST(LabContext, NeedsOnlyTheImageOfItsTopology) {
  DummyCheckout checkout;
  const fs::path images = checkout.options().repository / "build/image";
  fs::rename(images / "default", images / "stack");
  checkout.options().topology = "stack-three-node";
  const StopFd stop;
  LabContext lab(checkout.options(), stop,
                 [](const fs::path&) { return std::make_unique<FakeHypervisor>(); });
  EXPECT_EQ(lab.cluster_plan_for(CaseSpec(), lab.run_dir()).image->flavour, "stack");
}

TEST(LabContext, ChoosesTheAcceleratorForEachCase) {
  DummyCheckout checkout;
  checkout.options().probed_accel = {Accel::kvm, ""};
  checkout.options().kvm_cases = std::set<std::string>{"S.Busy"};
  const StopFd stop;
  const LabContext lab(checkout.options(), stop,
                       [](const fs::path&) { return std::make_unique<FakeHypervisor>(); });
  EXPECT_EQ(lab.result().accel, "kvm+tcg");
  CaseSpec spec;
  spec.suite = "S";
  spec.name = "Busy";
  EXPECT_EQ(lab.accel_for(spec), Accel::kvm);
  spec.name = "Unknown";
  EXPECT_EQ(lab.accel_for(spec), Accel::tcg);
  spec.topology = "smp";
  EXPECT_EQ(lab.accel_for(spec), Accel::kvm) << "TCG would not run the CPUs in parallel";
  spec.topology.clear();
  spec.real_time = true;
  EXPECT_EQ(lab.accel_for(spec), Accel::kvm) << "TCG could skip nothing";
}

TEST_F(CaseAttemptTest, CaseWithoutFindingsPasses) {
  const CaseResult result = run([](Lab& lab) { lab.step("nothing"); });
  EXPECT_EQ(result.verdict, Verdict::pass) << result.reason();
  EXPECT_EQ(result.checkpoint, "key");
  EXPECT_EQ(result.seed, 7U);
  EXPECT_THAT(source_.calls, ElementsAre("bring_up", "release", "end"));
}

TEST_F(CaseAttemptTest, LostLibvirtConnectionIsAnInfraError) {
  const CaseBody loses_a_node = [](Lab&) { fail(ErrorKind::node_gone, "node1 is gone"); };
  dynamic_cast<FakeHypervisor&>(*lab_.services().hypervisor).disconnect();
  const CaseResult result = run(loses_a_node);
  EXPECT_EQ(result.failure, FailureClass::infra);
  EXPECT_THAT(result.reason(), HasSubstr("connection to libvirt"));
  EXPECT_EQ(run(loses_a_node).failure, FailureClass::kernel) << "it excuses one attempt only";
}

TEST_F(CaseAttemptTest, WaitThatTimesOutNamesItsStep) {
  const CaseResult result = run([](Lab& lab) {
    lab.step("wait for nothing");
    lab.wait_until("nothing", 1ms, [] { return PredicateResult{false, "silence"}; });
  });
  EXPECT_EQ(result.verdict, Verdict::fail);
  EXPECT_EQ(result.failure, FailureClass::timeout);
  ASSERT_EQ(result.messages.size(), 1U);
  EXPECT_EQ(result.messages[0].kind, FindingKind::timeout);
  EXPECT_EQ(result.messages[0].step, "wait for nothing");
  EXPECT_THAT(result.messages[0].text, HasSubstr("last seen: silence"));
  EXPECT_THAT(source_.calls, ElementsAre("bring_up", "release", "end"));
}

TEST_F(CaseAttemptTest, IntervalOutsideItsWindowReportsExpectedAndMeasured) {
  const CaseResult result = run([](Lab& lab) { lab.interval("cut to fence", 3s, between(4s, 6s)); });
  EXPECT_EQ(result.verdict, Verdict::fail);
  ASSERT_EQ(result.messages.size(), 1U);
  EXPECT_EQ(result.messages[0].kind, FindingKind::interval);
  EXPECT_EQ(result.messages[0].expected, "4.00 s to 6.00 s");
  EXPECT_EQ(result.messages[0].seen, "3.00 s");
}

TEST_F(CaseAttemptTest, MissingExpectedDeathIsAKernelFailure) {
  const CaseResult result = run([](Lab& lab) {
    [[maybe_unused]] const auto fence = lab.expect_fence(lab.node(2), Cause::quorum, within(1ms));
  });
  EXPECT_EQ(result.failure, FailureClass::kernel);
  ASSERT_EQ(result.messages.size(), 1U);
  EXPECT_EQ(result.messages[0].kind, FindingKind::missing_death);
  EXPECT_EQ(result.messages[0].nodes, std::vector{2});
}

TEST_F(CaseAttemptTest, FailedClusterStartIsAnInfraError) {
  source_.fails = true;
  const CaseResult result = run([](Lab&) { FAIL() << "the body must not run"; });
  EXPECT_EQ(result.verdict, Verdict::error);
  EXPECT_EQ(result.failure, FailureClass::infra);
  EXPECT_THAT(source_.calls, ElementsAre("bring_up", "release", "end"));
}

TEST_F(CaseAttemptTest, FailedSetUpIsNotBlamedOnTheHostIfTheKernelMayHaveCausedIt) {
  source_.fails = true;
  const auto blames_host = [&](std::function<void()> event) {
    source_.during = std::move(event);
    CaseAttempt attempt(lab_, live_, evidence_, bundle_, source_);
    const CaseResult result = attempt.run(one_case([](Lab&) {}), lab_.run_dir(), 7, nullptr, {});
    EXPECT_EQ(result.verdict, Verdict::error);
    const auto names_node = [](const Finding& one) {
      return one.text.starts_with("the kernel may be the cause, because node 2 has ");
    };
    EXPECT_NE(std::ranges::any_of(result.messages, names_node), attempt.was_host_at_fault());
    return attempt.was_host_at_fault();
  };
  const auto dies_by = [&](Cause cause) {
    return [this, cause] { lab_.events().add(2, event_type::kNodeDied, {{"cause", name_of(cause)}}); };
  };
  EXPECT_TRUE(blames_host({}));
  EXPECT_TRUE(blames_host(dies_by(Cause::host_power))) << "the lab ends each attempt in this way";
  EXPECT_TRUE(blames_host(dies_by(Cause::unknown))) << "QEMU did not come up";
  EXPECT_FALSE(blames_host([&] {
    lab_.events().add(2, event_type::kSshReady);
    dies_by(Cause::unknown)();
  }));
  EXPECT_FALSE(blames_host(dies_by(Cause::quorum)));
  EXPECT_FALSE(blames_host([&] {
    lab_.events().add(2, "console", "oom_kill", {{"title", "Out of memory: Killed process 7 (sshd)"}});
  }));
  EXPECT_FALSE(blames_host([&] {
    KernelReport report;
    report.kind = ReportKind::warning;
    evidence_.record.tolerate_reports("");
    evidence_.record.report(2, report);
  }));
}

TEST_F(CaseAttemptTest, KernelReportBeforeTheCaseBeginsFailsIt) {
  source_.before = [this] {
    KernelReport report;
    report.kind = ReportKind::kasan;
    report.title = "KASAN: use-after-free in ocfs2_fill_super";
    return !evidence_.record.report(2, report);
  };
  const CaseResult result = run([](Lab&) { FAIL() << "the body must not run"; });
  EXPECT_EQ(result.verdict, Verdict::fail);
  EXPECT_EQ(result.failure, FailureClass::kernel);
  ASSERT_EQ(result.kernel_reports.size(), 1U);
  ASSERT_EQ(result.messages.size(), 1U);
  EXPECT_THAT(result.messages[0].text, HasSubstr("use-after-free in ocfs2_fill_super"));
  source_.before = {};
  EXPECT_EQ(run([](Lab&) {}).verdict, Verdict::pass) << "the next attempt starts without the old report";
}

TEST_F(CaseAttemptTest, LostDiskPathOfARunningNodeIsAnInfraError) {
  const CaseResult result = run([](Lab& lab) {
    lab.events().add(2, "disk", "disk_path_died", {{"how", "signal 6"}});
    fail(ErrorKind::check, "the file is gone");
  });
  EXPECT_EQ(result.failure, FailureClass::infra);
  EXPECT_THAT(result.messages[0].text, HasSubstr("serves node2 its disk has died: signal 6"));
}

TEST_F(CaseAttemptTest, LostDiskPathDoesNotExcuseAnUnrelatedKernelReport) {
  const auto run_with = [&](ReportKind kind) {
    static ReportKind reported;
    reported = kind;
    return run([](Lab& lab) {
      lab.events().add(1, "disk", "disk_path_died", {{"how", "signal 6"}});
      KernelReport report;
      report.kind = reported;
      report.title = "what node2 said";
      report.at = Clock::now();
      lab.record().report(2, report);
    });
  };
  const CaseResult result = run_with(ReportKind::kasan);
  EXPECT_EQ(result.verdict, Verdict::fail);
  EXPECT_EQ(result.failure, FailureClass::kernel);
  EXPECT_THAT(result.messages[0].text, HasSubstr("what node2 said"));
  EXPECT_THAT(result.messages[1].text, HasSubstr("its disk has died"));
  EXPECT_EQ(run_with(ReportKind::ocfs2_error).failure, FailureClass::infra);
}

TEST_F(CaseAttemptTest, CaseWhoseConsoleLostLinesHasNoVerdict) {
  const auto lose_lines = [](Lab& lab) {
    KernelReport report;
    report.kind = ReportKind::lost_lines;
    report.title = "412 printk messages dropped";
    lab.record().report(2, report);
  };
  const CaseResult seen_in_part = run(lose_lines);
  EXPECT_EQ(seen_in_part.verdict, Verdict::error);
  EXPECT_THAT(seen_in_part.reason(), HasSubstr("INFRA: node 2: 412 printk messages dropped"));
  static const auto lose = lose_lines;
  const CaseResult failed = run([](Lab& lab) {
    lose(lab);
    fail(ErrorKind::check, "the file is gone");
  });
  EXPECT_EQ(failed.verdict, Verdict::fail) << "lost lines do not turn a real failure into an error";
}

TEST_F(CaseAttemptTest, LostDiskPathOfADeadNodeDoesNotExcuseAFailure) {
  const CaseResult result = run([](Lab& lab) {
    lab.events().add(2, "lab", "power_off");
    lab.events().add(2, "disk", "disk_path_died", {{"how", "signal 6"}});
    fail(ErrorKind::check, "the file is gone");
  });
  EXPECT_EQ(result.verdict, Verdict::fail);
  ASSERT_EQ(result.messages.size(), 1U);
  EXPECT_THAT(result.messages[0].text, HasSubstr("the file is gone"));
}

TEST_F(CaseAttemptTest, InterruptedCaseHasNoVerdict) {
  stop_.raise();
  const CaseResult result =
      run([](Lab& lab) { lab.wait_until("the end", 10s, [] { return PredicateResult{}; }); });
  EXPECT_EQ(result.verdict, Verdict::skip);
}

TEST(WorkerTest, InfraErrorIsRetriedOnceInANewDirectory) {
  DummyCheckout checkout;
  const StopFd stop;
  Worker worker(checkout.options(), stop, [](const fs::path&) {
    auto out = std::make_unique<FakeHypervisor>();
    out->before_create([](const NodeSpec&) { fail(ErrorKind::infra, "QEMU did not start"); });
    return out;
  });
  const CaseResult result = worker.run(one_case([](Lab&) {}));
  EXPECT_EQ(result.verdict, Verdict::error);
  EXPECT_EQ(result.attempts, 2);
  ASSERT_EQ(result.retry_reasons.size(), 1U);
  EXPECT_THAT(result.retry_reasons[0], HasSubstr("QEMU did not start"));
  EXPECT_EQ(result.dir, "cases/Suite.Name.2");
  EXPECT_TRUE(worker.can_continue());
}

}  // namespace attempt_test
}  // namespace o2lab
