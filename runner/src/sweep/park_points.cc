// SPDX-License-Identifier: GPL-2.0-or-later
#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "base/text/pattern.h"
#include "sweep/sweep_points.h"

namespace o2lab {

namespace {

enum ParkRank { kFirstVisit, kOtherNode, kLaterVisit };

bool is_part_of(const std::string& symbol, const std::string& function) {
  return symbol == function || symbol.starts_with(function + ".");
}

bool is_in_functions(const KernelPlace& place, const std::vector<std::string>& functions) {
  return functions.empty() || std::ranges::any_of(functions, [&](const std::string& name) {
           return is_part_of(place.function, name);
         });
}

/// The place before the next call stands for the return from most calls. After an object has been freed or
/// passed to another task, however, the window often closes with the next access.
bool gives_up_an_object(const std::string& callee) {
  static const Pattern ending(
      "free|destroy|release|_put|put_|_del|remove|unregister|flush|cancel|_stop|commit|queue_|submit");
  return ending.find_first(callee).has_value();
}

SweepPoint park_point(const PlaceVisits& visits, const KernelPlace& place, int occurrence, int rank,
                      const PointRules& rules) {
  std::string name = "park-" + place.text() + "-" + visits.task;
  // The name becomes that of a folder, and some CI servers refuse colons there.
  std::ranges::replace(name, ':', '-');
  if (visits.via != "-") name += "-via-" + visits.via;
  name += fmt::format("-node{}", visits.node);
  if (occurrence != 1) name += fmt::format("-nth{}", occurrence);
  return {.name = name,
          .trigger = at_place(visits.node, place.text())
                         .with("task=" + visits.task)
                         .with("via=" + visits.via)
                         .nth(occurrence),
          .rank = rank,
          .disturbance = Disturbance::park,
          .stall_seconds = rules.stall_seconds,
          .visits = visits.count};
}

/// Orders the parks of one place; the lowest comes first. An early park meets all later events, so the task
/// that came first is parked first. The end of its first burst is usually the operation for which it was
/// started, whereas the visits before that only look up its files.
using VisitOrder = std::pair<int, int>;
VisitOrder order_of(const PlaceVisits& visits, int occurrence) {
  const int round = occurrence == visits.burst ? 0 : occurrence == 1 || occurrence == visits.count ? 1 : 2;
  return {round, visits.first_visit_ms};
}

void rank_by_visits(std::vector<SweepPoint>& points, const std::vector<VisitOrder>& orders) {
  std::multimap<VisitOrder, SweepPoint*> sorted;
  for (auto&& [point, order] : std::views::zip(points, orders)) sorted.emplace(order, &point);
  std::map<std::string, int> turns;
  for (SweepPoint* point : sorted | std::views::values) point->rank = turns[point->trigger.kind]++;
}

}  // namespace

std::set<std::string> reached_functions(const std::vector<PlaceVisits>& places,
                                        const std::vector<std::string>& functions) {
  std::set<std::string> out;
  for (const PlaceVisits& visits : places)
    for (const std::string& function : functions)
      if (is_part_of(visits.place.function, function) || is_part_of(visits.place.callee, function))
        out.insert(function);
  return out;
}

std::vector<SweepPoint> derive_park_points(const std::vector<PlaceVisits>& places, const PointRules& rules) {
  // The counts of busy places vary between runs, and a later visit to one is like the first.
  constexpr int kMaxVisitsForLaterPoints = 8;
  const bool keeps_more = rules.is_exhaustive || !rules.functions.empty();
  std::vector<SweepPoint> out;
  std::vector<VisitOrder> orders;  // of each point
  // A node that comes much earlier than the covered one meets events that the latter misses.
  constexpr int kMuchEarlierMs = 3000;
  std::map<std::tuple<std::string, std::string, std::string, bool>, int> covered_since_ms;
  for (const PlaceVisits& visits : places) {
    if (visits.count == 0 || !is_in_functions(visits.place, rules.functions)) continue;
    const auto [since, is_first] = covered_since_ms.try_emplace(
        {visits.place.text(), visits.task, visits.via, visits.node == rules.event_node},
        visits.first_visit_ms);
    const bool is_new = is_first || visits.first_visit_ms + kMuchEarlierMs < since->second;
    if (is_new) since->second = visits.first_visit_ms;
    if (!is_new && !keeps_more) continue;
    std::vector<KernelPlace> moments{visits.place};
    if (visits.place.moment == KernelPlace::Moment::before_call && gives_up_an_object(visits.place.callee))
      moments.emplace_back(visits.place).moment = KernelPlace::Moment::on_return;
    std::set<int> later{visits.count};
    if (keeps_more) later.insert({2, (visits.count + 1) / 2});
    if (!rules.functions.empty()) later.insert(visits.burst);
    for (const KernelPlace& place : moments) {
      out.push_back(park_point(visits, place, 1, is_new ? kFirstVisit : kOtherNode, rules));
      for (const int occurrence : later)
        if (occurrence > 1 && occurrence <= visits.count &&
            (keeps_more || visits.count <= kMaxVisitsForLaterPoints))
          out.push_back(park_point(visits, place, occurrence, kLaterVisit, rules));
    }
    while (orders.size() < out.size())
      orders.push_back(order_of(visits, out[orders.size()].trigger.occurrence));
  }
  if (!rules.functions.empty()) rank_by_visits(out, orders);
  return out;
}

}  // namespace o2lab
