// SPDX-License-Identifier: GPL-2.0-or-later
#include "fault/fault_effect.h"

#include <algorithm>

#include "base/text/count_text.h"

namespace o2lab {

std::string FaultEffect::count_text() const {
  if (!count) return "its effect could not be counted";
  return *count == 0 ? "it had no effect" : "it affected " + format_count_with_noun(*count, unit.c_str());
}

void FaultEffect::log_to(EventLog& events) const {
  events.add(0, event_type::kFaultEffect,
             {{"fault", fault},
              {"unit", unit},
              {"affected", count ? nlohmann::json(*count) : nlohmann::json()},
              {"may_miss", may_miss},
              {"lasted_ns", lasted.count()}});
}

uint64_t frames_affected_by(const LinkPolicy& policy, const LinkStats& stats) {
  uint64_t sum = 0;
  if (policy.drop || policy.cut_corosync_links != 0) sum += stats.dropped_by_policy;
  if (policy.reset) sum += stats.reset_by_policy;
  if (policy.loss > 0) sum += stats.lost;
  if (policy.corrupt > 0) sum += stats.corrupted;
  if (policy.duplicate > 0) sum += stats.duplicated;
  if (policy.reorder > 0) sum += stats.reordered;
  if (policy.rate > 0 || policy.delay > 0s) sum += stats.delayed + stats.dropped_by_queue;
  return sum;
}

std::vector<MissedFault> missed_faults(const EventLog& events, size_t position) {
  std::vector<MissedFault> out;
  for (const Event& event : events.since(position, [](const Event& any) {
         return any.is(event_type::kFaultEffect) && any.fields.at("affected") == 0 &&
                any.fields.at("may_miss") == false;
       })) {
    std::string text = fmt::format(
        "the fault \"{}\" had no effect: it affected no {}; if that is intended, add --may-miss, or may_miss() in C++",
        event.fields.value("fault", ""), event.fields.value("unit", ""));
    if (std::ranges::count(out, text, &MissedFault::message) == 0)
      out.push_back({std::move(text), event.at, Duration(event.fields.value("lasted_ns", int64_t{0}))});
  }
  return out;
}

}  // namespace o2lab
