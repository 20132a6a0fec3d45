// SPDX-License-Identifier: GPL-2.0-or-later

#include "sbd.h"

namespace o2member {

namespace {

// Pacemaker ends an agent that takes longer than it may.
constexpr std::chrono::hours kFenceAgentTimeout{1};

constexpr const char* kMetadata = R"(<?xml version="1.0" ?>
<resource-agent name="fence_o2sbd" shortdesc="sbd, believed only when its message was read back">
<longdesc>Ends nodes by a message on the disks of sbd(8), and succeeds when the message was read back and still stands there
after msgwait. `sbd message`, which other agents call, succeeds also when its message could not be written.</longdesc>
<vendor-url/>
<parameters>
<parameter name="action" unique="0" required="1">
<getopt mixed="ACTION"/>
<content type="string" default="reboot"/>
<shortdesc lang="en">what to do</shortdesc>
</parameter>
<parameter name="port" unique="0" required="0">
<getopt mixed="ACTION NODE"/>
<content type="string"/>
<shortdesc lang="en">name of the node</shortdesc>
</parameter>
<parameter name="devices" unique="0" required="0">
<getopt mixed=""/>
<content type="string"/>
<shortdesc lang="en">disks of sbd, where they are not SBD_DEVICE of /etc/default/sbd</shortdesc>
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

int fence_agent(Host& host, const std::string& options, std::string& output, const GetMembers& members) {
  const Environment settings = parse_options(options);
  const std::string action = value_of(settings, "action", "reboot");
  if (action == "metadata") {
    output = kMetadata;
    return 0;
  }
  try {
    const auto disks = sbd_disks(host, {{"SBD_DEVICE", value_of(settings, "devices")}});
    if (action == "list" || action == "monitor") {
      const Names nodes = sbd_nodes(host, disks);
      if (action == "list") output = joined(nodes, "\n") + "\n";
      return 0;
    }
    const std::string node = value_of(settings, "port", value_of(settings, "nodename"));
    if (action != "off" && action != "reboot") throw Failure(Ocf::unimplemented, "no such action: " + action);
    if (node.empty()) throw Failure(Ocf::args, action + ": which node?");
    fence_by_sbd(host, disks, node, action == "off" ? "off" : "reset", kFenceAgentTimeout,
                 value_of(settings, "nodename", node), members);
    return 0;
  } catch (const Failure& failure) {
    host.log(std::string("fence_o2sbd: ") + failure.what());
    return 1;
  }
}

}  // namespace o2member
