// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/kvm_approval.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "base/text/strings.h"

namespace o2lab {
namespace kvm_approval_test {

using State = KvmApproval::State;

class KvmApprovalsTest : public testing::Test {
 protected:
  /// Writes the file of release 0.4, which is named after the host.
  void write_released_file(bool approved) const {
    write_file(
        dir_.path() / "some-host.json",
        fmt::format(
            R"({{"schema": 1, "approved": {}, "reason": "old", "host": {{"kernel": "6.12", "QEMU": "7.2"}}}})",
            approved));
  }

  const TemporaryDir dir_{fs::temp_directory_path()};
  const KvmApprovals host_{dir_.path(), {{"kernel", "6.12"}, {"QEMU", "7.2"}}};
  const KvmApprovals other_host_{dir_.path(), {{"kernel", "6.12"}, {"QEMU", "10.0"}}};
};

TEST_F(KvmApprovalsTest, KeepsTheLastResult) {
  EXPECT_EQ(host_.read().state, State::untested);
  EXPECT_TRUE(host_.read().needs_comparison);
  EXPECT_TRUE(contains(host_.read().text(), "doctor --compare"));
  host_.write(true, "faster");
  EXPECT_EQ(host_.read().text(), "all cases use KVM: faster");
  EXPECT_FALSE(host_.read().needs_comparison);
  host_.write(false, "slower");
  EXPECT_EQ(host_.read().state, State::refused);
  EXPECT_FALSE(host_.read().needs_comparison);
}

TEST_F(KvmApprovalsTest, HostsWithOtherPartsHaveTheirOwnResult) {
  host_.write(true, "faster");
  EXPECT_EQ(other_host_.read().state, State::untested);
  EXPECT_EQ(other_host_.read().reason, "the lab's clock was tested only with another QEMU");
  other_host_.write(false, "slower");
  EXPECT_EQ(host_.read().state, State::approved);
  host_.remove();
  EXPECT_EQ(host_.read().state, State::untested);
  EXPECT_EQ(other_host_.read().state, State::refused);
}

TEST_F(KvmApprovalsTest, ReleasedApprovalHoldsUntilItIsReplacedOrRemoved) {
  write_released_file(true);
  EXPECT_EQ(host_.read().text(), "all cases use KVM: old");
  host_.write(false, "slower");
  EXPECT_EQ(host_.read().state, State::refused);
  host_.remove();
  EXPECT_EQ(host_.read().state, State::untested);
}

TEST_F(KvmApprovalsTest, ReleasedRefusalIsTestedAgain) {
  write_released_file(false);
  EXPECT_EQ(host_.read().state, State::refused);
  EXPECT_TRUE(host_.read().needs_comparison) << "it may come from a kernel under test";
}

TEST_F(KvmApprovalsTest, DamagedFileApprovesNothing) {
  for (const char* text : {"", "[]", "{\"sch", R"({"schema": 1, "approved": true, "reason": ""})",
                           R"({"schema": 1, "approved": true, "reason": "", "host": {}})"}) {
    write_file(dir_.path() / "host.json", text);
    EXPECT_EQ(host_.read().state, State::untested) << text;
  }
}

}  // namespace kvm_approval_test
}  // namespace o2lab
