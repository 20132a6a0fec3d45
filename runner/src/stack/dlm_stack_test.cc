// SPDX-License-Identifier: GPL-2.0-or-later
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "base/files/temporary_dir.h"
#include "caseapi/topology_file.h"
#include "stack/stack.h"

namespace o2lab {
namespace dlm_stack_test {

using testing::HasSubstr;

class DlmPlan : public testing::Test {
 protected:
  DlmPlan() {
    kernel_.flavour = "lab";
    kernel_.dir = dir_.path();
    write_file(dir_.path() / "config",
               "#\nCONFIG_OCFS2_FS_USERSPACE_CLUSTER=m\n# CONFIG_GFS2_FS is not set\n");
    image_.flavour = "stack";
    image_.info = {{"packages", {{"dlm-controld", "4"}, {"ocfs2-tools", "1"}, {"gfs2-utils", "3"}}}};
    plan_.kernel = &kernel_;
    plan_.image = &image_;
    plan_.topology =
        parse_topology("[cluster]\nnodes = 3\nstack = \"dlm\"\n[node]\nhost_power = true\n", "x.toml");
  }
  std::string scripts() const {
    std::string all;
    for (const StackStep& step : steps_until(plan_, Ready::mounted))
      for (const auto& [node, script] : step.scripts) all += script;
    return all;
  }

  const TemporaryDir dir_{testing::TempDir()};
  KernelBuild kernel_;
  ImageBuild image_;
  ClusterPlan plan_;
};

TEST_F(DlmPlan, ReportsMissingRequirementsBeforeBoot) {
  EXPECT_EQ(stack_requirements_error(plan_), "");
  plan_.topology.file_system = "gfs2";
  EXPECT_THAT(stack_requirements_error(plan_), HasSubstr("the kernel lab has no CONFIG_GFS2_FS_LOCKING_DLM"));
  kernel_.info["deferred"] = {"fs/gfs2"};
  EXPECT_THAT(stack_requirements_error(plan_), HasSubstr("built without gfs2.ko: make kernel"));
  plan_.topology.host_power = false;
  EXPECT_THAT(stack_requirements_error(plan_), HasSubstr("node.host_power = true"));
  image_.info["packages"].erase("dlm-controld");
  EXPECT_THAT(stack_requirements_error(plan_), HasSubstr("the image stack has no dlm-controld"));
}

TEST_F(DlmPlan, StepsUseTheSettingsOfTheTopology) {
  plan_.topology = parse_topology(
      "[cluster]\nnodes = 3\nname = \"c\"\nstack = \"dlm\"\n[disk]\nfile_system = \"gfs2\"\n[dlm]\ntoken = \"3 s\"\n"
      "protocol = \"sctp\"\n",
      "x.toml");
  for (const char* part :
       {"token: 3000", "protocol=sctp", "-t c:volume0", "mount -t gfs2", "node=3 port=node3"})
    EXPECT_THAT(scripts(), HasSubstr(part));
}

TEST(DlmTopology, RejectsUnknownOrIncompatibleValues) {
  const auto refusal = [](const std::string& more) -> std::string {
    try {
      parse_topology("[cluster]\nnodes = 3\n" + more, "x.toml");
    } catch (const Error& error) {
      return error.what();
    }
    return "no refusal";
  };
  EXPECT_THAT(refusal("stack = \"cman\"\n"),
              HasSubstr("x.toml:3: cluster.stack: \"cman\" is not a cluster stack"));
  EXPECT_THAT(refusal("[disk]\nfile_system = \"gfs2\"\n"),
              HasSubstr("x.toml:4: disk.file_system: gfs2 does not run"));
  EXPECT_THAT(refusal("stack = \"dlm\"\n[dlm]\nprotocol = \"udp\"\n"), HasSubstr("x.toml:5: dlm.protocol"));
}

}  // namespace dlm_stack_test
}  // namespace o2lab
