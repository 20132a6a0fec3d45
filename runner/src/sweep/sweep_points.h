// SPDX-License-Identifier: GPL-2.0-or-later
// Derives the points of a sweep from the recording of a scenario. A point is a message, a write or a place in
// the kernel, with a disturbance.
#pragma once

#include "fault/kernel_place.h"
#include "fault/trigger_table.h"

namespace o2lab {

enum class PointOutcome { not_run, passed, failed, known, not_reached };

struct SweepPoint {
  std::string name;  ///< follows from the fault, as in FINALIZE_RECO-stage_1-nth2 or reset-CONVERT_LOCK
  FaultTrigger trigger = {};  ///< has no kind if the point is the scenario's run without a fault
  int rank = 0;               ///< a point with a lower rank is more likely to find a bug
  std::string scenario = {};  ///< the name of its case, without the suite
  PointOutcome outcome = PointOutcome::not_run;
  std::string cause = {};  ///< the name of the finding, or the IDs of the known bugs
  Disturbance disturbance = Disturbance::kill;
  int stall_seconds = 0;  ///< the limit of a hold or a park
  int visits = 0;         ///< how often the recording has reached the place of a park

  std::string full_name() const { return scenario + "/" + name; }
  /// Returns the function of a park, without a suffix of the compiler; empty for another disturbance.
  std::string parked_function() const {
    return disturbance == Disturbance::park ? trigger.kind.substr(0, trigger.kind.find_first_of(".:")) : "";
  }
  bool has_fault() const { return !trigger.kind.empty(); }
  bool was_reached() const {
    return outcome != PointOutcome::not_run && outcome != PointOutcome::not_reached;
  }
  ArmedFault fault() const;
};

struct PointRules {
  std::vector<std::string> focus = {"*"};
  bool is_exhaustive = false;  ///< keep each pair of nodes and each last occurrence, and ignore `focus`
  /// A NodeRole, "each", or empty if the stack has no choice.
  std::string recovery_master = {};
  int nodes = 0;
  bool has_recovery = false;  ///< the scenario itself kills a node
  int event_node = 0;         ///< see SectionTraits
  int stall_seconds = 15;
  std::vector<std::string> functions = {};  ///< if not empty, parks are only in these and their parts
};

/// Returns the kill points. The survivors need seconds to notice a death, so they can tell only which message
/// of the victim was its last. Each point therefore kills a sender before one of its messages.
///
/// Messages are merged if they agree in kind, class of lock and position within a broadcast. Dentry, open and
/// inode locks also get points of their own. Writes give a point where their class changes, twice per class.
/// In a recovery, every write is a point.
std::vector<SweepPoint> derive_points(const std::vector<ClusterMessage>& recording, const PointRules& rules);
/// Returns a point for each kind of request and reply, and each position within a broadcast.
std::vector<SweepPoint> derive_reset_points(const std::vector<ClusterMessage>& recording);
/// Returns a point for the first message of each kind to and from the node of the event, or else between any
/// nodes. A request of that node gets a second point, which also holds its rivals.
std::vector<SweepPoint> derive_hold_points(const std::vector<ClusterMessage>& recording,
                                           const PointRules& rules);
/// Returns points for the first, the last and a middle visit of each kind of task to each place.
std::vector<SweepPoint> derive_park_points(const std::vector<PlaceVisits>& places, const PointRules& rules);
/// Returns those of `functions` that have run, including those in which no task could wait.
std::set<std::string> reached_functions(const std::vector<PlaceVisits>& places,
                                        const std::vector<std::string>& functions);

void to_json(nlohmann::json& out, const SweepPoint& point);
void from_json(const nlohmann::json& in, SweepPoint& point);

}  // namespace o2lab
