// SPDX-License-Identifier: GPL-2.0-or-later
#include "vm/kvm_approval.h"

#include <gtest/gtest.h>

#include "base/strings.h"
#include "base/temporary_dir.h"

namespace o2lab {
namespace kvm_approval_test {

using State = KvmApproval::State;

class KvmApprovalFileTest : public testing::Test {
 protected:
  const TemporaryDir dir_{fs::temp_directory_path()};
  const fs::path path_ = dir_.path() / "kvm/host.json";
  const KvmApprovalFile file_{path_, {{"kernel", "6.12"}, {"QEMU", "7.2"}}};
};

TEST_F(KvmApprovalFileTest, KeepsTheLastResult) {
  EXPECT_EQ(file_.read().state, State::untested);
  EXPECT_TRUE(contains(file_.read().text(), "doctor --compare"));
  file_.write(true, "faster");
  EXPECT_EQ(file_.read().text(), "all cases use KVM: faster");
  file_.write(false, "slower");
  EXPECT_EQ(file_.read().state, State::refused);
}

TEST_F(KvmApprovalFileTest, ExpiresWhenAPartOfTheHostChanges) {
  file_.write(true, "faster");
  const KvmApproval later = KvmApprovalFile(path_, {{"kernel", "6.12"}, {"QEMU", "10.0"}}).read();
  EXPECT_EQ(later.state, State::untested);
  EXPECT_EQ(later.reason, "the host's QEMU has changed");
}

TEST_F(KvmApprovalFileTest, DamagedFileApprovesNothing) {
  file_.write(true, "faster");
  for (const char* text : {"", "[]", "{\"sch", R"({"schema": 1, "approved": true, "reason": ""})"}) {
    write_file(path_, text);
    EXPECT_EQ(file_.read().state, State::untested) << text;
  }
}

}  // namespace kvm_approval_test
}  // namespace o2lab
