// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the row of the table of faults for a request or an event; see fault_table.h.
#include <fmt/ranges.h>

#include <algorithm>

#include "base/error.h"
#include "base/text/nearest_name.h"
#include "base/text/strings.h"
#include "fault/fault_table.h"

namespace o2lab {

namespace {

/// Only stored runs and direct users of a DiskPath have these events.
constexpr FaultEvents kWholeDiskHangEvents{event_type::kDiskHang, event_type::kDiskReleased, "disk hangs"};
constexpr FaultEvents kFailedWritesEvents{event_type::kFailWritesOn, event_type::kFailWritesOff,
                                          "writes fail"};

std::string network_fault_name(const nlohmann::json& policy) {
  if (policy.value("drop", false) || policy.contains("cut_corosync_links")) return "cut";
  if (policy.contains("reset")) return "reset-connections";
  return policy.contains("loss") ? "drop" : policy.contains("delay_ms") ? "delay" : "degrade";
}

/// Returns the name of a fault that shares its event with other rows, or else nothing.
std::optional<std::string> fault_name_in_fields(const Event& event) {
  if (event.is(event_type::kPowerCut)) return event.fields.value("name", "kill");
  if (event.is(event_type::kNetworkFault))
    return network_fault_name(event.fields.value("policy", nlohmann::json::object()));
  if (event.is(event_type::kDiskFaultOn)) {
    const DiskAction* action = find_disk_action(event.fields.value("fault", ""));
    return action != nullptr ? action->command : "";
  }
  if (event.is(event_type::kPowerSwitchAvailability)) {
    const std::string supply = event.fields.value("supply", "");
    if (supply == name_of(HostPower::Supply::works)) return "";
    return supply == name_of(HostPower::Supply::holds) ? "fence-hang" : "fence-fail";
  }
  if (!event.is(event_type::kTriggerFired)) return std::nullopt;
  for (const FaultKind& kind : fault_kinds())
    if (kind.has_trigger() &&
        event.fields.value("disturbance", "") == name_of(std::get<Disturbance>(kind.action)))
      return kind.name;
  return "";
}

}  // namespace

bool FaultKind::takes(std::string_view option) const {
  return contains(fmt::format(" {} {} ", required, optional), fmt::format(" {} ", option));
}

const FaultKind& fault_kind_of(const FaultRequest& request) {
  const FaultKind* found = nullptr;
  std::vector<std::string> names;
  for (const FaultKind& kind : fault_kinds()) {
    if (kind.name == request.name && (found == nullptr || kind.has_trigger() == request.has_trigger()))
      found = &kind;
    if (std::ranges::count(names, kind.name) == 0) names.emplace_back(kind.name);
  }
  if (found != nullptr) return *found;
  const std::string nearest = nearest_name(request.name, names);
  fail(ErrorKind::input, "fault {}: unknown fault{}: use one of {}", request.name,
       nearest.empty() ? "" : " (" + nearest + "?)", fmt::join(names, ", "));
}

LinkPolicy link_policy_of(const FaultRequest& request) {
  return std::get<FaultKind::LinkAction>(fault_kind_of(request).action)(request);
}

DiskFault disk_fault_of(const FaultRequest& request) {
  DiskFault out;
  out.rule.action = std::get<DiskRule::Action>(fault_kind_of(request).action);
  if (action_info(out.rule.action).values == DiskAction::Values::delay) {
    out.rule.delay = *request.by;
    out.rule.jitter = request.jitter.value_or(Duration::zero());
  }
  if (action_info(out.rule.action).values == DiskAction::Values::rate)
    out.rule.bytes_per_second = *request.rate;
  if (request.reads && !request.writes) out = out.reads();
  if ((request.writes && !request.reads) || out.rule.action == DiskRule::Action::drop) out = out.writes();
  if (request.heartbeat) out = out.to_heartbeat();
  if (request.data) out = out.but_heartbeat();
  return out.of_volume(request.volume).on_path(request.path);
}

std::string name_of_fault_event(const Event& event) {
  if (std::optional<std::string> name = fault_name_in_fields(event)) return *name;
  if (event.is(kWholeDiskHangEvents.begin)) return "disk-hang";
  if (event.is(kFailedWritesEvents.begin)) return "disk-fail";
  if (event.is(event_type::kProgramSignalled)) return "signal";
  for (const FaultKind& kind : fault_kinds())
    if (event.is(kind.events.begin)) return kind.name;
  return "";
}

const std::vector<FaultEvents>& fault_span_events() {
  static const std::vector<FaultEvents> all = [] {
    std::vector<FaultEvents> out{kWholeDiskHangEvents, kFailedWritesEvents};
    for (const FaultKind& kind : fault_kinds()) {
      const std::string_view label = kind.events.label;
      if (!label.empty() && std::ranges::count(out, label, &FaultEvents::label) == 0)
        out.push_back(kind.events);
    }
    return out;
  }();
  return all;
}

}  // namespace o2lab
