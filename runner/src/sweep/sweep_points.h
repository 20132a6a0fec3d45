// SPDX-License-Identifier: GPL-2.0-or-later
// Derives the points of a sweep from the recorded messages and writes of a scenario. The survivors need
// seconds to notice a death, so they can tell only which message of the victim was its last. Each point
// therefore kills a sender before one of its messages, and deaths of receivers and bystanders need no points
// of their own.
#pragma once

#include "fault/trigger_table.h"

namespace o2lab {

enum class PointOutcome { not_run, passed, failed, known, not_reached };

struct SweepPoint {
  std::string name;  ///< follows from the trigger, as in FINALIZE_RECO-stage_1-nth2
  FaultTrigger trigger = {};
  int rank = 0;               ///< a point with a lower rank is more likely to find a bug
  std::string scenario = {};  ///< the name of its case, without the suite
  PointOutcome outcome = PointOutcome::not_run;
  std::string cause = {};  ///< the name of the finding, or the IDs of the known bugs

  std::string full_name() const { return scenario + "/" + name; }
  ArmedFault fault() const {
    return {trigger.in_section(), trigger.is_write() ? NodeRole::writer() : NodeRole::sender()};
  }
};

struct PointRules {
  std::vector<std::string> focus = {"*"};
  bool is_exhaustive = false;  ///< keep each pair of nodes and each last occurrence, and ignore `focus`
  /// A NodeRole, "each", or empty if the stack has no choice.
  std::string recovery_master = {};
  int nodes = 0;
  bool has_recovery = false;  ///< the scenario itself kills a node
};

/// Messages are merged if they agree in kind, class of lock and position within a broadcast. Dentry, open and
/// inode locks also get points of their own. Writes give a point where their class changes, twice per class.
/// In a recovery, every write is a point.
std::vector<SweepPoint> derive_points(const std::vector<ClusterMessage>& recording, const PointRules& rules);

/// Sorts the points so that every prefix is as varied as possible: by rank, with the scenarios taking turns.
/// A point that an earlier scenario has too comes after all others.
void sort_by_priority(std::vector<SweepPoint>& points);

void to_json(nlohmann::json& out, const SweepPoint& point);
void from_json(const nlohmann::json& in, SweepPoint& point);

}  // namespace o2lab
