// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

#include "commands/nightly/morning.h"

namespace o2lab {

/// "2 new failures, 1 slower time, 1 new kernel report", or "Nothing new".
std::string morning_headline(const Morning& morning);
/// "node2: cut to reset: slower by 1.50 s (4.10 to 5.60 s), at least 1.21 s".
std::string text_of(const MorningTime& time);
/// "3 on node1, node2, in A.B, A.C": number, nodes and cases.
std::string where_of(const MorningReport& report);

/// Text for the terminal: one line per item, most urgent first.
std::string morning_lines(const Morning& morning);
/// Text for the mail of a cron job: one paragraph, wrapped at 78 columns. `page`: where the full report is.
std::string morning_mail(const Morning& morning, const std::string& page);
/// Wraps a text at `columns` bytes. Longer words get a line of their own.
std::string wrap_words(const std::string& text, size_t columns);

}  // namespace o2lab
