// SPDX-License-Identifier: GPL-2.0-or-later
#include "fault/disk_fault.h"

#include "base/error.h"

namespace o2lab {

DiskFault disk_fault(std::string_view name) {
  if (const DiskAction* row = find_disk_action(name);
      row != nullptr && row->values == DiskAction::Values::none)
    return {{.action = row->action}};
  std::string names;
  for (const DiskAction& row : kDiskActions)
    if (row.values == DiskAction::Values::none) names += fmt::format("{}, ", row.name);
  fail(ErrorKind::input, "disk_fault(\"{}\"): use {}or disk_delay() and disk_rate()", name, names);
}

const char* name_of(DiskFault::Range range) {
  switch (range) {
    case DiskFault::Range::all:
      return "all";
    case DiskFault::Range::heartbeat:
      return "heartbeat";
    case DiskFault::Range::but_heartbeat:
      return "all but heartbeat";
  }
  return "?";
}

DiskRule rule_of(const DiskFault& fault, const HeartbeatRegion& region, uint64_t seed) {
  DiskRule rule = fault.rule;
  if (fault.range != DiskFault::Range::all) {
    rule.offset = region.start_byte;
    rule.length = region.bytes();
    rule.outside = fault.range == DiskFault::Range::but_heartbeat;
  }
  rule.seed = seed;
  return rule;
}

}  // namespace o2lab
