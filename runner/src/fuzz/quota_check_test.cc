// SPDX-License-Identifier: GPL-2.0-or-later
#include "fuzz/quota_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>

namespace o2lab {
namespace fuzz_quota_test {

using testing::StartsWith;

/// A volume on which each owner has three files at first.
class FuzzQuotaCheck : public testing::Test {
 protected:
  std::string finding() {
    int64_t named_files = 3, open_files = 0, mounts = 0;
    const auto call = [&](const FuzzOperation& one) -> FuzzCallResult {
      if (one.kind == failing_call_) return {error_, 0, {}};
      if (one.kind == Op::mount) ++mounts;
      if (one.kind == Op::write) open_files = 1;
      if (one.kind == Op::umount) open_files = 0;
      if (one.kind == Op::empty_volume) named_files = 0;
      if (one.kind != Op::quota) return {0, 0, {one.length}};
      const int64_t files = named_files + open_files;
      return {0, 0, {files + extra_files_, files * 8192 + extra_bytes_(one, mounts), named_files}};
    };
    const auto found = check_fuzz_quotas({.features = {"usrquota", "grpquota"}}, call);
    return found ? found->text() : "";
  }

  Op failing_call_ = Op::kill;
  int error_ = 0;
  int64_t extra_files_ = 0;
  std::function<int64_t(const FuzzOperation&, int64_t mounts)> extra_bytes_ = [](auto&, auto) { return 0; };
};

TEST_F(FuzzQuotaCheck, FindsTooLowAUsage) {
  EXPECT_EQ(finding(), "");
  extra_bytes_ = [](auto&, int64_t mounts) { return mounts == 1 ? -4096 : 0; };
  EXPECT_EQ(finding(),
            "wrong-quota: user 1000 owns 1 files with 8192 bytes, but is charged for 1 files and 4096 bytes");
}

TEST_F(FuzzQuotaCheck, SaysIfTooFewFilesAreCharged) {
  extra_files_ = -1;
  EXPECT_THAT(finding(), testing::EndsWith("(too few files)"));
  extra_files_ = 1;
  EXPECT_THAT(finding(), testing::EndsWith(" bytes"));
}

TEST_F(FuzzQuotaCheck, ChecksGroups) {
  extra_bytes_ = [](const FuzzOperation& one, auto) { return one.argument; };
  EXPECT_THAT(finding(), StartsWith("wrong-quota: group 1000"));
}

TEST_F(FuzzQuotaCheck, ChecksTheUsageOnTheDisk) {
  extra_bytes_ = [](auto&, int64_t mounts) { return mounts - 1; };
  EXPECT_THAT(finding(), StartsWith("wrong-quota: user 1000 owns 0 files with 0 bytes"));
}

TEST_F(FuzzQuotaCheck, ChecksAFullVolumeAndReportsOtherErrors) {
  for (const Op kind : {Op::begin, Op::open, Op::chown, Op::write}) {
    failing_call_ = kind;
    error_ = ENOSPC;
    extra_bytes_ = [](auto&, auto) { return 0; };
    EXPECT_EQ(finding(), "");
    extra_bytes_ = [](auto&, auto) { return 4096; };
    EXPECT_THAT(finding(), StartsWith("wrong-quota"));
    error_ = EIO;
    EXPECT_THAT(finding(), StartsWith(std::string("quota-check-") + info_of(kind).name + "-fails-EIO"));
  }
}

}  // namespace fuzz_quota_test
}  // namespace o2lab
