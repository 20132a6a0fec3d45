// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_name.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/paths.h"
#include "base/files/temporary_dir.h"

namespace o2lab {
namespace kernel_name_test {

using nlohmann::json;
using testing::HasSubstr;

KernelBuild build_of(const char* name, const char* flavour, const char* version, size_t patches) {
  KernelBuild build;
  build.flavour = name;
  build.info = {{"flavour", flavour},
                {"source", {{"kind", "debian"}, {"base", version}}},
                {"patches", std::vector<json>(patches, json::object())}};
  return build;
}

TEST(KernelName, UnpatchedKernelKeepsVersionAndFlavour) {
  EXPECT_EQ(unpatched_name_of(build_of("stock@05", "stock", "6.12", 61)), "debian");
  EXPECT_EQ(unpatched_name_of(build_of("stock", "stock", "7.3", 83)), "debian-7.3");
  EXPECT_EQ(unpatched_name_of(build_of("debug@fixes", "debug", "6.12", 53)), "debug@none");
}

TEST(KernelName, DebianAndStockNoneOfOneVersionAreTheSameKernel) {
  EXPECT_TRUE(refers_to_build("debian", build_of("stock@none", "stock", "6.12", 0)));
  EXPECT_TRUE(refers_to_build("debian-6.12", build_of("debian", "stock", "6.12", 0)));
  EXPECT_TRUE(refers_to_build("stock@none", build_of("debian", "stock", "6.12", 0)));
  EXPECT_TRUE(refers_to_build("stock", build_of("stock", "stock", "6.12", 83)));
  EXPECT_FALSE(refers_to_build("debian", build_of("stock@none", "stock", "7.3", 0)));
  EXPECT_FALSE(refers_to_build("debian", build_of("stock", "stock", "6.12", 83)));
  EXPECT_FALSE(refers_to_build("debian", build_of("debug@none", "debug", "6.12", 0)));
  EXPECT_FALSE(refers_to_build("stock", build_of("debian", "stock", "6.12", 0)));
}

TEST(KernelName, ImpossibleNamesHaveAnError) {
  const TemporaryDir repository(testing::TempDir());
  fs::create_directory_symlink(repository_root() / "kernel-config", repository.path() / "kernel-config");
  fs::create_directories(repository.path() / "build/kernel/mine");
  write_file(repository.path() / "build/kernel/mine/vmlinux", "");
  const auto error = [&](const char* name) { return kernel_name_error(repository.path(), name); };
  for (const char* name : {"stock", "debian", "debian-6.1", "debian-7.3", "debug@none", "stock@fixes",
                           "stock@05", "stock@fence-late", "mine", "patched@05", "7.3", "debian-5.10"})
    EXPECT_EQ(error(name), "") << name;
  EXPECT_EQ(error("patched@none-former-o2dlm-lookup-returns-purged"), "");
  EXPECT_THAT(error("patched@none-former-fence-late"), HasSubstr("no such variant"));
  EXPECT_THAT(error("stokc"), HasSubstr("no such flavour"));
  EXPECT_THAT(error("stock@nonne"), HasSubstr("no such variant"));
  EXPECT_THAT(error("debian-bookworm"), HasSubstr("not a version of Debian's kernel"));
  EXPECT_THAT(error("debian@05"), HasSubstr("has no variants: use debian or patched@05"));
}

}  // namespace kernel_name_test
}  // namespace o2lab
