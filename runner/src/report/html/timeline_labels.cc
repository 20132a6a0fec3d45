// SPDX-License-Identifier: GPL-2.0-or-later
#include "report/html/timeline_labels.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "report/text/text.h"

namespace o2lab {
namespace {

struct PlotWidth {
  double px;
  const char* css_class;  ///< html_style.h hides this class while the plot is narrower than `px`
};
constexpr std::array<PlotWidth, 3> kPlotWidths{{{270, ""}, {600, "w600"}, {1000, "w1000"}}};

/// The average width of a letter in DejaVu Sans at 11 px, the widest font of the style sheet. It must equal
/// LETTER in html_timeline_script.h.
constexpr double kLetterWidthPx = 6.2;
constexpr size_t kMaxMarkLabelChars = 40;
/// The space for the names of the lanes, which the labels of key events may use too.
constexpr double kLaneNameWidthPx = 48;

}  // namespace

// A wider plot only moves the marks apart, so it is enough to check the narrowest plot that shows both.
bool LaneLabels::fits(const Extent& wanted) const {
  const double own_width = kPlotWidths.at(wanted.min_width).px;
  if (wanted.position * own_width + wanted.left_px < 0 ||
      wanted.position * own_width + wanted.right_px > own_width)
    return false;
  return std::ranges::none_of(taken_, [&](const Extent& other) {
    const double distance =
        (other.position - wanted.position) * kPlotWidths.at(std::max(wanted.min_width, other.min_width)).px;
    return wanted.left_px < distance + other.right_px && distance + other.left_px < wanted.right_px;
  });
}

std::string LaneLabels::place(double position, const std::string& text) {
  const std::string label = to_truncated_line(text, kMaxMarkLabelChars);
  const double reach = 13 + kLetterWidthPx * static_cast<double>(label.size());
  for (size_t width = 0; width < kPlotWidths.size(); ++width)
    for (const bool before : {false, true}) {
      const Extent wanted{position, before ? -reach : 8, before ? -8 : reach, width};
      if (!fits(wanted)) continue;
      taken_.push_back(wanted);
      return fmt::format(R"(<text class="{}{}" x="{}" y="4">{}</text>)", before ? "before " : "",
                         kPlotWidths.at(width).css_class, before ? -9 : 9, escape_html(label));
    }
  return "";
}

std::string key_label_svg(double position, const std::string& text) {
  const bool before = position > 0.45;
  const auto label_for = [&](const PlotWidth& width, const char* css_class) {
    const double space = before ? position * width.px + kLaneNameWidthPx : (1 - position) * width.px;
    return fmt::format(R"(<text class="{}{}" x="{}" y="4">{}</text>)", before ? "before " : "", css_class,
                       before ? -5 : 5,
                       escape_html(to_truncated_line(text, static_cast<size_t>(space / kLetterWidthPx))));
  };
  return label_for(kPlotWidths[0], "narrow") + label_for(kPlotWidths[1], kPlotWidths[1].css_class);
}

}  // namespace o2lab
