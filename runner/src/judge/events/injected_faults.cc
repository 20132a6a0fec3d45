// SPDX-License-Identifier: GPL-2.0-or-later
#include "judge/events/injected_faults.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/text/valid_text.h"
#include "fault/fault_table.h"
#include "judge/events/timeline.h"

namespace o2lab {
namespace {

/// Describes links that are affected in both directions, and that connect two groups of nodes completely.
std::optional<std::string> groups_of_links(const std::set<std::pair<int, int>>& links) {
  if (links.empty()) return std::nullopt;
  std::set<int> one, other;
  for (const auto& [from, to] : links)
    (links.contains({links.begin()->first, from}) ? other : one).insert(from);
  std::set<std::pair<int, int>> complete;
  for (const int a : one)
    for (const int b : other) complete.insert({{a, b}, {b, a}});
  if (complete != links) return std::nullopt;
  if (other.size() < one.size()) one.swap(other);
  return fmt::format("between node{} and node{}", fmt::join(one, ",node"), fmt::join(other, ",node"));
}

std::string describe_network_fault(const Event& event) {
  const std::string text = event.fields.value("text", "");
  const auto groups = groups_of_links(event.fields.value("links", std::set<std::pair<int, int>>()));
  return groups ? text.substr(0, text.rfind(':')) + " " + *groups : text;
}

std::string describe_fault_event(const Event& event) {
  if (event.is(event_type::kNetworkFault)) return describe_network_fault(event);
  constexpr std::pair<const char*, const char*> kDetails[] = {
      {"disk", "{}"},         {"path", "path {}"},         {"operations", "{}"},
      {"of", "{}"},           {"delay_ms", "by {} ms"},    {"bytes_per_second", "{} bytes a second"},
      {"percent", "{} %"},    {"left_mib", "{} MiB left"}, {"seconds", "by {} s"},
      {"max_ms", "by {} ms"}, {"program", "{}"},           {"signal", "SIG{}"}};
  std::vector<std::string> details;
  for (const auto& [key, format] : kDetails)
    if (const auto value = event.fields.find(key); value != event.fields.end())
      details.push_back(fmt::format(fmt::runtime(format),
                                    value->is_string() ? value->get<std::string>() : json_text(*value)));
  return fmt::format("{} node{}{}", name_of_fault_event(event), event.node,
                     details.empty() ? "" : fmt::format(" ({})", fmt::join(details, ", ")));
}

bool is_stopping_fault(const Event& event) {
  return event.is(event_type::kPowerCut) || std::ranges::any_of(fault_kinds(), [&](const FaultKind& kind) {
           return kind.death != nullptr && event.is(kind.events.begin);
         });
}

/// Follows the faults that have no Span: those that stop a node, triggers, signals and the power switch.
class UnpairedFaults {
 public:
  void add(const Event& event) {
    if (is_stopping_fault(event)) {
      // A trigger that kills is followed by the power cut that executes it.
      if (std::ranges::none_of(faults_, [&](const InjectedFault& one) { return keeps_off(one, event.node); }))
        faults_.push_back({event.at, {}, event.node, describe_fault_event(event), true});
    } else if (event.is(event_type::kPowerOn)) {
      for (InjectedFault& one : faults_)
        if (keeps_off(one, event.node)) one.to = event.at;
    } else if (event.is(event_type::kTriggerFired)) {
      const bool is_reset = event.fields.value("disturbance", "") == "reset";
      faults_.push_back({event.at, is_reset ? std::optional(event.at) : std::nullopt, event.node,
                         describe_trigger(event), event.fields.value("kills", false)});
    } else if (event.is(event_type::kMessageReleased)) {
      end_fault(describe_trigger(event), event.at);
    } else if (event.is(event_type::kProgramSignalled)) {
      add_signal(event);
    } else if (event.is(event_type::kPowerSwitchAvailability)) {
      add_power_switch_state(event);
    }
  }
  std::vector<InjectedFault> take() { return std::move(faults_); }

 private:
  static bool keeps_off(const InjectedFault& fault, int node) {
    return fault.stops_node && fault.node == node && !fault.to;
  }
  static std::string describe_trigger(const Event& event) {
    const std::string name = event.fields.value("disturbance", "");
    return fmt::format("{} node{} ({})", name == "reset" ? "reset-connections" : name, event.node,
                       event.fields.value("text", ""));
  }
  void end_fault(const std::string& text, TimePoint at) {
    for (InjectedFault& one : faults_)
      if (!one.to && one.text == text) one.to = at;
  }
  void add_signal(Event event) {
    const std::string signal = event.fields.value("signal", "");
    if (signal == "CONT") {
      event.fields["signal"] = "STOP";
      return end_fault(describe_fault_event(event), event.at);
    }
    faults_.push_back({event.at, signal == "STOP" ? std::nullopt : std::optional(event.at), event.node,
                       describe_fault_event(event)});
  }
  void add_power_switch_state(const Event& event) {
    const std::string supply = event.fields.value("supply", "");
    end_fault(power_switch_fault_, event.at);
    power_switch_fault_ = supply == "holds"     ? "fence-hang"
                          : supply == "refuses" ? "fence-fail"
                                                : "the power switch only cuts power";
    if (supply != "works") faults_.push_back({event.at, {}, 0, power_switch_fault_});
  }

  std::vector<InjectedFault> faults_;
  std::string power_switch_fault_;
};

}  // namespace

std::vector<InjectedFault> faults_injected_until(const std::vector<Event>& events, TimePoint until) {
  UnpairedFaults unpaired;
  for (const Event& event : events)
    if (event.at <= until) unpaired.add(event);
  std::vector<InjectedFault> out = unpaired.take();
  for (const Span& span : build_time_spans(events, TimePoint::min(), until)) {
    if (span.kind != Span::Kind::fault) continue;
    const auto first = std::ranges::lower_bound(events, span.from, {}, &Event::at);
    const auto last = std::ranges::upper_bound(events, span.from, {}, &Event::at);
    const auto begin = std::find_if(first, last, [&](const Event& event) {
      return event.node == span.node && !name_of_fault_event(event).empty();
    });
    out.push_back({span.from, span.to < until ? std::optional(span.to) : std::nullopt, span.node,
                   begin == last ? span.label : describe_fault_event(*begin)});
  }
  std::ranges::stable_sort(out, {}, &InjectedFault::from);
  return out;
}

}  // namespace o2lab
