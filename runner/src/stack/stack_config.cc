// SPDX-License-Identifier: GPL-2.0-or-later
// Generates the configuration files of corosync and Pacemaker. The functions are declared in corosync.h and
// pacemaker.h.
#include <fmt/format.h>

#include "console/syslog_line.h"
#include "net/corosync_links.h"
#include "stack/corosync_options.h"
#include "stack/managed_stack.h"
#include "stack/o2cb_script.h"
#include "stack/pacemaker.h"

namespace o2lab::stack_config {

std::string write_file_command(const std::string& file, const std::string& text) {
  return fmt::format("cat > {} <<'END-OF-FILE'\n{}\nEND-OF-FILE\n", file, text);
}

std::string corosync(const Topology& topology, int nodes, Duration token) {
  std::string text = fmt::format(
      "totem {{\n  version: 2\n  cluster_name: {}\n  transport: knet\n  token: {}\n{}}}\n"
      "quorum {{\n  provider: corosync_votequorum\n{}{}}}\n"
      "logging {{\n  to_stderr: no\n  to_syslog: yes\n  to_logfile: yes\n"
      "  logfile: /var/log/corosync/corosync.log\n}}\n"
      "nodelist {{\n",
      topology.cluster, token / 1ms, corosync_option_lines(topology, "totem"),
      nodes == 2 && !topology.corosync_options.contains("quorum.two_node") ? "  two_node: 1\n" : "",
      corosync_option_lines(topology, "quorum"));
  for (int node = 1; node <= nodes; ++node) {
    text +=
        fmt::format("  node {{\n    name: node{}\n    nodeid: {}\n", node, topology.numbers.number_of(node));
    for (int link = 0; link < topology.corosync_links; ++link)
      text += fmt::format("    ring{}_addr: {}{}\n", link, corosync_link_prefix(link), node);
    text += "  }\n";
  }
  return text + "}\n";
}

std::string start_corosync(const Topology& topology, int nodes, Duration token) {
  std::string script = std::string(kStartSyslogScript) +
                       "set -e\nmkdir -p /etc/corosync /var/lib/corosync /var/log/corosync\n";
  // ip prints "2: eth0 inet 10.77.0.3/24 …".
  for (int link = 1; link < topology.corosync_links; ++link)
    script +=
        fmt::format("set -- $(ip -oneline address show to {}0/24)\nip address replace {}${{4##*.}} dev $2\n",
                    corosync_link_prefix(0), corosync_link_prefix(link));
  return script + write_file_command("/etc/corosync/corosync.conf", corosync(topology, nodes, token)) +
         "corosync\n";
}

std::string pacemaker_files(const std::string& fencing) {
  // Most Pacemaker daemons run as hacluster and must own their directories, which belong to root in the
  // image.
  return "set -e\n"
         "mkdir -p /var/log/pacemaker\n"
         "for d in cib pengine cores blackbox; do mkdir -p /var/lib/pacemaker/$d; done\n" +
         write_file_command("/var/lib/pacemaker/cib/cib.xml", cib(fencing)) +
         "chmod 0600 /var/lib/pacemaker/cib/cib.xml\n"
         "chown -R hacluster:haclient /var/lib/pacemaker /var/log/pacemaker\n" +
         kDivertMountHelperScript;
}

std::string add_resource(const std::string& xml) {
  return write_file_command("/run/resource.xml", xml) +
         "cibadmin --create --scope resources --xml-file /run/resource.xml";
}

namespace {

std::string stonith_resource_xml(const std::string& id, const std::string& type, int nodes,
                                 const std::string& more) {
  std::string names;
  for (int node = 1; node <= nodes; ++node) names += fmt::format("{}node{}", node > 1 ? " " : "", node);
  return fmt::format(
      R"(<primitive id="{0}" class="stonith" type="{1}"><instance_attributes id="{0}-attributes">
    <nvpair id="{0}-host-check" name="pcmk_host_check" value="static-list"/>
    <nvpair id="{0}-host-list" name="pcmk_host_list" value="{2}"/>
{3}   </instance_attributes></primitive>)",
      id, type, names, more);
}

}  // namespace

