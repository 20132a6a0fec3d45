// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/case_stacks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"

namespace o2lab {
namespace case_stacks_test {

using testing::ElementsAre;
using testing::HasSubstr;

class ChooseStacks : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    const auto add = [](const char* name, const std::vector<CaseOption>& options) {
      CaseSpec spec;
      spec.suite = "OnStacks";
      spec.name = name;
      register_case(spec, nullptr, options);
    };
    add("Any", {Part("00")});
    add("Format", {OnFileSystem("ocfs2"), Nodes(5)});
    add("O2cb", {OnStack("o2cb")});
    add("Series", {FromPart("01")});
    add("Booted", {Until(Ready::booted)});
    add("User", {UserMode()});
    add("Own", {OnStack("dlm"), Nightly()});
  }
  static std::string refusal(const StackChoice& choice, const std::string& pattern, bool nightly = true) {
    try {
      select_case_variants(choice, {pattern}, nightly);
    } catch (const Error& error) {
      return error.what();
    }
    return "no refusal";
  }
};

TEST_F(ChooseStacks, WildcardSelectsTheCasesMeantForEachStackAndFileSystem) {
  EXPECT_THAT(select_case_variants({{"o2cb", "dlm"}, {"ocfs2", "gfs2"}}, {"OnStacks.*"}, true),
              ElementsAre("OnStacks.Any", "OnStacks.Format", "OnStacks.O2cb", "OnStacks.Series",
                          "OnStacks.Booted", "OnStacks.Any/dlm", "OnStacks.Format/dlm", "OnStacks.Own",
                          "OnStacks.Any/dlm_gfs2", "OnStacks.Own/dlm_gfs2"));
  EXPECT_THAT(select_case_variants({{}, {"gfs2"}}, {"OnStacks.*"}, false),
              ElementsAre("OnStacks.Any/dlm_gfs2"));
  EXPECT_THAT(select_case_variants({{"o2cb-user"}, {}}, {"OnStacks.*"}, false), ElementsAre("OnStacks.User"));
}

TEST_F(ChooseStacks, FullNameSelectsAnyCompatibleCase) {
  EXPECT_THAT(select_case_variants({{"dlm"}, {}}, {"OnStacks.O2cb"}, false),
              ElementsAre("OnStacks.O2cb/dlm"));
  EXPECT_EQ(refusal({{"dlm"}, {}}, "OnStacks.User"), "OnStacks.User: the case requires the stack o2cb-user");
  EXPECT_EQ(refusal({{"o2cb"}, {}}, "OnStacks.Own"), "OnStacks.Own: the case requires the stack dlm");
  EXPECT_EQ(refusal({{}, {"gfs2"}}, "OnStacks.Format"),
            "OnStacks.Format: the case requires the file system ocfs2");
}

TEST_F(ChooseStacks, BugCaseStaysOnItsStackUnlessMarkedOnAnyStack) {
  CaseSpec spec;
  spec.suite = "Bug";
  spec.name = "OnStacksOwn";
  register_case(spec, nullptr, {});
  spec.name = "OnStacksAny";
  register_case(spec, nullptr, {OnAnyStack()});
  EXPECT_THAT(select_case_variants({{"dlm"}, {}}, {"Bug.OnStacks*"}, true),
              ElementsAre("Bug.OnStacksAny/dlm"));
}

TEST_F(ChooseStacks, RejectsUnknownOrIncompatibleChoices) {
  EXPECT_THAT(refusal({{"pcmk"}, {}}, "*"), HasSubstr("\"pcmk\" is not a cluster stack: use o2cb, "));
  EXPECT_THAT(refusal({{"dlm"}, {"xfs"}}, "*"),
              HasSubstr("\"xfs\" is not a supported file system: use gfs2, ocfs2"));
  EXPECT_THAT(refusal({{"o2cb"}, {"gfs2"}}, "*"), HasSubstr("gfs2 does not run on the stack o2cb: use dlm"));
  EXPECT_THAT(refusal({{"dlm"}, {}}, "OnStacks.Ow*", false), HasSubstr("--selection all"));
}

TEST_F(ChooseStacks, FindCaseResolvesAStackSuffix) {
  const RegisteredCase* five = find_case("OnStacks.Format/dlm");
  ASSERT_NE(five, nullptr);
  EXPECT_EQ(effective_stack(five->spec), "dlm");
  EXPECT_EQ(five->spec.topology, "stack-five-node");
  EXPECT_FALSE(begins_with_disk_heartbeat(five->spec));
  EXPECT_EQ(find_case("OnStacks.Any/dlm_gfs2")->spec.part, "");
  EXPECT_EQ(find_case("OnStacks.Format/dlm_gfs2"), nullptr);
}

TEST(StackDefaults, FollowFromEachWayToDeclareTheStack) {
  const auto resolved = [](const std::vector<CaseOption>& options) {
    CaseSpec spec;
    for (const CaseOption& option : options) option(spec);
    apply_stack_defaults(spec);
    return fmt::format("{} {} {} [{}]", effective_stack(spec), name_of(spec.heartbeat_mode),
                       name_of(spec.ready), spec.topology);
  };
  EXPECT_EQ(resolved({}), "o2cb disk mounted []");
  EXPECT_EQ(resolved({UserMode()}), "o2cb-user user mounted []");
  EXPECT_EQ(resolved({Until(Ready::pacemaker)}), "pacemaker user pacemaker [stack-three-node]");
  EXPECT_EQ(resolved({OnStack("pacemaker"), Nodes(4)}), "pacemaker user managed [stack-five-node]");
  EXPECT_EQ(resolved({OnStack("dlm"), OnTopology("mine")}), "dlm disk mounted [mine]");
}

}  // namespace case_stacks_test
}  // namespace o2lab
