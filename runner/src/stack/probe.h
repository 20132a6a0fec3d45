// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/node.h"

namespace o2lab {

/// One call of a callback, as the probe recorded it (o2probe_events_show(), kernel-config/probe/events.c).
struct ProbeEvent {
  uint64_t sequence = 0;  ///< number of the call since the module was loaded, from 1
  uint64_t time_ns = 0;   ///< the node's CLOCK_MONOTONIC at the start of the call
  bool up = false;
  int node = 0;
  std::string region;  ///< region that the callback is bound to; "-": none
  int depth = 0;       ///< calls in progress at that moment, including this one
  std::string task;    ///< "ln:123": the task that delivered the event
  int priority = 0;    ///< of the callback
};

/// "A 2 up" for a callback bound to region A, "global 2 up" for one bound to none; the format of ConfigCalls.
std::string text_of(const ProbeEvent& event);
/// The same for several: "global 2 up, A 2 up"; "" for none.
std::string text_of(const std::vector<ProbeEvent>& events);

/// Parses the probe's list. Throws check for a malformed line, and when the kernel says that events were
/// lost.
std::vector<ProbeEvent> parse_probe_events(const std::string& text);
/// Says in one line what is wrong with the order in which each callback got the events of each node: UP must
/// come first, then they alternate, one call at a time. Empty when nothing is wrong.
std::string out_of_turn(const std::vector<ProbeEvent>& events);

/// Access to heartbeat functions that only kernel code can call, by the module o2probe (kernel-config/probe).
/// The module is loaded on the node as long as this object lives. Requests return "ok", or the value asked
/// for, or the name of the errno.
class Probe {
 public:
  /// Stands for the region of a callback that is bound to none: it gets the first up and the last down of a
  /// node over all regions.
  static constexpr const char* kUnbound = "-";

  /// Throws check when the module cannot be loaded.
  explicit Probe(Node& node);
  ~Probe();
  Probe(const Probe&) = delete;
  Probe& operator=(const Probe&) = delete;

  /// Registers a callback for up and one for down; the lowest priority is called first. They do not hold the
  /// region, except before part 10 of the series, where every callback bound to a region does.
  std::string add(const std::string& region, int priority) { return listen(region, priority, ""); }
  /// Registers callbacks that depend on the region, as a DLM domain does.
  std::string add_holder(const std::string& region, int priority) {
    return listen(region, priority, " hold");
  }
  std::string remove(const std::string& region, int priority);
  /// Makes every callback sleep for this time from now on, in whole milliseconds.
  void delay(Duration time);

  /// All calls since the module was loaded.
  std::vector<ProbeEvent> events();
  /// Calls since the last news() or told().
  std::vector<ProbeEvent> news();
  std::string told() { return text_of(news()); }

  /// Nodes that are live in a region, or in any: "1 2", "" for none.
  std::string map(const std::string& region);
  /// Whether one node is live there: "1" or "0".
  std::string status(const std::string& region, int node);
  /// `request`: "register" or "unregister", for a heartbeat backend named o2probe that creates no regions.
  std::string backend(const std::string& request);
  /// Runs rmmod(8); returns "ok" or its error message.
  std::string unload();

 private:
  std::string listen(const std::string& region, int priority, const char* how);
  std::string write(const std::string& file, const std::string& text);
  std::string ask(const std::string& file, const std::string& question);

  Node& node_;
  uint64_t heard_ = 0;  ///< sequence of the last call that news() returned
};

}  // namespace o2lab
