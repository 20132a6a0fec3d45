// SPDX-License-Identifier: GPL-2.0-or-later
// The resident process of the resource agent. Pacemaker plans no fence and sends no notification while an
// action runs, and that action may be waiting for a lock of the dead node. This process breaks the cycle: it
// follows corosync, asks Pacemaker's fencer to fence a lost member, and removes the link afterwards.
#pragma once

#include "corosync_view.h"
#include "manager.h"
#include "region.h"

namespace o2member {

/// Starts the resident process unless one runs. Logs any failure.
void ensure_resident_runs(Host& host, const std::string& configfs);

/// One process serves all volumes that the resource agent has started on this node.
class Resident {
 public:
  Resident(Host& host, ViewSource& corosync, std::string configfs)
      : host_(host), corosync_(corosync), configfs_(std::move(configfs)) {}

  /// Returns when no volume is started here, or at once if another resident process runs.
  void run();

 private:
  struct StartedVolume {
    Region region;
    std::string resource;
  };
  /// A member that corosync or o2net has lost. It stays lost until it is connected and Pacemaker reports it
  /// as online, because it may have rebooted.
  struct LostMember {
    long number = 0;
    Clock::time_point lost_at;
    std::optional<Clock::time_point> unclean_since{};  ///< since when Pacemaker would fence it
    bool has_kept_quorum = true;                       ///< whether this node has had quorum since `lost_at`
    Clock::time_point retry_at{};
    Milliseconds retry_interval{10'000};
  };

  std::vector<StartedVolume> started_volumes() const;
  Names unconnected_members(const std::vector<StartedVolume>& volumes) const;
  void take_view(const CorosyncView& view);
  void update_lost_members(const std::vector<StartedVolume>& volumes);
  void handle_lost_members(std::vector<StartedVolume>& volumes);
  /// Returns false if an action of the agent owns the links of a volume at the moment.
  bool remove_confirmed_links(std::vector<StartedVolume>& volumes, const Names& nodes);
  bool is_fence_due(const std::string& node, LostMember& lost, const FenceState& state);
  void request_fence(const std::string& node, LostMember& lost, Milliseconds timeout);
  Milliseconds poll_interval() const;

  Host& host_;
  ViewSource& corosync_;
  const std::string configfs_;
  std::map<std::string, LostMember> lost_;
  CorosyncView view_;                ///< empty while corosync does not answer
  Clock::time_point last_event_at_;  ///< when the view last changed, or a member was lost or fenced
  Names last_settled_;               ///< the nodes of the last attempt to remove links
  Clock::time_point last_removal_at_;
};

}  // namespace o2member
