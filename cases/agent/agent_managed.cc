// SPDX-License-Identifier: GPL-2.0-or-later
// Cases in which Pacemaker itself runs the resource agent ocf:o2lab:o2member.
#include <gtest/gtest.h>

#include "pacemaker_case.h"
#include "stack/o2cb_script.h"

namespace o2lab {
namespace agent_managed_cases {

constexpr Duration kCommandTimeout = 120s;

LAB_CASE(
    AgentStack, VolumeThatWouldNotWaitForFencingIsRefused, OnTopology("stack-three-node"), Nodes(1),
    Until(Ready::pacemaker), UserMode(), Part("10"), Nightly(),
    Guards(
        "the agent refuses a clone with requires=quorum or requires=nothing, set on the clone, its template or the defaults, and names the setting")) {
  PacemakerCase stack(lab);
  Pacemaker& pacemaker = stack.pacemaker();
  Node& node = lab.node(1);

  lab.step("set the meta attribute requires in a template");
  pacemaker.add_resource(
      R"(<template id="careless" class="ocf" provider="o2lab" type="o2member"><meta_attributes id="careless-meta">)"
      R"(<nvpair id="careless-requires" name="requires" value="quorum"/></meta_attributes></template>)");
  pacemaker.add_resource(
      R"(<primitive id="other" template="careless"><meta_attributes id="other-meta">)"
      R"(<nvpair id="other-managed" name="is-managed" value="false"/></meta_attributes></primitive>)");
  const CommandResult refused = node.run(
      fmt::format(
          "OCF_RESOURCE_INSTANCE=other OCF_RESKEY_device={} OCF_RESKEY_directory={} /usr/lib/ocf/resource.d/o2lab/o2member validate-all",
          o2cb_script::device(0), o2cb_script::mount_point(0)),
      kCommandTimeout);
  EXPECT_EQ(refused.exit_status, 6) << refused.err;
  EXPECT_NE(refused.err.find("requires=quorum"), std::string::npos) << refused.err;

  const auto wait_for_refusal = [&](const std::string& text) {
    pacemaker.wait_view("the agent to refuse " + text, PacemakerCase::kTransitionTimeout,
                        [&](const PacemakerView& view) {
                          for (const std::string& failure : view.failures)
                            if (failure.find(text) != std::string::npos)
                              return PredicateResult{true, failure};
                          return PredicateResult{false, "no such failure"};
                        });
    EXPECT_FALSE(PacemakerCase::mounted_on(node));
  };
  lab.step("set the meta attribute requires in the resource defaults");
  node.sh("crm_attribute --type rsc_defaults --name requires --update nothing", kCommandTimeout);
  pacemaker.add_resource(stack_config::membership_clone(lab.topology(), Pacemaker::kVolumeResource));
  wait_for_refusal("requires=nothing");

  lab.step("set the meta attribute requires on the clone");
  node.sh("crm_attribute --type rsc_defaults --name requires --delete", kCommandTimeout);
  const std::string clone_meta_command =
      fmt::format("crm_resource --resource {}-clone --meta ", Pacemaker::kVolumeResource);
  node.sh(clone_meta_command + "--set-parameter requires --parameter-value quorum", kCommandTimeout);
  pacemaker.cleanup_resource(node, Pacemaker::kVolumeResource);
  wait_for_refusal("requires=quorum");

  lab.step("remove the meta attribute requires");
  node.sh(clone_meta_command + "--delete-parameter requires", kCommandTimeout);
  pacemaker.cleanup_resource(node, Pacemaker::kVolumeResource);
  pacemaker.wait_started(Pacemaker::kVolumeResource, {1}, PacemakerCase::kTransitionTimeout);
  EXPECT_TRUE(PacemakerCase::mounted_on(node));
  stack.enter_maintenance_mode();
}

}  // namespace agent_managed_cases
}  // namespace o2lab
