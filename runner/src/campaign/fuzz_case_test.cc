// SPDX-License-Identifier: GPL-2.0-or-later
#include "campaign/fuzz_case.h"

#include <gmock/gmock.h>

#include "fuzz/host_target_for_test.h"

namespace o2lab::fuzz_case_test {

/// The unmount of each volume hangs with the next of `stacks`. An empty stack is an unmount that returns.
class FuzzRestarts : public testing::Test, protected HostFuzzTarget {
 protected:
  /// Returns the number of restarts.
  int search(std::deque<std::string> stacks) {
    job_.end_volume = std::ssize(stacks);
    stacks_ = std::move(stacks);
    FuzzSearchOptions options{.volume = FuzzVolume{}, .programs_per_volume = 1};
    for (const FuzzOperationInfo& info : fuzz_operations())
      if (info.kind != Op::write && info.kind != Op::truncate) options.mix.excluded.insert(info.kind);
    return run_fuzz_job_with_restarts(*this, job_, options, [&] { has_hung_ = false; });
  }
  std::vector<FuzzFinding> finish_volume(bool) override {
    const std::string stack = stacks_.at(0);
    stacks_.pop_front();
    has_hung_ = !stack.empty();
    if (!has_hung_) return {};
    return {{"umount-hangs", stack}};
  }
  bool is_usable() const override { return !has_hung_; }

  FuzzJob job_{.seconds = 3600,
               .known = {{.bug = "old", .file_system = "ocfs2", .symptom = "umount-hangs", .detail = "old"}}};

 private:
  std::deque<std::string> stacks_;
  bool has_hung_ = false;
};

TEST_F(FuzzRestarts, TheSearchContinuesAfterAKnownHang) {
  EXPECT_EQ(search({"old", "", "old"}), 2);
  EXPECT_EQ(job_.counters.programs, 3);
  EXPECT_THAT(job_.suspects, testing::IsEmpty());
  EXPECT_TRUE(is_usable());
}

TEST_F(FuzzRestarts, ANewHangAfterAKnownOneIsReported) {
  EXPECT_EQ(search({"old", "new", ""}), 1);
  ASSERT_THAT(job_.suspects, testing::SizeIs(1));
  EXPECT_EQ(job_.suspects[0].finding.detail, "new");
}

TEST_F(FuzzRestarts, FrequentKnownHangsDoNotShortenTheSearch) {
  EXPECT_EQ(search(std::deque<std::string>(kMaxFuzzRestarts + 5, "old")), kMaxFuzzRestarts + 5);
  EXPECT_TRUE(is_usable());
}

TEST_F(FuzzRestarts, SuspectCountsBeforeItIsShrunk) {
  job_.suspects = {{{}, {}, {"umount-hangs", "old"}}, {{}, {}, {"stale-data", "new"}}};
  ASSERT_THAT(findings_so_far(job_), testing::SizeIs(1));
  EXPECT_EQ(findings_so_far(job_)[0].finding.symptom, "stale-data");
}

}  // namespace o2lab::fuzz_case_test
