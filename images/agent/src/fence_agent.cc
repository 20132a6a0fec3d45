// SPDX-License-Identifier: GPL-2.0-or-later
// The Pacemaker fence agent fence_o2sbd: its metadata and its actions.

#include "sbd.h"

namespace o2member {

namespace {

// The fence agent needs no real timeout of its own, because Pacemaker kills it after stonith-timeout. One
// hour stands for "unlimited".
constexpr std::chrono::hours kFenceAgentTimeout{1};

constexpr const char* kFenceAgentMetadataXml = R"(<?xml version="1.0" ?>
<resource-agent name="fence_o2sbd" shortdesc="sbd fencing that verifies the message on disk">
<longdesc>Fences a node by writing a message to the disks of sbd(8). Succeeds only if the message was read back and is still there
after msgwait. Other agents rely on `sbd message`, which succeeds even if the message could not be written.</longdesc>
<vendor-url/>
<parameters>
<parameter name="action" unique="0" required="1">
<getopt mixed="ACTION"/>
<content type="string" default="reboot"/>
<shortdesc lang="en">fencing action</shortdesc>
</parameter>
<parameter name="port" unique="0" required="0">
<getopt mixed="ACTION NODE"/>
<content type="string"/>
<shortdesc lang="en">name of the node</shortdesc>
</parameter>
<parameter name="devices" unique="0" required="0">
<getopt mixed=""/>
<content type="string"/>
<shortdesc lang="en">sbd disks; the default is SBD_DEVICE in /etc/default/sbd</shortdesc>
</parameter>
</parameters>
<actions>
<action name="off"/>
<action name="reboot"/>
<action name="list"/>
<action name="monitor"/>
<action name="metadata"/>
</actions>
</resource-agent>
)";

Environment parse_options(const std::string& options) {
  Environment values;
  for (const std::string& line : split_lines(options))
    if (const size_t equals = line.find('='); equals != std::string::npos)
      values[trimmed(line.substr(0, equals))] = trimmed(line.substr(equals + 1));
  return values;
}

}  // namespace

int run_fence_agent(Host& host, const std::string& options, std::string& output, const GetMembers& members) {
  const Environment settings = parse_options(options);
  const std::string action = value_of(settings, "action", "reboot");
  if (action == "metadata") {
    output = kFenceAgentMetadataXml;
    return 0;
  }
  try {
    const auto disks = sbd_disks(host, {{"SBD_DEVICE", value_of(settings, "devices")}});
    if (action == "list" || action == "monitor") {
      const Names nodes = nodes_with_sbd_slot(host, disks);
      if (action == "list") output = joined(nodes, "\n") + "\n";
      return 0;
    }
    const std::string node = value_of(settings, "port", value_of(settings, "nodename"));
    if (action != "off" && action != "reboot") throw Failure(Ocf::unimplemented, "no such action: " + action);
    if (node.empty()) throw Failure(Ocf::args, action + ": no target node given; set port or nodename");
    fence_by_sbd(host, disks, node, action == "off" ? "off" : "reset", kFenceAgentTimeout,
                 value_of(settings, "nodename", node), members);
    return 0;
  } catch (const Failure& failure) {
    host.log(std::string("fence_o2sbd: ") + failure.what());
    return 1;
  }
}

}  // namespace o2member
