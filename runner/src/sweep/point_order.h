// SPDX-License-Identifier: GPL-2.0-or-later
// Orders the points of a sweep, which may stop after any of them.
#pragma once

#include <map>
#include <tuple>

#include "sweep/sweep_points.h"

namespace o2lab {

/// Sorts the points so that every prefix is as varied as possible. The disturbances take turns.
///
/// Messages and writes go by rank, with the scenarios taking turns. A point that an earlier scenario has too
/// comes after all others. Each place in the kernel gets one park before any gets another, the rare ones
/// first.
void sort_by_priority(std::vector<SweepPoint>& points);

/// How far calls are from a change, by function, callee and ordinal as in KernelPlace. Any other call is
/// further away.
using CallDistances = std::map<std::tuple<std::string, std::string, int>, int>;

/// Reorders sorted points so that the parks in these functions get most of the time. The other parks and
/// disturbances keep a part, because a function may have thousands of parks. Each place meets a death first,
/// and then the other events. The nearer places get more parks.
void prefer_parks_in(const std::vector<std::string>& functions, std::vector<SweepPoint>& points,
                     const CallDistances& distances = {});

/// Drops the parks after the first dozen of each place that have not run, from points that are sorted.
void limit_parks_per_place(std::vector<SweepPoint>& points);

/// Returns a hash that is the same on every host.
uint32_t stable_hash_of(const std::string& text);

}  // namespace o2lab
