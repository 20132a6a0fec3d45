// SPDX-License-Identifier: GPL-2.0-or-later
// The XML for the OCF action meta-data, which describes the resource agent's parameters and actions.
#include "agent.h"

namespace o2member {

namespace {

/// Returns the XML for one parameter. A parameter without a default value is required and unique.
std::string parameter_xml(const std::string& name, const std::string& type, const char* default_value,
                          const std::string& short_description, const std::string& long_description) {
  const std::string required = default_value == nullptr ? "1" : "0";
  return "<parameter name=\"" + name + "\" unique=\"" + required + "\" required=\"" + required +
         "\">\n<longdesc lang=\"en\">" + long_description + "</longdesc>\n<shortdesc lang=\"en\">" +
         short_description + "</shortdesc>\n<content type=\"" + type +
         (default_value == nullptr ? "" : std::string("\" default=\"") + default_value) +
         "\"/>\n</parameter>\n";
}

}  // namespace

std::string ocf_metadata_xml() {
  return R"(<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="o2member" version="1.0">
<version>1.0</version>
<longdesc lang="en">
Mounts an OCFS2 volume on the nodes of a cluster and tells the kernel which of them have it mounted. Configure a
clone with notify=true and interleave=true. Fencing must work, and requires must stay at its default, fencing:
a lost node's locks and journal are recovered when its fencing has succeeded, and not before.

OCFS2's node list is taken from corosync, as by "o2member sync". Node names must be the same in corosync and Pacemaker.
</longdesc>
<shortdesc lang="en">OCFS2 volume with membership from the cluster manager</shortdesc>
<parameters>
)" +
         parameter_xml("device", "string", nullptr, "block device",
                       "Block device of the volume, as a path that is the same on every node.") +
         parameter_xml("directory", "string", nullptr, "mount point",
                       "Mount point of the volume. It is created if it does not exist.") +
         parameter_xml(
             "fstype", "string", "ocfs2", "file system type",
             "Type of the file system. Only ocfs2 can be shared by this agent; anything else is refused.") +
         parameter_xml("options", "string", "", "mount options", "Options for mount, comma-separated.") +
         parameter_xml("cluster", "string", "", "cluster name",
                       "Name of the cluster in configfs, if it differs from cluster_name in corosync.conf.") +
         parameter_xml("configfs", "string", kConfigfsClusterDir, "configfs directory",
                       "The configfs directory that contains the o2cb clusters.") +
         parameter_xml("link", "integer", "0", "number of the link",
                       "The corosync link whose addresses OCFS2 uses. Must be the same for every volume.") +
         parameter_xml("port", "integer", "7777", "TCP port",
                       "TCP port that OCFS2 connects to, the same on every node and for every volume.") +
         parameter_xml(
             "force_unmount", "boolean", "false", "kill users of the volume on stop",
             "Whether stop kills the processes and detaches the loop devices that use the volume. If false, the stop of a busy volume fails, and the node is fenced.") +
         parameter_xml(
             "stall_timeout", "integer", "120", "timeout for a hung disk or connection",
             "Seconds that the disk, or a connection of OCFS2, may fail to answer before the node is fenced. Must be longer than storage and network take to fail over. 0 disables the checks.") +
         R"(</parameters>
<actions>
<action name="start" timeout="120s"/>
<action name="stop" timeout="120s"/>
<action name="monitor" timeout="40s" interval="20s" depth="0"/>
<action name="notify" timeout="120s"/>
<action name="validate-all" timeout="20s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>
)";
}

}  // namespace o2member
