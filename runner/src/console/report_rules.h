// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/strings.h"
#include "console/kernel_report.h"

namespace o2lab {

/// The kind of block that a line begins, if it is a headline. Only the start of the line counts, as the same
/// words may occur inside other text.
std::optional<ReportKind> headline_kind(std::string_view body);

struct Note {
  ReportKind kind;
  std::string title;
};
/// The report that a single line makes, without a block.
std::optional<Note> note_of(std::string_view body);

/// Whether a report of kind ocfs2_error says only that the disk returned errors and what the node gave up for
/// it.
bool follows_from_io_errors(std::string_view title);

/// Whether lockdep only says that fs/dlm walks a list under SRCU with the macro for plain RCU, as it does in
/// Linux 6.12 at each start.
bool is_dlm_list_under_srcu(std::string_view text);

/// Whether the line is the last of a block of this kind.
bool ends_block(ReportKind kind, std::string_view body);
/// After the line, only tail lines still belong to a block of this kind.
bool begins_tail(ReportKind kind, std::string_view body);
bool is_tail_line(ReportKind kind, std::string_view body);
/// Whether a headline inside a block of this kind is part of it ("Oops: 0002 [#1]" after "BUG: kernel NULL
/// pointer …").
bool belongs_to(ReportKind open, std::string_view body);
/// Whether a headline may follow the line: "cut here" or "======".
bool is_prelude(std::string_view body);

/// The title of a block, from its lines without prefixes; `headline` is the index of the headline in them.
std::string title_of(ReportKind kind, const std::vector<std::string>& bodies, size_t headline);

}  // namespace o2lab
