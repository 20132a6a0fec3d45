// SPDX-License-Identifier: GPL-2.0-or-later
// Text helpers for the reports: escaping, truncation, and formatting of intervals and durations.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/text/valid_text.h"
#include "judge/result.h"

namespace o2lab {

/// Removes terminal control sequences (ECMA-48 CSI and OSC) and carriage returns from console text.
std::string strip_terminal_escapes(std::string_view text);

/// Escapes text for HTML, also within quoted attributes. Also replaces characters that are not allowed in
/// XML.
std::string escape_html(std::string_view text);

/// Returns the failure class and the complete first message. The first line alone is not enough, because
/// GoogleTest prints the compared values in later lines.
std::string full_failure_reason(const CaseResult& result);

/// Percent-encodes a relative path for an HTML href attribute. Encodes all bytes except '/' and the
/// unreserved characters of RFC 3986, so that the path can neither end the attribute nor start with a URL
/// scheme.
std::string percent_encode_path(std::string_view path);

/// First line of a kernel report, as on the console.
std::string first_line(const CaseKernelReport& report);

/// head() returns the first `lines` lines of a text, and tail() returns the last `lines` lines.
std::string head(std::string_view text, size_t lines);
std::string tail(std::string_view text, size_t lines);

/// Formats the bounds of an interval: "4.00 s to 10.00 s", "at most 10.00 s" or "not bounded". A lower bound
/// of zero is ignored.
std::string interval_bounds_text(const Interval& interval);

/// Formats a duration rounded to minutes. Below two minutes, rounds up to a multiple of ten seconds.
std::string approximate_duration(Duration duration);

/// Name of the host of a run; empty if unknown.
std::string host_of(const RunResult& run);

}  // namespace o2lab
