// SPDX-License-Identifier: GPL-2.0-or-later
// The sources and kinds of timeline events, as they appear in events.jsonl. Use these constants instead of
// strings: a misspelt string matches no event, so a check that something did not happen would pass.
#pragma once

namespace o2lab {

/// Identifies what an event reports. Both strings are stored in run directories and must not change.
struct EventType {
  const char* source;
  const char* kind;
};

namespace event_source {
inline constexpr const char* kLab = "lab";
inline constexpr const char* kCase = "case";
inline constexpr const char* kJudge = "judge";
inline constexpr const char* kFault = "fault";
inline constexpr const char* kDisk = "disk";
inline constexpr const char* kSwitch = "switch";
inline constexpr const char* kPower = "power";
inline constexpr const char* kSbd = "sbd";
inline constexpr const char* kSsh = "ssh";
inline constexpr const char* kConsole = "console";
inline constexpr const char* kTrace = "trace";
inline constexpr const char* kLibvirt = "libvirt";
}  // namespace event_source

namespace event_type {

// The lab itself: runs, nodes and checkpoints.
/// A worker, the process that owns one lab, has started.
inline constexpr EventType kRunStarted{event_source::kLab, "run_started"};
/// A worker, the process that owns one lab, has ended.
inline constexpr EventType kRunEnded{event_source::kLab, "run_ended"};
/// The host starts the node, by booting it or from a checkpoint.
inline constexpr EventType kPowerOn{event_source::kLab, "power_on"};
/// The node accepts SSH connections.
inline constexpr EventType kSshReady{event_source::kLab, "ssh_ready"};
/// The host powers the node off.
inline constexpr EventType kPowerOff{event_source::kLab, "power_off"};
/// The host could not power the node off.
inline constexpr EventType kPowerOffFailed{event_source::kLab, "power_off_failed"};
/// The QEMU process of the node has exited, for whatever reason.
inline constexpr EventType kNodeGone{event_source::kLab, "gone"};
/// A checkpoint of the cluster has been saved.
inline constexpr EventType kCheckpointMade{event_source::kLab, "checkpoint_made"};
/// The cluster has been restored from a checkpoint.
inline constexpr EventType kCheckpointRestored{event_source::kLab, "restored"};
/// The nodes boot, because no checkpoint can be used.
inline constexpr EventType kNoCheckpoint{event_source::kLab, "no_checkpoint"};
/// Records the UUID of a volume, which names its heartbeat region.
inline constexpr EventType kVolumeUuid{event_source::kLab, "volume"};
/// The UUIDs of the volumes could not be read.
inline constexpr EventType kVolumeUuidsUnreadable{event_source::kLab, "volumes_unknown"};
/// The node has replaced its modules with those of another build.
inline constexpr EventType kModuleSwap{event_source::kLab, "module_swap"};
/// The running nodes are reused for the next trial.
inline constexpr EventType kNodesReused{event_source::kLab, "nodes_kept"};
/// The nodes are shut down instead of being reused.
inline constexpr EventType kNodesShutDown{event_source::kLab, "nodes_ended"};
/// The nodes cannot be reused, because their cluster could not be taken down.
inline constexpr EventType kClusterTeardownFailed{event_source::kLab, "nodes_not_empty"};
/// The memory of a node has been saved for a bundle.
inline constexpr EventType kMemoryDumped{event_source::kLab, "memory_dumped"};
/// The servers that a case had started on the nodes could not be shut down.
inline constexpr EventType kServerShutdownFailed{event_source::kLab, "servers_left"};

// The progress of a case.
/// An attempt at a case has started.
inline constexpr EventType kCaseStarted{event_source::kCase, "started"};
/// The cluster is ready, and the body of the case begins.
inline constexpr EventType kCaseBodyStarted{event_source::kCase, "body"};
/// The survivors must start the recovery of a silent node between "from_ns" and "to_ns" after its last sign.
inline constexpr EventType kStackBounds{event_source::kCase, "bounds"};
/// The end of the output of the command that has failed a script.
inline constexpr EventType kFailedCommandOutput{event_source::kCase, "output"};
/// The body of the case has ended. What follows is the lab's own work.
inline constexpr EventType kAuditsStarted{event_source::kCase, "audits"};
/// The case has called step().
inline constexpr EventType kCaseStep{event_source::kCase, "step"};
/// The case has measured the time between two events and compared it with the allowed minimum and maximum.
inline constexpr EventType kIntervalMeasured{event_source::kCase, "interval"};
/// An operation of a workload has completed after a wait of "ms".
inline constexpr EventType kOperationUnblocked{event_source::kCase, "unblocked"};
/// The operation log of a workload has been checked.
inline constexpr EventType kOperationLogChecked{event_source::kCase, "history"};
/// Records the fault schedule of the case.
inline constexpr EventType kCaseSchedule{event_source::kCase, "schedule"};
/// The model of o2cb has judged a step of a fault sequence, which began at "from_ns".
inline constexpr EventType kSequenceStepJudged{event_source::kCase, "step_judged"};
/// A shorter fault schedule has reproduced the failure.
inline constexpr EventType kShorterScheduleReproduced{event_source::kCase, "smaller_schedule"};
/// A fault has ended after it has "affected" this many frames, requests or other units.
inline constexpr EventType kFaultEffect{event_source::kCase, "fault_effect"};
/// A fault could not be removed at the end of the case.
inline constexpr EventType kFaultRemovalFailed{event_source::kCase, "undo_failed"};
/// The state of the nodes has been saved after a failure.
inline constexpr EventType kNodeStateSaved{event_source::kCase, "state_kept"};
/// The state of the nodes could not be saved.
inline constexpr EventType kNodeStateSaveFailed{event_source::kCase, "state_lost"};
/// A bundle of the failed case has been written.
inline constexpr EventType kBundleWritten{event_source::kCase, "bundle"};
/// An attempt at a case has ended and received its verdict.
inline constexpr EventType kCaseEnded{event_source::kCase, "ended"};

// Conclusions from the other events.
/// The case has announced that the node will die.
inline constexpr EventType kExpectedDeath{event_source::kJudge, "expected_death"};
/// The node has died; the event gives the cause.
inline constexpr EventType kNodeDied{event_source::kJudge, "death"};
/// An audit has run; the event gives its findings.
inline constexpr EventType kAudit{event_source::kJudge, "audit"};
/// The log of requests to the shared disk could not be read.
inline constexpr EventType kDiskLogUnreadable{event_source::kJudge, "record_unreadable"};

// Faults that the host injects into nodes and the network.
/// The CPUs of the node are stopped.
inline constexpr EventType kNodePaused{event_source::kFault, "node_paused"};
/// The CPUs of the node run again.
inline constexpr EventType kNodeResumed{event_source::kFault, "node_resumed"};
/// The node receives a non-maskable interrupt.
inline constexpr EventType kNmi{event_source::kFault, "nmi"};
/// The node is crashed with SysRq.
inline constexpr EventType kSysrqCrash{event_source::kFault, "sysrq_crash"};
/// The node is shut down in an orderly way.
inline constexpr EventType kOrderlyShutdown{event_source::kFault, "power_down"};
/// The node is told to reboot.
inline constexpr EventType kReboot{event_source::kFault, "reboot"};
/// The node loses power.
inline constexpr EventType kPowerCut{event_source::kFault, "power_cut"};
/// The shared disk loses power, and with it writes that were not flushed.
inline constexpr EventType kDiskPowerCut{event_source::kFault, "disk_power_cut"};
/// A fault allocates most of the node's free memory, to cause memory pressure.
inline constexpr EventType kMemoryPressureOn{event_source::kFault, "memory_taken"};
/// The memory that was allocated to cause memory pressure is freed again.
inline constexpr EventType kMemoryPressureOff{event_source::kFault, "memory_given"};
/// A program on the node receives a signal.
inline constexpr EventType kProgramSignalled{event_source::kFault, "program_signalled"};
/// The time of day on the node jumps.
inline constexpr EventType kClockStep{event_source::kFault, "clock_step"};
/// The clock of the node starts to drift.
inline constexpr EventType kClockDriftOn{event_source::kFault, "clock_drift_on"};
/// The clock of the node stops drifting.
inline constexpr EventType kClockDriftOff{event_source::kFault, "clock_drift_off"};
/// The node is limited to a fraction of a CPU.
inline constexpr EventType kCpuSlowOn{event_source::kFault, "cpu_slow_on"};
/// The node is no longer limited to a fraction of a CPU.
inline constexpr EventType kCpuSlowOff{event_source::kFault, "cpu_slow_off"};
/// The node's tasks start to sleep at random after unlocks.
inline constexpr EventType kUnlockSleepOn{event_source::kFault, "unlock_sleep_on"};
/// The node's tasks no longer sleep after unlocks.
inline constexpr EventType kUnlockSleepOff{event_source::kFault, "unlock_sleep_off"};
/// A network fault begins.
inline constexpr EventType kNetworkFault{event_source::kFault, "network_fault"};
/// A network fault ends.
inline constexpr EventType kNetworkFaultOver{event_source::kFault, "network_fault_over"};
/// A fault starts to wait for its trigger.
inline constexpr EventType kTriggerArmed{event_source::kFault, "trigger_armed"};
/// The message or the disk write that a fault has waited for occurs.
inline constexpr EventType kTriggerFired{event_source::kFault, "trigger_fired"};
/// A held message is delivered.
inline constexpr EventType kMessageReleased{event_source::kFault, "message_released"};

// The path from one node to a shared disk.
/// The node's path to the shared disk starts to block all requests.
inline constexpr EventType kDiskHang{event_source::kDisk, "disk_hang"};
/// The node's path to the shared disk releases the requests that it had blocked.
inline constexpr EventType kDiskReleased{event_source::kDisk, "disk_released"};
/// A disk fault rule is set.
inline constexpr EventType kDiskFaultOn{event_source::kDisk, "disk_fault_on"};
/// A disk fault rule is removed.
inline constexpr EventType kDiskFaultOff{event_source::kDisk, "disk_fault_off"};
/// Writes of the node no longer reach the disk.
inline constexpr EventType kLoseWritesOn{event_source::kDisk, "lose_writes_on"};
/// Writes of the node reach the disk again.
inline constexpr EventType kLoseWritesOff{event_source::kDisk, "lose_writes_off"};
/// Writes start to fail. Only runs of earlier releases have this event.
inline constexpr EventType kFailWritesOn{event_source::kDisk, "fail_writes_on"};
/// Writes succeed again. Only runs of earlier releases have this event.
inline constexpr EventType kFailWritesOff{event_source::kDisk, "fail_writes_off"};
/// Blocked disk requests fill QEMU's request queue, so that requests outside the fault's range wait too.
inline constexpr EventType kDiskRequestQueueFull{event_source::kDisk, "disk_path_full"};
/// A shared disk has been enlarged.
inline constexpr EventType kDiskGrown{event_source::kDisk, "disk_grown"};
/// The nbdkit process that serves the shared disk to the node has exited unexpectedly.
inline constexpr EventType kDiskPathDied{event_source::kDisk, "disk_path_died"};

// The virtual Ethernet switch.
/// The policy for frames from one node to another has changed.
inline constexpr EventType kLinkPolicy{event_source::kSwitch, "link_policy"};
/// The packet capture has started.
inline constexpr EventType kCaptureStarted{event_source::kSwitch, "capture_started"};
/// The packet capture has stopped.
inline constexpr EventType kCaptureStopped{event_source::kSwitch, "capture_stopped"};
/// The packet capture could not be written.
inline constexpr EventType kCaptureFailed{event_source::kSwitch, "capture_failed"};

// The power switch that fence agents on the nodes use.
/// A node has requested a power action for this node.
inline constexpr EventType kPowerRequested{event_source::kPower, "asked"};
/// The simulated power switch has replied to a fence agent's request.
inline constexpr EventType kPowerRequestCompleted{event_source::kPower, "done"};
/// The simulated power switch starts or stops serving the requests of fence agents.
inline constexpr EventType kPowerSwitchAvailability{event_source::kPower, "supply"};

// Messages on the SBD device, derived from the disk log.
/// A message for this node has been written to its slot on the SBD device.
inline constexpr EventType kSbdMessage{event_source::kSbd, "message"};
/// The sender of an SBD message may now assume that the target node has acted on it.
inline constexpr EventType kSbdMessageEffective{event_source::kSbd, "counts"};

// Commands on the nodes.
/// A command has run on the node.
inline constexpr EventType kSshCommand{event_source::kSsh, "command"};

// The serial console. A kernel report has the kind that name_of(ReportKind) returns.
/// The node has printed a line. If the lab has translated node numbers in "text", "printed" has the original.
inline constexpr EventType kConsoleLine{event_source::kConsole, "line"};
/// The node has booted or has been resumed from a checkpoint.
inline constexpr EventType kNodeReady{event_source::kConsole, "ready"};
/// The kernel has logged a quorum decision of o2cb.
inline constexpr EventType kQuorumDecisionLine{event_source::kConsole, "quorum_decision"};
/// The kernel has logged that a heartbeat write has timed out.
inline constexpr EventType kWriteTimeoutLine{event_source::kConsole, "o2hb_write_timeout"};
/// The kernel has logged that it fences the node.
inline constexpr EventType kSelfFence{event_source::kConsole, "ocfs2_fence"};

// The kernel's trace buffer. Any other enabled tracepoint appears with its name as the kind.
/// The trace buffer has a line that is not an event, such as a report of lost events.
inline constexpr EventType kTraceLine{event_source::kTrace, "line"};
/// Maps the timestamps of one boot of the node to lab time.
inline constexpr EventType kGuestClock{event_source::kTrace, "guest_clock"};
/// A daemon on the node has logged a line.
inline constexpr EventType kSyslogLine{event_source::kTrace, "syslog"};
/// A program has written to trace_marker.
inline constexpr EventType kTraceMarker{event_source::kTrace, "tracing_mark_write"};
/// The node has written its disk heartbeat.
inline constexpr EventType kHeartbeat{event_source::kTrace, "o2hb_beat"};
/// The node sees another node join or leave.
inline constexpr EventType kMembershipChange{event_source::kTrace, "o2hb_node_event"};
/// The node negotiates a longer heartbeat write timeout.
inline constexpr EventType kHeartbeatNegotiation{event_source::kTrace, "o2hb_negotiate"};
/// An o2net connection has changed its state.
inline constexpr EventType kO2netConnectionChanged{event_source::kTrace, "o2net_connection"};
/// The node has refused a peer whose settings differ.
inline constexpr EventType kHandshakeRefused{event_source::kTrace, "o2net_handshake_refused"};
/// The node has decided whether it has quorum.
inline constexpr EventType kQuorumDecision{event_source::kTrace, "o2quo_decision"};
/// The node recovers the truncate log of another slot.
inline constexpr EventType kTruncateLogRecovery{event_source::kTrace, "ocfs2_truncate_log_recovery_num"};

// State changes of a domain. Each DomainEvent::What has the kind that name_of() returns.
/// QEMU has started.
inline constexpr EventType kDomainStarted{event_source::kLibvirt, "domain_started"};
/// The guest is paused.
inline constexpr EventType kDomainSuspended{event_source::kLibvirt, "domain_suspended"};
/// The guest runs again.
inline constexpr EventType kDomainResumed{event_source::kLibvirt, "domain_resumed"};
/// The guest has shut down or reset itself.
inline constexpr EventType kDomainShutdown{event_source::kLibvirt, "domain_shutdown"};
/// QEMU has exited.
inline constexpr EventType kDomainStopped{event_source::kLibvirt, "domain_stopped"};
/// The watchdog of the guest has fired.
inline constexpr EventType kDomainWatchdog{event_source::kLibvirt, "domain_watchdog"};
/// QEMU has reported a disk error.
inline constexpr EventType kDomainIoError{event_source::kLibvirt, "domain_io_error"};

}  // namespace event_type
}  // namespace o2lab
