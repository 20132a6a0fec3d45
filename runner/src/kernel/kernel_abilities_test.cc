// SPDX-License-Identifier: GPL-2.0-or-later
#include "kernel/kernel_abilities.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/paths.h"
#include "base/files/temporary_dir.h"

namespace o2lab::kernel_abilities_test {

using testing::ElementsAre;
using testing::HasSubstr;

class Abilities : public testing::Test {
 protected:
  KernelBuild build(const char* config, const char* info = "{}", const char* name = "mine") {
    KernelBuild out;
    out.dir = dir_.path() / "build/kernel" / name;
    out.info = nlohmann::json::parse(info);
    fs::create_directories(out.dir / "modules/fs/gfs2");
    write_file(out.dir / "config", config);
    write_file(out.dir / "build.json", info);
    return out;
  }
  const TemporaryDir dir_{testing::TempDir()};
};

TEST_F(Abilities, ComeFromTheConfigurationAndNotFromTheName) {
  build("CONFIG_KASAN=y\nCONFIG_HZ_250=y\nCONFIG_HZ=250\n", R"({"memory_mib": 900})");
  const KernelAbilities mine = abilities_of(dir_.path(), "mine@none");
  EXPECT_TRUE(mine.is_instrumented());
  EXPECT_EQ(mine.min_memory_mib, 900U);
  EXPECT_THAT(mine.possible_hz, ElementsAre(250));
  build("# CONFIG_KASAN is not set\n", "{}", "kasan");
  EXPECT_FALSE(abilities_of(dir_.path(), "kasan").is_instrumented());
  EXPECT_THAT(abilities_of(dir_.path(), "kasan").possible_hz, ElementsAre(100, 250, 300, 1000));
}

TEST_F(Abilities, FragmentDescribesAFlavourThatIsNotBuilt) {
  fs::create_directory_symlink(repository_root() / "kernel-config", dir_.path() / "kernel-config");
  EXPECT_TRUE(abilities_of(dir_.path(), "debug@none").has_lockdep);
  EXPECT_FALSE(abilities_of(dir_.path(), "lab").is_instrumented());
  EXPECT_FALSE(abilities_of(dir_.path(), "lab").lacks_file_system("ocfs2"));
}

TEST_F(Abilities, FileSystemNeedsItsModule) {
  constexpr const char* kBoth = "CONFIG_OCFS2_FS=m\nCONFIG_GFS2_FS=m\n";
  const KernelBuild package = build(kBoth, R"({"binary": true, "modules": [{"name": "fs/gfs2/gfs2.ko"}]})");
  EXPECT_THAT(missing_file_system_reason(package, "ocfs2"), HasSubstr("use --fs gfs2"));
  EXPECT_EQ(missing_file_system_reason(package, "gfs2"), "");
  EXPECT_FALSE(abilities_of(package).has_test_module);
  const KernelAbilities stock =
      abilities_of(build(kBoth, R"({"flavour": "stock", "modules": [{"name": "extra/o2probe.ko"}]})"));
  EXPECT_THAT(stock.file_systems, ElementsAre("gfs2", "ocfs2"));
  EXPECT_TRUE(stock.has_test_module);
}

TEST_F(Abilities, O2cbEventsNeedTracepointsOrDebugMessages) {
  constexpr const char* kUnpatched = R"({"found_parts": []})";
  EXPECT_THAT(missing_o2cb_events_reason(build("CONFIG_KPROBE_EVENTS=y\n", kUnpatched)),
              HasSubstr("CONFIG_OCFS2_DEBUG_MASKLOG=y"));
  EXPECT_EQ(
      missing_o2cb_events_reason(build("CONFIG_KPROBE_EVENTS=y\nCONFIG_OCFS2_DEBUG_MASKLOG=y\n", kUnpatched)),
      "");
  EXPECT_EQ(missing_o2cb_events_reason(build("", R"({"found_parts": ["00"]})")), "");
}

TEST_F(Abilities, OldKernelHasTheNewGfs2FormatOnlyAsABackport) {
  constexpr const char* kOld = R"({"source": {"base": "5.10"}})";
  EXPECT_FALSE(abilities_of(build("", kOld)).mounts_gfs2_format_1802);
  EXPECT_TRUE(abilities_of(build("", R"({"source": {"base": "5.14"}})")).mounts_gfs2_format_1802);
  const KernelBuild vendor = build("", kOld, "vendor");
  write_file(vendor.dir / "modules/fs/gfs2/gfs2.ko", "gfs2_xattr_handlers_max");
  EXPECT_TRUE(abilities_of(vendor).mounts_gfs2_format_1802);
}

}  // namespace o2lab::kernel_abilities_test
