// SPDX-License-Identifier: GPL-2.0-or-later
// The host side of the test module o2probe (kernel-config/probe), which exposes the kernel's heartbeat API to
// cases.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/node.h"

namespace o2lab {

/// One call of a heartbeat callback, as the test module o2probe recorded it (o2probe_events_show(),
/// kernel-config/probe/events.c).
struct ProbeEvent {
  uint64_t sequence = 0;  ///< number of the call since the module was loaded, from 1
  uint64_t time_ns = 0;   ///< the node's CLOCK_MONOTONIC at the start of the call
  bool up = false;
  int node = 0;
  std::string region;  ///< the region that the callback is bound to, or "-"
  int depth = 0;       ///< callbacks in progress at that moment, including this one
  std::string task;    ///< the task that delivered the event, such as "ln:123"
  int priority = 0;    ///< the callback's priority
};

/// Formats an event like ConfigCalls does: "A 2 up" for a callback bound to region A, and "global 2 up" for
/// an unbound callback.
std::string text_of(const ProbeEvent& event);
/// Formats several events, such as "global 2 up, A 2 up". No events give an empty string.
std::string text_of(const std::vector<ProbeEvent>& events);

/// Parses the module's event list. Throws ErrorKind::check for a malformed line, or if the kernel reports
/// lost events.
std::vector<ProbeEvent> parse_probe_events(const std::string& text);
/// Checks the order of the events for each callback and node: "up" must come first, "up" and "down" must
/// alternate, and calls must not overlap. Returns a one-line error, or an empty string if the order is
/// correct.
std::string event_order_error(const std::vector<ProbeEvent>& events);
/// The name of event_order_error() in earlier releases.
inline std::string out_of_turn(const std::vector<ProbeEvent>& events) {
  return event_order_error(events);
}

/// Gives access to heartbeat functions that only kernel code can call. The module o2probe stays loaded on the
/// node while this object exists. Requests return "ok", the requested value, or the name of the errno.
class Probe {
 public:
  /// The region name for a callback that is not bound to a region. Such a callback gets a node's first "up"
  /// and last "down" over all regions.
  static constexpr const char* kAllRegions = "-";
  static constexpr const char* kUnbound = kAllRegions;  ///< name in earlier releases

  /// Loads the kernel module o2probe on `node`. Throws ErrorKind::check if that fails.
  explicit Probe(Node& node);
  ~Probe();
  Probe(const Probe&) = delete;
  Probe& operator=(const Probe&) = delete;

  /// Registers an "up" and a "down" callback. Callbacks with a lower priority are called first. They do not
  /// pin the region, except before part 10 of the membership patch series, where every bound callback does.
  std::string add(const std::string& region, int priority) {
    return register_callbacks(region, priority, "");
  }
  /// Registers "up" and "down" heartbeat callbacks that pin the region, as a DLM domain does.
  std::string add_pinning_callbacks(const std::string& region, int priority) {
    return register_callbacks(region, priority, " hold");
  }
  /// The name of add_pinning_callbacks() in earlier releases.
  std::string add_holder(const std::string& region, int priority) {
    return add_pinning_callbacks(region, priority);
  }
  std::string remove(const std::string& region, int priority);
  /// Makes every heartbeat callback of o2probe sleep for this time from now on, in whole milliseconds.
  void delay(Duration time);

  /// Returns all callback invocations since the module was loaded.
  std::vector<ProbeEvent> events();
  /// Returns the heartbeat callback invocations since the last call of new_events() or new_events_text().
  std::vector<ProbeEvent> new_events();
  std::string new_events_text() { return text_of(new_events()); }
  std::vector<ProbeEvent> news() { return new_events(); }  ///< name in earlier releases
  std::string told() { return new_events_text(); }         ///< name in earlier releases

  /// Returns the live nodes of a region, such as "1 2". With kUnbound it returns the nodes that are live in
  /// any region.
  std::string live_nodes_in_region(const std::string& region);
  /// The name of live_nodes_in_region() in earlier releases.
  std::string map(const std::string& region) { return live_nodes_in_region(region); }
  /// Returns "1" if the node is live in the region, and "0" otherwise.
  std::string status(const std::string& region, int node);
  /// Registers or unregisters a heartbeat backend named o2probe that creates no regions. `request` is
  /// "register" or "unregister".
  std::string backend(const std::string& request);
  /// Runs rmmod(8); returns "ok" or its error message.
  std::string unload();

 private:
  std::string register_callbacks(const std::string& region, int priority, const char* how);
  std::string write(const std::string& file, const std::string& text);
  std::string query(const std::string& file, const std::string& request);

  Node& node_;
  uint64_t last_sequence_ = 0;  ///< sequence number of the last event that new_events() returned
};

}  // namespace o2lab
