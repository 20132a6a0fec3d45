// SPDX-License-Identifier: GPL-2.0-or-later
// Works around a bug in QEMU's NBD client that stalls completed requests while others are held.
#pragma once

#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "base/fd.h"
#include "gate.h"

namespace o2lab {

/// In QEMU, a request that has read its reply must take the connection's receive_mutex once more
/// (nbd_recv_coroutines_wake() in block/nbd.c). A held request can own that mutex while it waits for the next
/// reply. The guest then sees no completion until another request is answered, so a fault that holds only
/// data would also stop the heartbeat. QEMU's commit "block/nbd: clear reply.cookie under receive_mutex"
/// fixes this, but QEMU 7.2 lacks it.
///
/// This class provides that other request. It makes QEMU read one byte, through a QMP monitor that QEMU
/// connects to `socket`. Such a read is called a nudge.
class ReplyNudger {
 public:
  /// `devices` are QEMU's IDs of the disks that use this server. Throws ErrorKind::infra if the socket cannot
  /// be created.
  ReplyNudger(const std::string& socket, const std::vector<std::string>& devices, RequestGate& request_gate);
  ~ReplyNudger();
  ReplyNudger(const ReplyNudger&) = delete;
  ReplyNudger& operator=(const ReplyNudger&) = delete;

  /// A guest reads only whole sectors, so no other request has this length.
  static bool is_nudge(uint64_t read_length) { return read_length == 1; }
  /// Call this when a request is held, and when one is answered while others are held. Never blocks.
  void request_nudge() const;

 private:
  void run() noexcept;
  void accept_monitor();
  void discard_monitor_output();
  void send_to_monitor(const std::string& commands) const;

  RequestGate& gate_;
  std::string nudge_commands_;
  UniqueFd listener_;
  UniqueFd monitor_;
  UniqueFd requested_;  ///< an eventfd
  StopFd stop_;
  std::thread thread_;
};

}  // namespace o2lab
