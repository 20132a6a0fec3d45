// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/valid_text.h"
#include "judge/result.h"

namespace o2lab {

/// Removes terminal control sequences (ECMA-48 CSI and OSC) and carriage returns from console text.
std::string strip_terminal(std::string_view text);

/// Escapes text for HTML, also within quoted attributes. Applies xml_chars() first.
std::string html(std::string_view text);

/// Failure class and the complete first message, because the values that GoogleTest compared follow in later
/// lines.
std::string full_reason(const CaseResult& result);

/// Encodes a relative path for href: percent-encodes all bytes except unreserved ones and '/' (RFC 3986), so
/// that it cannot end the attribute or name a scheme.
std::string href(std::string_view path);

/// First line of a kernel report, as on the console.
std::string first_line(const CaseKernelReport& report);

/// Returns the first or last `lines` lines.
std::string head(std::string_view text, size_t lines);
std::string tail(std::string_view text, size_t lines);

/// Bounds of an interval: "4.00 s to 10.00 s", "at most 10.00 s", "not bounded". A lower bound of zero is
/// ignored.
std::string bounds_of(const Interval& interval);

/// Rounds to minutes; below two minutes, rounds up to ten seconds.
std::string roughly(Duration duration);

/// Name of the host of a run; empty if unknown.
std::string host_of(const RunResult& run);

}  // namespace o2lab
