// SPDX-License-Identifier: GPL-2.0-or-later
#include "caseapi/case_storage.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"

namespace o2lab {
namespace case_storage_test {

using testing::ElementsAre;
using testing::HasSubstr;

class ChooseStorage : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    const auto add = [](const char* name, const std::vector<CaseOption>& options) {
      CaseSpec spec;
      spec.suite = "OnStorage";
      spec.name = name;
      register_case(spec, nullptr, options);
    };
    add("Any", {});
    add("Small", {FormattedBy("-b 1024")});
    add("O2cb", {OnStack("o2cb")});
    add("Plain", {OnStorage("plain")});
    add("Booted", {Until(Ready::booted), NotOnStorage("multipath")});
    add("Lvm", {OnStorage("lvm"), Nightly()});
  }
  static std::string refusal(const std::string& storage, const StackChoice& stacks,
                             const std::string& pattern) {
    try {
      select_storage_variants({storage}, stacks, {pattern}, false);
    } catch (const Error& error) {
      return error.what();
    }
    return "no refusal";
  }
};

TEST_F(ChooseStorage, WildcardSelectsTheCasesThatCanRunOnEachSetUp) {
  EXPECT_THAT(select_storage_variants({"4k", "lvm"}, {}, {"OnStorage.*"}, true),
              ElementsAre("OnStorage.Any/4k", "OnStorage.O2cb/4k", "OnStorage.Booted/4k",
                          "OnStorage.Any/dlm_lvm", "OnStorage.Small/dlm_lvm", "OnStorage.Lvm"));
  EXPECT_THAT(select_storage_variants({"multipath"}, {{}, {"gfs2"}}, {"OnStorage.*"}, false),
              ElementsAre("OnStorage.Any/dlm_gfs2_multipath"));
  EXPECT_THAT(select_storage_variants({"plain"}, {}, {"OnStorage.P*", "OnStorage.Any"}, false),
              ElementsAre("OnStorage.Plain", "OnStorage.Any"));
}

TEST_F(ChooseStorage, NameOfAVariantIsEnoughToFindIt) {
  const RegisteredCase* variant = find_case("OnStorage.Any/dlm_gfs2_lvm");
  ASSERT_NE(variant, nullptr);
  const Topology topology = topology_of_case(variant->spec, "");
  EXPECT_EQ(topology.storage, "lvm");
  EXPECT_EQ(topology.file_system, "gfs2");
  for (const char* name :
       {"OnStorage.Any/lvm", "OnStorage.Small/4k", "OnStorage.Plain/4k", "OnStorage.Any/plain"})
    EXPECT_EQ(find_case(name), nullptr) << name;
  select_storage_variants({}, {}, {"OnStorage.B*/growing"}, false);
  EXPECT_EQ(std::ranges::count(all_cases(), "OnStorage.Booted/growing", &RegisteredCase::full_name), 1);
}

TEST_F(ChooseStorage, RefusalsNameTheCause) {
  EXPECT_THAT(refusal("raid", {}, "*"), HasSubstr("--storage: \"raid\" is not a storage set-up"));
  EXPECT_EQ(refusal("lvm", {{"o2cb"}, {}}, "*"),
            "--storage: the storage lvm does not work on the stack o2cb: use the stack dlm or controld");
  EXPECT_EQ(refusal("4k", {}, "OnStorage.Lvm"), "OnStorage.Lvm: the case requires the storage lvm");
  EXPECT_THAT(refusal("multipath", {}, "OnStorage.Booted"), HasSubstr("cannot run on the storage multipath"));
  EXPECT_THAT(refusal("4k", {}, "OnStorage.Small"), HasSubstr("blocks of 1024 bytes"));
  EXPECT_THAT(refusal("lvm", {}, "OnStorage.Booted"), HasSubstr("needs a running cluster stack"));
  EXPECT_THAT(refusal("4k", {}, "OnStorage.L*"), HasSubstr("add --selection all"));
  EXPECT_THAT(refusal("4k", {}, "OnStorage.None"), HasSubstr("no case has that name"));
}

}  // namespace case_storage_test
}  // namespace o2lab
