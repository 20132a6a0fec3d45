// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

#include "commands/series/matrix.h"

namespace o2lab {

/// Draws the matrix: one row per case, one column per prefix. Green: passed; red: failed; pale red: failed as
/// expected; a frame marks wrong results. Colours come from the page. Cells link to the folder of the case.
std::string matrix_svg(const Matrix& matrix);

/// Returns a section for the page of a run: the drawing, the problems, and the parts with the cases that each
/// fixes.
std::string matrix_html(const Matrix& matrix);

}  // namespace o2lab
