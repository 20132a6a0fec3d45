// SPDX-License-Identifier: GPL-2.0-or-later
// Draws the timeline of a case as SVG; see svg.h.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "report/svg.h"
#include "report/text.h"

namespace o2lab {
namespace {

// The left margin, plot width and letter width must equal LEFT, PLOT and LETTER in html_timeline_script.h.
constexpr double kTimelineLeftMarginPx = 64;
constexpr double kTimelinePlotWidthPx = 920;
constexpr double kTimelineWidthPx = kTimelineLeftMarginPx + kTimelinePlotWidthPx + 16;
constexpr double kMaxLetterWidthPx = 6.1;  // largest width of a letter in the 11 px font of the style sheet
constexpr size_t kMaxDrawnLabelChars = 40;
constexpr double kEventRowHeightPx = 30;
constexpr double kHeartbeatRowHeightPx = 8;
constexpr double kPeerRowHeightPx = 6;
constexpr size_t kMaxPeerRowsPerNode = 16;
// Limits for the number of bars that show when a node saw a peer as up or was connected to it. Thousands of
// bars would be unreadable. Each pair of nodes still gets a few, because an empty row would look as if the
// two nodes had never been connected.
constexpr size_t kMaxPeerStateBarsDrawn = 240;
constexpr size_t kMinStateBarsPerNodePair = 3;

/// Returns the distance in seconds between the ticks of a time axis that is `seconds` long. The distance is
/// the smallest value of 1, 2 or 5 times a power of ten that gives at most ten ticks.
double axis_tick_step_seconds(double seconds) {
  const double rough = std::max(seconds, 1e-6) / 10;
  const double power = std::pow(10, std::floor(std::log10(rough)));
  for (const double factor : {1.0, 2.0, 5.0})
    if (factor * power >= rough * 0.999) return factor * power;
  return 10 * power;
}

const char* css_class_of(TimelineSymbol mark) {
  switch (mark) {
    case TimelineSymbol::fault:
      return "fault";
    case TimelineSymbol::bad:
      return "bad";
    case TimelineSymbol::good:
      return "good";
    case TimelineSymbol::info:
      return "info";
    default:
      return "step";
  }
}

struct HorizontalExtent {
  double from;
  double to;
};

/// Reserves horizontal space for a text label in one lane of the timeline. Returns false if `wanted` overlaps
/// a range in `taken`.
bool reserve_extent(std::vector<HorizontalExtent>& taken, HorizontalExtent wanted) {
  for (const HorizontalExtent& s : taken)
    if (wanted.from < s.to && s.from < wanted.to) return false;
  taken.push_back(wanted);
  return true;
}

struct TimelineLane {
  double top = 0;
  double height = 0;
  std::vector<int> peers;  ///< numbers of the peer nodes that have a row in this lane, from top to bottom
  double marks() const { return top + kEventRowHeightPx / 2; }
  double beats() const { return top + kEventRowHeightPx; }
  double peer(int number) const {
    const auto at = std::find(peers.begin(), peers.end(), number) - peers.begin();
    return top + kEventRowHeightPx + kHeartbeatRowHeightPx + kPeerRowHeightPx * static_cast<double>(at);
  }
};

class TimelineRenderer {
 public:
  TimelineRenderer(const CaseResult& result, const TimelineData& view)
      : view_(view), start_(result.started), seconds_(std::max(to_seconds(result.duration()), 1e-3)) {
    for (const Event& e : view.shown_events) nodes_ = std::max(nodes_, e.node);
    for (const Span& s : view.state_spans) nodes_ = std::max(nodes_, s.node);
    nodes_ = std::clamp(std::max(nodes_, result.nodes), 0, 32);
    add_lane("case", false);
    for (int n = 1; n <= nodes_; ++n) add_lane(fmt::format("node{}", n), true);
    add_lane("wire", false);
    add_lane("disk", false);
  }

  std::string draw() {
    out_ = fmt::format(
        R"(<svg class="timeline" viewBox="0 0 {} {:.0f}" data-seconds="{:.6f}" role="img" aria-label="Timeline of the case">)",
        kTimelineWidthPx, bottom_ + 22, seconds_);
    for (const auto& [name, lane] : lanes_)
      out_ += fmt::format(R"(<text class="lane" x="0" y="{:.0f}">{}</text>)", lane.marks() + 4, name);
    out_ += fmt::format(R"(<svg x="{}" width="{}" height="{:.0f}">)", kTimelineLeftMarginPx,
                        kTimelinePlotWidthPx, bottom_ + 22);
    draw_axis();
    // The x coordinates within this SVG group are seconds, and a transform scales them to pixels. Zooming
    // then has to change only the scale factor.
    out_ += fmt::format(R"x(<g class="x" transform="scale({:.4f} 1)">)x", kTimelinePlotWidthPx / seconds_);
    draw_spans();
    draw_heartbeats();
    if (view_.first_problem_time)
      out_ += fmt::format(R"(<path class="wrong" d="M{:.4f} 0V{:.0f}"/>)", seconds(*view_.first_problem_time),
                          bottom_);
    out_ += "</g>";
    draw_marks();
    return out_ + "</svg></svg>";
  }

