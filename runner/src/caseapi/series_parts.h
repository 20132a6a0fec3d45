// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of the membership patch series (kernel-config/patches/series) that the runner must know by name.
#pragma once

namespace o2lab::series_part {

/// The part of the membership patch series with general bug fixes. All other parts change the interface of
/// o2cb, so their cases apply to o2cb only.
inline constexpr const char* kGeneralFixesPart = "00";
/// The first part of the membership patch series at which nodes can run with heartbeat_mode "user".
inline constexpr const char* kFirstUserModePart = "10";

}  // namespace o2lab::series_part
