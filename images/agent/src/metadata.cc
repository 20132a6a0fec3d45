// SPDX-License-Identifier: GPL-2.0-or-later
#include "agent.h"

namespace o2member {

namespace {

/// `otherwise`: its default; none: it is required, and no two resources have the same.
std::string parameter(const std::string& name, const std::string& type, const char* default_value,
                      const std::string& short_description, const std::string& long_description) {
  const std::string required = default_value == nullptr ? "1" : "0";
  return "<parameter name=\"" + name + "\" unique=\"" + required + "\" required=\"" + required +
         "\">\n<longdesc lang=\"en\">" + long_description + "</longdesc>\n<shortdesc lang=\"en\">" +
         short_description + "</shortdesc>\n<content type=\"" + type +
         (default_value == nullptr ? "" : std::string("\" default=\"") + default_value) +
         "\"/>\n</parameter>\n";
}

}  // namespace

std::string meta_data() {
  return R"(<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="o2member" version="1.0">
<version>1.0</version>
<longdesc lang="en">
Mounts an OCFS2 volume on the nodes of a cluster and tells the kernel which of them have it mounted. Use it as a
clone with notify=true and interleave=true. Fencing must work, and requires must stay at its default, fencing:
a lost node's locks and journal are recovered when its fencing has succeeded, and not before.

The nodes that OCFS2 uses come from corosync by "o2member sync"; their names there and in Pacemaker are the same.
</longdesc>
<shortdesc lang="en">OCFS2 volume with membership from the cluster manager</shortdesc>
<parameters>
)" +
         parameter("device", "string", nullptr, "block device",
                   "Block device of the volume, by a name that is the same on every node.") +
         parameter("directory", "string", nullptr, "mount point",
                   "Where to mount it. Made if it is not there.") +
         parameter(
             "fstype", "string", "ocfs2", "file system type",
             "Type of the file system. Only ocfs2 can be shared by this agent; anything else is refused.") +
         parameter("options", "string", "", "mount options", "Options for mount, comma-separated.") +
         parameter("cluster", "string", "", "cluster name",
                   "Name of the cluster in configfs, where it is not the cluster_name of corosync.conf.") +
         parameter("configfs", "string", kConfigfs, "configfs directory",
                   "Where the node manager's clusters are in configfs.") +
         parameter(
             "link", "integer", "0", "number of the link",
             "Link of corosync's network whose addresses OCFS2 connects to, the same for every volume.") +
         parameter("port", "integer", "7777", "TCP port",
                   "TCP port that OCFS2 connects to, the same on every node and for every volume.") +
         parameter(
             "force_unmount", "boolean", "false", "end what uses the volume",
             "Whether stop kills the processes and detaches the loop devices that use the volume. Without it such a stop fails, and the node is fenced.") +
         parameter(
             "stall_timeout", "integer", "120", "limit for a disk or connection that hangs",
             "Seconds that the disk, or a connection of OCFS2, may fail to answer before the node is fenced. Must be longer than storage and network take to fail over. 0: they are not checked.") +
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
