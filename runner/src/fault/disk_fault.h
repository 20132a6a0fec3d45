// SPDX-License-Identifier: GPL-2.0-or-later
// Describes the disk faults that a case can inject: hangs, I/O errors, delays and rate limits.
#pragma once

#include "cluster/heartbeat_block.h"
#include "disk/disk_rule.h"

namespace o2lab {

/// A fault that affects a node's requests to a volume, for Lab::fault_disk(). The methods narrow the fault
/// and can be chained:
/// `disk_delay(3s, 1s).writes().to_heartbeat()`, `disk_hang().but_heartbeat().of_volume(1)`.
/// By default the fault affects all reads and writes of volume 0, on all paths.
struct DiskFault {
  enum class Range { all, heartbeat, but_heartbeat };
  DiskRule rule;
  Range range = Range::all;
  int volume = 0;

  DiskFault reads() const {
    DiskFault out = *this;
    out.rule.writes = false;
    return out;
  }
  /// Limits the fault to writes, including trim and write-zeroes requests.
  DiskFault writes() const {
    DiskFault out = *this;
    out.rule.reads = false;
    return out;
  }
  /// Limits the fault to the volume's heartbeat region.
  DiskFault to_heartbeat() const {
    DiskFault out = *this;
    out.range = Range::heartbeat;
    return out;
  }
  /// Exempts the heartbeat region from the fault. QEMU has at most 16 requests in flight, so the heartbeat
  /// can stall too once 15 requests are held (event disk_path_full).
  DiskFault but_heartbeat() const {
    DiskFault out = *this;
    out.range = Range::but_heartbeat;
    return out;
  }
  DiskFault of_volume(int number) const {
    DiskFault out = *this;
    out.volume = number;
    return out;
  }
  /// Limits the fault to path 1 or 2 of the storage set-up "multipath".
  DiskFault on_path(int number) const {
    DiskFault out = *this;
    out.rule.path = number;
    return out;
  }
};

/// Holds requests until the fault ends.
inline DiskFault disk_hang() {
  return {};
}
/// Fails requests with EIO; writes do not reach the disk.
inline DiskFault disk_eio() {
  return {{.action = DiskRule::Action::eio}};
}
/// Delays each disk request by `delay`, plus or minus a random time of at most `jitter`. The seed of the run
/// determines the random times.
inline DiskFault disk_delay(Duration delay, Duration jitter = Duration::zero()) {
  return {{.action = DiskRule::Action::delay, .delay = delay, .jitter = jitter}};
}
/// Limits the throughput of the disk to `bytes_per_second`, and serves only one request at a time.
inline DiskFault disk_rate(uint64_t bytes_per_second) {
  return {{.action = DiskRule::Action::rate, .bytes_per_second = bytes_per_second}};
}
/// Returns the disk fault with this name from the table kDiskActions. Throws ErrorKind::input if the name is
/// unknown, or if the fault needs parameters (such as a delay).
DiskFault disk_fault(std::string_view name);

/// Returns the name under which the event log records this range of the disk.
const char* name_of(DiskFault::Range range);
/// Converts a fault to the rule that the disk server of one node applies. `region` is the location of the
/// heartbeat region, and is unused if the fault affects the whole disk. `seed` seeds the random jitter of
/// delays.
DiskRule rule_of(const DiskFault& fault, const HeartbeatRegion& region, uint64_t seed);

}  // namespace o2lab
