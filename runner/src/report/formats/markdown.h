// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the results of a run as a short Markdown text, for the summary page of a CI job.
#pragma once

#include <string>

#include "judge/result.h"

namespace o2lab {

/// Returns the text as a code span of one line. Markdown interprets nothing in a code span, so the
/// output of a node cannot become a link, an image or a mention.
std::string markdown_code(const std::string& text, size_t max_bytes = 300);

/// Returns summary.md: the totals, the kernels and clusters, the failures and the reasons of skips. The size
/// is limited, because GitHub rejects a summary of more than 1 MiB.
std::string markdown_summary(const RunResult& run);

}  // namespace o2lab
