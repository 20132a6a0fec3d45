// SPDX-License-Identifier: GPL-2.0-or-later
// An emulated power switch on the host, which the fence agents in the guests use.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/event_log.h"
#include "base/fd.h"
#include "console/line_source.h"
#include "console/reader_loop.h"

namespace o2lab {

/// Callbacks through which the switch controls a node, given by its number. They run on the switch's threads.
struct PowerActions {
  /// Returns true unless the node is known to be down.
  std::function<bool(int)> is_on;
  /// Powers the node off and returns once its QEMU has exited. Throws if the exit cannot be confirmed.
  std::function<void(int)> off;
  /// Powers the node on and returns once its QEMU runs.
  std::function<void(int)> on;
};

/// The power switch of the cluster, for the fence agent images/overlay-stack/usr/sbin/fence_o2lab. Each node
/// reaches the switch through the virtio-serial port org.o2lab.power.
///
/// A request is a line `ID ACTION NODE`. ID is any word that the sender chooses, and NODE is `nodeN` or `-`.
/// The reply is a line on the same port:
///
///   off, on, reboot   `ID ok`; "off" is acknowledged only when the node is known to be dead
///   reboot            `ID off: REASON` if the node is off but could not be powered on again
///   status            `ID on` or `ID off`
///   list              `ID node1 node2 …`
///   any error         `ID failed: REASON`
///
/// The actions off, on and reboot run one at a time, in order, even if the sender has died meanwhile. Each
/// adds the events `asked` and `done` with the source "power" to the timeline of the target node.
class HostPower {
 public:
  /// The simulated health of the switch, which affects the actions off, on and reboot.
  enum class Supply {
    works,
    refuses,    ///< every request fails immediately
    holds,      ///< requests stay queued and unanswered until the mode changes
    only_cuts,  ///< powering off works, but powering on fails
  };

  /// Listens on socket() for nodes 1 to `nodes`. `loop` and `events` must outlive this object.
  HostPower(ReaderLoop& loop, EventLog& events, const fs::path& dir, int nodes, PowerActions actions);
  /// Waits for the request in progress to finish.
  ~HostPower();
  HostPower(const HostPower&) = delete;
  HostPower& operator=(const HostPower&) = delete;

  /// Returns the socket to which QEMU connects the power port of this node.
  static fs::path socket(const fs::path& dir, int node);
  void set(Supply supply);

 private:
  struct Request {
    int sender = 0;
    std::string id;
    std::string action;
    int target = 0;
  };
  void handle_line(int sender, const std::string& line);
  void process_request_queue();
  void reply(const Request& request, const std::string& text);
  std::string execute(const Request& request, Supply supply);

  EventLog& events_;
  const PowerActions actions_;
  std::mutex mutex_;
  std::condition_variable queue_or_supply_changed_;
  std::deque<Request> queue_;
  Supply supply_ = Supply::works;
  bool stop_requested_ = false;
  std::vector<std::unique_ptr<LineSource>> node_ports_;  // indexed by node number - 1
  std::thread request_thread_;
};

/// Returns the name of a power switch mode, as written to events.jsonl.
const char* name_of(HostPower::Supply supply);

}  // namespace o2lab
