// SPDX-License-Identifier: GPL-2.0-or-later
// Places the text labels of the timeline. The width of the window is unknown and the report has to work
// without scripts, so each label gets a CSS class that hides it in windows that are too narrow for it.
#pragma once

#include <string>
#include <vector>

namespace o2lab {

/// Places labels next to the marks of one lane, without overlaps. Positions are fractions of the width of the
/// plot.
class LaneLabels {
 public:
  /// Add all marks before the first label.
  void add_mark(double position) { taken_.push_back({position, -7, 7, 0}); }
  /// Returns the <text> element for the mark at `position`, or an empty string if there is no space for it.
  /// Earlier labels take precedence.
  std::string place(double position, const std::string& text);

 private:
  struct Extent {
    double position;
    double left_px, right_px;  ///< relative to `position`
    size_t min_width;          ///< the narrowest plot in which it is visible, as an index into kPlotWidths
  };
  bool fits(const Extent& wanted) const;
  std::vector<Extent> taken_;
};

/// Returns the <text> elements for a label that has a row to itself. The text is on the side of `position`
/// that has more space, and is truncated to that space.
std::string key_label_svg(double position, const std::string& text);

}  // namespace o2lab
