// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/dlm/dlm_requests.h"

#include <fmt/format.h>

#include <algorithm>

namespace o2lab {

void DlmRequests::on_lock_message(const DlmWireEvent& event) {
  const DlmPacket& packet = event.packet;
  if (const std::optional<DlmKind> request_kind = request_kind_of(packet.kind))
    return on_reply(event, *request_kind);
  if (!packet.is_lock_request()) return;
  if (packet.kind == DlmKind::convert && packet.converts_down()) return;
  Queue& queue = queues_[{packet.lockspace, event.from, event.to}];
  // A request that is sent again after a recovery gets a reply that also fits the first one.
  const bool is_ambiguous =
      std::any_of(queue.open.begin(), queue.open.begin() + static_cast<ptrdiff_t>(queue.optional_count),
                  [&](const DlmWireEvent& one) { return one.packet.lock_id == packet.lock_id; });
  queue.open.push_back(event);
  if (is_ambiguous) queue.optional_count = queue.open.size();
}

void DlmRequests::on_reply(const DlmWireEvent& reply, DlmKind request_kind) {
  Queue& queue = queues_[{reply.packet.lockspace, reply.to, reply.from}];
  const auto has_same_lock = [&](const DlmWireEvent& one) {
    return one.packet.lock_id == reply.packet.lock_id;
  };
  const auto request = std::ranges::find_if(queue.open, [&](const DlmWireEvent& one) {
    // A directory node that is also the master treats a lookup as a request.
    return has_same_lock(one) && (one.packet.kind == request_kind ||
                                  (one.packet.kind == DlmKind::lookup && request_kind == DlmKind::request));
  });
  const char* const kind = name_of(reply.packet.kind);
  if (request == queue.open.end()) {
    if (!queue.last_reply) return;
    if (const auto other = std::ranges::find_if(queue.open, has_same_lock); other != queue.open.end())
      violations_.add(
          fmt::format("node{} answered {} with {}", reply.from, name_of(other->packet.kind), kind),
          {*other, reply});
    else
      violations_.add(fmt::format("node{} sent {} for which no request was open", reply.from, kind),
                      {*queue.last_reply, reply});
    return forget(reply);
  }
  const auto position = static_cast<size_t>(request - queue.open.begin());
  if (position > queue.optional_count && queue.last_reply) {
    const DlmWireEvent& skipped = queue.open[queue.optional_count];
    violations_.add(fmt::format("node{} did not answer {}, but answered a later request", reply.from,
                                name_of(skipped.packet.kind)),
                    {skipped, *request, reply});
    return forget(reply);
  }
  queue.open.erase(queue.open.begin(), request + 1);
  queue.optional_count -= std::min(queue.optional_count, position + 1);
  queue.last_reply = reply;
}

void DlmRequests::on_recovery_command(uint32_t lockspace) {
  for (auto& [key, queue] : queues_)
    if (std::get<0>(key) == lockspace) queue.optional_count = queue.open.size();
}

void DlmRequests::forget(const DlmWireEvent& event) {
  std::erase_if(queues_, [&](const auto& one) {
    return std::minmax(std::get<1>(one.first), std::get<2>(one.first)) == std::minmax(event.from, event.to);
  });
}

}  // namespace o2lab
