// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/dlm/dlm_grants.h"

#include <fmt/format.h>

#include <algorithm>

#include "net/cluster_message.h"

namespace o2lab {

namespace {

/// DLM_LKF_CONVDEADLK; DLM_LKF_ALTPR and DLM_LKF_ALTCW.
constexpr uint32_t kDlmMayDemote = 0x40, kDlmAlternativeModes = 0x18000;
/// DLM_LKSTS_GRANTED, and the value of -EINPROGRESS on the wire.
constexpr int kDlmGrantedQueue = 2, kDlmQueued = -115;

bool are_modes_compatible(int one, int other) {
  const int low = std::min(one, other), high = std::max(one, other);
  return low == dlm_mode::kNl || (low == dlm_mode::kCr && high != dlm_mode::kEx) ||
         (low == high && high <= dlm_mode::kPr);
}

/// The master can take the granted mode from such a conversion before the owner hears of it.
bool may_lose_granted_mode(const DlmPacket& conversion) {
  return conversion.converts_sideways() || (conversion.flags & kDlmMayDemote) != 0;
}

}  // namespace

void DlmGrants::Lockspace::set_mode(const LockKey& key, Lock& lock, int mode) {
  lock.mode = mode;
  std::set<LockKey>& keys = holders[lock.resource];
  if (mode > dlm_mode::kNl)
    keys.insert(key);
  else
    keys.erase(key);
  if (keys.empty()) holders.erase(lock.resource);
}

void DlmGrants::Lockspace::erase(const LockKey& key) {
  if (auto lock = locks.extract(key)) set_mode(key, lock.mapped(), dlm_mode::kNl);
}

void DlmGrants::on_packet(const DlmWireEvent& event) {
  Lockspace& space = lockspaces_[event.packet.lockspace];
  if (event.packet.kind >= DlmKind::request_reply && event.packet.kind <= DlmKind::grant)
    on_master_packet(space, event);
  else
    on_owner_packet(space, event);
}

void DlmGrants::on_owner_packet(Lockspace& space, const DlmWireEvent& event) {
  const DlmPacket& packet = event.packet;
  const LockKey key{event.from, packet.lock_id};
  if (packet.kind == DlmKind::unlock) space.erase(key);
  if (packet.kind == DlmKind::request || packet.kind == DlmKind::lookup ||
      packet.kind == DlmKind::rcom_lock) {
    space.erase(key);
    Lock& lock = space.locks[key];
    lock = {.resource = "name " + packet.resource, .state = Lock::State::waiting, .request = event};
    if (packet.kind != DlmKind::rcom_lock) return;
    const bool is_granted = packet.queue == kDlmGrantedQueue;
    if (packet.queue == 0) lock.state = Lock::State::unknown;
    if (is_granted) lock.state = Lock::State::granted;
    if (is_granted || (packet.queue != 0 && !may_lose_granted_mode(packet))) hold(space, key, event);
  }
  if (packet.kind == DlmKind::convert) {
    Lock& lock = space.locks[key];
    if (lock.resource.empty()) lock.resource = fmt::format("hash {}", packet.resource_hash);
    lock.request = event;
    lock.state = packet.converts_down() ? Lock::State::granted : Lock::State::waiting;
    if (packet.converts_down())
      space.set_mode(key, lock, std::min(lock.mode, packet.requested_mode));
    else if (may_lose_granted_mode(packet))
      space.set_mode(key, lock, dlm_mode::kNl);
  }
}

void DlmGrants::on_master_packet(Lockspace& space, const DlmWireEvent& event) {
  const DlmPacket& packet = event.packet;
  const LockKey key{event.to, packet.lock_id};
  const auto found = space.locks.find(key);
  if (found == space.locks.end() || packet.result == kDlmQueued) return;
  Lock& lock = found->second;
  const bool grants =
      packet.result == 0 && packet.kind != DlmKind::unlock_reply && packet.kind != DlmKind::cancel_reply;
  const Lock::State before = lock.state;
  // The reply to a cancellation that came too late has the result 0, and changes nothing.
  if (packet.result != 0) lock.state = Lock::State::unknown;
  if (!grants || before == Lock::State::unknown) return;
  if (before == Lock::State::granted) {
    if (packet.kind == DlmKind::grant)
      violations_.add(fmt::format("node{} granted a lock that was not waiting", event.from),
                      {lock.grant.at > lock.request.at ? lock.grant : lock.request, event});
    return;
  }
  const DlmPacket& request = lock.request.packet;
  if (packet.granted_mode != request.requested_mode && (request.flags & kDlmAlternativeModes) == 0)
    violations_.add(fmt::format("node{} granted another mode than the requested one", event.from),
                    {lock.request, event});
  lock.state = Lock::State::granted;
  hold(space, key, event);
}

void DlmGrants::hold(Lockspace& space, const LockKey& key, const DlmWireEvent& grant) {
  Lock& lock = space.locks.at(key);
  const int mode = std::max(grant.packet.granted_mode, dlm_mode::kNl);
  for (const LockKey& other_key : space.holders[lock.resource]) {
    const Lock& other = space.locks.at(other_key);
    if (other_key == key || are_modes_compatible(mode, other.mode)) continue;
    std::vector<DlmWireEvent> packets{other.request, other.grant, lock.request, grant};
    std::ranges::stable_sort(packets, {}, &DlmWireEvent::at);
    const auto are_same = [](const DlmWireEvent& a, const DlmWireEvent& b) { return a.digest == b.digest; };
    packets.erase(std::unique(packets.begin(), packets.end(), are_same), packets.end());
    violations_.add(
        fmt::format("two locks held incompatible modes at once\nnode{} got {} while node{} held {}",
                    key.first, lock_mode_name(mode), other_key.first, lock_mode_name(other.mode)),
        packets);
  }
  lock.grant = grant;
  space.set_mode(key, lock, mode);
}

void DlmGrants::on_recovery(uint32_t lockspace) {
  Lockspace& space = lockspaces_[lockspace];
  space.holders.clear();
  for (auto& [key, lock] : space.locks) {
    lock.state = Lock::State::unknown;
    lock.mode = dlm_mode::kNl;
  }
}

void DlmGrants::forget(const DlmWireEvent& event) {
  Lockspace& space = lockspaces_[event.packet.lockspace];
  for (const int owner : {event.from, event.to}) space.erase({owner, event.packet.lock_id});
}

}  // namespace o2lab
