// SPDX-License-Identifier: GPL-2.0-or-later
// The stack "controld": the stack "dlm" managed by Pacemaker, as distributions document it. A clone of
// ocf:pacemaker:controld starts dlm_controld, which delegates fencing to Pacemaker. A clone of
// ocf:heartbeat:Filesystem mounts each volume. On the storage "lvm", clones of lvmlockd and LVM-activate are
// between them.
#include "cluster/volume_disks.h"
#include "stack/dlm_stack.h"
#include "stack/o2cb_script.h"
#include "stack/pacemaker.h"
#include "storage/lvm.h"

namespace o2lab {

namespace {

stack_config::Clone interleaved_clone(const std::string& id, const std::string& provider,
                                      const std::string& type) {
  constexpr Duration kLimit = Corosync::kCommandTimeout;
  return {
      .id = id,
      .provider = provider,
      .type = type,
      .meta = {{"interleave", "true"}},
      .operations = {
          {"start", 0s, kLimit}, {"stop", 0s, kLimit}, {"monitor", 0s, kLimit}, {"monitor", 60s, kLimit}}};
}

/// Returns a script that adds clones which depend on the clone `base`, with their constraints, in one CIB
/// update. Otherwise Pacemaker could start a clone before its constraints exist.
std::string add_clones_script(const std::vector<stack_config::Clone>& clones, const std::string& base) {
  std::string resources, constraints;
  for (const stack_config::Clone& clone : clones) {
    resources += xml_of(clone);
    constraints += fmt::format(
        R"(<rsc_order id="{0}-after-{1}" first="{1}-clone" then="{0}-clone"/>
<rsc_colocation id="{0}-with-{1}" rsc="{0}-clone" with-rsc="{1}-clone" score="INFINITY"/>)",
        clone.id, base);
  }
  return stack_config::write_file_command(
             "/run/volumes.xml",
             fmt::format(
                 "<configuration><resources>{}</resources><constraints>{}</constraints></configuration>",
                 resources, constraints)) +
         "cibadmin --modify --allow-create --scope configuration --xml-file /run/volumes.xml";
}

bool has_managed_lvm(const ClusterPlan& plan) {
  return !storage_of(plan.topology).managed_stack.empty();
}

std::string add_volume_resources_script(const ClusterPlan& plan) {
  std::vector<stack_config::Clone> clones;
  for (int volume = 0; volume < plan.volumes; ++volume) {
    clones.push_back(interleaved_clone(fmt::format("volume{}", volume), "heartbeat", "Filesystem"));
    clones.back().parameters = {{"device", o2cb_script::device(volume)},
                                {"directory", o2cb_script::mount_point(volume)},
                                {"fstype", plan.topology.file_system},
                                {"options", plan.topology.requirements.mount_options(
                                                plan.topology.file_system == "gfs2" ? "acl" : "defaults")}};
  }
  return add_clones_script(clones, has_managed_lvm(plan) ? "vg" : "dlm");
}

void wait_resource_started(const StackParts& parts, const std::string& resource) {
  Pacemaker::running_on(parts.cluster, parts.hub).wait_started_everywhere(resource);
}

void add_managed_lvm_steps(const ClusterPlan& plan, std::vector<StackStep>& steps) {
  steps.insert(steps.begin(), {.name = "configure LVM",
                               .scripts = on_nodes(1, plan.nodes, prepare_managed_lvm_script(plan.volumes)),
                               .after_every_boot = true});
  steps.push_back(
      {.name = "the clone of lvmlockd",
       .scripts =
           on_nodes(1, 1, add_clones_script({interleaved_clone("lvmlockd", "heartbeat", "lvmlockd")}, "dlm")),
       .limit = Corosync::kCommandTimeout,
       .settle = [](const StackParts& parts, const std::vector<Node*>&) {
         wait_resource_started(parts, "lvmlockd");
       }});
  stack_config::Clone group = interleaved_clone("vg", "heartbeat", "LVM-activate");
  group.parameters = {{"vgname", "lab"}, {"vg_access_mode", "lvmlockd"}, {"activation_mode", "shared"}};
  steps.push_back({.name = "the clone of LVM-activate",
                   .scripts = on_nodes(1, 1,
                                       create_logical_volumes_script(plan.volumes, plan.topology.disk_size) +
                                           add_clones_script({group}, "lvmlockd")),
                   .limit = Corosync::kCommandTimeout,
                   .settle = [](const StackParts& parts, const std::vector<Node*>&) {
                     wait_resource_started(parts, "vg");
                   }});
}

/// The dlm_stonith of Debian 13 loads the fencing library of Pacemaker 2 by name, and no node is recovered if
/// that fails. The library of Pacemaker 3 has the same two functions, so a symlink fixes it.
constexpr const char* kDlmStonithSymlinkScript =
    "cd /usr/lib/x86_64-linux-gnu\n"
    "[ -e libstonithd.so.26 ] || ln -s libstonithd.so.56 libstonithd.so.26\n"
    "cd /\n";

std::vector<StackStep> controld_steps(const ClusterPlan& plan) {
  const std::vector<StackStep> dlm_stack_steps = dlm_stack().steps(plan);
  std::vector<StackStep> steps{
      dlm_stack_steps.front(),
      {.name = "start Pacemaker",
       .scripts = on_nodes(
           1, plan.nodes,
           stack_config::pacemaker_files(stack_config::power_switch(plan.nodes)) + "mkdir -p /etc/dlm\n" +
               fmt::format("echo protocol={} >/etc/dlm/dlm.conf\n", plan.topology.dlm_protocol) +
               kDlmStonithSymlinkScript + stack_config::kStartPacemaker),
       .after_every_boot = true,
       .limit = Corosync::kCommandTimeout,
       .settle =
           [](const StackParts& parts, const std::vector<Node*>&) {
             Pacemaker::running_on(parts.cluster, parts.hub)
                 .wait_online(numbers_of(parts.cluster.running_nodes()), Pacemaker::kAllOnlineTimeout);
           }},
      // dlm_controld requests a reboot, and Pacemaker merges only fence requests with the same action, so
      // stonith-action must be reboot too. pcmk_reboot_action still keeps the node off until the case
      // restarts it.
      {.name = "the clone of controld",
       .scripts = on_nodes(
           1, 1,
           "set -e\ncrm_attribute --name no-quorum-policy --update freeze\n"
           "crm_attribute --name stonith-action --update reboot\n"
           "crm_resource --resource power --set-parameter pcmk_reboot_action --parameter-value off\n" +
               stack_config::add_resource(xml_of(interleaved_clone("dlm", "pacemaker", "controld")))),
       .limit = Corosync::kCommandTimeout,
       .settle = [](const StackParts& parts, const std::vector<Node*>&) {
         wait_resource_started(parts, "dlm");
       }}};
  if (has_managed_lvm(plan)) add_managed_lvm_steps(plan, steps);
  for (const StackStep& step : dlm_stack_steps)
    if (step.leads_to == Ready::configured && !step.after_every_boot) steps.push_back(step);
  steps.push_back({.name = "the clones of Filesystem",
                   .leads_to = Ready::mounted,
                   .scripts = on_nodes(1, 1, add_volume_resources_script(plan)),
                   .limit = Corosync::kCommandTimeout,
                   .settle = [](const StackParts& parts, const std::vector<Node*>&) {
                     for (int volume = 0; volume < parts.cluster.plan().volumes; ++volume)
                       wait_resource_started(parts, fmt::format("volume{}", volume));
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
    return make_dlm_stack(parts, Pacemaker::kElectionTimeout + Pacemaker::kFenceTimeout);
  };
  return row;
}

}  // namespace o2lab
