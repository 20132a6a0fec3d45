// SPDX-License-Identifier: GPL-2.0-or-later
#include "xfstests/test_list.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/files/temporary_dir.h"
#include "base/refusal_for_test.h"
#include "xfstests/exclude_list.h"

namespace o2lab {
namespace test_list_test {

using testing::ElementsAre;
using testing::HasSubstr;

class XfstestsList : public testing::Test {
 protected:
  XfstestsList() {
    for (const char* file : {"common/rc", "ltp/fsstress", "src/feature"}) add_file(file, "");
    add_file("tests/generic/group.list",
             "# generated\n\n001 auto quick rw\n002 auto log\n010 quick log\n011 soak\n");
    add_file("tests/ocfs2/group.list", "001 auto quick\n");
    add_file("tests/xfs/group.list", "001 auto quick\n");
  }
  void add_file(const std::string& name, const std::string& text) {
    fs::create_directories((dir_.path() / name).parent_path());
    write_file(dir_.path() / name, text);
  }
  std::vector<std::string> select(const XfstestsFilter& filter, const std::string& file_system = "ocfs2") {
    std::vector<std::string> names;
    for (const Xfstest& test : select_xfstests(dir_.path(), {file_system}, filter))
      names.push_back(test.name);
    return names;
  }
  TemporaryDir dir_{testing::TempDir()};
};

TEST_F(XfstestsList, DefaultIsTheGroupAutoOfTheFileSystem) {
  EXPECT_THAT(select({}), ElementsAre("generic/001", "generic/002", "ocfs2/001"));
  EXPECT_THAT(select({}, "gfs2"), ElementsAre("generic/001", "generic/002"));
}

TEST_F(XfstestsList, NamesAndGroupsAreUnited) {
  EXPECT_THAT(select({.names = {"generic/01?"}}), ElementsAre("generic/010", "generic/011"));
  EXPECT_THAT(select({.names = {"tests/generic/011"}, .groups = {"generic/quick"}}),
              ElementsAre("generic/001", "generic/010", "generic/011"));
  EXPECT_EQ(select({.groups = {"all"}}).size(), 5U);
}

TEST_F(XfstestsList, ExclusionsAlsoApplyToNamedTests) {
  add_file("exclude", "# slow\nocfs2/001 # a comment\ngeneric/00\n");
  EXPECT_THAT(select({.names = {"generic/002"},
                      .groups = {"quick"},
                      .excluded_groups = {"log"},
                      .exclude_files = {dir_.path() / "exclude"}}),
              ElementsAre("generic/001"));
}

TEST_F(XfstestsList, SampleDependsOnTheSeed) {
  const auto sample = [&](uint64_t seed) {
    return select({.groups = {"all"}, .sample_size = 2, .seed = seed});
  };
  EXPECT_EQ(sample(1).size(), 2U);
  EXPECT_EQ(sample(1), sample(1));
  EXPECT_TRUE(sample(1) != sample(2) || sample(1) != sample(3));
}

TEST_F(XfstestsList, BadInputIsRejected) {
  EXPECT_THAT(input_error_of([&] { select({.names = {"xfs/001"}}); }),
              HasSubstr("xfs/001: xfstests has no such"));
  EXPECT_THAT(input_error_of([&] { select({.groups = {"quik"}}); }), HasSubstr("-g quik: "));
  EXPECT_THAT(input_error_of([&] { select({.excluded_groups = {"lg"}}); }), HasSubstr("-x lg: "));
  EXPECT_THAT(input_error_of([&] { select({.excluded_groups = {"auto"}}); }), HasSubstr("exclude all"));
  fs::remove(dir_.path() / "ltp/fsstress");
  EXPECT_THAT(input_error_of([&] { select({}); }), HasSubstr("run make"));
}

TEST_F(XfstestsList, ExcludeListTakesTheFormsOfTheCommandLine) {
  for (const char* text :
       {"generic/010 generic/011", "tests/generic/010, ./tests/generic/011", "generic/01?",
        "-g soak\ngeneric/010 // generic/001", "# old\rgeneric/010\rgeneric/011\r",
        "Failures: generic/010\u00a0generic/011", "* 'generic/010'\ngeneric/011: slower than generic/001"}) {
    add_file("exclude", text);
    EXPECT_THAT(select({.groups = {"generic/all"}, .exclude_files = {dir_.path() / "exclude"}}),
                ElementsAre("generic/001", "generic/002"))
        << text;
  }
}

TEST_F(XfstestsList, ExcludeEntryWithoutEffectGetsAWarning) {
  add_file("exclude", "xfs/001\ngenric/001\n-g dax\ngeneric/001 002\nslow tests\n");
  EXPECT_THAT(read_exclude_list(dir_.path() / "exclude", dir_.path(), {{"generic/001"}}).warnings,
              ElementsAre(HasSubstr("exclude:2: \"genric/001\" excludes no test"), HasSubstr(":3: \"dax\""),
                          HasSubstr(":4: \"002\""), HasSubstr(":5: \"slow\"")));
}

}  // namespace test_list_test
}  // namespace o2lab
