// SPDX-License-Identifier: GPL-2.0-or-later
// Renders the result of `o2lab series` for the HTML report.
#pragma once

#include <string>

#include "commands/series/matrix.h"

namespace o2lab {

/// Draws the matrix with one row per case and one column per prefix. Green is a pass, red a failure, and pale
/// red an expected failure; a frame marks an unexpected result. The colours come from the report's style
/// sheet. Each cell links to the directory of its trial.
std::string matrix_svg(const Matrix& matrix);

/// Returns a section of the HTML report: the drawing, the unexpected results, and the cases that each part
/// fixes.
std::string matrix_html(const Matrix& matrix);

}  // namespace o2lab