 private:
  void add_lane(const std::string& name, bool node) {
    TimelineLane lane;
    lane.top = bottom_ + 3;
    lane.height = kEventRowHeightPx;
    if (node) {
      const int number = static_cast<int>(order_.size());
      for (const Span& s : view_.state_spans)
        if (s.peer > 0 && s.peer <= 32 && s.node == number &&
            std::find(lane.peers.begin(), lane.peers.end(), s.peer) == lane.peers.end())
          lane.peers.push_back(s.peer);
      std::sort(lane.peers.begin(), lane.peers.end());
      if (lane.peers.size() > kMaxPeerRowsPerNode) lane.peers.resize(kMaxPeerRowsPerNode);
      lane.height += kHeartbeatRowHeightPx + kPeerRowHeightPx * static_cast<double>(lane.peers.size());
    }
    bottom_ = lane.top + lane.height;
    lanes_[name] = lane;
    order_.push_back(name);
  }

  double seconds(TimePoint t) const { return std::clamp(to_seconds(t - start_), 0.0, seconds_); }

  void draw_axis() {
    const double step = axis_tick_step_seconds(seconds_);
    const int digits = std::clamp(static_cast<int>(std::ceil(-std::log10(step) - 1e-9)), 0, 6);
    out_ += R"(<g class="axis">)";
    for (int i = 0; i * step <= seconds_ * 1.0001; ++i)
      out_ += fmt::format(
          R"(<line class="grid" x1="{0:.1f}" x2="{0:.1f}" y1="0" y2="{1:.0f}"/><text class="tick{5}" x="{0:.1f}" y="{2:.0f}">{3:.{4}f} s</text>)",
          kTimelinePlotWidthPx * i * step / seconds_, bottom_, bottom_ + 15, i * step, digits,
          i == 0 ? " first" : "");
    out_ += "</g>";
  }

  void draw_rectangle(const char* kind, const Span& s, double y, double height, const std::string& label) {
    const double from = seconds(s.from);
    out_ += fmt::format(
        R"(<rect class="{}" x="{:.4f}" y="{:.1f}" width="{:.4f}" height="{:.1f}" data-l="{}"/>)", kind, from,
        y, std::max(seconds(s.to) - from, seconds_ / 4000), height, escape_html(label));
  }

  void draw_spans() {
    for (const Span& s : view_.state_spans) {
      const auto at = lanes_.find(fmt::format("node{}", s.node));
      const TimelineLane* lane = at == lanes_.end() ? nullptr : &at->second;
      if (s.kind == Span::Kind::alive && lane != nullptr)
        draw_rectangle("alive", s, lane->top, lane->height, "");
      if (s.kind == Span::Kind::fault) {
        draw_rectangle("band all", s, 0, bottom_, "");
        if (lane != nullptr) draw_rectangle("band", s, lane->top, lane->height, s.label);
        if (lane == nullptr || s.event_source == event_source::kDisk) {
          const TimelineLane& own = lanes_[s.event_source == event_source::kDisk ? "disk" : "wire"];
          draw_rectangle("band", s, own.top, own.height, s.label);
        }
      }
    }
    size_t pairs = 1;
    for (const auto& [name, lane] : lanes_) pairs += lane.peers.size();
    const size_t max_per_pair = std::max(kMinStateBarsPerNodePair, kMaxPeerStateBarsDrawn / pairs);
    std::map<std::pair<int, int>, size_t> drawn;
    for (const Span& s : view_.state_spans) {
      const auto at = lanes_.find(fmt::format("node{}", s.node));
      if (at == lanes_.end()) continue;
      const TimelineLane& lane = at->second;
      const bool has_row = std::find(lane.peers.begin(), lane.peers.end(), s.peer) != lane.peers.end();
      const bool is_peer_span = s.kind == Span::Kind::member || s.kind == Span::Kind::connected;
      if (is_peer_span && has_row && ++drawn[{s.node, s.peer}] > max_per_pair) continue;
      if (s.kind == Span::Kind::member && has_row)
        draw_rectangle("member", s, lane.peer(s.peer), 2, fmt::format("sees node{} up", s.peer));
      if (s.kind == Span::Kind::connected && has_row)
        draw_rectangle("connected", s, lane.peer(s.peer) + 2, 2, fmt::format("connected to node{}", s.peer));
      if (s.kind == Span::Kind::recovery) draw_rectangle("recovery", s, lane.marks() - 6, 12, s.label);
      if (s.kind == Span::Kind::expected)
        draw_rectangle("expected", s, lane.top + 1, kEventRowHeightPx - 2, "death expected: " + s.label);
    }
  }

