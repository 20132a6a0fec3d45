// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the nightly report as plain text, for a terminal or for mail.
#pragma once

#include <string>

#include "commands/nightly/morning.h"

namespace o2lab {

/// Returns a headline such as "2 new failures, 1 slowdown, 1 new kernel report" or "Nothing new".
std::string nightly_report_headline(const NightlyReport& nightly);
/// Returns a line such as "node2: cut to reset: slower by 1.50 s (4.10 to 5.60 s), at least 1.21 s".
std::string text_of(const DurationChange& time);
/// Returns how often, on which nodes and in which cases the report occurred: "3 on node1, node2, in A.B,
/// A.C".
std::string occurrences_text(const NightlyKernelReport& report);

/// Returns the text for a terminal: one line per item, most urgent first.
std::string nightly_report_text(const NightlyReport& nightly);
/// Returns the body of a cron job's mail: one paragraph, wrapped at 78 columns. `page` is the location of the
/// HTML report.
std::string nightly_report_mail(const NightlyReport& nightly, const std::string& page);
/// Wraps a text at `columns` bytes. Longer words get a line of their own.
std::string wrap_words(const std::string& text, size_t columns);

}  // namespace o2lab
