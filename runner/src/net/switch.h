// SPDX-License-Identifier: GPL-2.0-or-later
// The userspace Ethernet switch that connects the nodes of a lab, injects network faults and captures
// packets.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "base/event_log.h"
#include "base/fd.h"
#include "net/frame.h"
#include "net/held_frames.h"
#include "net/link.h"
#include "net/pcapng.h"
#include "net/port_socket.h"

namespace o2lab {

/// A fair mutex: a waiting thread gets the next turn, so a thread that locks it again and again cannot starve
/// the others. (std::mutex does not promise that; with glibc a busy thread can keep others out for seconds,
/// see pthread_mutex_lock(3).) Meets BasicLockable.
class FairMutex {
 public:
  void lock() {
    const std::lock_guard turn(next_in_line_mutex_);
    owner_mutex_.lock();
  }
  void unlock() { owner_mutex_.unlock(); }

 private:
  std::mutex next_in_line_mutex_;  // held only while waiting for owner_mutex_
  std::mutex owner_mutex_;
};
using TurnMutex = FairMutex;  ///< name in earlier releases

/// The comment in the capture on a frame that the filter has stopped.
inline constexpr const char* kStoppedFrameComment = "stopped by a trigger";

/// Where a node connects to the switch.
struct Port {
  int node = 0;
  fs::path socket;
};

/// Counters of frames received at a port since the switch started.
struct PortStats {
  uint64_t frames = 0;
  uint64_t bytes = 0;
  uint64_t runts = 0;  ///< shorter than an Ethernet header
};

/// The cluster Ethernet: one switch for all nodes of a lab, on unix sockets that only its user can reach.
///
/// Forwards frames by learned address, floods unknown destinations, and never sends a frame back to its port.
/// Runs on its own thread from construction to destruction. Thread-safe. Nodes are numbered from 1; a node
/// without a port causes ErrorKind::input.
class Switch {
 public:
  /// Starts the switch. `log` may be null, and must outlive the switch. The ports' unix sockets are created
  /// in the directory `sockets`, which no other switch may use at the same time.
  Switch(EventLog* log, fs::path sockets);
  ~Switch();
  Switch(const Switch&) = delete;
  Switch& operator=(const Switch&) = delete;

  /// Adds a port for `node`, which exists as long as the switch, through any number of QEMU starts. Throws
  /// ErrorKind::input when the node already has one.
  Port add_port(int node);
  Port port(int node) const;

  /// Sets the seed for policies set from now on. The random numbers of a link follow from the seed and its
  /// two nodes and start again with each policy, so that the same frames are treated the same way.
  void set_seed(uint64_t seed);
  /// Sets the faults for frames from node `from` to node `to`, for every frame that is forwarded after the
  /// call. A change is logged as the event `link_policy`. Frames that the old policy still delays are
  /// dropped, as when a queueing discipline is replaced. Throws ErrorKind::input for an invalid policy.
  void set_policy(int from, int to, const LinkPolicy& policy);
  /// Removes the policies of all links.
  void clear_policies();

  PortStats port_stats(int node) const;
  LinkStats pair_stats(int from, int to) const;

  /// Records every frame once, at the port where it arrived, in a pcapng file with one interface per node
  /// ("node1", …). If anything happened to the frame, a comment says what: "dropped by policy to node2,
  /// delayed 12.345 ms to node3". Written at least once a second. A failed write ends the capture with an
  /// event `capture_failed`; forwarding goes on. Replaces a running capture. Throws ErrorKind::infra when the
  /// file cannot be created.
  void start_capture(const fs::path& file);
  /// Ends the capture; the file is complete on return. Does nothing when there is no capture.
  void stop_capture();
  /// Calls `observer` on the switch's thread with every frame that arrives. It must not call the switch. An
  /// empty function removes the observer, which is not called again after that.
  void set_frame_observer(std::function<void(Frame)> observer);
  /// Returns nothing to forward a frame unchanged, or else the frame to forward instead, which may be empty.
  using FrameFilter = std::function<std::optional<std::vector<std::byte>>(int from, Frame)>;
  /// Like set_frame_observer(), but the filter can stop frames. It runs before the link policies. The
  /// triggers of a case own this filter.
  void set_frame_filter(FrameFilter filter);
  /// Forwards a frame as if node `from` had sent it now. The observer and the filter do not see it.
  void inject_frame(int from, Frame frame);

 private:
  struct LinkState {
    Link link;
    std::optional<HeldFrames::Id> reordered;  ///< the reordered frame that waits for the next one
    TimePoint reordered_due{};  ///< when the reordered frame would have been sent without the reordering
    /// storage for modified frames that the destination port's `out` refers to
    std::vector<std::vector<std::byte>> modified_frames;
  };
  struct PortState {
    PortState(int number, PortSocket own) : node(number), socket(std::move(own)) {}
    int node;
    PortSocket socket;
    PortStats stats;
    std::vector<LinkState> links;  ///< by index of the destination port
    /// frames to be sent through this port at the end of the current batch of received frames
    std::vector<Frame> out;
    uint32_t capture_interface = 0;
  };

  void run() noexcept;
  /// Forwards the frames that wait at one port, at most one batch.
  void forward_from_port(size_t index);
  void filter_and_route(size_t in, Frame frame, TimePoint now);
  void route(size_t in, Frame frame, TimePoint now);
  /// Queues a frame for port `to`; if the link has a policy, applies it and adds the result to `comment`.
  void forward_to_port(size_t in, size_t to, Frame frame, TimePoint now, std::string& comment) {
    if (ports_[in]->links[to].link.has_faults())
      apply_policy(in, to, frame, now, comment);
    else
      ports_[to]->out.push_back(frame);
  }
  void apply_policy(size_t in, size_t to, Frame frame, TimePoint now, std::string& comment);
  /// Sends the frame that was held back for reordering, now that the next frame has overtaken it. That next
  /// frame is either queued already or due at `due`.
  void release_reordered_frame(size_t in, size_t to, TimePoint now, TimePoint due);
  HeldFrames::Id delay_frame(size_t in, size_t to, Frame frame, TimePoint due);
  /// Queues a changed frame and keeps its bytes until it is sent.
  void queue_modified_frame(size_t in, size_t to, std::vector<std::byte> bytes);
  void send_due_frames();
  void send(Link& link, size_t to, std::span<const Frame> frames);
  /// Drops the frames held between two ports, by index; returns their number.
  size_t drop_delayed_frames(size_t from, size_t to);
  void send_queued_frames(PortState& from);
  void flush_capture();
  size_t port_index_of(int node) const;
  LinkState& link(int from, int to) const;

  EventLog* log_;
  const fs::path socket_dir_;
  StopFd stop_;
  UniqueFd epoll_;
  mutable FairMutex mutex_;  // the thread locks it once per batch, so a policy applies from the next batch on
  std::vector<std::unique_ptr<PortState>> ports_;
  MacTable macs_;
  HeldFrames delayed_frames_;
  uint64_t seed_ = 0;
  std::unique_ptr<PcapngWriter> capture_;
  std::function<void(Frame)> frame_observer_;
  FrameFilter frame_filter_;
  TimePoint last_flush_;
  std::string capture_error_;  // set by the thread, reported after mutex_ is unlocked
  std::thread thread_;
};

}  // namespace o2lab
