// SPDX-License-Identifier: GPL-2.0-or-later
#include "console/guest_clock.h"

#include <algorithm>
#include <cstdlib>

namespace o2lab {

namespace {

/// The maximum drift between the clocks. Host and guest read the same counter, the guest with its rate
/// rounded to whole kHz (tsc_early_khz). The remaining drift comes from NTP slewing the host's clock, by tens
/// of ppm.
constexpr int64_t kMaxDriftPpm = 100;
constexpr int64_t kTraceResolutionNs = 1000;                      // ftrace prints microseconds
constexpr int64_t kMinPointSpacingNs = 5LL * 1000 * 1000 * 1000;  // guest time between two stored points

int64_t max_drift(int64_t a, int64_t b) {
  return std::abs(a - b) / 1'000'000 * kMaxDriftPpm + 1;
}

struct ClockOffsetRange {
  int64_t guest, low, high;
  void intersect(const ClockOffsetRange& other) {
    const int64_t wider = max_drift(guest, other.guest);
    low = std::max(low, other.low - wider);
    high = std::min(high, other.high + wider);
  }
};

ClockPoint midpoint_of_range(const ClockOffsetRange& b) {
  return {b.guest, b.low + (b.high - b.low) / 2, (b.high - b.low + 1) / 2};
}

ClockStretch build_clock_stretch(const std::vector<ClockOffsetRange>& forward,
                                 std::vector<ClockOffsetRange> all, const std::vector<int64_t>& round_trips) {
  // Pass backwards over the samples, because the offset range of a later sample also limits that of the
  // earlier samples.
  for (size_t i = all.size() - 1; i-- > 0;) all[i].intersect(all[i + 1]);
  for (size_t i = 0; i < all.size(); ++i) {
    all[i].low = std::max(all[i].low, forward[i].low);
    all[i].high = std::min(all[i].high, forward[i].high);
  }
  ClockStretch out;
  out.samples = static_cast<int64_t>(all.size());
  out.round_trip_ns = *std::min_element(round_trips.begin(), round_trips.end());
  for (size_t i = 0; i < all.size(); ++i)
    if (i == 0 || i + 1 == all.size() || all[i].guest - out.points.back().guest_ns >= kMinPointSpacingNs)
      out.points.push_back(midpoint_of_range(all[i]));
  return out;
}

HostMoment host_time_from_point(const ClockPoint& p, int64_t guest_ns) {
  return {guest_ns + p.offset_ns, p.error_ns + max_drift(guest_ns, p.guest_ns)};
}

HostMoment host_time_in_stretch(const ClockStretch& stretch, int64_t guest_ns) {
  const auto& points = stretch.points;
  const auto after = std::lower_bound(points.begin(), points.end(), guest_ns,
                                      [](const ClockPoint& p, int64_t g) { return p.guest_ns < g; });
  if (after == points.begin()) return host_time_from_point(points.front(), guest_ns);
  if (after == points.end()) return host_time_from_point(points.back(), guest_ns);
  const auto before = std::prev(after);
  return host_time_from_point(guest_ns - before->guest_ns < after->guest_ns - guest_ns ? *before : *after,
                              guest_ns);
}

}  // namespace

GuestClock::GuestClock(const std::vector<ClockSample>& samples) {
  std::vector<ClockOffsetRange> forward, all;
  std::vector<int64_t> round_trips;
  const auto finish_stretch = [&] {
    if (!all.empty()) stretches_.push_back(build_clock_stretch(forward, all, round_trips));
    forward.clear();
    all.clear();
    round_trips.clear();
  };
  for (const ClockSample& sample : samples) {
    const ClockOffsetRange own{sample.guest_ns, sample.sent_ns - sample.guest_ns - kTraceResolutionNs,
                               sample.received_ns - sample.guest_ns};
    ClockOffsetRange joined = own;
    if (!forward.empty()) joined.intersect(forward.back());
    if (joined.low > joined.high) {
      finish_stretch();
      joined = own;
    }
    forward.push_back(joined);
    all.push_back(own);
    round_trips.push_back(sample.round_trip_ns());
  }
  finish_stretch();
}

std::optional<HostMoment> GuestClock::to_host_time(int64_t guest_ns, int64_t arrived_ns) const {
  if (stretches_.empty()) return {};
  size_t at = 0;
  while (at + 1 < stretches_.size() && stretches_[at + 1].points.front().guest_ns <= guest_ns) ++at;
  HostMoment moment = host_time_in_stretch(stretches_[at], guest_ns);
  // The guest was paused between two stretches of samples. An event whose guest time is between them is taken
  // to have happened after the pause, unless the event reached the host before the pause ended.
  if (at + 1 < stretches_.size() && guest_ns > stretches_[at].points.back().guest_ns) {
    const HostMoment later = host_time_in_stretch(stretches_[at + 1], guest_ns);
    if (later.ns - later.error_ns <= arrived_ns) moment = later;
  }
  moment.ns = std::min(moment.ns, arrived_ns);
  return moment;
}

void to_json(nlohmann::json& out, const GuestClock& clock) {
  out = nlohmann::json::array();
  for (const ClockStretch& s : clock.stretches()) {
    nlohmann::json points = nlohmann::json::array();
    for (const ClockPoint& p : s.points) points.push_back({p.guest_ns, p.offset_ns, p.error_ns});
    out.push_back(
        {{"samples", s.samples}, {"round_trip_ns", s.round_trip_ns}, {"points", std::move(points)}});
  }
}

void from_json(const nlohmann::json& in, GuestClock& clock) {
  for (const auto& s : in) {
    ClockStretch stretch{s.at("samples").get<int64_t>(), s.at("round_trip_ns").get<int64_t>(), {}};
    for (const auto& p : s.at("points"))
      stretch.points.push_back({p.at(0).get<int64_t>(), p.at(1).get<int64_t>(), p.at(2).get<int64_t>()});
    if (!stretch.points.empty()) clock.stretches_.push_back(std::move(stretch));
  }
}

}  // namespace o2lab
