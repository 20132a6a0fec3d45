// SPDX-License-Identifier: GPL-2.0-or-later
// A disk path is one node's connection to a shared disk, like a path in a SAN. Disk faults are injected
// there, so they affect only that node.
#pragma once

#include <string>

#include "base/fd.h"
#include "disk/disk_rule.h"

namespace o2lab {

/// The connection of one node to one shared disk, with its faults. Thread-safe. Setting a fault that is
/// already set does nothing and logs no event. Methods that change a fault throw infra when the path has
/// died.
///
/// Events have the source "disk" and the field {"disk": "shared0"}:
/// - disk_hang, disk_released: logged once the change is in effect.
/// - disk_fault_on, disk_fault_off: logged by set() and clear(), with the fields fault, of and operations,
/// and with offset, length, delay_ms, jitter_ms and bytes_per_second if the rule has them.
/// - disk_path_died: requests can no longer be answered.
/// - disk_path_full: so many requests were held that QEMU sent no others.
class DiskPath {
 public:
  virtual ~DiskPath() = default;

  virtual int node() const = 0;
  /// NBD server, unix socket, default export: for `<source protocol='nbd'><host transport='unix' socket=…/>`.
  virtual fs::path socket() const = 0;
  /// The log of its requests, for DiskLog.
  virtual fs::path log_file() const = 0;
  /// Whether requests can still be answered. A path that has died does not come back.
  virtual bool alive() = 0;

  /// Adds a rule, which is in effect on return: every earlier request that it matches has been answered or is
  /// held by it. Rules add up; the same one may be set twice. `of` names the range in events ("heartbeat").
  /// Returns the rule's number, which is never reused.
  virtual int set(const DiskRule& rule, const std::string& of) = 0;
  /// Removes a rule and releases the requests that it holds; ignores unknown numbers.
  virtual void clear(int number) = 0;

  /// On return, no read, write, trim or zero is answered or reaches the file any more, and all earlier ones
  /// have been answered. Flushes are still answered (everything that was acknowledged is in the file).
  virtual void hang() = 0;
  /// Ends hang(). Held writes reach the file, like late writes in a storage network, even if their node is
  /// dead by now. To lose them instead, call lose_writes() before release().
  virtual void release() = 0;

  virtual bool hung() const = 0;
  /// Whether any fault is set.
  virtual bool faulty() const = 0;

  /// While `on`, no rule holds requests, and requests that were held continue. The rules stay set. Logs no
  /// event, because it is meant for a suspended node whose QEMU waits for its disk requests.
  virtual void lift(bool on) = 0;
  //ALIAS void lift(bool on) { bypass_holds(on); }  ///< name in earlier releases

  /// Removes all faults: nothing is held and nothing fails.
  virtual void heal() = 0;
  /// For a dead node: discards its writes, trims and zeroes that have not reached the file yet. Logs the
  /// events lose_writes_on and lose_writes_off.
  virtual void lose_writes() = 0;
  /// Loses all held writes and every later one: calls lose_writes(), then removes all other faults.
  virtual void drop() = 0;

 protected:
  DiskPath() = default;
  DiskPath(const DiskPath&) = default;
  DiskPath& operator=(const DiskPath&) = default;
};

}  // namespace o2lab
