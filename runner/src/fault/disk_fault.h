// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "cluster/heartbeat_block.h"
#include "disk/disk_rule.h"

namespace o2lab {

/// A fault of a node's requests to a volume, for Lab::fault_disk(). Reads as a sentence:
/// `disk_delay(3s, 1s).writes().to_heartbeat()`, `disk_hang().but_heartbeat().of_volume(1)`.
/// By default it affects all reads and writes of volume 0.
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
  /// Only writes, trim and zero included.
  DiskFault writes() const {
    DiskFault out = *this;
    out.rule.reads = false;
    return out;
  }
  /// Only the volume's heartbeat region.
  DiskFault to_heartbeat() const {
    DiskFault out = *this;
    out.range = Range::heartbeat;
    return out;
  }
  /// Everything but the heartbeat region. QEMU has at most 16 requests in flight (event disk_path_full): when
  /// all of them are held, heartbeat waits as well.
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
};

/// Holds requests until the fault ends.
inline DiskFault disk_hang() {
  return {};
}
/// Fails requests with EIO; writes do not reach the disk.
inline DiskFault disk_eio() {
  return {{.action = DiskRule::Action::eio}};
}
/// Delays each request by `delay` plus or minus at most `jitter`, random by the seed of the run.
inline DiskFault disk_delay(Duration delay, Duration jitter = Duration::zero()) {
  return {{.action = DiskRule::Action::delay, .delay = delay, .jitter = jitter}};
}
/// Serves requests one after the other, at this rate.
inline DiskFault disk_rate(uint64_t bytes_per_second) {
  return {{.action = DiskRule::Action::rate, .bytes_per_second = bytes_per_second}};
}
/// Any row of kDiskActions that needs no values, by its name. Throws input for other names.
DiskFault disk_fault(std::string_view name);

/// Name of the range in events.
const char* name_of(DiskFault::Range range);
/// The rule for one node's path. `region` is not used when the range is all; `seed` is for the jitter.
DiskRule rule_of(const DiskFault& fault, const HeartbeatRegion& region, uint64_t seed);

}  // namespace o2lab
