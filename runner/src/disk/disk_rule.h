// SPDX-License-Identifier: GPL-2.0-or-later
// Disk rules describe the faults of a disk path: which requests are affected, and what happens to them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace o2lab {

/// A fault of a disk path, for the requests that match it.
struct DiskRule {
  enum class Action { hang, eio, delay, rate, stale, drop, corrupt };  ///< in the order of kDiskActions
  Action action = Action::hang;
  bool reads = true;
  bool writes = true;   ///< whether the rule applies to writes, including trim and zero requests
  uint64_t offset = 0;  ///< counted from the start of the disk; see Cluster::volume_offset()
  uint64_t length = 0;  ///< length of the affected range in bytes; 0 means the whole disk
  /// if true, the rule applies to everything outside the range given by `offset` and `length`
  bool outside = false;
  Duration delay = Duration::zero();
  Duration jitter = Duration::zero();  ///< maximum random deviation from `delay`; must not exceed `delay`
  uint64_t bytes_per_second = 0;       ///< for Action::rate, at least 1; requests pass one at a time
  uint64_t seed = 0;                   ///< seed of the random numbers for `jitter`
  int path = 0;  ///< with multipath, the only path that the rule applies to, from 1; 0 means all paths

  /// Whether the rule applies to at least one byte of a request.
  bool matches(bool write, uint64_t at, uint64_t bytes) const;
  /// Whether the rule applies to the requests on this path.
  bool covers_path(int number) const { return path == 0 || path == number; }
  bool is_for(bool w, uint64_t at, uint64_t n) const { return matches(w, at, n); }  ///< earlier name
};

/// Describes one kind of disk fault. The table kDiskActions defines the rule's text for nbdkit, `o2lab fault
/// COMMAND` and its help, the fields of events, the text in the HTML report, and `disk_fault("NAME")` for
/// cases.
struct DiskAction {
  enum class Effect {
    holds,    ///< the request waits for as long as DiskRules::evaluate() decides
    fails,    ///< the request fails with EIO and does not reach the file
    changes,  ///< the request succeeds, but nbdkit/filter.cc alters the data that it returns or stores
  };
  /// the parameters that a rule with this action takes; `delay` includes jitter and seed
  enum class Values { none, delay, rate };
  DiskRule::Action action;
  const char* name;
  const char* command;
  const char* does;  ///< description for --help
  Effect effect;
  Values values = Values::none;
};

// clang-format off
inline constexpr DiskAction kDiskActions[] = {
    {DiskRule::Action::hang, "hang", "disk-hang", "hold requests", DiskAction::Effect::holds},
    {DiskRule::Action::eio, "eio", "disk-fail", "fail requests with EIO", DiskAction::Effect::fails},
    {DiskRule::Action::delay, "delay", "disk-delay", "delay requests by --by, plus or minus --jitter", DiskAction::Effect::holds, DiskAction::Values::delay},
    {DiskRule::Action::rate, "rate", "disk-rate", "limit throughput to --rate bytes per second", DiskAction::Effect::holds, DiskAction::Values::rate},
    {DiskRule::Action::stale, "stale", "disk-stale", "answer reads with what this node last read or wrote there", DiskAction::Effect::changes},
    {DiskRule::Action::drop, "drop", "disk-drop", "acknowledge writes without storing them", DiskAction::Effect::changes},
    {DiskRule::Action::corrupt, "corrupt", "disk-corrupt", "damage the last byte of every 512 that are read or written", DiskAction::Effect::changes},
};
// clang-format on

constexpr const DiskAction& action_info(DiskRule::Action action) {
  return kDiskActions[static_cast<size_t>(action)];
}
inline constexpr auto& row_of = action_info;  ///< name in earlier releases
/// Returns the entry of kDiskActions with this name, or null.
const DiskAction* find_disk_action(std::string_view name);

const char* name_of(DiskRule::Action action);
/// Returns the operations that the rule affects: "reads", "writes" or "reads and writes".
const char* operations_of(const DiskRule& rule);

/// The rule as one line, as the filter in runner/nbdkit/ reads and logs it: ACTION r|w|rw all|(in|out OFFSET
/// LENGTH), then for delay: delay and jitter in nanoseconds, and the seed; for rate: bytes per second. A rule
/// for one path ends with `path NUMBER`.
std::string text_of(const DiskRule& rule);
/// Parses the output of text_of(); throws ErrorKind::input with the reason when it is invalid.
DiskRule parse_disk_rule(std::string_view text);

}  // namespace o2lab
