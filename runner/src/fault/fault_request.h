// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "fault/disk_fault.h"
#include "net/link_policy.h"

namespace o2lab {

/// A fault as given on the command line: `o2lab fault WHAT NODE… [OPTIONS]`.
struct FaultRequest {
  std::string what = {};        ///< a name of fault_kinds()
  std::vector<int> nodes = {};  ///< that it hits; link faults: the node, then its peers (none: all others)
  bool one_way = false;         ///< link faults: only frames that the node sends
  std::optional<Duration> by = {}, jitter = {};  ///< a delay and its jitter; `by` is also the step of a clock
  std::optional<double> percent = {};            ///< share of frames, of CPU time, lost writes, clock speed
  std::optional<uint64_t> rate = {};             ///< bytes per second
  std::optional<int> left_mib = {};              ///< memory left to the node
  bool reads = false, writes = false;            ///< disk faults: only reads or only writes; neither: both
  bool heartbeat = false, data = false;  ///< disk faults: only the heartbeat region, or everything else
  int volume = 0;
  std::optional<Duration> lasts = {};  ///< the fault ends by itself after this time
  bool no_mount = false;               ///< power-on, reset: in a lab of `up`, too, the node only sets o2cb up
  std::string cause = {};              ///< expect-death: as name_of(Cause)
  bool one_of = false;                 ///< expect-death: exactly one of the nodes dies
  std::string audit = {};              ///< expect-audit: its name
  std::string text = {};               ///< expect-report, expect-audit: part of the report or finding
};

/// A kind of fault: what it hits, does and needs.
struct FaultKind {
  enum class Hits { node, link, disk, all };
  const char* name;
  Hits hits;
  const char* does;   ///< for `o2lab fault --help`
  const char* needs;  ///< option that it requires; empty: none
  bool lasts;         ///< stays in force until it is healed
};
const std::vector<FaultKind>& fault_kinds();

/// Checks a request and returns its kind. Throws input that says what is wrong and what to write instead.
const FaultKind& check(const FaultRequest& request);

/// For link faults only.
LinkPolicy link_policy_of(const FaultRequest& request);
/// For disk faults only.
DiskFault disk_fault_of(const FaultRequest& request);

/// Text for lists: "disk-hang node2, writes, heartbeat".
std::string text_of(const FaultRequest& request);

void to_json(nlohmann::json& out, const FaultRequest& request);
void from_json(const nlohmann::json& in, FaultRequest& request);

}  // namespace o2lab
