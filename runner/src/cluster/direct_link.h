// SPDX-License-Identifier: GPL-2.0-or-later
// A socket that connects two nodes without the lab's switch. `o2lab bench` uses it as the baseline for the
// overhead of the switch.
#pragma once

#include "base/wait.h"
#include "cluster/node.h"

namespace o2lab {

/// A socket that connects the cluster interfaces of two nodes directly. The QEMU of node 1 listens on the
/// socket, and the QEMU of node 2 connects to it.
class DirectLink {
 public:
  explicit DirectLink(fs::path socket) : socket_(std::move(socket)) {}
  /// Removes the socket file.
  ~DirectLink() {
    std::error_code ignored;
    fs::remove(socket_, ignored);
  }
  DirectLink(const DirectLink&) = delete;
  DirectLink& operator=(const DirectLink&) = delete;

  /// Connects the cluster interface of `node` to this link instead of the switch.
  void attach(NodePlan& node) const {
    node.cluster_socket = socket_;
    node.cluster_listens = node.number == kListeningNode;
  }

  /// Waits until the QEMU of `node` may start. The listener must be first, because QEMU tries to connect only
  /// once.
  void wait_until_connectable(WaitHub& hub, int node, Deadline deadline) const {
    if (node == kListeningNode) return;
    hub.wait(
        "node1 to listen", deadline,
        [&] {
          return PredicateResult{fs::exists(socket_), "no socket"};
        },
        5ms);
  }

 private:
  static constexpr int kListeningNode = 1;
  const fs::path socket_;
};

}  // namespace o2lab
