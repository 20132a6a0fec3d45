// SPDX-License-Identifier: GPL-2.0-or-later
// The lab's side of `o2lab gdb`.
#pragma once

#include <atomic>
#include <future>
#include <vector>

#include "cluster/cluster.h"
#include "debug/run_time_balance.h"

namespace o2lab {

class GdbStub;

/// Relays one connection of gdb to the gdb stub of a node's QEMU, on a thread of its own. While that node
/// (the target) is stopped, the session pauses the other nodes (the peers) and stops the lab clock, so that
/// no timeout expires. However the connection ends, the breakpoints are removed and the lab runs again.
class GdbSession {
 public:
  /// Listens on socket(). `lab_ends` also ends the connection. Throws ErrorKind::input if the node is off or
  /// paused.
  GdbSession(Cluster& cluster, Node& target, const StopFd& lab_ends);
  /// Ends the connection.
  ~GdbSession();
  GdbSession(const GdbSession&) = delete;
  GdbSession& operator=(const GdbSession&) = delete;

  const fs::path& socket() const { return socket_; }
  const Node& target() const { return target_; }
  /// Returns whether gdb is connected. Gives a connection that has just been closed time to end.
  bool is_in_use() const;

 private:
  void serve();
  /// Returns when gdb or the target has gone, or the session is destroyed.
  void relay(int gdb, int stub);
  void before_target_resumes();
  void after_target_stopped();
  /// Detaches in place of a gdb that did not.
  void detach(int stub);
  bool target_is_alive() const;
  void pause_peers();
  void resume_peers();
  /// QEMU stops only when its disk requests have completed, so it must be let past disk faults that hold
  /// them.
  void bypass_disk_holds(const Node& node, bool on);

  Cluster& cluster_;
  Node& target_;
  const StopFd& lab_ends_;
  const int incarnation_;
  GdbStub& stub_;
  const fs::path socket_, stub_socket_;
  UniqueFd listener_;
  RunTimeBalance balance_;
  std::vector<Node*> paused_peers_;
  bool detached_ = false;
  std::atomic<bool> connected_ = false;
  StopFd stop_;
  std::future<void> served_;
};

}  // namespace o2lab
