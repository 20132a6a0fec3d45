// SPDX-License-Identifier: GPL-2.0-or-later
// The places in the kernel at which a task can be parked (kernel-config/sleep/park.c).
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace o2lab {

/// A call in a function of the cluster code. It has no offset, so another build of the kernel has it too.
struct KernelPlace {
  enum class Moment { after_unlock, before_call, on_return };

  std::string function = {};
  Moment moment = Moment::after_unlock;
  std::string callee = {};
  int ordinal = 1;  ///< among the calls of `callee` in the text of `function`

  /// Reads FUNCTION:MOMENT:CALLEE:N.
  static std::optional<KernelPlace> parse(const std::string& text);
  std::string text() const;
};

/// How often one kind of task has reached a place on one node.
struct PlaceVisits {
  int node = 0;
  KernelPlace place = {};
  std::string task = {};
  std::string via = {};    ///< the nearest caller in another cluster module, or "-"
  int count = 0;           ///< 0 for the visits in atomic context, which have the task "-"
  int first_visit_ms = 0;  ///< since the start of the recording
  int burst = 1;           ///< the number of visits before the first pause
};

/// Parses /proc/o2park. Omits the tasks whose names a trigger cannot state.
std::vector<PlaceVisits> parse_place_visits(const std::string& text, int node);
/// Returns whether the text may be the name of a function or a task in a trigger.
bool is_kernel_name(const std::string& text);

}  // namespace o2lab
