// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "node_source.h"

namespace o2member {

/// The disks of sbd(8) on this machine: SBD_DEVICE in `environment`, or in sbd's configuration file.
std::vector<std::string> sbd_disks(Host& host, const Environment& environment);

/// Whether this fencing command takes the exit status of `sbd message` for a proof: that is 0 also when the
/// message could not be written (sbd 1.5.2, slot_msg() in src/sbd-md.c).
bool trusts_sbd_message(const std::string& command);

/// The nodes that have a slot on any of the disks. Throws Failure where there is none.
Names sbd_nodes(Host& host, const std::vector<std::string>& disks);

/// Has `node` ended by its sbd, with the message "reset" or "off", and returns when that is proven: the
/// message was read back from more than half of the disks, and still stands there when msgwait is over.
/// For all that time corosync, which calls it `member`, must not have had the node. Throws Failure where it
/// is not proven within `limit`.
void fence_by_sbd(Host& host, const std::vector<std::string>& disks, const std::string& node,
                  const std::string& message, Milliseconds timeout, const std::string& corosync_name,
                  const GetMembers& members);

/// Throws where the disks have a slot of the name `own` and no sbd of this machine reads it: a message
/// there would stand unread, and pass for the proof of this node's death.
void check_own_slot(Host& host, const std::string& own);

/// The fence agent fence_o2sbd for Pacemaker: ends nodes by sbd as `o2member sbd` does. `options` is what
/// Pacemaker writes to its stdin, NAME=VALUE lines. Returns the exit code; `output` is for stdout.
int fence_agent(Host& host, const std::string& options, std::string& output, const GetMembers& members);

}  // namespace o2member
