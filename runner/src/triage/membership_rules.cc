// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/message_rules.h"

namespace o2lab {

std::span<const MessageRule> membership_message_rules() {
  using enum LogTopic;
  using enum SubjectEffect;
  static constexpr MessageRule kRules[] = {
      // corosync and openais
      {"link: host: * link: * is down", link, "link $2 to node $1 is down", "knet $1 $2", sets},
      {"host: * link: * is up", link, "link $2 to node $1 is up", "knet $1 $2", sets, "knet $1"},
      {"host: host: * has no active links", link, "no link to node $1 is active", "knet $1"},
      {"Source host * not reachable yet", link, "knet drops packets from node $1, which it cannot reach yet",
       "knet $1"},
      {"ringid * interface * FAULTY", link, "ring $1 ($2) is faulty", "ring $1", begins},
      {"Automatically recovered ring", link, "ring $1 works again", "ring $1", ends},
      {"The network interface is down", link, "corosync's network interface is down"},
      {"Retransmit List", link, "corosync retransmits lost messages"},
      {"FAILED TO RECEIVE", link, "corosync receives the token, but not the messages (FAILED TO RECEIVE)"},
      {"Totem is unable to form a cluster", link,
       "corosync cannot form a cluster, because of the network or a firewall"},
      {"Token has not been received in", link, "corosync has had no token for $1 ms", "totem"},
      {"A processor failed, forming new|The token was lost in the", link,
       "corosync has lost the token: a node or the network has failed", "totem"},
      {"main process was not scheduled * for|Process pause detected * for", stall,
       "corosync did not run for $2 ms", "pause"},
      {"new membership * was formed. Members * left:|new membership * was formed. Members * joined:", member,
       "&0", "totem", sets},
      {"entering GATHER state", member, "corosync tries to form a membership (GATHER)", "totem"},
      {"Node * was shut down by sysadmin", member, "corosync on node $1 was shut down by an administrator",
       "member $1", sets},
      {"A processor joined or left the membership|new membership * was formed", member,
       "corosync has formed a new membership", "totem", sets},
      {"Failed to receive the leave message. failed:", death,
       "node &1 left corosync without notice: it is dead or unreachable", "totem", none, "",
       FailoverEvent::Kind::node_down},
      {"QUORUM * Members[*]:", member, "the members are &3", "members", sets},
      {"within the non-primary component|quorum lost|Quorum lost|Quorum Dissolved|node lost quorum", quorum,
       "this node has no quorum", "quorum", begins},
      {"within the primary component NOT SYNC", quorum, "this node has the quorum", "quorum", ends,
       "quorum wait"},
      {"quorum regained|quorum acquired|Quorum acquired|node has quorum", quorum, "this node has the quorum",
       "quorum", ends, "quorum wait"},
      {"Waiting for all cluster members|lost contact with quorum device|Cluster is not quorate|"
       "Fencing and resource management disabled",
       quorum, "&0"},
      {"Server didn't send echo reply|Can't connect to qnetd host", quorum,
       "the quorum device does not reply"},
      {"Corosync Cluster Engine exiting", service, "corosync exits &1", "corosync", sets},
      {"Corosync Cluster Engine * started and ready|Corosync Cluster Engine * starting up", service,
       "corosync has started", "corosync", sets},
      {"corosync.service: * process exited|pacemaker.service: * process exited|"
       "dlm.service: * process exited|sbd.service: * process exited",
       service, "&0"},
      {"cluster is down, exiting|Connection to the CPG API failed", service,
       "a daemon has lost its connection to corosync"},
      // cman, qdiskd and Heartbeat
      {"Killed by node|cman killed by node|Killing node * because|CMAN: Being told to leave the cluster",
       member, "&0"},
      {"CMAN: removing node * from the cluster :|CMAN: node * has been removed from the cluster :", death,
       "cman has removed $1: &2"},
      {"not a cluster member after", death, "^0 is no longer a member of the cluster"},
      {"Writing eviction notice for node", death,
       "qdiskd evicts node $1, which has stopped writing to the quorum disk"},
      {"qdiskd * Node * evicted", death,
       "qdiskd evicts node $2, which has stopped writing to the quorum disk"},
      {"qdisk cycle took more than|read (system call) has hung for|write (system call) has hung for", disk,
       "quorum disk: &0", "qdisk"},
      {"Heuristic: * DOWN|Score insufficient for master operation", quorum, "qdiskd: &0"},
      {"State change: * DOWN", member, "$1 has left the cluster", "member $1", sets},
      {"WARN: node * : is dead", death, "Heartbeat has declared $1 dead"},
      {"o2hbmonitor * Last ping * msecs ago on", disk, "the last heartbeat write to $3 was $2 ms ago",
       "heartbeat $3"},
      // Pacemaker and Proxmox VE
      {"Node * state is now lost|pcmk_peer_update: lost:|Our DC node (*) left the cluster", member,
       "$1 has left the cluster", "member $1", sets},
      {"Node * state is now member", member, "$1 is a member", "member $1", sets},
      {"High CPU load detected:", stall, "the load is $1", "load"},
      {"Result of * operation for * on * : Timed Out", service, "$1 of $2 on $3 timed out"},
      {"Operation * : Timed Out (node=|LRM operation * Timed Out", service, "$1 timed out"},
      {"Processing failed op * for * on * :|Processing failed * of * on * :", service,
       "$1 of $2 on $3 has failed: &4"},
      {"Unexpected result (*) was recorded for * of * on", service, "$2 of $3 on $4 has failed: &1"},
      {"Couldn't unmount", service, "the resource agent cannot unmount $1"},
      {"Shutting cluster down because|Escalating the shutdown", service, "Pacemaker: &0"},
      {"node * state changed from 'online' => 'unknown'", member, "$1 has left the cluster", "member $1",
       sets},
  };
  return kRules;
}

}  // namespace o2lab
