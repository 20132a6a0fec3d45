// SPDX-License-Identifier: GPL-2.0-or-later
#include "resident.h"

#include <algorithm>

#include "dead_members.h"
#include "mounts.h"

namespace o2member {

namespace {

constexpr const char* kResidentLock = "resident";
// An action holds the lock for a moment, to see whether the process runs.
constexpr Milliseconds kResidentLockTimeout{2000};
// How long Pacemaker may take to begin the fence by itself.
constexpr Milliseconds kHeadStart{2000};
constexpr Milliseconds kHeadStartAfterReturn{30'000};
constexpr Milliseconds kLongestRetryInterval{300'000};
constexpr Milliseconds kShortestPollInterval{500};
constexpr Milliseconds kLongestPollInterval{5000};
// Unlike an action, this process is not killed at a timeout, and it holds a volume's lock during a query.
constexpr Milliseconds kQueryTimeout{15'000};

}  // namespace

void ensure_resident_runs(Host& host, const std::string& configfs) {
  host.start_daemon_unless_running(kResidentLock, {"o2member", "resident", "--configfs", configfs},
                                   "cannot start the resident process: ");
}

// A start action writes its state file before it tests the lock. The outer loop looks at the files after the
// lock is released, so that either this process or a new one serves that volume.
void Resident::run() {
  while (!StateFile::directories(host_).empty()) {
    const Lock guard = host_.lock(kResidentLock, kResidentLockTimeout);
    if (!guard) return;
    while (!StateFile::directories(host_).empty()) {
      take_view(corosync_.wait_for_change(poll_interval()).value_or(CorosyncView{}));
      if (view_.members.empty()) continue;
      host_.run_and_log_failure([&] {
        std::vector<StartedVolume> volumes = started_volumes();
        update_lost_members(volumes);
        if (!lost_.empty()) handle_lost_members(volumes);
      });
    }
  }
}

std::vector<Resident::StartedVolume> Resident::started_volumes() const {
  std::vector<StartedVolume> volumes;
  for (const std::string& directory : StateFile::directories(host_)) {
    auto region =
        Region::find(host_, configfs_, StateFile::read(host_, directory).value_or(StateFile{}).uuid);
    if (region && !region->belongs_to_watch())
      volumes.push_back({*region, host_.read_trimmed(StateFile::path(directory, ".resource"))});
  }
  return volumes;
}

// After a change of the view, the local CIB may still show the state of the former partition.
void Resident::take_view(const CorosyncView& view) {
  if (view == view_) return;
  for (auto& [node, lost] : lost_) {
    lost.unclean_since.reset();
    // A fence from before a node's return says nothing about its next loss.
    if (view_.members.contains(lost.number) && !view.members.contains(lost.number))
      lost = {.number = lost.number, .lost_at = host_.now()};
    lost.has_kept_quorum = lost.has_kept_quorum && view.quorate;
  }
  view_ = view;
  last_event_at_ = host_.now();
}

Names Resident::unconnected_members(const std::vector<StartedVolume>& volumes) const {
  Names unconnected;
  for (const StartedVolume& volume : volumes) unconnected.merge(unconnected_peers(host_, volume.region));
  return unconnected;
}

// The view does not change if a node reboots before corosync has given it up, but its connection breaks.
void Resident::update_lost_members(const std::vector<StartedVolume>& volumes) {
  const Names unconnected = unconnected_members(volumes);
  Names linked;
  for (const StartedVolume& volume : volumes)
    for (const std::string& node : volume.region.peers()) {
      linked.insert(node);
      const auto found = volume.region.tree().nodes().find(node);
      if (found == volume.region.tree().nodes().end() ||
          (view_.members.contains(found->second) && !unconnected.contains(node)))
        continue;
      const LostMember lost{
          .number = found->second, .lost_at = host_.now(), .has_kept_quorum = view_.quorate};
      if (lost_.try_emplace(node, lost).second) last_event_at_ = host_.now();
    }
  std::erase_if(lost_, [&](const auto& entry) { return !linked.contains(entry.first); });
}

void Resident::handle_lost_members(std::vector<StartedVolume>& volumes) {
  const FenceState state = Pacemaker(host_, "", kQueryTimeout).query_fence_state();
  Names settled;
  for (const auto& [node, lost] : lost_)
    if (const auto found = state.nodes.find(node);
        found != state.nodes.end() &&
        (found->second == NodeState::down ||
         (found->second == NodeState::online && view_.members.contains(lost.number))))
      settled.insert(node);
  // A node whose Pacemaker was stopped with the volume mounted stays linked, and must not occupy the lock.
  const bool is_removal_due =
      settled != last_settled_ || host_.now() - last_removal_at_ >= (host_.now() - last_event_at_) / 10;
  if (!settled.empty() && is_removal_due && remove_confirmed_links(volumes, settled)) {
    last_settled_ = settled;
    last_removal_at_ = host_.now();
    std::erase_if(lost_, [&, unconnected = unconnected_members(volumes)](const auto& entry) {
      return settled.contains(entry.first) && view_.members.contains(entry.second.number) &&
             !unconnected.contains(entry.first);
    });
  }
  // The state is outdated after one request, so the next node waits for a new query. The node that has waited
  // longest goes first, because a request that always fails must not keep the others waiting.
  std::optional<std::string> next;
  for (auto& [node, lost] : lost_)
    if (is_fence_due(node, lost, state) && (!next || lost.retry_at < lost_.at(*next).retry_at)) next = node;
  if (next) request_fence(*next, lost_.at(*next), state.timeout);
}

bool Resident::remove_confirmed_links(std::vector<StartedVolume>& volumes, const Names& nodes) {
  bool is_complete = true;
  for (StartedVolume& volume : volumes) {
    if (set_minus(nodes, volume.region.peers()) == nodes) continue;
    const Lock guard = host_.lock(volume.region.uuid(), Milliseconds(0));
    Pacemaker manager(host_, volume.resource, kQueryTimeout);
    if (guard) remove_dead_members(host_, manager, volume.region);
    is_complete = is_complete && guard;
  }
  return is_complete;
}

// The fencer itself does not ask for quorum. A node that is back in corosync may have rebooted without
// Pacemaker, but a node that was in a minority must not judge that by its own CIB.
bool Resident::is_fence_due(const std::string& node, LostMember& lost, const FenceState& state) {
  const bool has_returned = view_.members.contains(lost.number);
  if (!view_.quorate || !state.to_be_fenced.contains(node) || (has_returned && !lost.has_kept_quorum)) {
    lost.unclean_since.reset();
    return false;
  }
  if (!lost.unclean_since) lost.unclean_since = host_.now();
  // A request can remain pending in the history after the node that made it has died.
  const Milliseconds delay = (has_returned ? kHeadStartAfterReturn : kHeadStart) + state.priority_delay +
                             (state.being_fenced.contains(node) ? state.timeout : Milliseconds(0));
  return host_.now() >= std::max(*lost.unclean_since + delay, lost.retry_at);
}

// The result of the request removes no link. That needs the same evidence as in the agent's actions: a fence
// in Pacemaker's history that is newer than the link.
void Resident::request_fence(const std::string& node, LostMember& lost, Milliseconds timeout) {
  Pacemaker manager(host_, "", kQueryTimeout);
  const std::string option = manager.query_fence_option();
  take_view(corosync_.wait_for_change(Milliseconds(0)).value_or(CorosyncView{}));
  if (!lost.unclean_since) return;  // the view has changed during the queries
  host_.log(node + " is lost and has not been fenced; requesting the fence");
  if (manager.fence(option, node, timeout, lost.lost_at)) last_event_at_ = host_.now();
  // Failed requests would push successful ones out of the fencer's history, which has 500 entries.
  lost.retry_at = host_.now() + lost.retry_interval;
  lost.retry_interval = std::min(lost.retry_interval * 2, kLongestRetryInterval);
}

Milliseconds Resident::poll_interval() const {
  if (lost_.empty()) return kLongestPollInterval;
  return std::clamp(std::chrono::duration_cast<Milliseconds>(host_.now() - last_event_at_) / 10,
                    kShortestPollInterval, kLongestPollInterval);
}

}  // namespace o2member
