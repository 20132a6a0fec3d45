// SPDX-License-Identifier: GPL-2.0-or-later
// The text patterns by which KernelReportParser finds the start, the end and the title of a kernel report.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/strings.h"
#include "console/kernel_report.h"

namespace o2lab {

/// If the line is the headline of a multi-line report, returns the kind of that report. Only the start of the
/// line is matched, because the same words may occur inside other text.
std::optional<ReportKind> headline_kind(std::string_view body);

struct SingleLineReport {
  ReportKind kind;
  std::string title;
};
/// Returns the report if this line is a complete report by itself.
std::optional<SingleLineReport> single_line_report_of(std::string_view body);

/// Returns true if a report of kind ocfs2_error is only a consequence of disk errors, such as an aborted
/// journal.
bool follows_from_io_errors(std::string_view title);

/// Returns true for lockdep's false positive about fs/dlm walking a list under SRCU with the plain RCU macro.
/// Linux 6.12 prints it whenever the DLM starts.
bool is_dlm_srcu_false_positive(std::string_view text);

/// Part of FORTIFY_SOURCE's false positive in dlm_add_requestqueue(), which allocates room for the whole
/// message. Linux 6.1 warns once, when a long message arrives during a recovery. Linux 6.2 has the fix.
inline constexpr std::string_view kDlmMemcpyFalsePositive =
    R"(of single field "&e->request" at fs/dlm/requestqueue.c:)";

/// Returns whether `body` is the last line of a multi-line kernel report of this kind.
bool is_last_report_line(ReportKind kind, std::string_view body);
/// Returns whether `body` ends the main part of a kernel report. Only trailing lines, for which
/// is_report_trailer_line() is true, belong to the report afterwards.
bool begins_report_trailer(ReportKind kind, std::string_view body);
bool is_report_trailer_line(ReportKind kind, std::string_view body);
/// Returns whether `body`, which looks like the start of a new report, belongs to the unfinished report of
/// kind `open`. An example is "Oops: 0002 [#1]" after "BUG: kernel NULL pointer …".
bool continues_block(ReportKind open, std::string_view body);
/// Returns "Poison overwritten" for the line "[Poison overwritten] 0x…", with which newer kernels start a
/// report of a damaged slab object. Returns an empty text for other lines.
std::string_view slab_damage_of(std::string_view body);
/// Returns true for a line that may precede a headline, such as "cut here" or "======".
bool may_precede_headline(std::string_view body);

/// The title of a block, from its lines without prefixes; `headline` is the index of the headline in them.
std::string kernel_report_title(ReportKind kind, const std::vector<std::string>& bodies, size_t headline);

}  // namespace o2lab
