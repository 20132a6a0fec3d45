// SPDX-License-Identifier: GPL-2.0-or-later
// Validates the arguments of `o2lab fault` and converts them to link and disk faults.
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
  std::string what = {};        ///< the name of one of fault_kinds()
  std::vector<int> nodes = {};  ///< targets; link faults: the node, then its peers (default: all others)
  bool one_way = false;         ///< link faults: only frames that the node sends
  std::optional<Duration> by = {}, jitter = {};  ///< a delay and its jitter; `by` is also the step of a clock
  std::optional<double> percent = {};    ///< percentage of frames, CPU time, lost writes or clock drift
  std::optional<uint64_t> rate = {};     ///< bytes per second
  std::optional<int> left_mib = {};      ///< memory left to the node
  bool reads = false, writes = false;    ///< disk faults: only reads or only writes; neither: both
  bool heartbeat = false, data = false;  ///< disk faults: only the heartbeat region, or everything else
  int volume = 0;
  std::optional<Duration> lasts = {};  ///< the fault ends by itself after this time
  bool no_mount = false;               ///< power-on, reset: configure o2cb but do not mount, even after `up`
  std::string cause = {};              ///< expect-death: as name_of(Cause)
  bool one_of = false;                 ///< expect-death: exactly one of the nodes dies
  std::string audit = {};              ///< expect-audit: name of the audit
  std::string text = {};               ///< expect-report, expect-audit: part of the report or finding
};

/// One kind of fault, with its target, its help text and its required option.
struct FaultKind {
  enum class Hits { node, link, disk, all };
  const char* name;
  Hits hits;
  const char* does;   ///< description for `o2lab fault --help`
  const char* needs;  ///< the required option; empty if there is none
  bool lasts;         ///< stays in force until it is healed
};
const std::vector<FaultKind>& fault_kinds();

/// Validates a request and returns its kind. Throws an input error that names the mistake and the remedy.
const FaultKind& check(const FaultRequest& request);

/// Converts a request for a link fault to the policy of the link.
LinkPolicy link_policy_of(const FaultRequest& request);
/// Converts a request for a disk fault.
DiskFault disk_fault_of(const FaultRequest& request);

/// Text for lists: "disk-hang node2, writes, heartbeat".
std::string text_of(const FaultRequest& request);

void to_json(nlohmann::json& out, const FaultRequest& request);
void from_json(const nlohmann::json& in, FaultRequest& request);

}  // namespace o2lab
