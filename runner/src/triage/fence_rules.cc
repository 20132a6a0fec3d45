// SPDX-License-Identifier: GPL-2.0-or-later
#include "triage/message_rules.h"

namespace o2lab {

std::span<const MessageRule> fence_message_rules() {
  using enum LogTopic;
  using enum SubjectEffect;
  static constexpr MessageRule kRules[] = {
      // Pacemaker. The action "on" unfences a node.
      {"Operation 'on' * : OK|Operation on of * : OK|Operation 'on' * returned 0|"
       "Operation 'on' * returned: 0|fence (on)|fencing (on)|remote operation on for",
       fence, ""},
      {"node * will be fenced:|node * will be fenced because|Node * will be fenced:|"
       "Node * will be fenced because",
       fence, "Pacemaker decided to fence $1: &2"},
      {"Node * is unclean but cannot be fenced|Cannot fence unclean nodes", fence,
       "Pacemaker cannot fence: &0"},
      {"node * is unclean:|Node * is unclean because", member, "$1 is unclean: &2"},
      {"Scheduling Node * for STONITH|Scheduling node * for fencing", fence,
       "Pacemaker has scheduled a fence of $1"},
      {"Fence (*) * '*'", fence, "Pacemaker decided to fence $2: &3"},
      {"Client * wants to fence (*)", fence, "#1 asked Pacemaker to fence $3"},
      {"Requesting fencing (*) * node|Requesting peer fencing (*) * targeting|"
       "Requesting peer fencing (*) * of|Executing * fencing operation (*) on",
       fence, "a fence ($1) of $3 was requested", "fence $3", begins, "",
       FailoverEvent::Kind::fence_requested},
      {"Initiating remote operation * for", fence, "a fence ($1) of $2 was requested", "fence $2", begins, "",
       FailoverEvent::Kind::fence_requested},
      {"Delaying * action targeting|Waiting * to self-fence", fence, "&0"},
      {"Operation * of * by * for * @ * : OK|Operation * targeting * by * for * @ * : OK|"
       "Operation * targeting * on * for * @ * : OK",
       fence, "fence ($1) of $2 by $3, requested by #4 on #5: OK", "fence $2", ends, "fence wait",
       FailoverEvent::Kind::fence_confirmed},
      {"Operation * of * by * for * @ * :|Operation * targeting * by * for * @ * :|"
       "Operation * targeting * on * for * @ * :",
       fence, "fence ($1) of $2 by $3, requested by #4 on #5: &6 (the fence failed)", "fence $2", begins},
      // List archives replace the at sign, and Pacemaker before 1.1.8 names no client.
      {"Operation * of * by * for * : OK|Operation * targeting * by * for * : OK|"
       "Operation * targeting * on * for * : OK",
       fence, "fence ($1) of $2 by $3, requested by #4: OK", "fence $2", ends, "fence wait",
       FailoverEvent::Kind::fence_confirmed},
      {"Operation * of * by * for * :|Operation * targeting * by * for * :|"
       "Operation * targeting * on * for * :",
       fence, "fence ($1) of $2 by $3, requested by #4: &5 (the fence failed)", "fence $2", begins},
      {"Operation * for host * with device * returned: 0|Operation * targeting * using * returned 0", fence,
       "device $3 has fenced $2 ($1)", "fence $2", ends},
      {"Operation * for host * with device * returned:|Operation * targeting * using * returned|"
       "Operation * targeting * using * could not be executed:",
       fence, "device $3 failed to fence $2 ($1): &4", "fence $2", begins},
      {"Peer * was not terminated (*) by", fence, "$1 was not fenced ($2) by $3", "fence $1", begins},
      {"Peer * was terminated (*) by", fence, "$1 was fenced ($2) by $3", "fence $1", ends, "fence wait",
       FailoverEvent::Kind::fence_confirmed},
      {"Couldn't find anyone to fence (*)|capable of fencing (*)", fence, "no device can fence $2",
       "fence $2", begins},
      {"can not fence (*)|is not eligible to fence (*)", fence, "device ^0 is not eligible to fence $2"},
      {"Too many failures * to fence|No devices found in cluster * to fence", fence,
       "Pacemaker has given up fencing $2", "fence $2", begins},
      {"Stonith operation * for * failed|Fence operation * for * failed|Failed to STONITH * the node", fence,
       "the fence of $2 failed", "fence $2", begins},
      {"Succeeded to STONITH the node|manual confirmation that", fence, "the fence of $1 is confirmed",
       "fence $1", ends},
      {"We were allegedly just fenced by * for|We were alegedly just fenced by * for", fence,
       "this node was fenced by $1 for $2, but is still running"},
      {"Unable to connect/login to fencing device|Unable to obtain correct plug status|"
       "Timed out waiting to power",
       fence, "a fence agent has failed: &0"},
      {"Call to fence * failed with", fence, "the fence of $1 failed: $2", "fence $1", begins},
      // dlm_controld. A result of -125 means that the node has restarted in the meantime.
      {"fence request * pid * startup time", fence,
       "dlm_controld requested a fence of node $1, which was absent at startup", "fence $1", begins},
      {"fence request * pid", fence, "dlm_controld requested a fence of node $1", "fence $1", begins, "",
       FailoverEvent::Kind::fence_requested},
      {"fence result * pid * result 0|fence status * receive 0 from", fence, "the fence of node $1 succeeded",
       "fence $1", ends, "fence wait", FailoverEvent::Kind::fence_confirmed},
      {"fence result * pid * result -125|fence status * receive -125 from", fence,
       "the fence of node $1 was cancelled", "fence $1", ends, "fence wait"},
      {"fence result * pid * result", fence, "the fence of node $1 failed with result $3", "fence $1",
       begins},
      {"fence status * receive", fence, "the fence of node $1 failed with result $2", "fence $1", begins},
      {"fence request * no actor", fence, "the fence of node $1 failed, and no node is left to try it",
       "fence $1", begins},
      {"Could not kick (*) node", fence, "Pacemaker failed to fence node &2"},
      {"fence work wait for quorum", blocked, "fencing waits for the quorum", "quorum wait", begins},
      {"wait for fencing NOT to wait for", blocked, "lockspace ^0 waits for a fence", "fence wait", begins},
      {"wait for quorum NOT to wait for", blocked, "lockspace ^0 waits for the quorum", "quorum wait",
       begins},
      {"daemon joined * needs fencing", member, "node $1 has rejoined, but still needs a fence"},
      {"daemon node * stateful merge", member, "node $1 has rejoined with its old locks (stateful merge)"},
      {"fence work wait to clear merge", blocked, "fencing waits until the merged nodes have left"},
      {"tell corosync to remove nodeid|telling cman to remove nodeid", member,
       "this node expels node $1 from the cluster"},
      {"abandoned lockspace|found uncontrolled lockspace", blocked,
       "lockspace $1 has no dlm_controld: this node needs a reboot"},
      // fenced of cman
      {"fenced * fencing node NOT pacemaker", fence, "fenced started to fence $2", "fence $2", begins},
      {"fence * dev * agent * result: error", fence, "agent $3 failed to fence $1: error &4", "fence $1",
       begins},
      {"fenced * agent * reports:", fence, "agent $2 reports: &3"},
      {"fenced * fence * success NOT pacemaker", fence, "fence of $2: success", "fence $2", ends,
       "fence wait"},
      {"fenced * fence * failed NOT pacemaker", fence, "fence of $2: failed", "fence $2", begins},
      {"fence * overridden by administrator", fence, "the administrator has confirmed the fence of $1",
       "fence $1", ends},
      {"fencing deferred to", fence, "fenced leaves the fence to &1"},
      {"Waiting for node # * to be fenced", blocked, "rgmanager waits for the fence of node $1"},
      // o2member
      {"fencing of node number * succeeded", fence, "the fence of node $1 succeeded", "fence $1", ends},
      {"fencing of node number", fence, "o2member: &0", "fence $1", begins},
      {"o2member * : * : fencing", fence, "o2member: fencing &3"},
      {"OCFS2's connection to * is broken although", link, "o2net has no connection to $1, but corosync has"},
      // sbd and watchdogs
      {"Received command test|Received command exit|Writing test to node slot|"
       "Writing clear to node slot|Writing exit to node slot",
       fence, ""},
      {"Received command * from * on disk", fence, "this node was fenced ($1) by $2 through sbd"},
      {"sbd * requested a reset|sbd * requested a shutoff|sbd * requested a crashdump", fence,
       "this node was fenced through its slot on the sbd device ^1"},
      {"Rebooting system:|Rebooting system. * Reason:", fence, "sbd resets this node: &0", kOwnFenceSubject},
      {"Writing * to node slot", fence, "sbd sends $1 to $2"},
      {"reset successfully delivered to|off successfully delivered to", fence, "sbd has fenced $1"},
      {"Message is not delivered via more", fence,
       "the fence failed: sbd could not write to most of its devices"},
      {"Found fencing message - aborting", service,
       "sbd does not start, because its slot still has a fence message"},
      {"No liveness for", stall, "sbd does not feed the watchdog, which will reset this node: &0",
       "liveness"},
      {"Latency: * exceeded * on disk|Majority of devices lost|mbox read failed|"
       "Unable to read header from device|Cancelling IO request due to timeout",
       disk, "sbd: &0", "sbd disk"},
      {"Servant * is outdated", stall, "sbd has no good status of $1"},
      {"health check: UNHEALTHY", stall, "sbd has no good status of ^0"},
      {"client watchdog expired|Initiating system reboot|shutting down the system because of error", fence,
       "a watchdog resets this node: &0", kOwnFenceSubject},
      {"node * state changed from 'unknown' => 'fence'", fence, "the HA manager waits for the fence of $1",
       "fence $1", begins},
      {"fencing: acknowledged * for node", fence, "the fence of $2 is confirmed", "fence $2", ends},
  };
  return kRules;
}

}  // namespace o2lab
