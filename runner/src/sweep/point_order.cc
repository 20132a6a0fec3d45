// SPDX-License-Identifier: GPL-2.0-or-later
#include "sweep/point_order.h"

#include <algorithm>
#include <limits>
#include <ranges>

#include "sweep/scenarios.h"

namespace o2lab {

namespace {

using Points = std::vector<SweepPoint>;

/// Calls `key_of` once for each point, in their present order.
template <class KeyOf>
void sort_points_by(Points& points, const KeyOf& key_of) {
  std::multimap<std::invoke_result_t<KeyOf, const SweepPoint&>, SweepPoint> sorted;
  for (SweepPoint& point : points) {
    auto key = key_of(point);
    sorted.emplace(std::move(key), std::move(point));
  }
  points.clear();
  for (auto& entry : sorted) points.push_back(std::move(entry.second));
}

void sort_message_points(Points& points) {
  std::map<std::string, int> repeats;
  std::map<std::pair<std::string, int>, int> turns;
  sort_points_by(points, [&](const SweepPoint& point) {
    return std::tuple(std::min(repeats[point.name]++, 1), point.rank, turns[{point.scenario, point.rank}]++);
  });
}

/// The code that sends a message counts as another place for each caller.
std::string place_with_caller(const SweepPoint& point) {
  return point.trigger.kind + " " + (point.trigger.conditions.empty() ? "" : point.trigger.conditions.back());
}

void sort_park_points(Points& points) {
  std::map<std::string, int64_t> visits;
  for (const SweepPoint& point : points)
    if (point.trigger.occurrence == 1) visits[place_with_caller(point)] += point.visits;
  // A place meets each event once before it meets one again, and the places start with different events.
  sort_points_by(points, [](const SweepPoint& point) {
    return std::tuple(point.rank, point.visits, stable_hash_of(point.full_name()));
  });
  std::map<std::pair<std::string, std::string>, int> turns_in_scenario;
  sort_points_by(points, [&](const SweepPoint& point) {
    const std::string place = place_with_caller(point);
    return std::tuple(turns_in_scenario[{place, point.scenario}]++, stable_hash_of(point.scenario + place));
  });
  std::map<std::string, int> turns;
  sort_points_by(points, [&](const SweepPoint& point) {
    const std::string place = place_with_caller(point);
    return std::tuple(turns[place]++, visits[place]);
  });
}

/// A scenario with a weight of N gets one park at a place for every N parks of the lightest. Most former
/// races of mainline need a death, a teardown or a purge. The scenarios without work mostly repeat the busy
/// ones.
int weight_of_scenario(const std::string& name) {
  if (name.starts_with("BusyDeath")) return 1;
  if (name.starts_with("BusyRestart") || name.starts_with("BusyPurge")) return 2;
  return name.starts_with(kBusyScenarioPrefix) ? 3 : 5;
}

/// The window of a race is usually next to the changed lines, so a place with N nearer places gets one park
/// for every N parks of the nearest. The places in `functions` and the others are counted separately.
std::map<std::string, int64_t> weights_of_places(const std::vector<std::string>& functions,
                                                 const Points& points, const CallDistances& distances) {
  std::map<bool, std::map<std::string, int>> groups;
  for (const SweepPoint& point : points) {
    const std::optional<KernelPlace> place = KernelPlace::parse(point.trigger.kind);
    if (point.disturbance != Disturbance::park || !place) continue;
    const auto known = distances.find({place->function, place->callee, place->ordinal});
    groups[std::ranges::contains(functions, point.parked_function())][point.trigger.kind] =
        known == distances.end() ? std::numeric_limits<int>::max() : known->second;
  }
  std::map<std::string, int64_t> out;
  for (const auto& group : groups | std::views::values)
    for (const auto& [place, distance] : group)
      out[place] = std::max<int64_t>(
          1, std::ranges::count_if(group, [&](const auto& other) { return other.second < distance; }));
  return out;
}

/// A few functions have thousands of parks, so the time suffices only for the likeliest of each place. All
/// places take the scenarios in the same order, which lets their points share batches.
void sort_parks_by_likelihood(Points& points, std::map<std::string, int64_t> weights) {
  const auto is_park = [](const SweepPoint& point) { return point.disturbance == Disturbance::park; };
  std::map<std::string, int64_t> visits;
  for (const SweepPoint& point : points)
    if (is_park(point) && point.trigger.occurrence == 1) visits[point.trigger.kind] += point.visits;
  sort_points_by(points, [&](const SweepPoint& point) {
    if (!is_park(point)) return std::tuple(0, 0, std::string());
    return std::tuple(weight_of_scenario(point.scenario) * (point.rank + 1), point.rank, point.scenario);
  });
  std::map<std::string, int> turns;
  sort_points_by(points, [&](const SweepPoint& point) {
    const std::string& place = point.trigger.kind;
    return is_park(point) ? std::pair(++turns[place] * weights[place], visits[place])
                          : std::pair<int64_t, int64_t>();
  });
}

}  // namespace

uint32_t stable_hash_of(const std::string& text) {
  uint32_t hash = 2166136261;  // FNV-1a
  for (const char c : text) hash = (hash ^ static_cast<uint8_t>(c)) * 16777619;
  return hash;
}

void limit_parks_per_place(Points& points) {
  constexpr int kMaxParksPerPlace = 12;
  std::map<std::string, int> turns;
  Points kept;
  for (SweepPoint& point : points)
    if (point.disturbance != Disturbance::park || ++turns[place_with_caller(point)] <= kMaxParksPerPlace ||
        point.outcome != PointOutcome::not_run)
      kept.push_back(std::move(point));
  points = std::move(kept);
}

void prefer_parks_in(const std::vector<std::string>& functions, Points& points,
                     const CallDistances& distances) {
  sort_parks_by_likelihood(points, weights_of_places(functions, points, distances));
  std::map<std::pair<Disturbance, bool>, int> turns;
  sort_points_by(points, [&](const SweepPoint& point) {
    const bool is_park = point.disturbance == Disturbance::park;
    const bool is_preferred = std::ranges::count(functions, point.parked_function()) > 0;
    // A kill needs a cluster of its own.
    const int interval = is_preferred ? 1 : is_park ? 4 : point.disturbance == Disturbance::kill ? 32 : 16;
    return interval * ++turns[{point.disturbance, is_preferred}];
  });
}

void sort_by_priority(Points& points) {
  std::map<Disturbance, Points> by_disturbance;
  for (SweepPoint& point : points) by_disturbance[point.disturbance].push_back(std::move(point));
  points.clear();
  for (auto& [disturbance, own] : by_disturbance) {
    if (disturbance == Disturbance::park)
      sort_park_points(own);
    else
      sort_message_points(own);
    std::ranges::move(own, std::back_inserter(points));
  }
  std::map<Disturbance, int> turns;
  sort_points_by(points, [&](const SweepPoint& point) { return turns[point.disturbance]++; });
}

}  // namespace o2lab
