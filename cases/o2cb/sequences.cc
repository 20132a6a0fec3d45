// SPDX-License-Identifier: GPL-2.0-or-later
// Sequences of faults on unmounted volumes. The model of o2cb judges every fence, membership event,
// connection and quorum decision, so a case only lists the faults (lab/docs/dev/fault-sequences.md).
#include "caseapi/lab.h"
#include "nemesis/fault_sequence.h"

namespace o2lab {
namespace sequence_cases {

void for_sequences(CaseSpec& spec) {
  spec.topology = "sequence-five-node";
  spec.storage = "plain";
  spec.ready = Ready::heartbeat;
}

void local_heartbeat(CaseSpec& spec) {
  for_sequences(spec);
  spec.stack = "o2cb";
}

void global_heartbeat(CaseSpec& spec) {
  local_heartbeat(spec);
  spec.requirements.heartbeat = "global";
}

void symlinks(CaseSpec& spec) {
  for_sequences(spec);
  spec.heartbeat_mode = HeartbeatMode::user;
  spec.part = "10";
}

LAB_CASE(
    Nemesis, DiskFaultsFenceAtTheWriteTimeout, local_heartbeat, AnyAscendingShape("sparse"), Nodes(3),
    Guards(
        "a node fences itself exactly if its heartbeat fails for the write timeout, and its peers count the missed heartbeats correctly")) {
  run_fault_sequence(lab, R"(
    # Missed heartbeats do not add up across outages.
    disk-hang node2 --for write_timeout-3s; disk-fail node3 --reads --for write_timeout-5s
    disk-drop node2 --for write_timeout-6s; disk-corrupt node3 --writes --for write_timeout-6s
    # The peers see no valid heartbeat. With the bug own-checksum-unchecked, the node stays up.
    disk-corrupt node3 --writes --for dead_time+4s
    power-on node3; start node3
    # The node stays up, but sees no heartbeat of its peers.
    disk-stale node1 --for dead_time+6s
    disk-fail node1 --writes --for disk_deadline+2s; disk-drop node3 --for disk_deadline+5s
    disk-fail node2 --reads --for disk_deadline+2s
  )");
}

LAB_CASE(
    Nemesis, OnlyAStallOfAllNodesExtendsTheWriteTimeout, local_heartbeat, AnyAscendingShape("sparse"),
    Nodes(3),
    Guards(
        "the lowest live node extends the write timeout while all live nodes stall, but not for some of them or for I/O errors")) {
  run_fault_sequence(lab, R"(
    disk-hang all --writes --for write_timeout+write_timeout
    # The requests of the first stall no longer count.
    disk-hang node1 --for disk_deadline+2s
    # Node 2 has taken over, and does not wait for the dead node.
    disk-hang all --for write_timeout+write_timeout
    power-on node1; start node1
    disk-hang node1,node2 --for disk_deadline+3s; disk-fail node3 --for disk_deadline+3s
  )");
}

LAB_CASE(Nemesis, NodesJoinOnlyWithTheSameSettings, local_heartbeat, AnyAscendingShape("sparse"), Nodes(3),
         Guards("a node connects only if it has the timeouts of its peers and is in their configuration")) {
  run_fault_sequence(lab, R"(
    set-threshold node1 --by 2s; set-idle-timeout node2 --by 2s; set-keepalive-delay node3 --by 1s
    stop node2
    set-threshold node2 --by 2s; start node2
    stop node2; set-threshold node2; set-idle-timeout node2 --by 2s; start node2 --at 3s
    stop node2; set-idle-timeout node2; set-keepalive-delay node2 --by 1s; start node2 --at 3s
    stop node2; set-keepalive-delay node2; remove-peer node2 node3; start node2 --at 3s
    add-peer node2
    # The refused connections have left nothing that delays a decision.
    cut node2 --for quorum_deadline+2s
  )");
}

LAB_CASE(
    Nemesis, LostConnectionsRecoverOrLeadToADecision, local_heartbeat, AnyAscendingShape("sparse"), Nodes(3),
    Guards(
        "idle and reset connections recover without a quorum decision, and each lasting loss leads to exactly one")) {
  run_fault_sequence(lab, R"(
    cut node3 --for idle_timeout+1s
    reset-connections node1 node2 --one-way --for 3s; reset-connections node3 node2 --one-way --for 3s
    # The connection is reset while it is idle, so node 3 connects again at once.
    cut node3 node1 --for idle_timeout+1s; reset-connections node1 node3 --for idle_timeout+idle_timeout+2s
    stop node2
    # Node 1 has no majority, but waits for its first connection to the newcomer.
    cut node1 --for quorum_deadline+2s; start node2
    # The quorum delay of this silence must not shorten the next one.
    pause node3 --for idle_timeout+2s
    # Nodes 1 and 3 keep quorum through node 2, until that node leaves.
    cut node1 node3 --for quorum_deadline+8s; stop node2 --at quorum_deadline+2s
    power-on node3; start all
    # One late keepalive can start the idle timeout again.
    cut node1 --one-way --for quorum_deadline+idle_timeout+idle_timeout+5s
  )");
}

LAB_CASE(
    Nemesis, QuorumCountsOnlyLiveNodes, local_heartbeat, AnyAscendingShape("from-zero"), Nodes(5),
    Guards(
        "with five to two live nodes, the majority or the half with the lowest live node survives a split")) {
  run_fault_sequence(lab, R"(
    # Node 1 reaches two of five nodes, and node 3 reaches three.
    cut node1 node3,node4,node5 --for quorum_deadline+2s; cut node3 node4 --for quorum_deadline+2s
    # The lowest of four nodes is alone.
    cut node2 --for quorum_deadline+2s
    power-on node2; start node2
    # Nodes 4 and 5 each reach half of the nodes, but only node 4 reaches the lowest.
    cut node5 node2,node4 --for quorum_deadline+2s; cut node3 node4 --for quorum_deadline+2s
    # The decision waits until the fate of node 2 is known.
    cut node3 node4 --for idle_timeout+quorum_delay+dead_time; kill node2 --at quorum_delay-4s
  )");
}

LAB_CASE(
    Nemesis, EachLocalRegionHasItsOwnMembers, local_heartbeat, Nodes(2), Volumes(2),
    Guards(
        "nodes start, stop and restart their heartbeat in each region separately, and the loss of one region fences a node")) {
  run_fault_sequence(lab, R"(
    stop node2 --volume 0
    disk-fail node2 --volume 0 --reads --for 3s; start node2
    disk-drop node2 --volume 0 --for 24s; start node2
    disk-fail node2 --volume 0 --writes --for 24s; start node2
    start node2; stop node1 --volume 1
    # The node returns before its peer has missed it.
    kill node2; power-on node2; start all
    pause node1 --for dead_time+3s; clock node2 --by 1h --for 5s
    disk-hang node1 --volume 1 --for disk_deadline+2s
  )");
}

LAB_CASE(
    Nemesis, GlobalHeartbeatNeedsMostOfItsRegions, global_heartbeat, Nodes(2), Volumes(4),
    Guards(
        "with global heartbeat, a node fences itself exactly if half of the regions that all nodes use have failed")) {
  run_fault_sequence(lab, R"(
    # A region that has recovered no longer counts as failed.
    disk-hang node2 --volume 0 --for dead_time+3s
    stop all --volume 3; disk-fail node2 --volume 1 --for disk_deadline+2s
    # Region 3 does not count while only one node uses it.
    start node2
    disk-fail node2 --volume 2,3 --for disk_deadline+2s
    start node1
    disk-hang node2 --volume 0,3 --for disk_deadline+2s
    stop node1; start node1 --volume 2 --at 2s
    disk-fail node1 --for disk_deadline+2s
  )");
}

LAB_CASE(
    Nemesis, OnlySymlinksDecideMembership, symlinks, AnyShape("shuffled"), Nodes(3), Volumes(2),
    Guards(
        "in user mode, faults change no membership, a restarted node needs new links, and only the own link of a region in use fences a node")) {
  run_fault_sequence(lab, R"(
    cut node3 node1,node2 --for quorum_deadline+2s; disk-hang node1 --for disk_deadline+2s
    unlink node1 node2 --volume 0
    unlink node1 node2 --volume 1
    link node1
    use-region node2 --volume 0 --for 4s; unlink node2 node2 --volume 1 --at 1s; unlink node2 node2 --at 3s
    # Node 3 still has a link from before the restart.
    unlink node1 node2; unlink node3 node2 --volume 0; power-on node2; link all
    unlink node3 node2; link node3
    use-region node1 --volume 1 --for 1s; unlink node1 --at 2s
  )");
}

/// For more faults, run a case with --repeat. Each repetition uses a different seed.
constexpr int kRandomFaultSteps = 6;

LAB_CASE(
    Nemesis, RandomSequenceOnTwoNodes, local_heartbeat, Nodes(2), Volumes(2), Nightly(),
    Guards(
        "under random overlapping faults, two nodes with two local regions decide as the model of o2cb allows")) {
  run_random_fault_sequence(lab, kRandomFaultSteps);
}

LAB_CASE(Nemesis, RandomSequenceOnThreeNodes, local_heartbeat, Nodes(3), Nightly(),
         Guards("under random overlapping faults, three nodes decide as the model of o2cb allows")) {
  run_random_fault_sequence(lab, kRandomFaultSteps);
}

LAB_CASE(Nemesis, RandomSequenceOnFourNodes, local_heartbeat, Nodes(4), Nightly(),
         Guards("under random overlapping faults, four nodes decide as the model of o2cb allows")) {
  run_random_fault_sequence(lab, kRandomFaultSteps);
}

LAB_CASE(Nemesis, RandomSequenceOnFiveNodes, local_heartbeat, Nodes(5), Nightly(),
         Guards("under random overlapping faults, five nodes decide as the model of o2cb allows")) {
  run_random_fault_sequence(lab, kRandomFaultSteps);
}

LAB_CASE(
    Nemesis, RandomSequenceWithThreeGlobalRegions, global_heartbeat, Nodes(3), Volumes(3), Nightly(),
    Guards(
        "under random overlapping faults, three nodes with three global regions decide as the model of o2cb allows")) {
  run_random_fault_sequence(lab, kRandomFaultSteps);
}

LAB_CASE(
    Nemesis, RandomSequenceWithFourGlobalRegions, global_heartbeat, Nodes(2), Volumes(4), Nightly(),
    Guards(
        "under random overlapping faults, two nodes with four global regions decide as the model of o2cb allows")) {
  run_random_fault_sequence(lab, kRandomFaultSteps);
}

LAB_CASE(
    Nemesis, RandomSequenceWithSymlinks, symlinks, Nodes(3), Volumes(2), Nightly(),
    Guards("under random overlapping faults, three nodes in user mode decide as the model of o2cb allows")) {
  run_random_fault_sequence(lab, kRandomFaultSteps);
}

}  // namespace sequence_cases
}  // namespace o2lab
