// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

#include "base/event_log.h"
#include "base/wait.h"
#include "cluster/node.h"

namespace o2lab {

/// Runs single system calls on the configfs and sysfs of a node (o2work call). Each returns its raw errno and
/// the heartbeat events between its start and its return.
///
/// Every call returns one line: "ok" or the name of the errno, then each o2hb_node_event in order: "ok, UUID
/// 2 up, global 2 up". "EEXIST" alone means that there was no event. The calling process writes a mark into
/// the trace before and after the call, and only events between the marks count: ln and rm return after the
/// events are delivered.
class ConfigCalls {
 public:
  ConfigCalls(Node& node, WaitHub& hub, EventLog& events) : node_(&node), hub_(&hub), events_(&events) {}

  std::string ln(const std::string& target, const std::string& link) { return call("ln", target, &link); }
  std::string rm(const std::string& link) { return call("rm", link); }
  std::string mkdir(const std::string& dir) { return call("mkdir", dir); }
  std::string rmdir(const std::string& dir) { return call("rmdir", dir); }
  /// Writes the text in one write(), with nothing added.
  std::string write(const std::string& file, const std::string& text) { return call("write", file, &text); }
  /// mount(2) of type ocfs2 with heartbeat=local, without the preparations of mount.ocfs2. `limit`: for this
  /// call.
  std::string mount(const std::string& device, const std::string& dir, Duration limit = 60s) {
    return call("mount", device, &dir, limit);
  }
  std::string umount(const std::string& dir) { return call("umount", dir, nullptr, 60s); }
  /// Contents of a file, every byte.
  std::string read(const std::string& file);
  /// Names in a directory, sorted, in one line: "block_bytes blocks dev", "" when it is empty.
  std::string list(const std::string& dir);

  /// The same calls, but the `nth` memory allocation (from 1) that the kernel makes in each fails; the line
  /// then begins with "injected ". A line without that means that the call made fewer allocations. Needs a
  /// kernel with fail-nth (Documentation/fault-injection/fault-injection.rst) and allow_failing().
  ConfigCalls failing(int nth) const;
  /// Call this once per node: it lets allocations that may sleep fail as well, and silences the messages
  /// about it.
  void allow_failing();

  Node& node() const { return *node_; }

 private:
  std::string call(const std::string& name, const std::string& first, const std::string* second = nullptr,
                   Duration limit = 30s);

  int fail_nth_ = 0;
  Node* node_;
  WaitHub* hub_;
  EventLog* events_;
};

}  // namespace o2lab
