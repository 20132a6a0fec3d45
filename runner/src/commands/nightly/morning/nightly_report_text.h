// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the nightly report as plain text, for a terminal or for mail.
#pragma once

#include <string>

#include "commands/nightly/morning/nightly_report.h"

namespace o2lab {

/// Returns a headline such as "2 new failures, 1 slowdown, 1 new kernel report" or "Nothing new".
std::string nightly_report_headline(const NightlyReport& nightly);
/// Describes a changed duration in one line: the interval's name, the estimated change, the medians before
/// and after, and the confidence bound nearest to zero. Example: "mount: slower by 1.50 s (4.10 to 5.60 s),
/// at least 1.21 s".
std::string text_of(const DurationChange& change);
/// Names the case and the change of its cost.
std::string text_of(const GrownCost& cost);
/// Describes how often, on which nodes and in which cases a kernel report occurred, in the form "COUNT on
/// NODES, in CASES".
std::string occurrences_text(const NightlyKernelReport& report);

/// Returns the nightly report as text for a terminal, with one line per failure, slowdown or kernel report,
/// most urgent first.
std::string nightly_report_text(const NightlyReport& nightly);
/// Returns the headline, the new findings and the totals in one line.
std::string nightly_report_paragraph(const NightlyReport& nightly);
/// Returns the body of a cron job's mail: one paragraph, wrapped at 78 columns. `page` is the location of the
/// HTML report.
std::string nightly_report_mail(const NightlyReport& nightly, const std::string& page);
/// Wraps a text at `columns` bytes. Longer words get a line of their own.
std::string wrap_words(const std::string& text, size_t columns);

}  // namespace o2lab
