// SPDX-License-Identifier: GPL-2.0-or-later
// Makes the time stamp counter (TSC) of a TCG guest follow the lab clock.
#pragma once

#include <stdint.h>

/// Patches this QEMU so that TCG guests get a TSC that runs at `khz` and follows `now_ns` instead of the
/// host's TSC. Call it before QEMU starts threads. Returns null on success, or else an error message.
const char* replace_guest_tsc(int64_t khz, int64_t (*now_ns)(void));
