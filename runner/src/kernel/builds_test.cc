// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/builds.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "base/files/temporary_dir.h"

namespace o2lab {
namespace builds_test {

using nlohmann::json;
using testing::HasSubstr;
using testing::IsEmpty;

KernelBuild build(const char* kind, const json& patches, const json& parts = json::array()) {
  KernelBuild out;
  out.flavour = "mine";
  out.info = {{"source", {{"kind", kind}}}, {"patches", patches}, {"parts", parts}};
  return out;
}

TEST(Builds, ReportsAMissingPart) {
  const json patch = {{{"name", "0001-x.patch"}}};
  EXPECT_THAT(missing_part_reason(build("debian", json::array()), "10"),
              HasSubstr("needs part 10 of the series; kernel mine was built without a patch"));
  EXPECT_THAT(missing_part_reason(build("debian", patch, {"00", "01"}), "10"),
              HasSubstr("was built without it"));
  EXPECT_THAT(missing_part_reason(build("tree", patch, {"00", "01"}), "10"),
              HasSubstr("was built without it"));
}

TEST(Builds, AcceptsAKernelThatHasOrMayHaveThePart) {
  const json patch = {{{"name", "0001-x.patch"}}};
  EXPECT_THAT(missing_part_reason(build("debian", patch, {"00", "10"}), "10"), IsEmpty());
  EXPECT_THAT(missing_part_reason(build("debian", json::array()), ""), IsEmpty()) << "the case needs no part";
  EXPECT_THAT(missing_part_reason(build("tree", json::array()), "10"), IsEmpty())
      << "the tree may have the part";
  EXPECT_THAT(missing_part_reason(build("debian", patch), "10"), IsEmpty()) << "a series without headings";
  KernelBuild merged = build("tree", json::array());
  merged.info["found_parts"] = {"00", "10"};
  EXPECT_THAT(missing_part_reason(merged, "10"), IsEmpty()) << "a tree that has the series in it";
  KernelBuild old;
  old.info = json::object();
  EXPECT_THAT(missing_part_reason(old, "10"), IsEmpty()) << "an older build";
}

TEST(Builds, ReportsThatAUserTreeLacksThePart) {
  for (const json& patches : {json::array(), json{{{"name", "0001-x.patch"}}}}) {
    KernelBuild plain = build("tree", patches);
    plain.info["found_parts"] = json::array();
    EXPECT_EQ(missing_part_reason(plain, "10"),
              "needs part 10 of the series, which the source of kernel mine does not have");
    EXPECT_THAT(missing_part_reason(plain, ""), IsEmpty());
  }
}

TEST(Builds, ReportsABuildInTheUnreadableCacheOfAnotherUser) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can become another user";
  const TemporaryDir dir(testing::TempDir());
  const fs::path private_dir = dir.path() / "closed";
  fs::create_directories(private_dir / "kernel");
  write_file(private_dir / "kernel/vmlinux", "x");
  fs::create_directories(dir.path() / "build/kernel");
  fs::create_directory_symlink(private_dir / "kernel", dir.path() / "build/kernel/stock");
  fs::permissions(dir.path(), fs::perms(0755));
  fs::permissions(private_dir, fs::perms::owner_all);
  std::string message;
  ASSERT_EQ(::seteuid(65534), 0);
  try {
    load_kernel(dir.path(), default_kernel(dir.path()));
  } catch (const std::exception& error) {
    message = error.what();
  }
  ASSERT_EQ(::seteuid(0), 0);
  EXPECT_THAT(message, HasSubstr("kernel/stock: Permission denied: the build is in another user's cache"));
}

}  // namespace builds_test
}  // namespace o2lab
