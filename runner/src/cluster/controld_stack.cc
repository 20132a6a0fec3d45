// SPDX-License-Identifier: GPL-2.0-or-later
// The stack dlm under Pacemaker, as distributions document it: a clone of ocf:pacemaker:controld starts
// dlm_controld, which asks Pacemaker for its fences, and a clone of ocf:heartbeat:Filesystem mounts each
// volume.
#include "cluster/dlm_stack.h"
#include "cluster/o2cb_script.h"
#include "cluster/pacemaker.h"

namespace o2lab {

namespace {

std::string clone_of(const std::string& id, const std::string& agent,
                     const std::map<std::string, std::string>& parameters) {
  std::string pairs;
  for (const auto& [name, value] : parameters)
    pairs += fmt::format(R"(<nvpair id="{0}-{1}" name="{1}" value="{2}"/>)", id, name, value);
  return fmt::format(R"(<clone id="{0}-clone">
<meta_attributes id="{0}-meta"><nvpair id="{0}-interleave" name="interleave" value="true"/></meta_attributes>
<primitive id="{0}" class="ocf" {1}>
 <instance_attributes id="{0}-attributes">{2}</instance_attributes>
 <operations>
  <op id="{0}-start" name="start" interval="0" timeout="{3}s"/>
  <op id="{0}-stop" name="stop" interval="0" timeout="{3}s"/>
  <op id="{0}-probe" name="monitor" interval="0" timeout="{3}s"/>
  <op id="{0}-monitor" name="monitor" interval="60s" timeout="{3}s"/>
 </operations>
</primitive></clone>)",
                     id, agent, pairs, Corosync::kCommand / 1s);
}

/// In one change, or a volume could be started before its constraints are there.
std::string add_volumes(const ClusterPlan& plan) {
  std::string resources, constraints;
  for (int volume = 0; volume < plan.volumes; ++volume) {
    const std::string id = fmt::format("volume{}", volume);
    resources += clone_of(id, R"(provider="heartbeat" type="Filesystem")",
                          {{"device", o2cb_script::device(volume)},
                           {"directory", o2cb_script::mount_point(volume)},
                           {"fstype", plan.topology.file_system},
                           {"options", "acl"}});
    constraints += fmt::format(
        R"(<rsc_order id="{0}-after-dlm" first="dlm-clone" then="{0}-clone"/>
<rsc_colocation id="{0}-with-dlm" rsc="{0}-clone" with-rsc="dlm-clone" score="INFINITY"/>)",
        id);
  }
  return stack_config::into(
             "/run/volumes.xml",
             fmt::format("<configuration><resources>{}</resources><constraints>{}</constraints>"
                         "</configuration>",
                         resources, constraints)) +
         "cibadmin --modify --allow-create --scope configuration --xml-file /run/volumes.xml";
}

Pacemaker pacemaker_on(const StackParts& parts) {
  Pacemaker pacemaker(parts.cluster, parts.hub, "");
  pacemaker.take_over();
  return pacemaker;
}

void wait_resource(const StackParts& parts, const std::string& resource) {
  pacemaker_on(parts).wait_started_everywhere(resource);
}

/// The dlm_stonith of Debian 13 loads the library of Pacemaker 2 by name, and without it nobody is recovered.
/// That of Pacemaker 3 has the same two functions.
constexpr const char* kMendDlmStonith =
    "cd /usr/lib/x86_64-linux-gnu\n"
    "[ -e libstonithd.so.26 ] || ln -s libstonithd.so.56 libstonithd.so.26\n"
    "cd /\n";

std::vector<StackStep> controld_steps(const ClusterPlan& plan) {
  const std::vector<StackStep> of_dlm = dlm_stack().steps(plan);
  std::vector<StackStep> steps{
      of_dlm.front(),
      {.name = "start Pacemaker",
       .scripts = on_nodes(
           1, plan.nodes,
           stack_config::pacemaker_files(stack_config::power_switch(plan.nodes)) + "mkdir -p /etc/dlm\n" +
               fmt::format("echo protocol={} >/etc/dlm/dlm.conf\n", plan.topology.dlm_protocol) +
               kMendDlmStonith + stack_config::kStartPacemaker),
       .after_every_boot = true,
       .limit = Corosync::kCommand,
       .settle =
           [](const StackParts& parts, const std::vector<Node*>&) {
             pacemaker_on(parts).wait_online(numbers_of(parts.cluster.running_nodes()), Pacemaker::kFormed);
           }},
      // dlm_controld asks for a reboot, and Pacemaker joins only requests of one kind. The node stays off all
      // the same, until the case restarts it.
      {.name = "the clone of controld",
       .scripts = on_nodes(
           1, 1,
           "set -e\ncrm_attribute --name no-quorum-policy --update freeze\n"
           "crm_attribute --name stonith-action --update reboot\n"
           "crm_resource --resource power --set-parameter pcmk_reboot_action --parameter-value off\n" +
               stack_config::add_resource(clone_of("dlm", R"(provider="pacemaker" type="controld")", {}))),
       .limit = Corosync::kCommand,
       .settle = [](const StackParts& parts, const std::vector<Node*>&) { wait_resource(parts, "dlm"); }}};
  for (const StackStep& step : of_dlm)
    if (step.leads_to == Ready::configured && !step.after_every_boot) steps.push_back(step);
  steps.push_back({.name = "the clones of Filesystem",
                   .leads_to = Ready::mounted,
                   .scripts = on_nodes(1, 1, add_volumes(plan)),
                   .limit = Corosync::kCommand,
                   .settle = [](const StackParts& parts, const std::vector<Node*>&) {
                     for (int volume = 0; volume < parts.cluster.plan().volumes; ++volume)
                       wait_resource(parts, fmt::format("volume{}", volume));
                   }});
  return steps;
}

}  // namespace

StackRow controld_stack() {
  StackRow row = dlm_stack();
  row.name = "controld";
  row.runs_any_case = false;
  row.steps = controld_steps;
  row.make = [](const StackParts& parts) {
    return make_dlm_stack(parts, Pacemaker::kElection + Pacemaker::kFencing);
  };
  return row;
}

}  // namespace o2lab
