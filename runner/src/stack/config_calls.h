// SPDX-License-Identifier: GPL-2.0-or-later
// Lets a case run single system calls on a node and see which membership events each call caused.
#pragma once

#include <string>

#include "base/event_log.h"
#include "base/wait.h"
#include "cluster/node.h"

namespace o2lab {

/// Runs single system calls on the configfs and sysfs of a node, through `o2work call`.
///
/// Every call returns one line: "ok" or the name of the errno, followed by each o2hb_node_event in order. An
/// example is "ok, UUID 2 up, global 2 up", and "EEXIST" alone means that there was no event. The calling
/// process writes a marker into the trace before and after the call, and only events between the markers
/// count. That suffices because symlink and unlink return only after their events are delivered.
class ConfigCalls {
 public:
  ConfigCalls(Node& node, WaitHub& hub, EventLog& events) : node_(&node), hub_(&hub), events_(&events) {}

  std::string ln(const std::string& target, const std::string& link) {
    return run_system_call("ln", target, &link);
  }
  std::string rm(const std::string& link) { return run_system_call("rm", link); }
  std::string mkdir(const std::string& dir) { return run_system_call("mkdir", dir); }
  std::string rmdir(const std::string& dir) { return run_system_call("rmdir", dir); }
  /// Writes exactly `text` to `file` on the node, without a newline, in one write() call.
  std::string write(const std::string& file, const std::string& text) {
    return run_system_call("write", file, &text);
  }
  /// Calls mount(2) for ocfs2 with heartbeat=local, without the preparations that mount.ocfs2 makes. `limit`
  /// is the timeout of the call.
  std::string mount(const std::string& device, const std::string& dir, Duration limit = 60s) {
    return run_system_call("mount", device, &dir, limit);
  }
  std::string umount(const std::string& dir) { return run_system_call("umount", dir, nullptr, 60s); }
  /// Returns the exact contents of a file.
  std::string read(const std::string& file);
  /// Returns the sorted names in a directory as one line, such as "block_bytes blocks dev".
  std::string list(const std::string& dir);

  /// Returns a copy whose calls have the kernel's `nth` memory allocation (counted from 1) fail. The result
  /// line then starts with "injected ". Without that prefix, the call made fewer than `nth` allocations.
  /// Requires enable_allocation_failures() and a kernel with fail-nth
  /// (Documentation/fault-injection/fault-injection.rst).
  ConfigCalls with_failing_allocation(int nth) const;
  /// The name of with_failing_allocation() in earlier releases.
  ConfigCalls failing(int nth) const { return with_failing_allocation(nth); }
  /// Prepares the node for with_failing_allocation(); call it once per node. It lets sleeping allocations
  /// fail too, and silences the kernel's fault injection messages.
  void enable_allocation_failures();
  void allow_failing() { enable_allocation_failures(); }  ///< name in earlier releases

  Node& node() const { return *node_; }

 private:
  std::string run_system_call(const std::string& name, const std::string& first,
                              const std::string* second = nullptr, Duration limit = 30s);

  int failing_allocation_number_ = 0;
  Node* node_;
  WaitHub* hub_;
  EventLog* events_;
};

}  // namespace o2lab
