// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/fencing/membership_declarations.h"

#include <utility>

#include "judge/events/timeline.h"

namespace o2lab {

std::vector<Event> membership_declarations(const std::vector<Event>& timeline) {
  const auto field = [](const Event& event, const char* name) { return event.fields.value(name, ""); };
  std::map<int, const Event*> previous;  // by observer
  // Down events that an observer traced after leaving a region, keyed by observer and region.
  std::map<std::pair<int, std::string>, std::vector<Event>> after_leave;
  std::vector<Event> out;
  for (const Event& event : timeline) {
    if (!event.is(event_type::kMembershipChange)) continue;
    // The kernel emits the global up or down event of a node directly after the per-region event that caused
    // it.
    const Event* before = std::exchange(previous[event.node], &event);
    const bool follows = before != nullptr && field(event, "class") == "global" &&
                         field(*before, "node") == field(event, "node");
    const std::pair<int, std::string> key(event.node, field(follows ? *before : event, "region"));
    const bool own = field(event, "node") == std::to_string(event.node);
    const bool down = field(event, "event") == "down";
    const auto since = after_leave.find(key);
    if (since != after_leave.end() && !own && down) {
      since->second.push_back(event);
      continue;
    }
    out.push_back(event);
    if (own && down) after_leave[key];
    if (down) continue;
    // A postponed global down event is stored under the heartbeat region that the observer left last. The
    // observer may rejoin another region first.
    if (field(event, "class") == "global")
      for (auto& [region, downs] : after_leave)
        std::erase_if(downs, [&](const Event& deferred) {
          return deferred.node == event.node && field(deferred, "class") == "global" &&
                 field(deferred, "node") == field(event, "node");
        });
    if (since == after_leave.end()) continue;
    std::erase_if(since->second,
                  [&](const Event& deferred) { return field(deferred, "node") == field(event, "node"); });
    if (!own) continue;
    for (const Event& deferred : since->second) {
      Event& moved = out.emplace_back(event);
      for (const char* name : {"class", "event", "node", "region"})
        moved.fields[name] = field(deferred, name);
    }
    after_leave.erase(since);
  }
  return out;
}

std::optional<TimePoint> declared_down_at(const std::vector<Event>& timeline, int survivor, int dead,
                                          TimePoint by, const std::string& region) {
  const Event* last = nullptr;
  for (const Event& event : timeline)
    if (event.node == survivor && event.at <= by && event.is(event_type::kMembershipChange) &&
        (region.empty() ? event.fields.value("class", "") == "global"
                        : event.fields.value("region", "") == region) &&
        event.fields.value("node", "") == std::to_string(dead))
      last = &event;
  if (last == nullptr || last->fields.value("event", "") != "down") return std::nullopt;
  return last->at - timestamp_uncertainty_of(*last);
}

std::map<std::string, int> volume_by_heartbeat_region_name(const std::vector<Event>& timeline) {
  std::map<std::string, int> out;
  for (const Event& event : timeline)
    if (event.is(event_type::kVolumeUuid)) out[event.fields["region"]] = event.fields.value("volume", 0);
  return out;
}

}  // namespace o2lab
