// SPDX-License-Identifier: GPL-2.0-or-later
// Converts time stamps of a guest's trace clock to the host's clock, with an error bound.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <vector>

namespace o2lab {

/// One clock sample: the host sends a request, the guest reads its clock, and the host receives the reply.
struct ClockSample {
  int64_t sent_ns = 0;      ///< host time before the request was sent
  int64_t guest_ns = 0;     ///< guest time when the request was handled; ftrace truncates it to microseconds
  int64_t received_ns = 0;  ///< host time after the reply had arrived
  int64_t round_trip_ns() const { return received_ns - sent_ns; }
};

/// Offset of a guest's clock at one moment: host = guest + offset, plus or minus the error.
struct ClockPoint {
  int64_t guest_ns = 0;
  int64_t offset_ns = 0;
  int64_t error_ns = 0;  ///< maximum error of offset_ns in either direction, including clock drift
  bool operator==(const ClockPoint&) const = default;
};

/// A period in which the guest's clock ran without interruption. A stretch ends when the guest is suspended.
struct ClockStretch {
  int64_t samples = 0;
  int64_t round_trip_ns = 0;  ///< the shortest round trip of the samples
  std::vector<ClockPoint> points;
  bool operator==(const ClockStretch&) const = default;
};

/// A guest time converted to the host's clock.
struct HostMoment {
  int64_t ns = 0;
  int64_t error_ns = 0;
};

/// Converts the times of one boot of a node to the host's clock. Each sample proves that the offset is
/// between sent - guest and received - guest. The ranges of neighbouring samples are intersected, after being
/// widened by the maximum drift. If two ranges do not overlap, the guest's clock was stopped between the
/// samples.
class GuestClock {
 public:
  GuestClock() = default;
  explicit GuestClock(const std::vector<ClockSample>& samples);

  /// Returns the host time of an event with the guest time stamp `guest_ns`. The result is never later than
  /// `arrived_ns`, the time at which the event reached the host. It is empty if there are no samples.
  std::optional<HostMoment> to_host_time(int64_t guest_ns, int64_t arrived_ns) const;
  /// Name in earlier releases.
  auto host(int64_t guest, int64_t arrived) const { return to_host_time(guest, arrived); }
  const std::vector<ClockStretch>& stretches() const { return stretches_; }

 private:
  friend void from_json(const nlohmann::json& in, GuestClock& clock);
  std::vector<ClockStretch> stretches_;
};

/// Serializes the clock as an array with one object per ClockStretch: {"samples", "round_trip_ns", "points":
/// [[guest_ns, offset_ns, error_ns], …]}.
void to_json(nlohmann::json& out, const GuestClock& clock);
void from_json(const nlohmann::json& in, GuestClock& clock);

}  // namespace o2lab
