// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/dlm/dlm_recoveries.h"

#include <fmt/format.h>

#include <algorithm>

namespace o2lab {

namespace {

enum RecoveryStage : size_t { kMembersStage, kDirectoryStage, kLocksStage, kDoneStage };
constexpr const char* kRecoveryStageNames[] = {"DLM_RS_NODES", "DLM_RS_DIR", "DLM_RS_LOCKS", "DLM_RS_DONE"};

/// The status bit with which a node reports that it has finished the stage.
constexpr int finished_bit_of(size_t stage) {
  return 1 << 2 * stage;
}
/// The status bit with which the lowest node reports that all members have finished the stage.
constexpr int all_finished_bit_of(size_t stage) {
  return 2 << 2 * stage;
}

}  // namespace

DlmRecoveries::Recovery* DlmRecoveries::find(uint32_t lockspace, int node, uint64_t number) {
  for (Recovery& recovery : recoveries_[{lockspace, node}])
    if (recovery.number == number) return &recovery;
  return nullptr;
}

bool DlmRecoveries::track_status(const DlmWireEvent& event) {
  const DlmPacket& packet = event.packet;
  if (packet.kind == DlmKind::rcom_status_reply) {
    if (Recovery* recovery = find(packet.lockspace, event.to, packet.answered_recovery)) {
      recovery->status[event.from] |= std::max(packet.result, 0);
      recovery->last_replies[event.from] = event;
    }
    return false;
  }
  last_polls_[{packet.lockspace, event.from, event.to}] = packet.recovery;
  // Linux 6.1 counts both the recoveries and the commands from 1 after each join.
  if (Recovery* known = find(packet.lockspace, event.from, packet.recovery);
      known != nullptr && packet.command_id > known->last_command_id) {
    known->last_command_id = packet.command_id;
    return false;
  }
  // A stop and a start each add 1. Linux 6.1 can send the last command of a recovery after the stop.
  const bool is_aborted = find(packet.lockspace, event.from, packet.recovery - 1) != nullptr;
  std::deque<Recovery>& all = recoveries_[{packet.lockspace, event.from}];
  all.push_front({packet.recovery, packet.command_id, is_aborted});
  if (all.size() > 2) all.pop_back();
  return true;
}

void DlmRecoveries::tolerate_any_reply(const DlmWireEvent& event) {
  for (const int node : {event.from, event.to})
    for (Recovery& recovery : recoveries_[{event.packet.lockspace, node}])
      recovery.knows_all_requests = false;
}

void DlmRecoveries::check(const DlmWireEvent& event) {
  const DlmPacket& packet = event.packet;
  if (packet.is_lock_message()) {
    // Replies are not checked: in Linux 6.12, a joining node answers the members that have already resumed.
    if (!packet.is_lock_request()) return;
    const auto poll = last_polls_.find({packet.lockspace, event.from, event.to});
    if (poll == last_polls_.end()) return;
    if (const Recovery* recovery = find(packet.lockspace, event.from, poll->second))
      require_stage(*recovery, kDoneStage, event);
    return;
  }
  const std::optional<DlmKind> request_kind = request_kind_of(packet.kind);
  if (request_kind) check_reply(event, *request_kind);
  Recovery* const recovery = find(packet.lockspace, event.from, packet.recovery);
  if (recovery == nullptr) return;
  if (!request_kind) ++recovery->open_requests[{event.to, packet.kind, packet.command_id}];
  if (packet.kind == DlmKind::rcom_names) require_stage(*recovery, kMembersStage, event);
  if (packet.kind == DlmKind::rcom_lookup || packet.kind == DlmKind::rcom_lock)
    require_stage(*recovery, kDirectoryStage, event);
  if (packet.kind != DlmKind::rcom_status_reply || packet.result < 0) return;
  for (size_t stage = kMembersStage; stage <= kDoneStage; ++stage)
    if ((packet.result & (all_finished_bit_of(stage) | finished_bit_of(stage + 1))) != 0)
      require_stage(*recovery, stage, event);
}

void DlmRecoveries::check_reply(const DlmWireEvent& event, DlmKind request_kind) {
  const DlmPacket& packet = event.packet;
  Recovery* const recovery = find(packet.lockspace, event.to, packet.answered_recovery);
  if (recovery == nullptr || recovery->is_aborted || !recovery->knows_all_requests) return;
  const auto request = recovery->open_requests.find({event.from, request_kind, packet.command_id});
  if (request == recovery->open_requests.end())
    violations_.add(
        fmt::format("node{} sent {} for which no request was open", event.from, name_of(packet.kind)),
        {event});
  else if (--request->second == 0)
    recovery->open_requests.erase(request);
}

void DlmRecoveries::require_stage(const Recovery& recovery, size_t stage, const DlmWireEvent& event) {
  const auto reports = [&](int bit) { return [bit](const auto& peer) { return (peer.second & bit) != 0; }; };
  if (recovery.is_aborted || std::ranges::any_of(recovery.status, reports(all_finished_bit_of(stage))))
    return;
  const auto late = std::ranges::find_if_not(recovery.status, reports(finished_bit_of(stage)));
  if (late == recovery.status.end()) return;
  const char* const action = event.packet.is_lock_message()                    ? "sent a lock request"
                             : event.packet.kind == DlmKind::rcom_status_reply ? "reported a later status"
                                                                               : "went on with its recovery";
  violations_.add(fmt::format("node{} {} before all members had reported {}", event.from, action,
                              kRecoveryStageNames[stage]),
                  {recovery.last_replies.at(late->first), event});
}

}  // namespace o2lab
