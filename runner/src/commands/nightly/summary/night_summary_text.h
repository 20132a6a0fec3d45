// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the report of a night as text, Markdown and HTML.
#pragma once

#include "commands/nightly/summary/night_summary.h"

namespace o2lab {

/// Returns the name of the night and what it has found. matrix.json stores this as its headline.
std::string night_verdict_line(const NightSummary& summary);
/// Adds the tree, the host and the counts to that line.
std::string night_headline(const NightSummary& summary);
std::string night_text(const NightSummary& summary);
std::string night_markdown(const NightSummary& summary);
/// The page links only to the nights in NightSummary::kept_nights.
std::string night_html(const NightSummary& summary);

// The parts that all formats have.

struct CulpritText {
  std::string title;
  std::vector<std::pair<std::string, std::string>> fields;
  std::vector<const NightNote*> notes = {};  ///< those about its failures; note_lines() omits them
};
std::vector<CulpritText> culprit_texts(const NightSummary& summary);
std::string line_of(const NightNote& note);
/// Has at most 20 lines for each topic of a configuration.
std::vector<std::string> note_lines(const NightSummary& summary);
/// The first row is the heading.
std::vector<std::vector<std::string>> overview_rows(const NightSummary& summary);

}  // namespace o2lab
