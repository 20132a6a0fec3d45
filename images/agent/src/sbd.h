// SPDX-License-Identifier: GPL-2.0-or-later
// Fencing through sbd(8) poison pills, with a check that the message really reached the disks.
#pragma once

#include "node_source.h"

namespace o2member {

/// Returns sbd's disks: SBD_DEVICE from `environment`, or else from sbd's configuration file.
std::vector<std::string> sbd_disks(Host& host, const Environment& environment);

/// Returns whether a fence command relies on the exit status of `sbd message`. That status is 0 even if the
/// message could not be written (sbd 1.5.2, slot_msg() in src/sbd-md.c).
bool runs_unverified_sbd_message(const std::string& command);

/// Returns the nodes that have a slot on any of the disks. Throws Failure if there is none.
Names nodes_with_sbd_slot(Host& host, const std::vector<std::string>& disks);

/// Sends `message` ("reset" or "off") to `node` and returns once the fencing is confirmed. The message must
/// be read back from a majority of the disks and remain there for msgwait. During that time the node, named
/// `corosync_name` in corosync, must not be a corosync member. Throws Failure if there is no confirmation
/// within `timeout`.
void fence_by_sbd(Host& host, const std::vector<std::string>& disks, const std::string& node,
                  const std::string& message, Milliseconds timeout, const std::string& corosync_name,
                  const GetMembers& members);

/// Throws Failure if sbd's disks have a slot for `local_node` that no sbd daemon on this machine reads. A
/// fence message in that slot would be ignored, but would still count as confirmation that this node is dead.
void check_sbd_reads_own_slot(Host& host, const std::string& local_node);

/// Implements the Pacemaker fence agent fence_o2sbd with fence_by_sbd(). `options` holds the NAME=VALUE lines
/// that Pacemaker writes to stdin. Sets `output` to the text for stdout and returns the exit code.
int run_fence_agent(Host& host, const std::string& options, std::string& output, const GetMembers& members);

}  // namespace o2member