std::string power_switch(int nodes, const std::string& delays) {
  if (delays.empty()) return stonith_resource_xml("power", "fence_o2lab", nodes, "");
  return stonith_resource_xml(
      "power", "fence_o2lab", nodes,
      fmt::format("    <nvpair id=\"power-delays\" name=\"pcmk_delay_base\" value=\"{}\"/>\n", delays));
}

std::string poison_pills(int nodes, const std::string& device) {
  // sbd resets the fenced node, which works at once. An orderly power-off may hang on a broken node.
  return stonith_resource_xml("pills", "fence_o2sbd", nodes,
                              fmt::format(R"(    <nvpair id="pills-device" name="devices" value="{}"/>
    <nvpair id="pills-off" name="pcmk_off_action" value="reboot"/>
)",
                                          device));
}

std::string cib(const std::string& fencing) {
  // load-threshold is high because loaded nodes would make Pacemaker run one action at a time cluster-wide,
  // whereas a volume's start waits for the peers that start with it.
  // stonith-action "off" keeps a fenced node down until the case restarts it.
  // dc-deadtime is short because all peers are already corosync members at the election.
  // stonith-max-attempts lets Pacemaker retry for as long as a case makes fencing fail.
  return fmt::format(
      R"(<cib admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9">
 <configuration>
  <crm_config><cluster_property_set id="options">
   <nvpair id="options-stonith-enabled" name="stonith-enabled" value="true"/>
   <nvpair id="options-stonith-action" name="stonith-action" value="off"/>
   <nvpair id="options-stonith-max-attempts" name="stonith-max-attempts" value="1000"/>
   <nvpair id="options-load-threshold" name="load-threshold" value="1000%"/>
   <nvpair id="options-dc-deadtime" name="dc-deadtime" value="5s"/>
   <nvpair id="options-election-timeout" name="election-timeout" value="{}s"/>
   <nvpair id="options-stonith-timeout" name="stonith-timeout" value="{}s"/>
  </cluster_property_set></crm_config>
  <nodes/>
  <resources>
   {}
  </resources>
  <constraints/>
 </configuration>
 <status/>
</cib>
)",
      Pacemaker::kElectionTimeout / 1s, Pacemaker::kFenceTimeout / 1s, fencing);
}

std::string xml_of(const Clone& clone) {
  const auto pairs = [&](const std::map<std::string, std::string>& values) {
    std::string xml;
    for (const auto& [name, value] : values)
      xml += fmt::format(R"(<nvpair id="{0}-{1}" name="{1}" value="{2}"/>)", clone.id, name, value);
    return xml;
  };
  std::string operations;
  for (const Clone::Operation& operation : clone.operations)
    operations += fmt::format(R"(<op id="{0}-{1}-{2}" name="{1}" interval="{2}s" timeout="{3}s"/>)", clone.id,
                              operation.name, operation.interval / 1s, operation.timeout / 1s);
  return fmt::format(R"(<clone id="{0}-clone"><meta_attributes id="{0}-meta">{1}</meta_attributes>
<primitive id="{0}" class="ocf" provider="{2}" type="{3}">
 <instance_attributes id="{0}-attributes">{4}</instance_attributes>
 <operations>{5}</operations>
</primitive></clone>)",
                     clone.id, pairs(clone.meta), clone.provider, clone.type, pairs(clone.parameters),
                     operations);
}

std::string membership_clone(const Topology& topology, const std::string& id, int volume) {
  Clone clone{
      .id = id,
      .provider = "o2lab",
      .type = "o2member",
      .meta = {{"notify", "true"}, {"interleave", "true"}, {"clone-max", std::to_string(topology.slots)}},
      .parameters = {{"device", o2cb_script::device(volume)},
                     {"directory", o2cb_script::mount_point(volume)},
                     {"fstype", "ocfs2"},
                     {"cluster", topology.cluster}},
      .operations = {{"start", 0s, Pacemaker::kNotifyTimeout},
                     {"stop", 0s, Pacemaker::kNotifyTimeout},
                     {"notify", 0s, Pacemaker::kNotifyTimeout},
                     {"monitor", 30s, 120s}}};
  if (!topology.requirements.mount.empty())
    clone.parameters["options"] = topology.requirements.mount_options();
  return xml_of(clone);
}

}  // namespace o2lab::stack_config