  void draw_heartbeats() {
    for (const auto& [node, times] : view_.heartbeats) {
      const auto lane = lanes_.find(fmt::format("node{}", node));
      if (lane == lanes_.end() || times.empty()) continue;
      out_ += fmt::format(R"(<path class="beats" data-y="{:.1f}" d=")", lane->second.beats());
      for (const TimePoint t : times)
        out_ +=
            fmt::format("M{:.3f} {:.0f}v{:.0f}", seconds(t), lane->second.beats(), kHeartbeatRowHeightPx - 2);
      out_ += R"("/>)";
    }
  }

  void draw_marks() {
    std::map<std::string, std::vector<HorizontalExtent>> taken;
    const auto x_of = [&](const Event& e) { return kTimelinePlotWidthPx * seconds(e.at) / seconds_; };
    for (const Event& e : view_.shown_events)
      taken[timeline_lane_of(e)].push_back({x_of(e) - 7, x_of(e) + 7});
    // Place the text labels of problems and injected faults first. Other events get a label only if space is
    // left.
    std::map<const Event*, std::string> labels;
    for (const bool important : {true, false})
      for (const Event& e : view_.shown_events) {
        const TimelineSymbol mark = timeline_symbol_of(e);
        if ((mark == TimelineSymbol::bad || mark == TimelineSymbol::fault) != important) continue;
        const std::string label = to_truncated_line(label_of(e), kMaxDrawnLabelChars);
        const double length = kMaxLetterWidthPx * static_cast<double>(label.size());
        const double x = x_of(e);
        std::vector<HorizontalExtent>& occupied = taken[timeline_lane_of(e)];
        if (x + 9 + length <= kTimelinePlotWidthPx && reserve_extent(occupied, {x + 8, x + 13 + length}))
          labels[&e] = fmt::format(R"(<text x="9" y="4">{}</text>)", escape_html(label));
        else if (x - 9 - length >= 0 && reserve_extent(occupied, {x - 13 - length, x - 8}))
          labels[&e] = fmt::format(R"(<text class="before" x="-9" y="4">{}</text>)", escape_html(label));
      }
    for (const Event& e : view_.shown_events) {
      const auto lane = lanes_.find(timeline_lane_of(e));
      if (lane == lanes_.end()) continue;
      const std::string error =
          e.fields.contains("error_ns")
              ? fmt::format(R"( data-e="{:.2f}")",
                            static_cast<double>(e.fields["error_ns"].get<int64_t>()) / 1e6)
              : "";
      const char* mark = css_class_of(timeline_symbol_of(e));
      out_ += fmt::format(
          R"x(<g class="m {0}" data-t="{1:.4f}"{2} data-l="{3}" transform="translate({4:.1f} {5:.0f})"><use href="#m-{0}"/>{6}</g>)x",
          mark, to_seconds(e.at - start_), error, escape_html(label_of(e)), x_of(e), lane->second.marks(),
          labels[&e]);
    }
  }

  const TimelineData& view_;
  const TimePoint start_;
  const double seconds_;
  int nodes_ = 0;
  double bottom_ = 0;
  std::map<std::string, TimelineLane> lanes_;
  std::vector<std::string> order_;
  std::string out_;
};

}  // namespace

std::string timeline_svg_symbol_defs() {
  // The marks differ in shape as well as in colour, for colour-blind readers.
  return R"(<svg class="symbols" width="0" height="0" aria-hidden="true"><defs>)"
         R"(<path id="m-fault" d="M0 -6l6 6l-6 6l-6 -6z"/><rect id="m-bad" x="-5" y="-5" width="10" height="10"/>)"
         R"(<circle id="m-good" r="5"/><circle id="m-info" r="3.5"/><rect id="m-step" x="-1.5" y="-7" width="3" height="14"/>)"
         "</defs></svg>\n";
}

std::vector<Event> timeline_events(const CaseResult& result, const std::vector<Event>& events, size_t limit) {
  std::vector<Event> out;
  for (const Event& e : events)
    if (e.lab == result.lab && e.at >= result.started && e.at <= result.ended &&
        timeline_symbol_of(e) != TimelineSymbol::hidden)
      out.push_back(e);
  for (const TimelineSymbol dispensable :
       {TimelineSymbol::info, TimelineSymbol::good, TimelineSymbol::step}) {
    size_t surplus = out.size() > limit ? out.size() - limit : 0;
    std::erase_if(out, [&](const Event& e) {
      return surplus > 0 && timeline_symbol_of(e) == dispensable && surplus-- > 0;
    });
  }
  if (out.size() > limit) out.resize(limit);
  std::stable_sort(out.begin(), out.end(), [](const Event& a, const Event& b) { return a.at < b.at; });
  return out;
}

std::string timeline_svg(const CaseResult& result, const TimelineData& view) {
  return view.shown_events.empty() ? "" : TimelineRenderer(result, view).draw();
}

}  // namespace o2lab
