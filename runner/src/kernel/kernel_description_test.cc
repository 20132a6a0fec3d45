// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "kernel/builds.h"

namespace o2lab {
namespace kernel_description_test {

using nlohmann::json;

KernelBuild debian_build() {
  KernelBuild build;
  build.release = "6.12.122+deb12-amd64";
  build.info = {{"flavour", "stock"},
                {"source", {{"kind", "debian"}, {"version", "6.12.122-1~deb12u1"}}},
                {"patches", json::array()}};
  return build;
}

KernelBuild plus(KernelBuild build, int count, const char* origin, const char* name = "0050-x.patch") {
  for (int i = 0; i < count; ++i) build.info["patches"].push_back({{"name", name}, {"origin", origin}});
  return build;
}

TEST(KernelDescription, CountsThePatchesOfEachOrigin) {
  EXPECT_EQ(describe(debian_build()), "Debian 6.12.122, unpatched");
  EXPECT_EQ(describe(plus(debian_build(), 1, "fixes")), "Debian 6.12.122 + 1 fix");
  const KernelBuild fixes = plus(debian_build(), 53, "fixes");
  EXPECT_EQ(describe(fixes), "Debian 6.12.122 + 53 fixes");
  EXPECT_EQ(describe(plus(fixes, 30, "membership")), "Debian 6.12.122 + 53 fixes + 30 membership patches");
  EXPECT_EQ(describe(plus(plus(fixes, 1, "membership"), 1, "planted", "fence-late.patch")),
            "Debian 6.12.122 + 53 fixes + 1 membership patch + planted defect fence-late");
}

TEST(KernelDescription, NamesAFewPatchesOfTheUserAndCountsMany) {
  EXPECT_EQ(describe(plus(debian_build(), 1, "other", "mine.patch")), "Debian 6.12.122 + mine.patch");
  EXPECT_EQ(describe(plus(debian_build(), 5, "other")), "Debian 6.12.122 + 5 patches");
  EXPECT_EQ(describe(plus(plus(debian_build(), 53, "fixes"), 5, "other")),
            "Debian 6.12.122 + 53 fixes + 5 other patches");
}

TEST(KernelDescription, NamesAFixThatIsLeftOut) {
  KernelBuild build = plus(debian_build(), 52, "fixes");
  build.info["without"] = {"0001"};
  EXPECT_EQ(describe(build), "Debian 6.12.122 + 52 fixes (without 0001)");
}

TEST(KernelDescription, NamesChangesThatTheBuildLacks) {
  KernelBuild build = plus(debian_build(), 1, "other", "mine.patch");
  build.info["not_built"] = {"mm/filemap.c", "mm/truncate.c"};
  EXPECT_EQ(describe(build), "Debian 6.12.122 + mine.patch, without the changes to mm/filemap.c and 1 more");
}

TEST(KernelDescription, NamesTheNodesThatRunAnotherKernel) {
  const KernelBuild unpatched = debian_build(), fixed = plus(debian_build(), 2, "fixes");
  EXPECT_EQ(describe(fixed, {}), "Debian 6.12.122 + 2 fixes");
  EXPECT_EQ(describe(fixed, {{2, &unpatched}, {3, &unpatched}}),
            "Debian 6.12.122 + 2 fixes; node2, node3: Debian 6.12.122, unpatched");
}

TEST(KernelDescription, NamesTheFlavourAndAUsersSource) {
  KernelBuild build = debian_build();
  build.info["flavour"] = "debug";
  EXPECT_EQ(describe(build), "Debian 6.12.122, unpatched, debug config");
  build.info["source"] = {{"kind", "tree"}, {"path", "/home/me/linux-next"}, {"version", "7.4.0-rc1"}};
  EXPECT_EQ(describe(build), "Linux 7.4.0-rc1 from linux-next, no patches added, debug config");
}

TEST(KernelDescription, ClaimsNothingThatAnOlderBuildDoesNotRecord) {
  KernelBuild build = debian_build();
  for (int i = 0; i < 83; ++i) build.info["patches"].push_back({{"name", "x.patch"}});
  EXPECT_EQ(describe(build), "Debian 6.12.122 + 83 patches");
  build.info = json::object();
  EXPECT_EQ(describe(build), "Linux 6.12.122+deb12-amd64");
}

}  // namespace kernel_description_test
}  // namespace o2lab
